//! What there is to say about a rollout, whatever its resource.

use jiff::Timestamp;

/// A rollout at one moment. All text is untrusted, and empty if unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// Unique to this rollout of this object; another value starts another message. `None` continues the open
    /// message, if there is one.
    pub rollout: Option<String>,
    /// Name or ID of the channel.
    pub channel: String,
    /// Whether the thread gets a line for each group of Pods.
    pub debug: bool,
    /// Name of the object.
    pub name: String,
    /// Its cluster and namespace.
    pub place: String,
    /// Where the rollout stands.
    pub state: ReportState,
    /// Why, with the remedy.
    pub reason: String,
    /// The version being replaced.
    pub from: String,
    /// The version being rolled out.
    pub to: String,
    /// The current step, and the number of steps.
    pub step: Option<(u32, u32)>,
    /// `canary` or `blue-green`; empty where new Pods replace old ones.
    pub style: String,
    /// The requests that reach the new Pods, such as `20%`.
    pub traffic: String,
    /// The Services and routes that carry them.
    pub routes: String,
    /// What is wrong with the traffic, the worst first.
    pub warnings: Vec<String>,
    /// The domain that is being updated, such as a zone.
    pub domain: String,
    /// The target in percent.
    pub percent: u32,
    /// Desired number of Pods.
    pub replicas: u32,
    /// Pods that run the current template and are ready.
    pub updated: u32,
    /// Pods that are going, coming or in trouble.
    pub pods: Vec<MovingPod>,
    /// The checks of the step.
    pub checks: Vec<CheckLine>,
    /// When the step's checks were last retried, or began to wait for an approval. People are alerted to each attempt.
    pub retried_at: Option<Timestamp>,
    /// Who started the rollout.
    pub launched_by: String,
    /// Git branch.
    pub branch: String,
    /// Git commit.
    pub commit: String,
    /// Link to the release.
    pub release_url: String,
    /// When the rollout reached this point.
    pub at: Timestamp,
}

/// A Pod in motion.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MovingPod {
    /// Name of the Pod.
    pub name: String,
    /// One word, such as `Starting`.
    pub state: String,
    /// The version that it runs.
    pub version: String,
    /// Its node.
    pub node: String,
}

/// One check of a step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CheckLine {
    /// Name of the check.
    pub name: String,
    /// One word, such as `Passed`.
    pub verdict: String,
    /// Its numbers, or why it has none.
    pub detail: String,
}

/// The state of a rollout, as a channel's readers care about it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReportState {
    /// Under way, or waiting for something that needs nobody.
    #[default]
    Running,
    /// Paused by a user.
    Paused,
    /// A step is done and needs approval.
    AwaitingApproval,
    /// Somebody has to fix something.
    Blocked,
    /// The step's checks have come to no conclusion for a while.
    CheckInconclusive,
    /// The step's checks have failed, and somebody has to decide.
    CheckFailed,
    /// Pods are returning to the previous version.
    RollingBack,
    /// The target was reached.
    Done,
    /// The operator gave up.
    Failed,
    /// All Pods are back at the previous version.
    RolledBack,
    /// The message ends without a result, for example because the object was deleted.
    Closed,
}

impl ReportState {
    /// The state in words. Receipts store them, so they must not change.
    pub fn words(self) -> &'static str {
        match self {
            Self::Running => "rolling out",
            Self::Paused => "paused",
            Self::AwaitingApproval => "waiting for approval",
            Self::Blocked => "blocked",
            Self::CheckInconclusive => "checks inconclusive",
            Self::CheckFailed => "checks failed",
            Self::RollingBack => "rolling back",
            Self::Done => "done",
            Self::Failed => "failed",
            Self::RolledBack => "rolled back",
            Self::Closed => "no longer tracked",
        }
    }

    /// Whether the message ends with this state.
    pub fn is_final(self) -> bool {
        matches!(self, Self::Done | Self::Failed | Self::RolledBack | Self::Closed)
    }

    pub(crate) fn needs_person(self) -> bool {
        matches!(
            self,
            Self::AwaitingApproval
                | Self::Blocked
                | Self::CheckInconclusive
                | Self::CheckFailed
                | Self::Failed
                | Self::RolledBack
        )
    }
}

impl Report {
    /// The state, step and attempt, without progress.
    pub fn situation(&self) -> String {
        let step = self.step.map(|(step, _)| format!(" in step {step}"));
        let attempt = self.retried_at.map(|at| format!(" since {}", at.as_second()));
        format!("{}{}{}", self.state.words(), step.unwrap_or_default(), attempt.unwrap_or_default())
    }
}
