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

/// An update that leaves the template as it is, while the revision is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SameTemplate {
    /// Whether that template is the rejected one.
    pub stored: bool,
    /// Whether its writer counts as a tool that applies manifests by itself.
    pub by_syncer: bool,
    /// Whether it applies a whole manifest, and so asks for the template.
    pub is_manifest: bool,
    /// Whether it changes `replicas` or sets a label, which may be all that its writer wants.
    pub scales_or_labels: bool,
}

/// What the writer of such an update wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intent {
    /// The stable template: the hold ends.
    Revert,
    /// The rejected one: it is released.
    Repeat,
    /// Perhaps the rejected one: the writer is told that it stays held.
    Unclear,
}

impl SameTemplate {
    /// `None` if it says nothing new about the rejection.
    pub fn intent(self) -> Option<Intent> {
        match self {
            Self { stored: false, is_manifest, .. } => is_manifest.then_some(Intent::Revert),
            Self { by_syncer: true, .. } => None,
            Self { is_manifest: true, scales_or_labels: false, .. } => Some(Intent::Repeat),
            Self { .. } => Some(Intent::Unclear),
        }
    }
}
