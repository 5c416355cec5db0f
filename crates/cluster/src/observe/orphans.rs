//! Finds workloads that are marked for a release whose Rollout and BatchRelease are gone, because a
//! finalizer or the CRDs were removed. They stay held, and no status is left to report that.

use engine::world::Uid;
use objects::cached::meta::Meta;
use objects::kind::Kind;
use objects::subject::WorkloadKey;
use objects::workload::canary::copy::copied;
use resources::rollout::names::{CONTROL_INFO, IN_PROGRESSING};
use resources::rollout::{BatchRelease, Rollout};

use crate::cache::{Caches, Stores};

/// A held workload that no resource manages any more.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Orphan {
    /// Kind and key.
    pub workload: WorkloadKey,
    /// Its UID.
    pub uid: Uid,
}

impl Orphan {
    /// The warning for users, with the remedy.
    pub fn text(&self) -> String {
        let (kind, name) = (self.workload.kind.word(), &self.workload.key.name);
        format!(
            "{kind} {name} is marked by a release, but its Rollout and BatchRelease are gone, so nothing \
             finishes it; create a Rollout for it again, then continue with `sluice approve` or roll back with `sluice abort`"
        )
    }
}

/// All orphans, in order. Empty until the caches have synced.
pub fn orphans(caches: &Caches) -> Vec<Orphan> {
    let stores = caches.lock();
    if !stores.waiting_for().is_empty() {
        return Vec::new();
    }
    let of_kind = |kind| {
        let table = stores.workloads.of(kind);
        table.rows().filter_map(|seen| orphan(&stores, kind, &seen.meta)).collect::<Vec<_>>()
    };
    Kind::ALL.into_iter().flat_map(of_kind).collect()
}

fn orphan(stores: &Stores, kind: Kind, meta: &Meta) -> Option<Orphan> {
    let marked = [IN_PROGRESSING, CONTROL_INFO].iter().any(|it| meta.annotations.contains_key(*it));
    if !marked || meta.deletion_timestamp.is_some() || copied(meta).is_some() {
        return None;
    }
    let workload = WorkloadKey::new(kind, meta.key());
    let led = stores.named_by::<Rollout>(&workload).next().is_some()
        || stores.named_by::<BatchRelease>(&workload).next().is_some();
    (!led).then(|| Orphan { workload, uid: Uid(meta.uid.clone()) })
}
