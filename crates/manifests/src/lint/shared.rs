//! Checks a TrafficRouting, and the Rollouts that name one.

use std::collections::BTreeMap;

use engine::traffic::{CanaryService, Targets};
use objects::traffic::script::{Effect, Run};
use objects::traffic::{Owner, Router, select};
use resources::Finding;
use resources::rollout::{Rollout, traffic};
use resources::traffic_routing::{TrafficRouting, validate};
use serde::Deserialize;
use serde_json::Value;

use super::routes;
use crate::object::{is_traffic_routing, namespace, routing_entries, shared_name, title};
use crate::scripts;
use crate::set::ManifestSet;

pub(super) fn check(
    object: &Value,
    all: &ManifestSet,
    run: Run,
    effects: &mut Vec<Effect>,
) -> Vec<Finding> {
    let mut findings = validate(object);
    let Ok(routing) = TrafficRouting::deserialize(object) else { return findings };
    let Ok(spec) = routing.read() else { return findings };
    findings.extend(routes::entries(
        Owner::Shared(&routing, None),
        &spec,
        object,
        all,
        run,
        effects,
    ));
    for rollout in all.rollouts().filter(|it| it.namespace() == namespace(object)) {
        let own = routing_entries(&rollout.object);
        let both =
            spec.entries.iter().position(|it| own.iter().any(|own| own.service == it.service));
        findings.extend(both.map(|index| {
            let words = format!("is also in the trafficRoutings of Rollout {}", rollout.name());
            Finding::error(format!("spec.objectRef[{index}].service"), words)
                .with_action("keep only one of the two")
        }));
    }
    findings
}

/// A TrafficRouting pins no Service, so only a patched label keeps ordinary requests from the new Pods.
pub(super) fn exposed(stored: &Value, all: &ManifestSet) -> Option<Finding> {
    let spec = TrafficRouting::deserialize(&all.shared_by(stored)?.object).ok()?.read().ok()?;
    let rollout = Rollout::deserialize(stored).ok()?;
    let labels = all.workload_of(stored)?.object.pointer("/spec/template/metadata/labels")?;
    let mut labels = BTreeMap::<String, String>::deserialize(labels).ok()?;
    labels.extend(traffic::canary_labels(&rollout));
    let routes = Vec::from_iter(all.routes_of(stored).iter().map(|it| &it.object));
    let (owner, scripts) = (Owner::Rollout(&rollout), scripts::of_files(all));
    let of_entry = |targets: &Targets| {
        let objects = select(targets, &routes);
        let selector =
            Router { owner, targets, objects: &objects, scripts: &scripts }.selector()?;
        let selects = selector.iter().all(|(key, value)| labels.get(key) == Some(value));
        (selects && !selector.is_empty()).then(|| {
            format!(
                "Service {} selects the new Pods too, so they also get requests that the \
                 TrafficRouting does not choose; change a label of its selector ({}) in \
                 patchPodTemplateMetadata, with enableExtraWorkloadForCanary",
                targets.service,
                Vec::from_iter(selector.into_keys()).join(", ")
            )
        })
    };
    // Subsets reach only the Pods that the Service selects.
    let mut by_service = spec.entries.iter().filter(|it| it.canary != CanaryService::Disabled);
    Some(Finding::warning(rollout.spec.strategy.path(), by_service.find_map(of_entry)?))
}

/// A Rollout's TrafficRouting is missing. If the files have another, the name is probably wrong.
pub(super) fn misnamed(rollout: &Value, all: &ManifestSet) -> Option<Finding> {
    let name = shared_name(rollout).filter(|_| all.shared_by(rollout).is_none())?;
    let other = title(all.objects().find(|it| is_traffic_routing(it))?);
    let words = format!("TrafficRouting {name:?} is not in the files, but {other:?} is");
    Some(Finding::warning("spec.strategy", words).with_action("check name and namespace"))
}
