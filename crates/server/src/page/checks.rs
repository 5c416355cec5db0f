//! The table of a rollout's checks, with a chart for each. `templates/checks.html` draws it.

use std::fmt::Write as _;

use engine::analysis::Number;
use release::model::{
    CheckDefinition, CheckLook, CheckRow, CheckVerdict, CheckView, Moment, ReleaseVerb, ReleaseView,
};

use super::fields::PageUrl;
use super::prelude::*;
use super::text::FEW_CLUSTERS;

/// The chart's size in the template's `viewBox`, and the room for a dot at its edges.
const WIDTH: f64 = 120.0;
const HEIGHT: f64 = 36.0;
const MARGIN: f64 = 3.0;

/// The checks of one rollout, worst first.
pub(super) struct CheckTable<'a> {
    /// Unique on its page, such as the cluster.
    pub(super) title: &'a str,
    pub(super) check: &'a CheckView,
    pub(super) rows: Vec<CheckLine<'a>>,
}

pub(super) struct CheckLine<'a> {
    pub(super) row: &'a CheckRow,
    /// The query, the URL or the CronJob.
    pub(super) source: Option<String>,
    /// `None` before the first number.
    pub(super) chart: Option<Chart>,
}

/// The data of SVG paths.
pub(super) struct Chart {
    pub(super) updated: String,
    pub(super) stable: String,
    pub(super) limit: String,
    /// A dot at the last look.
    pub(super) last: String,
}

impl<'a> CheckTable<'a> {
    pub(super) fn new(title: &'a str, check: &'a CheckView, asked: &[CheckDefinition]) -> Self {
        let line = |row: &'a CheckRow| CheckLine {
            row,
            source: asked.iter().find(|it| it.name == row.name).and_then(source),
            chart: Chart::new(&row.looks),
        };
        let mut rows = Vec::from_iter(check.checks.iter().map(line));
        rows.sort_by_key(|it| it.row.verdict);
        Self { title, check, rows }
    }

    /// When the step can pass, unless that no longer matters.
    pub(super) fn earliest_pass(&self) -> Option<Moment> {
        self.check.earliest_pass.filter(|_| self.check.verdict == CheckVerdict::Watching)
    }
}

impl CheckLine<'_> {
    /// Each with the name of its line in the chart.
    pub(super) fn numbers(&self) -> [(&'static str, String); 3] {
        let CheckRow { updated, stable, limit, .. } = *self.row;
        [("updated", updated), ("stable", stable), ("limit", limit)].map(|(name, value)| {
            (name, value.and_then(Number::new).map_or("–".to_owned(), |it| it.to_string()))
        })
    }
}

fn source(
    CheckDefinition { query, divided_by, url, cron_job, .. }: &CheckDefinition,
) -> Option<String> {
    match (query, divided_by) {
        (Some(query), Some(denominator)) => Some(format!("({query}) / ({denominator})")),
        _ => query
            .clone()
            .or_else(|| url.clone())
            .or_else(|| Some(format!("cronjob/{}", cron_job.as_ref()?))),
    }
}

impl Chart {
    /// The scale includes zero, so that noise doesn't look like a trend.
    fn new(looks: &[CheckLook]) -> Option<Self> {
        let values = looks.iter().flat_map(|it| [it.updated, it.stable, it.limit]).flatten();
        let high = values.clone().reduce(f64::max)?.max(0.0);
        let low = values.fold(0.0, f64::min);
        // Halved, because the difference of two finite numbers need not be.
        let range = (high / 2.0 - low / 2.0).max(f64::MIN_POSITIVE);
        let y = |value: f64| {
            HEIGHT - MARGIN - (value / 2.0 - low / 2.0) / range * (HEIGHT - 2.0 * MARGIN)
        };
        let path = |looks: &[CheckLook], value: fn(&CheckLook) -> Option<f64>| {
            // From the newest look at the right edge. A look without a number leaves a gap.
            let (mut path, mut is_drawing) = (String::new(), false);
            for (age, look) in (0_u8..10).zip(looks.iter().rev()) {
                let x = WIDTH - MARGIN - f64::from(age) * (WIDTH - 2.0 * MARGIN) / 9.0;
                let _ = match value(look).map(y) {
                    Some(y) if is_drawing => write!(path, "L{x:.1} {y:.1}"),
                    Some(y) => write!(path, "M{x:.1} {y:.1}h0"),
                    None => Ok(()),
                };
                is_drawing = value(look).is_some();
            }
            path
        };
        Some(Self {
            updated: path(looks, |it| it.updated),
            stable: path(looks, |it| it.stable),
            limit: path(looks, |it| it.limit),
            last: path(&looks[looks.len() - 1..], |it| it.updated),
        })
    }
}

