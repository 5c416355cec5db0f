//! Renders a standalone BatchRelease.

use jiff::Timestamp;
use verbs::detail::batch_release::BatchReleaseView;

use super::paint::Paint;
use super::steps::table;
use super::table::{Cell, pairs, toned};
use super::{diagnosis, mark};

/// Human-readable text.
pub(crate) fn text(view: &BatchReleaseView, paint: Paint, room: usize, now: Timestamp) -> String {
    let all = &view.summary;
    let (mark, tone) = mark::of(all);
    let batch = format!("{} of {}: {}", all.step, all.plan.len(), all.step_state);
    let up_to = all.up_to.map_or("its end".to_owned(), |batch| format!("batch {batch}"));
    let mut lines: Vec<(&str, Cell)> = vec![
        ("Name", all.name.as_str().into()),
        ("Namespace", all.namespace.as_str().into()),
        ("Workload", all.workload.as_str().into()),
        ("Phase", toned(tone, format!("{mark} {}", all.phase_word()))),
        ("Batch", batch.into()),
        ("Domain", all.domain.as_deref().unwrap_or_default().into()),
        ("Goes to", up_to.into()),
        ("Message", all.message.as_str().into()),
        ("Pods", all.counts().into()),
    ];
    lines.extend(super::tree::last_lines(None, &all.warnings, all.created, now));
    let next = diagnosis::next(&view.diagnosis, paint);
    format!("{}{next}\n{}", pairs(paint, room, &lines), table(&all.plan, paint))
}
