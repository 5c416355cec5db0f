//! Dispatches to the mover for any kind: the next write towards a target, or the write that holds open Pods
//! again if they have not moved.

use jiff::Timestamp;

use super::blue_green;
use super::canary;
use super::cause::ReleaseCause;
use super::decision::Action;
use super::limits::{approved, inputs, revert_to};
use super::min_ready;
use super::progress::Remark;
use super::scaling::ceiling;
use super::status::Status;
use super::world::{Deployment, Mechanism, TargetWorkload, World};
use crate::account::Account;
use crate::action::PodAction;
use crate::explain::{Cause, Explain, Hold, PodProblem};
use crate::inputs::Inputs;
use crate::mover::canary::CanarySizes;
use crate::mover::replica_sets::{self, Bounds};
use crate::mover::surge::{Surge, SurgeWrite};
use crate::mover::window::{Window, WindowWrite};
use crate::mover::{Move, MoveContext, Mover};
use crate::quantity::IntOrPercent;
use crate::world::ObjectName;

/// What moves the Pods of a workload, and where they stand.
pub(super) enum BatchMover<'a> {
    /// One by one.
    Pods(Box<Inputs<'a>>, Account<'a>, Timestamp),
    /// By the sizes of ReplicaSets.
    Sizes(replica_sets::DeploymentSizes, ObjectName),
    /// By a Deployment's `maxUnavailable`.
    Window(Window, ObjectName),
    /// By the `maxSurge` of a blue-green workload.
    Surge(Surge, ObjectName),
    /// By the size of a canary Deployment.
    Canary(CanarySizes<'a>, ObjectName),
}

/// What comes next.
pub(super) enum BatchMove {
    Act(Remark, Action),
    Wait(Hold),
    /// As many have moved as may.
    Rest,
}

impl BatchMove {
    fn write(self) -> Option<(Remark, Action)> {
        match self {
            Self::Act(remark, action) => Some((remark, action)),
            Self::Wait(_) | Self::Rest => None,
        }
    }
}

impl<'a> BatchMover<'a> {
    pub(super) fn new(
        world: &'a World,
        status: &'a Status,
        body: &'a TargetWorkload,
        target: u32,
        now: Timestamp,
    ) -> Self {
        let ceiling = ceiling(world, status, body, now);
        let capped = |pods: u32| pods.min(ceiling.unwrap_or(u32::MAX));
        let target = capped(target);
        let approved =
            revert_to(status, body).map(|_| capped(approved(&world.release, status, body)));
        let traits = match &body.mechanism {
            Mechanism::Pods { traits, .. } => *traits,
            Mechanism::MinReady(deployment) => {
                let window =
                    min_ready::window(world, status, body, deployment, target, approved, now);
                return Self::Window(window, world.object());
            }
            Mechanism::BlueGreen(workload) => {
                let surge = blue_green::surge(world, status, body, workload, target, now);
                return Self::Surge(surge, world.object());
            }
            Mechanism::Canary(style) => {
                return Self::Canary(canary::sizes(world, style, target, approved), world.object());
            }
            Mechanism::Deployment(deployment) => {
                let mut sizes = sizes(deployment, body.workload.replicas, target, approved);
                sizes.held_back = ceiling.is_some();
                return Self::Sizes(sizes, world.object());
            }
        };
        let inputs = inputs(world, status, body, traits, target);
        let account = Account::new(&inputs, now);
        Self::Pods(Box::new(inputs), account, now)
    }

    /// The account of Pods that are moved one by one.
    pub(super) fn account(&self) -> Option<(&Inputs<'a>, &Account<'a>)> {
        match self {
            Self::Pods(inputs, account, _) => Some((inputs, account)),
            Self::Sizes(..) | Self::Window(..) | Self::Surge(..) | Self::Canary(..) => None,
        }
    }

    /// How many Pods run the update revision, or will without our doing.
    pub(super) fn moved(&self) -> u32 {
        match self {
            Self::Pods(_, account, _) => account.moved(),
            Self::Surge(surge, _) => surge.pods() * u32::from(surge.opening.open),
            Self::Canary(sizes, _) => sizes.current.map_or(0, |canary| canary.size),
            Self::Sizes(deployment, _) | Self::Window(Window { sizes: deployment, .. }, _) => {
                deployment.new.as_ref().map_or(0, |set| set.size)
            }
        }
    }

    /// The next write towards the target.
    pub(super) fn advance(&self) -> BatchMove {
        match self {
            Self::Pods(inputs, account, now) => {
                let context = MoveContext { inputs, account, now: *now };
                next(account, Mover::of(inputs).advance(&context))
            }
            Self::Sizes(deployment, object) => sized(deployment, object.clone()),
            Self::Window(window, object) => slide(window, object.clone()),
            Self::Surge(surge, object) => surging(surge.next(), object.clone()),
            Self::Canary(sizes, object) => match (sizes.next(), sizes.empty_adopted()) {
                (Some(write), _) => {
                    let (remark, action) = canary::writing(write, object.clone());
                    BatchMove::Act(remark, action)
                }
                (None, Some(write)) => scaling(write, object.clone()),
                (None, None) => BatchMove::Rest,
            },
        }
    }

