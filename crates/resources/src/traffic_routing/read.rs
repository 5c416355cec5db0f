//! Reads a TrafficRouting as a Rollout's strategy of one step, so that both refuse the same.

use engine::traffic::{CanaryService, Targets, TrafficSpec};
use kube::CustomResourceExt;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{TrafficRouting, TrafficRoutingSpec};
use crate::finding::{Finding, Severity};
use crate::rollout::spec::{CanaryFields, CanaryStep, CanaryStrategy, StepFields};
use crate::rollout::traffic::{self, StepRules};
use crate::structural;

const ENTRIES: &str = "spec.objectRef";
const STRATEGY: &str = "spec.strategy";

/// Validates a manifest.
pub fn validate(object: &Value) -> Vec<Finding> {
    let schema = &json!(TrafficRouting::crd())["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
    let mut findings = structural::check(object, schema);
    if findings.is_empty()
        && let Ok(spec) = TrafficRoutingSpec::deserialize(&object["spec"])
    {
        spec.check(&mut findings);
    }
    findings
}

impl TrafficRouting {
    /// The routing that it asks for.
    ///
    /// # Errors
    /// The first thing that is refused, with its path.
    pub fn read(&self) -> Result<TrafficSpec, String> {
        let mut found = Vec::new();
        let spec = self.spec.check(&mut found);
        match found.iter().find(|it| it.severity == Severity::Error) {
            Some(error) => Err(format!("{}: {}", error.path, error.text())),
            None => spec.ok_or_else(|| format!("{ENTRIES} cannot be read")),
        }
    }

    /// The entries of its status, and then those of its spec.
    pub fn entries(&self) -> Vec<Targets> {
        let recorded = self.engine_status().routes.into_values().flat_map(|it| it.traffic.entries);
        recorded.chain(self.read().into_iter().flat_map(|it| it.entries)).collect()
    }

    /// The strategy's matches and header changes; `None` if the spec is refused.
    pub fn rules(&self) -> Option<StepRules> {
        self.read().ok()?;
        traffic::step::read(&self.spec.step().common, "", &mut Vec::new())
    }
}

impl TrafficRoutingSpec {
    fn check(&self, out: &mut Vec<Finding>) -> Option<TrafficSpec> {
        self.check_own(out);
        if out.iter().any(|it| it.severity == Severity::Error) {
            return None;
        }
        let traffic_routings = Some(self.object_ref.clone());
        let settings = CanaryStrategy {
            steps: Some(vec![self.step()]),
            common: CanaryFields { traffic_routings, ..CanaryFields::default() },
            ..CanaryStrategy::default()
        };
        let mut spec = traffic::check(&settings, "", "", out);
        for class in spec.iter().flat_map(|it| traffic::classes(&it.entries)) {
            out.extend(traffic::dropped(&settings, "", class, 1));
        }
        for Finding { path, .. } in out {
            *path = path.replace(".trafficRoutings", ENTRIES).replace(".steps[0]", STRATEGY);
        }
        // Istio has subsets, and scripts expect the stable name twice. Other routes can only name a Service.
        let entries = &mut spec.as_mut()?.entries;
        let by_name = entries.iter().filter(|it| it.ingress.is_some() || it.has_gateway());
        let by_name: Vec<String> = by_name.map(|it| it.service.clone()).collect();
        for entry in entries.iter_mut().filter(|it| !by_name.contains(&it.service)) {
            entry.canary = CanaryService::Disabled;
        }
        spec
    }

    /// What differs from a Rollout.
    fn check_own(&self, out: &mut Vec<Finding>) {
        if self.object_ref.is_empty() {
            out.push(Finding::error(ENTRIES, "is empty; name a Service and its route"));
        }
        let read = traffic::entries::read(&self.object_ref, ENTRIES, &mut Vec::new());
        for (index, entry) in read.iter().flat_map(|it| &it.0).enumerate() {
            let words = if !entry.has_routes() {
                "has no route; add ingress, gateway or customNetworkRefs"
            } else if entry.canary != CanaryService::Generated {
                "has a previewService, which only a Rollout's trafficRoutings can have; remove it"
            } else {
                continue;
            };
            out.push(Finding::error(format!("{ENTRIES}[{index}]"), words));
        }
        match self.strategy.weight {
            Some(weight) if !(0..=100).contains(&weight) => {
                let words = format!("is {weight}, but must be from 0 to 100");
                out.push(Finding::error(format!("{STRATEGY}.weight"), words));
            }
            None if self.strategy.matches.as_ref().is_none_or(Vec::is_empty) => {
                out.push(Finding::warning(STRATEGY, "routes no request; add a weight or matches"));
            }
            _ => {}
        }
    }

    fn step(&self) -> CanaryStep {
        CanaryStep {
            traffic: self.strategy.weight.map(|it| format!("{it}%")),
            common: StepFields {
                matches: self.strategy.matches.clone(),
                request_header_modifier: self.strategy.request_header_modifier.clone(),
                ..StepFields::default()
            },
            ..CanaryStep::default()
        }
    }
}
