//! Whether a routing that can be written would also work. The operator and `sluice lint` ask the same function.

mod budget;
mod controller;
mod ingress;
mod pods;
pub(super) mod tls;

use engine::reason::Reason;
use engine::traffic::{Split, TrafficProblem};
use serde_json::Value;

use super::Router;
use crate::cached::CachedBudget;
use crate::labels::Labels;

/// What is known besides the Services and routes.
#[derive(Default)]
pub struct Surroundings<'a> {
    /// The IngressClasses; `None` if they are not known.
    pub classes: Option<Vec<Value>>,
    /// The BackendTLSPolicies of the namespace.
    pub policies: Vec<Value>,
    /// VirtualServices and DestinationRules of any namespace; at least those for the same hosts.
    pub neighbours: Vec<Value>,
    /// The Rollout's workload.
    pub workload: Option<Workload<'a>>,
    /// Pods of the namespace's other workloads, each with its workload's kind and name.
    pub other_pods: Vec<(String, &'a Labels)>,
    /// The disruption budgets of the namespace.
    pub budgets: Vec<&'a CachedBudget>,
    /// The step that a release has reached; 0 without one. The matches of earlier steps no longer matter.
    pub step: u32,
}

/// A workload and its Pods.
pub struct Workload<'a> {
    /// Its kind and name.
    pub title: String,
    /// Its `spec`.
    pub spec: &'a Value,
    /// How many Pods it should have.
    pub replicas: u32,
    /// The labels of its Pods.
    pub pods: Vec<&'a Labels>,
}

/// What was found. Each message names object, cause and remedy, and no count that changes.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Review {
    /// Why the Service cannot be pinned to the workload's revisions.
    pub misfit: Option<String>,
    /// Why a share would not work.
    pub refusals: Vec<String>,
    /// What may hurt.
    pub warnings: Vec<TrafficProblem>,
    /// It is not known that the proxy reads the canary Ingress as one.
    pub unverified: bool,
}

impl Review {
    /// Reviews `steps`, which has the split of each step that is routed. A missing object is no finding.
    pub fn of(router: &Router<'_>, steps: &[Option<Split>], around: &Surroundings<'_>) -> Self {
        let mut review = Self { misfit: pods::misfit(router, around), ..Self::default() };
        if steps.iter().all(Option::is_none) {
            return review;
        }
        router.providers().for_each(|it| it.review(router, around, &mut review));
        review.warn(Reason::SharedService, pods::shared(router, around));
        review.warn(
            Reason::SharedBudget,
            router.owner.rollout().and_then(|it| budget::shared(it, steps, around)),
        );
        review
    }

    pub(super) fn warn(&mut self, reason: Reason, message: Option<String>) {
        self.warnings.extend(message.map(|message| TrafficProblem { reason, message }));
    }
}
