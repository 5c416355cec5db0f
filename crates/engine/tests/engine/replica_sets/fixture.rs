//! A Deployment in a line, and the next write in a word.

use engine::explain::ReplicaSetWait;
use engine::mover::replica_sets::{
    Bounds, DeploymentSizes, Next, ReplicaSet, ReplicaSetWrite, next,
};

/// Ten replicas with surge 2 and 2 unavailable, the target 5, nothing moved yet.
pub(crate) fn deployment() -> DeploymentSizes {
    DeploymentSizes {
        replicas: 10,
        target: 5,
        approved: None,
        bounds: Bounds { surge: 2, unavailable: 2 },
        paused: false,
        held_back: false,
        new: None,
        old: vec![set(1, 10)],
        stable: None,
    }
}

/// A ReplicaSet of this revision, all its Pods available, sized for ten.
pub(crate) fn set(revision: u64, size: u32) -> ReplicaSet {
    ReplicaSet {
        name: format!("v{revision}"),
        revision,
        size,
        available: size,
        sized_for: 10,
        seen: true,
    }
}

pub(crate) trait Described {
    fn available(self, available: u32) -> Self;
    fn sized_for(self, replicas: u32) -> Self;
    fn unseen(self) -> Self;
}

impl Described for ReplicaSet {
    fn available(self, available: u32) -> Self {
        Self { available, ..self }
    }
    fn sized_for(self, replicas: u32) -> Self {
        Self { sized_for: replicas, ..self }
    }
    fn unseen(self) -> Self {
        Self { seen: false, ..self }
    }
}

/// `create 2`, `v1 8`, `wait …`, `rest`.
pub(crate) fn say(next: &Next) -> String {
    match next {
        Next::Write(ReplicaSetWrite::Create { size }) => format!("create {size}"),
        Next::Write(ReplicaSetWrite::Size { name, size }) => format!("{name} {size}"),
        Next::Write(ReplicaSetWrite::Unsaturate { name }) => format!("unsaturate {name}"),
        Next::Wait(ReplicaSetWait::Paused) => "wait paused".to_owned(),
        Next::Wait(ReplicaSetWait::Unseen(name)) => format!("wait unseen {name}"),
        Next::Wait(ReplicaSetWait::Available { available, least }) => {
            format!("wait {available}<={least}")
        }
        Next::Wait(ReplicaSetWait::Surge { pods, most }) => format!("wait {pods}>={most}"),
        Next::Rest => "rest".to_owned(),
    }
}

#[track_caller]
pub(crate) fn check(change: impl FnOnce(&mut DeploymentSizes), expect: &str) {
    let mut deployment = deployment();
    change(&mut deployment);
    assert_eq!(say(&next(&deployment)), expect, "{deployment:#?}");
}
