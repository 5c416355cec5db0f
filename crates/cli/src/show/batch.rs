//! Renders a standalone BatchRelease.

use cluster::Front;
use jiff::Timestamp;
use verbs::detail::generations;
use verbs::resource;
use view::Summary;
use view::blocked::name_of;

use super::diagnosis;
use super::mark::{health, of_batch};
use super::paint::Paint;
use super::steps::table;
use super::table::{Cell, pairs, toned};
use crate::show::row::RolloutRow;

/// In a row.
pub(crate) fn row(all: &BatchSummary) -> RolloutRow {
    RolloutRow {
        kind: resource::word(Front::BatchRelease),
        namespace: all.namespace.clone(),
        name: all.name.clone(),
        workload: all.workload.clone(),
        phase: all.phase_word().to_owned(),
        mark: health(of_batch(all.phase.as_ref()), all.ready_replicas, all.replicas.into()),
        progress: format!(
            "batch {}/{} {}",
            all.batch,
            all.plan.len(),
            name_of(all.batch_state.as_ref())
        ),
        updated: format!("{}/{}/{}", all.updated_replicas, all.target_replicas, all.replicas),
        ready: all.updated_ready_replicas.to_string(),
        counts: all.counts(),
        version: String::new(),
        reason: all.message.clone(),
        blocked: None,
        unseen: (!all.current).then(|| generations(all.generation, all.observed_generation)),
        id: String::new(),
        leaked: String::new(),
        generation: all.generation,
        observed_generation: all.observed_generation,
        created: all.created,
    }
}

/// Human-readable text.
pub(crate) fn text(all: &BatchSummary, paint: Paint, room: usize, now: Timestamp) -> String {
    let (mark, tone) =
        health(of_batch(all.phase.as_ref()), all.ready_replicas, all.replicas.into());
    let batch =
        format!("{} of {}: {}", all.batch, all.plan.len(), name_of(all.batch_state.as_ref()));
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
    let next = diagnosis::next(&all.diagnosis, paint);
    format!("{}{next}\n{}", pairs(paint, room, &lines), table(&all.plan, paint))
}