    /// The write that stops the release in place: closes open Pods that have not moved, or follows a
    /// Deployment's scaling.
    pub(super) fn freeze(&self) -> Option<(Remark, Action)> {
        match self {
            Self::Pods(inputs, account, now) => {
                let context = MoveContext { inputs, account, now: *now };
                let action = Mover::of(inputs).freeze(&context)?;
                Some((moving(account, &action), Action::Move(action)))
            }
            Self::Sizes(deployment, object) => {
                let still = replica_sets::DeploymentSizes { paused: true, ..deployment.clone() };
                sized(&still, object.clone()).write()
            }
            Self::Window(window, object) => {
                let mut still = window.clone();
                still.sizes.paused = true;
                slide(&still, object.clone()).write()
            }
            Self::Surge(surge, object) => surging(surge.freeze(), object.clone()).write(),
            Self::Canary(sizes, object) => Some(canary::writing(sizes.maintain()?, object.clone())),
        }
    }

    /// The next write while the update revision is crashing: it gets no more Pods, but a Deployment's
    /// superseded Pods still go back.
    pub(super) fn contain(&self) -> BatchMove {
        if let Self::Window(window, object) = self {
            return slide(&window.contained(), object.clone());
        }
        let Self::Sizes(deployment, object) = self else {
            return self
                .freeze()
                .map_or(BatchMove::Rest, |(remark, action)| BatchMove::Act(remark, action));
        };
        let mut capped = deployment.clone();
        capped.target = capped.target.min(self.moved());
        if let Some(new) = &mut capped.new {
            // Pods that are ready between two crashes are no reason to remove healthy ones.
            new.available = 0;
        }
        sized(&capped, object.clone())
    }

    /// The eviction of broken Pods of another revision that would not come back unchanged.
    pub(super) fn broken(&self) -> BatchMove {
        let Self::Pods(inputs, account, now) = self else { return BatchMove::Rest };
        next(account, MoveContext { inputs, account, now: *now }.broken())
    }

    /// The Pod to name when the release stalls.
    pub(super) fn worst(&self) -> Option<Box<PodProblem>> {
        self.account()?.1.problem()
    }
}

fn next(account: &Account<'_>, of: Move) -> BatchMove {
    match of {
        Move::Act(action) => BatchMove::Act(moving(account, &action), Action::Move(action)),
        Move::Wait(hold) => BatchMove::Wait(hold),
        Move::Rest => BatchMove::Rest,
    }
}

fn sizes(
    deployment: &Deployment,
    replicas: u32,
    target: u32,
    approved: Option<u32>,
) -> replica_sets::DeploymentSizes {
    let rolling = deployment.saved.or(deployment.rolling).unwrap_or_default();
    replica_sets::DeploymentSizes {
        replicas,
        target,
        approved,
        bounds: Bounds::of(rolling.max_surge, rolling.max_unavailable, replicas),
        paused: false,
        held_back: false,
        new: deployment.new.clone(),
        old: deployment.old.clone(),
        stable: deployment.stable.clone(),
    }
}

fn sized(deployment: &replica_sets::DeploymentSizes, object: ObjectName) -> BatchMove {
    match replica_sets::next(deployment) {
        replica_sets::Next::Write(write) => scaling(write, object),
        replica_sets::Next::Wait(wait) => {
            BatchMove::Wait(Cause::ReplicaSets { wait }.about(object))
        }
        replica_sets::Next::Rest => BatchMove::Rest,
    }
}

fn scaling(write: replica_sets::ReplicaSetWrite, object: ObjectName) -> BatchMove {
    let cause = match write.clone() {
        replica_sets::ReplicaSetWrite::Create { size } => ReleaseCause::CreatingReplicaSet { size },
        replica_sets::ReplicaSetWrite::Size { name, size } => {
            ReleaseCause::ScalingReplicaSet { name, size }
        }
        replica_sets::ReplicaSetWrite::Unsaturate { name } => ReleaseCause::Unsaturating { name },
    };
    BatchMove::Act(cause.about(object), Action::Size(write))
}

fn slide(window: &Window, object: ObjectName) -> BatchMove {
    match window.next() {
        Some(WindowWrite::MaxUnavailable(to)) => {
            BatchMove::Act(ReleaseCause::MovingWindow { to }.about(object), Action::Window(to))
        }
        Some(WindowWrite::Pause(paused)) => {
            let cause = if paused { ReleaseCause::Pausing } else { ReleaseCause::Unpausing };
            BatchMove::Act(cause.about(object), Action::Pause(paused))
        }
        Some(WindowWrite::Scale(write)) => scaling(write, object),
        None => BatchMove::Rest,
    }
}

fn surging(write: Option<SurgeWrite>, object: ObjectName) -> BatchMove {
    match write {
        Some(SurgeWrite::Open(opening)) => {
            let cause = match opening.open {
                true => ReleaseCause::Surging { to: opening.max_surge },
                false => ReleaseCause::Closing,
            };
            BatchMove::Act(cause.about(object), Action::Surge(opening))
        }
        Some(SurgeWrite::Raise(name)) => {
            let cause = ReleaseCause::RaisingMinReady { name: name.clone() };
            BatchMove::Act(cause.about(object), Action::RaiseMinReady { name })
        }
        Some(SurgeWrite::Scale(write)) => scaling(write, object),
        None => BatchMove::Rest,
    }
}

fn moving(account: &Account<'_>, action: &PodAction) -> Remark {
    let (updated, target) = (account.moved(), account.target);
    let cause = match *action {
        PodAction::Open { partition, percent, ref pods } if pods.is_empty() => {
            let to = percent.map_or(IntOrPercent::Int(partition), IntOrPercent::Percent);
            ReleaseCause::LoweringPartition { to, updated, target }
        }
        PodAction::SetStrategy { .. } => ReleaseCause::RaisingPartition { updated, target },
        _ => {
            let names = action.victims().iter().map(|pod| pod.name.clone()).collect();
            ReleaseCause::Evicting { names, updated, target }
        }
    };
    cause.about(account.workload.clone())
}
