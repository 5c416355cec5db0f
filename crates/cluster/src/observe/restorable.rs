//! Finds the revision that a rollback would restore.

use engine::history::ReleaseHistory;
use engine::rollback::OnFailure;
use objects::WorkloadKey;
use objects::rollback::is_called;

use crate::cache::Stores;

/// The API path of the revision that `policy` would restore, if the cluster still has it.
pub(crate) fn revision_path(
    stores: &Stores,
    workload: Option<&WorkloadKey>,
    policy: OnFailure,
    history: &ReleaseHistory,
) -> Option<String> {
    let stable = history.stable().filter(|_| policy == OnFailure::RollBack)?;
    let uid = &stores.workload(workload?)?.meta.uid;
    let sets = stores.replica_sets.owned_by(uid).map(|it| ("replicasets", &it.meta, it.hash()));
    let revisions =
        stores.revisions.owned_by(uid).map(|it| ("controllerrevisions", &it.meta, it.hash()));
    let (plural, meta, _) =
        sets.chain(revisions).find(|(_, meta, hash)| is_called(&meta.name, hash, stable))?;
    Some(format!("/apis/apps/v1/namespaces/{}/{plural}/{}", meta.namespace, meta.name))
}
