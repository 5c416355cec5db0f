//! The Nodes that a DaemonSet's template has lost against its stable revision.

use engine::front::rollout::{
    ACCEPT_LOST_NODES, LostNodes, NodeCoverage, Status, WorkloadSummary, World,
};
use objects::workload::Snapshot;
use resources::rollout::Rollout;

use crate::cache::Stores;
use crate::cache::resource::Resource;

/// `None` for other kinds.
pub(super) fn read(
    stores: &Stores,
    seen: &Resource<Rollout>,
    world: &World,
) -> Option<NodeCoverage> {
    let key = seen.workload.as_ref().filter(|it| it.kind.is_on_nodes())?;
    let (snapshot, workload) = (stores.snapshot(key)?, world.workload.as_ref()?);
    let accepted = [&seen.meta, &snapshot.seen.meta].into_iter().any(|meta| {
        meta.annotations.get(ACCEPT_LOST_NODES).is_some_and(|it| it == "true" || workload.is_at(it))
    });
    let lost = lost(stores, &snapshot, workload, &world.status);
    Some(NodeCoverage { by_count: stores.nodes.all().is_none(), lost, accepted })
}

fn lost(
    stores: &Stores,
    snapshot: &Snapshot<'_>,
    workload: &WorkloadSummary,
    status: &Status,
) -> Option<LostNodes> {
    // Going back gives up the Nodes that a release had gained.
    let goes_back = status.history.finished.iter().any(|it| workload.is_at(it));
    let stable =
        snapshot.scheduling(status.history.stable().unwrap_or(&workload.stable_revision))?;
    let update = snapshot.scheduling(&workload.update_revision)?;
    if goes_back || !update.reselects(stable) {
        return None;
    }
    if let Some(nodes) = stores.nodes.all() {
        return update.loses(stable, nodes);
    }
    let of = status.stable_nodes.filter(|before| *before > workload.replicas)? as usize;
    Some(LostNodes { count: of - workload.replicas as usize, of, names: Vec::new() })
}
