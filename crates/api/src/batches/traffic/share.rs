//! The requests that go to the new Pods, as people read it.

use std::fmt;

use engine::traffic::Split;
use serde::Serialize;

use crate::batches::rollout::Rollout;

/// A [`Split`] with the matches of its step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Share {
    /// In percent, of the requests that fit no match.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub weight: Option<u8>,
    /// Each in short words, such as `header user=beta`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub matches: Vec<String>,
}

impl Share {
    pub fn of(rollout: &Rollout, split: Split) -> Self {
        let rules = split.rules_of.map(|step| super::rules(rollout, step)).unwrap_or_default();
        Self {
            weight: split.weight,
            matches: rules.matches.iter().map(ToString::to_string).collect(),
        }
    }

    /// That of each step; `None` for one that is not routed. Empty if the Rollout routes no traffic.
    pub fn of_steps(rollout: &Rollout) -> Vec<Option<Self>> {
        let steps = super::read(rollout).ok().flatten().map(|spec| spec.steps).unwrap_or_default();
        steps.into_iter().map(|split| Some(Self::of(rollout, split?))).collect()
    }
}

/// `20%`, `header user=beta`, or `header user=beta, and 20% of the rest`.
impl fmt::Display for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let matches = self.matches.join(" or ");
        match (self.weight, matches.as_str()) {
            (weight, "") => write!(f, "{}%", weight.unwrap_or(0)),
            (None | Some(0), matches) => f.write_str(matches),
            (Some(weight), matches) => write!(f, "{matches}, and {weight}% of the rest"),
        }
    }
}
