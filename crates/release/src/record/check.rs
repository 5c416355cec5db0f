//! What a target has to do with checks.

use serde::{Deserialize, Serialize};

use crate::model::{CheckView, Moment};

/// The default is that of a service which never had a check.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckStanding {
    /// The release writes a RolloutCheck.
    pub applies: bool,
    /// An earlier release wrote one, and the file has dropped it.
    pub dropped: bool,
    /// The service is retired, so the next write removes the check.
    pub retired: bool,
    /// The target's pause is not a person's: another cluster has failed.
    pub paused: bool,
    /// What a person has said about the current attempt's verdict.
    pub answer: Option<CheckAnswer>,
    /// The phase to which a person has let it follow first clusters that have no pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub follows_to: Option<u8>,
}

/// It names what the person saw, so that it reaches no later step or failure.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum CheckAnswer {
    Skip {
        revision: String,
        step: u32,
        note: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        when: Option<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        run: Option<String>,
    },
    Retry {
        since: Moment,
    },
}

impl CheckStanding {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl CheckAnswer {
    pub(crate) fn is_about(&self, check: &CheckView) -> bool {
        match self {
            Self::Skip { revision, step, when, run, .. } => {
                let id = check.run.as_ref().map(|it| &it.id);
                (revision, *step, when, run.as_ref())
                    == (&check.revision, check.step, &check.when, id)
            }
            Self::Retry { since } => *since == check.since,
        }
    }
}
