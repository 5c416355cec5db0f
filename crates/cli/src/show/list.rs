//! Renders many rollouts: a table with the most urgent first, and a summary.

use std::collections::BTreeMap;

use jiff::Timestamp;
use view::age::age;
use view::state::RolloutState;
use view::warning::Warning;
use view::{Activity, ListedRollout, Summary};

use super::fold::fold;
use super::paint::{Paint, Tone};
use super::row::RolloutRow;
use super::table::{Cell, columns, toned};

/// The columns and the width of a list.
#[derive(Clone, Copy)]
pub(crate) struct ListLayout {
    pub(crate) namespaces: bool,
    pub(crate) wide: bool,
    pub(crate) room: usize,
}

/// The table. A reason that does not fit its row goes on lines below it.
pub(crate) fn table(
    rollouts: &[ListedRollout],
    layout: ListLayout,
    paint: Paint,
    now: Timestamp,
) -> String {
    if rollouts.is_empty() {
        return String::new();
    }
    let mut heading = Vec::from_iter(layout.namespaces.then_some("NAMESPACE"));
    heading.extend(["NAME", "PHASE", "PROGRESS", "UPDATED", "READY", "VERSION", "AGE", "STATE"]);
    if layout.wide {
        heading.extend(["WORKLOAD", "IDENTITY", "LEAKED", "GENERATION"]);
    }
    let mut rows: Vec<_> = rollouts.iter().map(|it| (it, RolloutRow::of(&it.summary))).collect();
    rows.sort_by_key(|(it, _)| (it.activity, it.since));
    // Where there are several kinds, a name alone is ambiguous.
    let mixed = rows.iter().any(|(_, row)| row.kind != rows[0].1.kind);
    let mut grid: Vec<_> =
        rows.iter().map(|(it, row)| cells(it, row, layout, mixed, now)).collect();
    let plain = columns(Paint::default(), &heading, &grid);
    let used = plain.lines().map(|line| line.chars().count()).max().unwrap_or(0);
    let left = layout.room.saturating_sub(used + 2);

    heading.push(if left >= "REASON".len() { "REASON" } else { "" });
    let mut below = vec![Vec::new()];
    for ((rollout, row), cells) in rows.iter().zip(&mut grid) {
        let reason = reason(rollout, row);
        let fits = reason.chars().count() <= left;
        // For these two, STATE says it all.
        let routine = matches!(rollout.activity, RolloutActivity::Approval | RolloutActivity::Idle);
        below.push(if fits || routine {
            Vec::new()
        } else {
            fold(&reason, layout.room.saturating_sub(4))
        });
        cells.extend(fits.then(|| reason.into()));
    }
    let mut text = String::new();
    for (line, below) in columns(paint, &heading, &grid).lines().zip(below) {
        text.push_str(&format!("{line}\n"));
        text += &super::lines(below.iter().map(|line| format!("    {line}")));
    }
    text
}

fn reason(rollout: &ListedRollout, row: &RolloutRow) -> String {
    match (&rollout.summary, rollout.activity) {
        (_, RolloutActivity::Unready) => format!("not every Pod is ready: {}", row.counts),
        (RolloutSummary::Rollout(it), RolloutActivity::Idle | RolloutActivity::Paused)
            if it.state == RolloutState::Healthy =>
        {
            String::new()
        }
        _ => row.blocked.as_ref().unwrap_or(&row.reason).clone(),
    }
}

fn cells(
    rollout: &ListedRollout,
    row: &RolloutRow,
    layout: ListLayout,
    mixed: bool,
    now: Timestamp,
) -> Vec<Cell> {
    let (mark, tone) = match rollout.activity {
        RolloutActivity::Stuck => ("✖", Tone::Bad),
        _ => row.mark,
    };
    let since = rollout.since.map(|since| format!(" {}", age(since, now))).unwrap_or_default();
    let name = if mixed { format!("{}/{}", row.kind, row.name) } else { row.name.clone() };
    let mut cells = Vec::from_iter(layout.namespaces.then(|| row.namespace.as_str().into()));
    cells.extend([
        name.into(),
        toned(tone, format!("{mark} {}", row.phase)),
        row.progress.as_str().into(),
        row.updated.as_str().into(),
        row.ready.as_str().into(),
        row.version.as_str().into(),
        row.created.map(|created| age(created, now)).unwrap_or_default().into(),
        toned(tone, format!("{}{since}", word(rollout.activity))),
    ]);
    if layout.wide {
        cells.extend([
            row.workload.as_str().into(),
            row.id.as_str().into(),
            row.leaked.as_str().into(),
            format!("{}/{}", row.observed_generation, row.generation).into(),
        ]);
    }
    cells
}

fn word(activity: RolloutActivity) -> &'static str {
    match activity {
        RolloutActivity::Stuck => "stuck",
        RolloutActivity::Unready => "unready",
        RolloutActivity::Approval => "approval",
        RolloutActivity::Paused => "paused",
        RolloutActivity::Moving => "moving",
        RolloutActivity::Idle => "idle",
    }
}

/// `200 rollouts: 6 stuck, 54 waiting for approval, 140 idle`.
pub(crate) fn summary(rollouts: &[ListedRollout], shown: usize) -> String {
    let mut counts = BTreeMap::<RolloutActivity, usize>::new();
    for rollout in rollouts {
        *counts.entry(rollout.activity).or_default() += 1;
    }
    let counts: Vec<String> = counts
        .into_iter()
        .map(|(activity, count)| match activity {
            RolloutActivity::Approval => format!("{count} waiting for approval"),
            other => format!("{count} {}", word(other)),
        })
        .collect();
    let shown = if shown < rollouts.len() { format!(" ({shown} shown)") } else { String::new() };
    match rollouts.len() {
        0 => "no rollouts\n".to_owned(),
        all => format!("{}{shown}: {}\n", super::counted(all, "rollout"), counts.join(", ")),
    }
}

/// One line for each reason, so that a missing webhook is not repeated for 200 rollouts.
pub(crate) fn warnings(rows: &[ListedRollout], paint: Paint, now: Timestamp) -> String {
    let mut by_reason: BTreeMap<&str, (&Warning, Vec<String>)> = BTreeMap::new();
    for row in rows {
        for warning in row.summary.warnings() {
            let (_, titles) = by_reason.entry(&warning.reason).or_insert((warning, Vec::new()));
            titles.push(RolloutRow::of(&row.summary).title());
        }
    }
    let mut text = String::new();
    for (first, titles) in by_reason.values() {
        let others = match &titles[1..] {
            [] => String::new(),
            few if few.len() <= 5 => format!(" (likewise {})", few.join(", ")),
            many => format!(" (likewise {} other rollouts)", many.len()),
        };
        let line = match first.silent_since {
            Some(_) => super::warning(first, now),
            None => format!("{}: {}{others}", titles[0], super::warning(first, now)),
        };
        text.push_str(&format!("{}: {line}\n", paint.text(Tone::Bad, "warning")));
    }
    text
}
