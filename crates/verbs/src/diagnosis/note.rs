//! What else happened to a rollout or its workload.

use std::fmt;

use jiff::Timestamp;
use serde::{Serialize, Serializer};
use view::Summary;

/// A line under `Note`. It serializes as its text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// A release platform launched it.
    Launched {
        url: String,
    },
    Scaled {
        from: u32,
        to: u32,
    },
    /// This field manager wrote the template.
    Changed {
        by: String,
        at: Timestamp,
    },
    /// The operator has reverted an edit of the StatefulSet.
    Reverted {
        at: Timestamp,
        message: String,
    },
    /// A rejection that holds nothing yet.
    Rejected {
        revision: String,
    },
    /// Why it goes back.
    RollingBack(String),
    /// What to do where no command helps.
    Remedy(String),
}

impl Note {
    pub(super) fn of_rejection(summary: &Summary) -> Option<Self> {
        let rejected = summary.rejected.as_ref().filter(|it| !it.held)?;
        Some(Self::Rejected { revision: rejected.title() })
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Launched { url } => {
                write!(f, "launched from {url} (prefer to promote or roll back there)")
            }
            Self::Scaled { from, to } => {
                let effect = match to {
                    1 => "a partial step keeps the last Pod at the stable revision",
                    _ => "the steps follow the new size",
                };
                write!(f, "scaled from {from} to {to} during this release; {effect}")
            }
            Self::Changed { by, at } => write!(f, "last changed by {by} at {at:.0}"),
            Self::Reverted { at, message } => write!(f, "at {at:.0}: {message}"),
            Self::Rejected { revision } => write!(
                f,
                "{revision} was rejected, and is held back if Argo CD or Flux applies it again"
            ),
            Self::RollingBack(text) | Self::Remedy(text) => f.write_str(text),
        }
    }
}

impl Serialize for Note {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(self)
    }
}
