//! Whether a routing that can be written would also work. The operator and `sluice lint` ask the same function.

mod budget;
mod controller;
mod pods;
mod tls;

use engine::reason::Reason;
use engine::traffic::{IngressClass, Split, TrafficProblem};
use resources::rollout::traffic::{dropped, names_class};
use serde_json::Value;

use super::{Part, Router, text};
use crate::cached::CachedBudget;
use crate::labels::Labels;

/// The ConfigMap in which OpenKruise Rollouts finds a team's own scripts.
pub const SCRIPTS: &str = "kruise-rollout-configuration";
/// Its namespace. One elsewhere does not count, or any tenant could block the releases of all.
pub const SCRIPTS_NAMESPACE: &str = "kruise-rollout";

/// What is known besides the Services and routes.
#[derive(Default)]
pub struct Surroundings<'a> {
    /// The IngressClasses; `None` if they are not known.
    pub classes: Option<Vec<Value>>,
    /// The BackendTLSPolicies of the namespace.
    pub policies: Vec<Value>,
    /// The ConfigMap [`SCRIPTS`].
    pub scripts: Option<Value>,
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
        review.ingress(router, around);
        review.refusals.extend(tls::uncovered(router, &around.policies));
        review.warn(Reason::SharedService, pods::shared(router, around));
        review.warn(Reason::SharedBudget, budget::shared(router.rollout, steps, around));
        review
    }

    fn ingress(&mut self, router: &Router<'_>, around: &Surroundings<'_>) {
        let Some(target) = &router.targets.ingress else { return };
        let mut class = target.class;
        if let Some(ingress) = router.get(Part::Ingress) {
            match controller::reader(ingress, class, around.classes.as_deref()) {
                // Its limits hold under the default class too.
                Ok(IngressClass::Higress) => class = IngressClass::Higress,
                Ok(_) => {}
                Err(doubt) => {
                    self.unverified = true;
                    match doubt.refusal(target).filter(|_| !names_class(router.rollout)) {
                        Some(refusal) => self.refusals.push(refusal),
                        None => self.warn(Reason::UnknownIngressController, doubt.warning(target)),
                    }
                }
            }
        }
        self.refusals.extend(around.scripts.as_ref().and_then(|it| script(it, target.class)));
        let strategy = &router.rollout.spec.strategy;
        if let Ok(settings) = strategy.settings() {
            let found = dropped(&settings, strategy.path(), class, around.step);
            self.refusals.extend(found.iter().map(|it| format!("{}: {}", it.path, it.message)));
        }
    }

    fn warn(&mut self, reason: Reason, message: Option<String>) {
        self.warnings.extend(message.map(|message| TrafficProblem { reason, message }));
    }
}

/// Refuses a class whose built-in annotations a team has replaced.
fn script(scripts: &Value, class: IngressClass) -> Option<String> {
    let key = format!("lua.traffic.routing.ingress.{}", class.name());
    (!text(&scripts["data"][&key]).is_empty()).then(|| {
        format!(
            "ConfigMap {SCRIPTS_NAMESPACE}/{SCRIPTS} has the script {key}, which Sluice does not run; \
             remove that key to accept the built-in annotations, or route through Gateway API"
        )
    })
}
