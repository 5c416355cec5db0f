//! Admission of an update of a workload that has a [rejected revision](crate::rejection).

/// The Pod template that an update asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Template {
    /// The one that the workload has.
    Unchanged,
    /// The one that the rollback restored, in the place of the rejected one.
    Stable,
    /// The rejected one, in the place of the stable one.
    Rejected {
        /// Whether a hold would keep it from all Pods, also from those that are yet to be created.
        can_be_held: bool,
    },
    /// The one that the workload has, with the annotation of `kubectl rollout restart`.
    Restarted,
    /// None of these.
    New,
}

/// The update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Update {
    /// Its template.
    pub template: Template,
    /// Whether an active Rollout takes its writer for a tool that applies manifests by itself.
    pub by_syncer: bool,
    /// Whether it is the write of `sluice retry`.
    pub retry: bool,
    /// Whether it brings a new `rollouts.kruise.io/rollout-id`.
    pub new_id: bool,
    /// Whether an active Rollout holds the revision.
    pub held: bool,
    /// Whether it scales up from zero, while the workload has the rejected template.
    pub leaves_zero: bool,
}

/// What becomes of the update and of the rejection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The rejection stays as it is.
    Remember,
    /// The rejected template is stored under a hold, so that the tool sees no drift.
    Store,
    /// The stable template stays, and the rest of the update is stored.
    KeepStable,
    /// The hold ends. The rejection stays, because Flux returns to the stable template between two tries.
    Revert,
    /// The rejection ends, and a template that the Pods do not run is released.
    Forget,
    /// It would make a new revision of the rejected version, now or at the next sync.
    RefuseRestart,
    /// At zero the controller has forgotten the stable revision, so its template has to come back first.
    RefuseScaling,
}

/// Judges the update.
pub fn judge(Update { template, by_syncer, retry, new_id, held, leaves_zero }: Update) -> Verdict {
    match template {
        Template::Unchanged if retry || (new_id && !by_syncer) => Verdict::Forget,
        Template::Unchanged if held && leaves_zero => Verdict::RefuseScaling,
        Template::Unchanged => Verdict::Remember,
        Template::Stable => Verdict::Revert,
        Template::Rejected { can_be_held: true } if by_syncer => Verdict::Store,
        Template::Rejected { .. } if by_syncer => Verdict::KeepStable,
        Template::Restarted if held => Verdict::RefuseRestart,
        Template::Rejected { .. } | Template::Restarted | Template::New => Verdict::Forget,
    }
}
