//! A rehearsal's report as text, Markdown and HTML. The sentences here are those of all three.

mod chart;
pub(crate) mod html;
pub(crate) mod markdown;
mod plot;
pub(crate) mod text;

use rehearsal::Report;
use rehearsal::report::{Event, Outcome, Time, WaitKind};

use super::counted;

/// The answer: whether it finishes, how long it takes, and how few Pods are ready.
fn answer(report: &Report) -> [(&'static str, String); 3] {
    [("Result", result(report)), ("Time", time(report)), ("Fewest ready", fewest(report))]
}

/// The routes, the order of turns, and the Pods that it ends without.
fn remarks(report: &Report) -> Vec<(&'static str, String)> {
    let turns = report.group.iter().map(|it| ("Turns", super::turns(&it.name, &it.members)));
    let routes = report.routing.iter().map(|it| ("Routes", it.clone()));
    routes.chain(turns).chain(report.stranded.clone().map(|it| ("Stranded", it))).collect()
}

fn title(report: &Report) -> String {
    format!("{} {}/{}", report.kind.to_lowercase(), report.namespace, report.name)
}

fn verdict(report: &Report) -> &'static str {
    match report.outcome {
        Outcome::Finishes if report.has_too_few() => "finishes, with too few ready Pods",
        Outcome::Finishes if report.stranded.is_some() => "finishes, with stranded Pods",
        Outcome::Finishes => "finishes",
        Outcome::RolledBack => "is rolled back",
        Outcome::NeverFinishes => "never finishes",
    }
}

fn result(report: &Report) -> String {
    let runs = report.runs.as_ref().map(|runs| {
        let same = match report.outcome {
            Outcome::Finishes if report.has_too_few() => runs.too_few,
            Outcome::Finishes => runs.finished,
            Outcome::RolledBack => runs.rolled_back,
            Outcome::NeverFinishes => runs.never_finished,
        };
        format!(" in {same} of {} runs", runs.count)
    });
    format!("{} {}{}", title(report), verdict(report), runs.unwrap_or_default())
}

fn time(report: &Report) -> String {
    let (time, end) = (report.seconds, report.end);
    let waited = |(kind, what)| {
        let waits = report.waits.iter().filter(|it| it.kind == kind);
        let time =
            Time::from_millis(waits.filter_map(|it| Some((it.until? - it.from).millis())).sum());
        (time.seconds() >= 1.0).then(|| format!("{time} {what}"))
    };
    let waits = [(WaitKind::Turn, "waiting for its turn"), (WaitKind::Approval, "for approvals")];
    let waits = Vec::from_iter(waits.into_iter().filter_map(waited)).join(" and ");
    match (report.outcome, report.runs.as_ref().and_then(|it| it.seconds)) {
        (Outcome::Finishes, Some(all)) => {
            format!(
                "{} in the median; p90 {}, from {} to {}",
                all.p50, all.p90, all.best, all.worst
            )
        }
        (Outcome::Finishes, None) if waits.is_empty() => time.to_string(),
        (Outcome::Finishes, None) => format!("{time}, of which {waits}"),
        (Outcome::RolledBack, _) => format!("{time} until the old version is back"),
        (Outcome::NeverFinishes, _) if report.samples.iter().all(|it| it.counts == end) => {
            "no Pod moves".to_owned()
        }
        (Outcome::NeverFinishes, _) => format!(
            "it stops after {time}, with {} of {} Pods updated and ready",
            end.new_ready, end.replicas
        ),
    }
}

fn fewest(report: &Report) -> String {
    let lowest = report.fewest_ready;
    let mut words = format!("{} of {}", lowest.pods, counted(lowest.of as usize, "Pod"));
    if lowest.pods < lowest.of {
        words += &format!(", at {}", lowest.at);
    }
    if let Some(all) = report.runs.as_ref().and_then(|it| it.fewest_ready) {
        words += &format!("; {} in the median", all.p50);
    }
    let first = report.samples.iter().rfind(|it| it.at == Time::ZERO);
    let is_scaled = first.is_some_and(|it| it.counts.replicas != lowest.of);
    let when = if is_scaled { " before the scaling" } else { "" };
    for budget in &report.budgets {
        words += &format!("; budget {} asks for {}{when}", budget.name, budget.needs);
    }
    if let Some(limit) = &report.min_available {
        words += &format!("; --min-available asks for {}", limit.pods);
    }
    words
}

/// What the report rests on.
fn assumed(report: &Report) -> Vec<String> {
    let worst = report.runs.as_ref().map(|runs| {
        format!("Shown is the worst of {} runs; --seed {} plays it alone.", runs.count, report.seed)
    });
    worst.into_iter().chain(report.assumed.iter().cloned()).collect()
}

/// What it leaves out, and what `lint` says of the files.
fn left_out(report: &Report) -> Vec<(&'static str, String)> {
    let ignored = report.ignored.iter().map(|(kind, count)| match count {
        1 => kind.clone(),
        _ => format!("{kind} ({count})"),
    });
    let mut all = vec![
        ("Not simulated", report.not_simulated.join(", ")),
        ("Ignored in the files", Vec::from_iter(ignored).join(", ")),
    ];
    all.retain(|(_, words)| !words.is_empty());
    all.extend(report.warnings.iter().map(|it| ("Lint", it.clone())));
    all
}

fn has_traffic(report: &Report) -> bool {
    report.timeline.iter().any(|it| it.traffic.is_some())
}

/// The headings of the timeline.
fn headings(report: &Report) -> Vec<&'static str> {
    let traffic = has_traffic(report).then_some("Traffic");
    ["Time", "Ready", "Updated"].into_iter().chain(traffic).chain(["What happens"]).collect()
}

/// A row of the timeline.
fn cells(report: &Report, event: &Event) -> Vec<String> {
    let counts = event.counts;
    let ready = format!("{}/{}", counts.ready(), counts.replicas);
    let first = [event.at.to_string(), ready, counts.new_ready.to_string()];
    let share = event.traffic.map_or("-".to_owned(), |it| format!("{it}%"));
    let traffic = has_traffic(report).then_some(share);
    first.into_iter().chain(traffic).chain([event.what.clone()]).collect()
}
