//! What a TrafficRouting reports and keeps between reconciles.

use std::collections::BTreeMap;

use crate::names::names;
use crate::traffic::{TrafficProblem, TrafficStatus};

/// Its status.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// The generation that was read.
    pub observed_generation: i64,
    /// The phase.
    pub phase: Phase,
    /// A human-readable explanation.
    pub message: String,
    /// What a user must fix.
    pub problem: Option<TrafficProblem>,
    /// The releases that it has admitted, each with the revision for which the routes are in effect.
    pub rollouts: BTreeMap<String, Option<String>>,
    /// What it has changed, by Service.
    pub routes: BTreeMap<String, ServiceRoute>,
    /// Where the strategy's requests go, and what may hurt, in words.
    pub notes: Vec<String>,
}

/// The changes for one Service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceRoute {
    /// The Rollout to whose new Pods a proxy may send requests.
    pub rollout: Option<String>,
    /// What the objects should say.
    pub traffic: TrafficStatus,
}

names!(
    /// `status.phase`.
    #[derive(Default)]
    Phase {
        /// The Services and routes are not known to be usable.
        #[default]
        Initial,
        /// No Rollout is releasing, and the routes are the user's own.
        Healthy,
        /// A Rollout is releasing.
        Progressing,
        /// The routes are being restored.
        Finalizing,
        /// The same, after a deletion.
        Terminating,
    }
);

impl Phase {
    /// `status.message`, which begins as that of OpenKruise Rollouts.
    pub fn message(self, problem: Option<&str>) -> String {
        let word = if self == Self::Initial { "Initializing" } else { self.name() };
        format!(
            "TrafficRouting is {word}{}",
            problem.map(|it| format!(": {it}")).unwrap_or_default()
        )
    }
}

impl Status {
    /// Whether requests may be sent to the new Pods of this Rollout.
    pub fn routes_to(&self, rollout: &str) -> bool {
        self.routes.values().any(|it| it.rollout.as_deref() == Some(rollout))
    }
}
