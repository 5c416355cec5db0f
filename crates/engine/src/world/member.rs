//! What the status of another rollout of the [group](crate::group) says.

/// What a member is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberActivity {
    /// It has no release.
    Idle,
    /// It has a release.
    Releasing {
        /// Whether that has disrupted a Pod.
        started: bool,
        /// Whether that is paused, or waits at a step.
        waiting: bool,
    },
    /// Its release has failed, and nobody has dealt with that.
    Failed,
    /// Its Pods are going back.
    RollingBack,
}

impl MemberActivity {
    /// Its claim to the turn; the least wins.
    pub(crate) fn claim(self) -> Option<u8> {
        match self {
            Self::RollingBack => Some(0),
            Self::Failed => Some(1),
            Self::Releasing { started: true, .. } => Some(2),
            Self::Releasing { started: false, .. } => Some(3),
            Self::Idle => None,
        }
    }

    pub(crate) fn words(self) -> &'static str {
        match self {
            Self::RollingBack => "is rolling back",
            Self::Failed => "has failed and keeps it until `sluice retry` or its next change",
            Self::Releasing { waiting: true, .. } => "is paused or waits at a step",
            Self::Releasing { waiting: false, .. } | Self::Idle => "is being updated",
        }
    }
}
