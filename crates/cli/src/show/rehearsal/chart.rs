//! A small chart of block characters.

use rehearsal::Report;
use rehearsal::report::Time;

const LEVELS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
const COLUMNS: u64 = 60;

/// One line for each series, then the time axis. Empty if nothing happens.
pub(super) fn lines(report: &Report) -> Vec<String> {
    let span = report.span();
    if span.seconds() < 1.0 {
        return Vec::new();
    }
    let samples = || report.samples.iter();
    let most = samples().map(|it| it.counts.replicas).max().unwrap_or(0);
    let ready: Vec<_> = samples().map(|it| (it.at, it.counts.ready())).collect();
    let updated: Vec<_> = samples().map(|it| (it.at, it.counts.new_ready)).collect();
    let mut lines = vec![
        format!("ready    {}", bars(&ready, span, most, u32::min)),
        format!("updated  {}", bars(&updated, span, most, u32::max)),
    ];
    if super::has_traffic(report) {
        let shares = report.timeline.iter().map(|it| (it.at, it.traffic.unwrap_or(0).into()));
        lines.push(format!("routed   {}", bars(&Vec::from_iter(shares), span, 100, u32::max)));
    }
    lines.push(format!("         0s{:>1$}", span.to_string(), COLUMNS as usize - 2));
    lines.iter().map(|it| it.trim_end().to_owned()).collect()
}

/// `pick` chooses among the values of a column. Only `most` fills it, and only 0 leaves it empty.
fn bars(series: &[(Time, u32)], span: Time, most: u32, pick: fn(u32, u32) -> u32) -> String {
    let mut series = series.iter().peekable();
    let mut current = series.peek().map_or(0, |(_, value)| *value);
    let bar = |column: u64| {
        let is_due = |(at, _): &&(Time, u32)| {
            u64::from(at.millis()) * COLUMNS <= u64::from(span.millis()) * column
        };
        let mut shown = current;
        while let Some((_, value)) = series.next_if(is_due) {
            (current, shown) = (*value, pick(shown, *value));
        }
        let level = (shown * 8 / most.max(1)).clamp(u32::from(shown > 0), 8);
        LEVELS[level as usize]
    };
    (1..=COLUMNS).map(bar).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shortest_dip_of_one_pod_shows() {
        let series = [(0, 1000), (1_500, 999), (1_501, 1000)];
        let series = series.map(|(at, ready)| (Time::from_millis(at), ready));
        let bars = bars(&series, Time::from_millis(60_000), 1000, u32::min);
        assert_eq!(bars, format!("█▇{}", "█".repeat(58)));
    }
}
