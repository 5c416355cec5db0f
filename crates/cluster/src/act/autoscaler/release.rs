//! Which hold the releases in the caches ask for. The loop and the webhook go by the same answer.

use engine::front::batch_release::Phase;
use engine::world::Uid;
use jiff::SignedDuration;
use objects::key::Key;
use objects::subject::{Front, Subject, WorkloadKey};
use objects::workload::hand_back::is_aborted;
use resources::rollout::{BatchRelease, engine_release, engine_release_status};
use serde_json::{Value, json};

use super::hold::{Hold, keep_added_behavior, target, wanted};
use crate::cache::resource::Resource;
use crate::cache::{Caches, Stores};

/// What a BatchRelease asks of its workload's autoscalers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Demand {
    /// The workload.
    pub workload: WorkloadKey,
    /// `None` once the release is over.
    pub hold: Option<Hold>,
    /// Where people look for Events: the Rollout, or else the BatchRelease.
    pub regarding: (Subject, Uid),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// It may be taking the workload over, or never get to that.
    Starting,
    Running,
    Over,
}

/// `None` if the autoscalers are not this BatchRelease's business: by its style, not yet, or because another
/// release has the workload by now.
pub fn demand(caches: &Caches, release: &Key) -> Option<Demand> {
    let stores = caches.lock();
    let seen = stores.releases.get(release)?;
    let workload = seen.workload.clone()?;
    let hold = match stage(&stores, seen)? {
        (hold, Stage::Running) => Some(hold),
        (_, Stage::Over) if unfinished(&stores, &workload).is_none() => None,
        (_, Stage::Starting | Stage::Over) => return None,
    };
    let regarding = match seen.meta.owner.as_ref().filter(|it| it.kind == Front::Rollout.kind()) {
        Some(owner) => {
            let key = Key::new(&release.namespace, &owner.name);
            (Subject::new(Front::Rollout, key), Uid(owner.uid.clone()))
        }
        None => (seen.subject(), Uid(seen.meta.uid.clone())),
    };
    Some(Demand { workload, hold, regarding })
}

/// What is to be stored in the place of `new`; `old` is null for a creation. `None` leaves it as it is.
///
/// An update never begins a hold, so caches that lag cannot hold what has been given back.
pub fn admitted(caches: &Caches, namespace: &str, old: &Value, new: &Value) -> Option<Value> {
    let stores = caches.lock();
    let was_held = Hold::on(old).is_some();
    if !stores.waiting_for().is_empty() || !(was_held || old.is_null()) {
        return None;
    }
    let release = target(new, namespace).and_then(|workload| unfinished(&stores, &workload));
    let hold = release.filter(|(_, stage)| was_held || *stage == Stage::Running);
    // A whole object may be sent without its status.
    let mut measured = new.clone();
    measured["status"] = old["status"].clone();
    keep_added_behavior(old, &mut measured);
    let mut stored = wanted(&measured, hold.map(|(hold, _)| hold));
    stored["status"] = new["status"].clone();
    Some(stored)
}

fn unfinished(stores: &Stores, workload: &WorkloadKey) -> Option<(Hold, Stage)> {
    let all = stores.named_by::<BatchRelease>(workload).filter_map(|seen| stage(stores, seen));
    all.filter(|(_, stage)| *stage != Stage::Over).max_by_key(|(_, stage)| *stage == Stage::Running)
}

fn stage(stores: &Stores, seen: &Resource<BatchRelease>) -> Option<(Hold, Stage)> {
    let release = seen.object.as_ref().ok()?;
    let hold = Hold::of(engine_release(release, SignedDuration::ZERO).style)?;
    let written = stores.written.releases.newer_than(&seen.meta).map(|it| &it.status);
    let status = written.or(release.status.as_ref()).map(engine_release_status).unwrap_or_default();
    let workload = stores.workload(seen.workload.as_ref()?).filter(|_| seen.meta.owner.is_some());
    let aborted = workload
        .is_some_and(|it| is_aborted(&json!({"metadata": {"annotations": it.meta.annotations}})));
    let stage = if aborted || status.phase == Some(Phase::Completed) {
        Stage::Over
    } else if status.update_revision.is_empty() {
        Stage::Starting
    } else {
        Stage::Running
    };
    Some((hold, stage))
}