/// The class that gives a verdict its mark.
pub(super) fn class(verdict: &CheckVerdict) -> &'static str {
    match verdict {
        CheckVerdict::Failed => "s-failed",
        CheckVerdict::Inconclusive => "s-blocked",
        CheckVerdict::Watching => "s-runs",
        CheckVerdict::Passed => "s-done",
        CheckVerdict::Skipped => "s-ended",
    }
}

/// The checks of a release's clusters, worst first.
pub(super) struct ReleaseChecks<'a> {
    pub(super) tables: Vec<CheckTable<'a>>,
    /// How many clusters are left out.
    pub(super) more: usize,
}

impl<'a> ReleaseChecks<'a> {
    pub(super) fn new(release: &'a ReleaseView, url: &PageUrl) -> Self {
        let asked = release.policy.as_ref().map_or(&[][..], |it| &it.checks);
        let mut checked = Vec::from_iter(
            release.targets.iter().filter_map(|it| Some((&it.cluster, it.check.as_ref()?))),
        );
        checked.sort_by_key(|(cluster, check)| (check.verdict, *cluster));
        let shown = if url.query.get("all") == "checks" { usize::MAX } else { FEW_CLUSTERS };
        let table = |&(cluster, check): &(&'a String, _)| CheckTable::new(cluster, check, asked);
        Self {
            tables: checked.iter().take(shown).map(table).collect(),
            more: checked.len().saturating_sub(shown),
        }
    }
}

/// The screen that asks for a note, if the person may skip any checks.
pub(super) fn skip_url(release: &ReleaseView) -> Option<PageUrl> {
    release.offer(ReleaseVerb::Promote)?.skip_checks_to?;
    Some(release.verb_url(ReleaseVerb::Promote).with("skipChecks", "true"))
}

/// The name of the check, if an approval is all that waiving would get past.
pub(super) fn approval(release: &ReleaseView) -> Option<&str> {
    let checks = release.targets.iter().filter_map(|it| it.check.as_ref());
    let mut names = checks
        .filter(|it| it.verdict.holds())
        .map(|it| it.run.as_ref().filter(|run| run.approval).map(|run| run.name.as_str()));
    let first = names.next()??;
    names.all(|it| it == Some(first)).then_some(first)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chart(updated: &[Option<f64>], limit: Option<f64>) -> Option<Chart> {
        let look = |&updated| CheckLook { at: Moment::default(), updated, stable: None, limit };
        Chart::new(&Vec::from_iter(updated.iter().map(look)))
    }

    #[test]
    fn a_chart_runs_from_zero_and_leaves_a_gap_for_missing_data() {
        let drawn = chart(&[Some(0.0), None, Some(1.0), Some(2.0)], Some(1.0)).unwrap();
        assert_eq!(drawn.updated, "M117.0 3.0h0L104.3 18.0M79.0 33.0h0");
        assert_eq!((drawn.last.as_str(), drawn.stable.as_str()), ("M117.0 3.0h0", ""));
        assert!(drawn.limit.starts_with("M117.0 18.0h0L104.3 18.0"));
        assert!(chart(&[None], None).is_none() && chart(&[], None).is_none());
    }

    #[test]
    fn any_numbers_stay_inside_the_chart() {
        for (values, expected) in [
            ([0.0, 0.0], "M117.0 33.0h0L104.3 33.0"),
            ([-4.0, -2.0], "M117.0 18.0h0L104.3 33.0"),
            ([f64::MIN, f64::MAX], "M117.0 3.0h0L104.3 33.0"),
        ] {
            assert_eq!(chart(&values.map(Some), None).unwrap().updated, expected);
        }
    }
}
