//! An older CRD drops the fields of `status.traffic` that it does not know, also from what is already stored.

use engine::traffic::{CanaryService, Targets, TrafficStatus};

use crate::rollout::Rollout;

/// A Rollout's `status.traffic`. If the CRD was downgraded during the release, the spec supplies the entries, or
/// their objects would never be restored.
pub fn recorded(rollout: &Rollout) -> Option<TrafficStatus> {
    let mut record = TrafficStatus::from(rollout.status.as_ref()?.traffic.as_ref()?);
    if let Ok(Some(asked)) = super::read(rollout)
        && remains(&asked.entries).any(|it| record.entries == [it])
    {
        record.entries = asked.entries;
    }
    Some(record)
}

/// Whether an older CRD would drop a part of these entries.
pub fn needs_new_fields(entries: &[Targets]) -> bool {
    remains(entries).any(|it| entries != [it])
}

/// What each older CRD keeps of the entries.
fn remains(entries: &[Targets]) -> impl Iterator<Item = Targets> {
    entries.first().into_iter().flat_map(|first| {
        let kept = Targets { canary: CanaryService::Generated, grpc_route: None, ..first.clone() };
        [Targets { references: Vec::new(), ..kept.clone() }, kept]
    })
}
