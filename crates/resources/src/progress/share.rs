//! The requests that go to the new Pods, as people read it.

use std::fmt;

use engine::traffic::Split;
use serde::Serialize;

use crate::progress::RolloutProgress;
use crate::rollout::spec::Rollout;

/// What a step asks for, or what the new Pods [get now](Self::now).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Share {
    /// In percent, of the requests that fit no match.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub weight: Option<u8>,
    /// Each in short words, such as `header user=beta`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub matches: Vec<String>,
    /// Percent that reach a revision that is superseded or being rolled back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub abandoned: Option<u8>,
    /// Percent that reach the Pods of other workloads.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_workloads: Option<u8>,
    /// Percent that go to a Service without ready Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failing: Option<u8>,
    /// It is not what the current step asks for.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub diverged: bool,
    /// It is not known that the proxy follows the routes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
    /// The status has no observed share, so this is only what the routes should say.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub configured: bool,
}

impl Share {
    fn of(rollout: &Rollout, split: Split) -> Self {
        let rules = split
            .rules_of
            .map(|step| crate::rollout::traffic::rules(rollout, step))
            .unwrap_or_default();
        Self {
            weight: split.weight,
            matches: rules.matches.iter().map(ToString::to_string).collect(),
            ..Self::default()
        }
    }

    /// The effective share; `None` outside a release with traffic routing.
    pub fn now(rollout: &Rollout, status: &RolloutProgress) -> Option<Self> {
        let Some(share) = status.share else {
            return Some(Self { configured: true, ..Self::of(rollout, status.split?) });
        };
        let any = |percent: u8| (percent > 0).then_some(percent);
        let only_matches =
            share.matches_of.is_some() && status.split.is_some_and(|it| it.weight.is_none());
        let weight = if only_matches { any(share.updated) } else { Some(share.updated) };
        Some(Self {
            abandoned: any(share.abandoned),
            other_workloads: any(share.other_workloads),
            failing: any(share.failing),
            diverged: status.diverged().is_some(),
            unverified: share.unverified,
            ..Self::of(rollout, Split { weight, rules_of: share.matches_of })
        })
    }

    /// That of each step; `None` for one that is not routed. Empty if the Rollout routes no traffic.
    pub fn of_steps(rollout: &Rollout) -> Vec<Option<Self>> {
        let steps = crate::rollout::traffic::read(rollout)
            .ok()
            .flatten()
            .map(|spec| spec.steps)
            .unwrap_or_default();
        steps.into_iter().map(|split| Some(Self::of(rollout, split?))).collect()
    }

    /// For a table's cell: `20% traffic`, `matched traffic` or `20%+matched traffic`, and the remarks.
    pub fn brief(&self) -> String {
        let remarks = self.remarks();
        match (self.weight.unwrap_or(0), self.matches.is_empty()) {
            (weight, true) => format!("{weight}% traffic{remarks}"),
            (0, false) => format!("matched traffic{remarks}"),
            (weight, false) => format!("{weight}%+matched traffic{remarks}"),
        }
    }

    /// ` (20% failing, diverged)`, or nothing.
    fn remarks(&self) -> String {
        let elsewhere = [
            (self.failing, "failing"),
            (self.abandoned, "to an abandoned revision"),
            (self.other_workloads, "to other workloads"),
        ];
        let doubts = [
            (self.diverged, "diverged"),
            (self.unverified, "unverified"),
            (self.configured, "configured weight"),
        ];
        let elsewhere = elsewhere.into_iter().filter_map(|(it, to)| Some(format!("{}% {to}", it?)));
        let doubts = doubts.into_iter().filter(|it| it.0).map(|it| it.1.to_owned());
        let all = Vec::from_iter(elsewhere.chain(doubts)).join(", ");
        if all.is_empty() { all } else { format!(" ({all})") }
    }
}

/// `20%`, `header user=beta`, or `header user=beta, and 20% of the rest`, and the remarks.
impl fmt::Display for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (matches, remarks) = (self.matches.join(" or "), self.remarks());
        match (self.weight.unwrap_or(0), matches.as_str()) {
            (weight, "") => write!(f, "{weight}%{remarks}"),
            (0, matches) => write!(f, "{matches}{remarks}"),
            (weight, matches) => write!(f, "{matches}, and {weight}% of the rest{remarks}"),
        }
    }
}
