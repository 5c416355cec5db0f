//! Renders many rollouts: a table with the most urgent first, and a summary.

use std::collections::BTreeMap;

use jiff::Timestamp;
use objects::Front;
use view::age::age;
use view::warning::Warning;
use view::{Activity, ListedRollout};

use super::fold::fold;
use super::line::{argument, progress, title};
use super::mark;
use super::paint::{Paint, Tone};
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
    let mut rows: Vec<_> = rollouts.iter().collect();
    rows.sort_by_key(|it| (it.activity, it.since));
    // Where there are several kinds, a name alone is ambiguous.
    let mixed = rows.iter().any(|it| it.summary.front != rows[0].summary.front);
    let mut grid: Vec<_> = rows.iter().map(|it| cells(it, layout, mixed, now)).collect();
    let plain = columns(Paint::default(), &heading, &grid);
    let used = plain.lines().map(|line| line.chars().count()).max().unwrap_or(0);
    let left = layout.room.saturating_sub(used + 2);

    heading.push(if left >= "REASON".len() { "REASON" } else { "" });
    let mut below = vec![Vec::new()];
    for (rollout, cells) in rows.iter().zip(&mut grid) {
        let reason = reason(rollout);
        let fits = reason.chars().count() <= left;
        // For these two, STATE says it all.
        let routine = matches!(rollout.activity, Activity::Approval | Activity::Idle);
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

fn reason(rollout: &ListedRollout) -> String {
    match rollout.activity {
        Activity::Unready => format!("not every Pod is ready: {}", rollout.summary.counts()),
        _ => rollout.summary.remark(),
    }
}

fn cells(rollout: &ListedRollout, layout: ListLayout, mixed: bool, now: Timestamp) -> Vec<Cell> {
    let row = &rollout.summary;
    let (mark, tone) = match rollout.activity {
        Activity::Stuck => ("✖", Tone::Bad),
        _ => mark::of(row),
    };
    let since = rollout.since.map(|since| format!(" {}", age(since, now))).unwrap_or_default();
    let name = if mixed { argument(row) } else { row.name.clone() };
    let mut cells = Vec::from_iter(layout.namespaces.then(|| row.namespace.as_str().into()));
    cells.extend([
        name.into(),
        toned(tone, format!("{mark} {}", row.phase_word())),
        progress(row).into(),
        format!("{}/{}/{}", row.updated_replicas, row.target_replicas, row.replicas).into(),
        row.ready_replicas.to_string().into(),
        row.version.as_str().into(),
        row.created.map(|created| age(created, now)).unwrap_or_default().into(),
        toned(tone, format!("{}{since}", rollout.activity)),
    ]);
    if layout.wide {
        let leaked =
            (row.front == Front::StatefulsetRollout).then(|| row.leaked_replicas.to_string());
        cells.extend([
            row.workload.as_str().into(),
            row.rollout_id.as_str().into(),
            leaked.unwrap_or_default().into(),
            format!("{}/{}", row.observed_generation, row.generation).into(),
        ]);
    }
    cells
}

/// `200 rollouts: 6 stuck, 54 waiting for approval, 140 idle`.
pub(crate) fn summary(rollouts: &[ListedRollout], shown: usize) -> String {
    let mut counts = BTreeMap::<Activity, usize>::new();
    for rollout in rollouts {
        *counts.entry(rollout.activity).or_default() += 1;
    }
    let counts: Vec<String> = counts
        .into_iter()
        .map(|(activity, count)| match activity {
            Activity::Approval => format!("{count} waiting for approval"),
            other => format!("{count} {other}"),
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
        for warning in &row.summary.warnings {
            let (_, titles) = by_reason.entry(&warning.reason).or_insert((warning, Vec::new()));
            titles.push(title(&row.summary));
        }
    }
    let mut text = String::new();
    for (first, titles) in by_reason.values() {
        let others = match &titles[1..] {
            [] => String::new(),
            few if few.len() <= 5 => format!(" (also {}: {})", first.reason, few.join(", ")),
            many => format!(" (also {}: {} other rollouts)", first.reason, many.len()),
        };
        let line = match first.silent_since {
            Some(_) => super::warning(first, now),
            None => format!("{}: {}{others}", titles[0], super::warning(first, now)),
        };
        text.push_str(&format!("{}: {line}\n", paint.text(Tone::Bad, "warning")));
    }
    text
}
