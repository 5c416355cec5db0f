//! Renders the checks of a rollout's step, for `get` and `describe`.

use jiff::Timestamp;
use objects::Front;
use resources::checks::CheckReport;
use view::age::age;
use view::check::CheckView;

use super::checks;
use super::paint::Paint;
use super::table::{Cell, toned};

/// The header line `Checks`: `Watching at step 1 (RolloutCheck web, 30s ago); at least 8m left`.
pub(super) fn line(
    check: Option<&CheckView>,
    front: Front,
    now: Timestamp,
) -> (&'static str, Cell) {
    let cell = check.map(|check| {
        let (status, step) = (&check.status, check.step(front));
        let looked = status.taken_at.filter(|_| status.wanted().is_some());
        let looked =
            looked.map(|at| format!(", last look {} ago", age(at, now))).unwrap_or_default();
        let outlook = check.outlook(now).map(|it| format!("; {it}")).unwrap_or_default();
        let (verdict, name) = (status.verdict.name(), &status.watch.name);
        toned(
            checks::tone(verdict),
            format!("{verdict} at {step} (RolloutCheck {name}{looked}){outlook}"),
        )
    });
    ("Checks", cell.unwrap_or_default())
}

/// The table after an empty line; nothing before the first look.
pub(crate) fn table(check: Option<&CheckView>, paint: Paint) -> String {
    let records = check.iter().flat_map(|it| &it.status.checks);
    let reports = Vec::from_iter(records.map(|it| CheckReport::from(&it.result)));
    if reports.is_empty() { String::new() } else { format!("\n{}", checks::table(&reports, paint)) }
}
