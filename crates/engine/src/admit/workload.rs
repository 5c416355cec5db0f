//! Admission of workload changes. Holds a change if a Rollout manages the workload, restores a hold that
//! another writer removes mid-release, and passes everything else through.
//!
//! The decision is the same for every kind; `objects::workload` builds the kind-specific patch.
//!
//! Writers are never identified by username: an account may have several, and users may run the operator
//! under their own. A hand-back is recognised by what the write removes and by whether a release is still
//! active.

/// An update of a workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Update {
    /// Kind, namespace and name, for messages: `Deployment shop/web`.
    pub name: String,
    /// Desired number of Pods.
    pub replicas: u32,
    /// Whether the workload is being deleted.
    pub deleting: bool,
    /// Whether the template changes, in anything but the label `pod-template-hash`.
    pub template: bool,
    /// Whether the annotation `rollouts.kruise.io/rollout-id` changes to another id.
    pub id: bool,
    /// Release marks before the update.
    pub before: WorkloadMarks,
    /// Release marks after the update.
    pub after: WorkloadMarks,
    /// How its own controller would carry the change out.
    pub strategy: UpdateMode,
    /// Deployments: whether a ReplicaSet of it has Pods; `None` of other kinds, and where it is not known.
    pub running: Option<bool>,
}

/// The release marks on a workload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WorkloadMarks {
    /// `rollouts.kruise.io/in-progressing`.
    pub in_progressing: bool,
    /// `batchrelease.rollouts.kruise.io/control-info`.
    pub control: bool,
}

impl Update {
    /// The marks that this update removes.
    fn gone(&self) -> WorkloadMarks {
        WorkloadMarks {
            in_progressing: self.before.in_progressing && !self.after.in_progressing,
            control: self.before.control && !self.after.control,
        }
    }
}

impl WorkloadMarks {
    fn any(self) -> bool {
        self.in_progressing || self.control
    }
}

/// How a workload's own controller carries a change out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpdateMode {
    /// Some Pods after the others.
    Rolling,
    /// All at once.
    Recreate,
    /// Not by itself.
    OnDelete,
}

/// The Rollout and BatchRelease that manage the workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Owners {
    /// Not known yet, with the reason.
    Unknown(String),
    /// According to the caches.
    Known {
        /// The Rollout that names it and has come first.
        leader: Option<ManagingRollout>,
        /// The BatchRelease of its control-info.
        release: ReleaseState,
    },
}

/// The state of the BatchRelease that the workload's control-info names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReleaseState {
    /// There is none, or none any more.
    None,
    /// Being deleted, or asked to hand the workload back.
    Ending,
    /// It holds the workload.
    GoesOn,
}

/// A Rollout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ManagingRollout {
    /// Its name.
    pub name: String,
    /// Whether it does not hold changes: `disabled`, or being deleted.
    pub idle: bool,
    /// Whether it gives the workload back just now: its phase is Terminating or Disabling, or its release is
    /// Finalising or Cancelling.
    pub ending: bool,
    /// Why it cannot release anything, in words.
    pub obstacle: Option<String>,
}

/// The answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorkloadVerdict {
    /// Allow unchanged.
    Pass,
    /// Allow, adding this Rollout's mark and a hold before any Pod moves.
    Hold {
        /// Its name.
        rollout: String,
    },
    /// Allow, but revert the parts that would remove the hold.
    KeepHeld {
        /// The template has changed again: whatever was opened is closed.
        restart: bool,
        /// The in-progressing mark stays.
        mark: bool,
        /// Control-info stays.
        control: bool,
    },
    /// Reject.
    Deny {
        /// Whether a retry may succeed.
        later: bool,
        /// Object, reason and remedy.
        message: String,
    },
}

/// Judges the update of a workload.
pub fn judge(update: &Update, around: &Owners) -> WorkloadVerdict {
    if update.deleting {
        return WorkloadVerdict::Pass;
    }
    match around {
        Owners::Unknown(why) => unknown(update, why),
        Owners::Known { leader, release } => known(update, leader.as_ref(), *release),
    }
}

fn known(
    update: &Update,
    leader: Option<&ManagingRollout>,
    release: ReleaseState,
) -> WorkloadVerdict {
    let (before, gone) = (update.before, update.gone());
    let holds = leader.filter(|leader| !leader.idle);
    if !before.any() {
        return match holds {
            Some(leader) if update.template || update.id => begin(update, leader),
            _ => WorkloadVerdict::Pass,
        };
    }
    if leader.is_none() && release == ReleaseState::None {
        // The release that held the workload is gone, so its owner controls it again.
        return WorkloadVerdict::Pass;
    }
    let (led, releasing) =
        (holds.is_some_and(|leader| !leader.ending), release == ReleaseState::GoesOn);
    if update.template && (holds.is_some() || releasing) {
        // This applies even just before a hand-back, which would otherwise release a different template.
        return WorkloadVerdict::KeepHeld {
            restart: true,
            mark: gone.in_progressing && holds.is_some(),
            control: gone.control && releasing,
        };
    }
    // The mark is removed last, by whoever set it.
    let mark = gone.in_progressing && (led || (releasing && leader.is_some()));
    let control = gone.control && releasing;
    let given_back = gone.control || (gone.in_progressing && !before.control);
    if given_back && !mark && !control {
        return WorkloadVerdict::Pass;
    }
    WorkloadVerdict::KeepHeld { restart: false, mark, control }
}

/// The first change to a workload with no release in progress.
fn begin(update: &Update, leader: &ManagingRollout) -> WorkloadVerdict {
    if update.replicas == 0 || update.running == Some(false) {
        // Nothing runs that could be replaced in batches.
        return WorkloadVerdict::Pass;
    }
    let (workload, rollout) = (&update.name, &leader.name);
    if let Some(why) = &leader.obstacle {
        // Allowed, the change would skip the steps and reach all Pods. Held, it would stay held forever.
        let message = format!(
            "{workload} is managed by Rollout {rollout}, which cannot release it ({why}): fix the Rollout, \
             or disable it first"
        );
        return WorkloadVerdict::Deny { later: false, message };
    }
    if update.strategy == UpdateMode::Recreate && update.template {
        let message = format!(
            "{workload} is released in batches by Rollout {rollout}, and its strategy Recreate replaces all \
             Pods at once: set spec.strategy.type to RollingUpdate, or disable the Rollout first"
        );
        return WorkloadVerdict::Deny { later: false, message };
    }
    WorkloadVerdict::Hold { rollout: rollout.clone() }
}

/// Decides from the workload's marks alone.
fn unknown(update: &Update, why: &str) -> WorkloadVerdict {
    let (before, gone) = (update.before, update.gone());
    if !before.any() && (update.template || update.id) {
        let message = format!(
            "{} has the label rollouts.kruise.io/workload-type, and the operator does not know yet whether \
             a Rollout manages it ({why}): try again",
            update.name
        );
        return WorkloadVerdict::Deny { later: true, message };
    }
    // Replacing the whole object removes both marks; a hand-back removes one.
    let given_back = gone.in_progressing != gone.control;
    if !before.any() || (given_back && !update.template) {
        return WorkloadVerdict::Pass;
    }
    WorkloadVerdict::KeepHeld {
        restart: update.template,
        mark: gone.in_progressing,
        control: gone.control,
    }
}
