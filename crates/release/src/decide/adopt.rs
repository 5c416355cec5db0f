//! Taking over a workload that somebody else wrote.

use bedrock::{ORDER_ANNOTATIONS, Objects, ServiceKind, VERSION_LABEL};
use serde_json::{Value, json};

use super::listed;
use crate::Refusal;
use crate::live::{LiveBudget, WorkloadObjects};

/// The operator keeps the containers that others gave a StatefulSet. Under a new name, the new
/// version would run beside the old one in each Pod.
pub(super) fn check_containers(
    cluster: &str,
    live: WorkloadObjects<'_>,
    objects: &Objects,
) -> Result<(), Refusal> {
    let WorkloadObjects {
        kind: ServiceKind::StatefulSet, rollout: None, workload: Some(set), ..
    } = live
    else {
        return Ok(());
    };
    let names = |workload: &Value| -> Vec<String> {
        let containers =
            workload["spec"]["template"]["spec"]["containers"].as_array().into_iter().flatten();
        containers.filter_map(|it| Some(it["name"].as_str()?.to_owned())).collect()
    };
    let found = names(&set.metadata.manifest());
    if names(workload_of(objects)).iter().any(|name| found.contains(name)) {
        return Ok(());
    }
    let detail =
        format!("bedrock.yaml names none of the containers of {} in {cluster}.", set.metadata.name);
    Err(Refusal::invalid("/bedrock", detail)
        .with_remedy(format!("Use the names that they have: {}.", listed(&found))))
}

pub(super) fn workload_of(objects: &Objects) -> &Value {
    objects.deployment.as_ref().unwrap_or(&objects.rollout["spec"]["statefulset"])
}

/// The objects that restore a workload which somebody else wrote. `template` replaces the one that
/// it has.
pub(super) fn as_found(
    live: WorkloadObjects<'_>,
    budget: Option<&LiveBudget>,
    template: Option<&Value>,
    new: &Objects,
    version: &str,
) -> Option<Objects> {
    let mut found = new.clone();
    found.drop_check();
    let spec = live.source()?.metadata.manifest()["spec"].take();
    if let Some(budget) = budget {
        found.budget["spec"] = budget.metadata.manifest()["spec"].take();
    }
    // An image tag can be longer than a label value.
    let label: String = version.chars().take(63).collect();
    for object in std::iter::once(&mut found.rollout).chain(&mut found.deployment) {
        object["metadata"]["labels"][VERSION_LABEL] = label.trim_matches(['-', '_', '.']).into();
        object["metadata"]["annotations"] = json!({});
    }
    // The order goes with the rollout's spec, which may not allow the new one.
    let order: Vec<_> = match live.rollout {
        Some(rollout) => rollout.common().metadata.order().collect(),
        None => ORDER_ANNOTATIONS
            .map(|name| (name, new.rollout["metadata"]["annotations"][name].as_str()))
            .into(),
    };
    found.rollout["metadata"]["annotations"] =
        order.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let workload = match &mut found.deployment {
        Some(deployment) => {
            deployment["spec"] = spec;
            deployment
        }
        None if live.rollout.is_some() => {
            found.rollout["spec"] = spec;
            &mut found.rollout["spec"]["statefulset"]
        }
        None => {
            let set = &mut found.rollout["spec"]["statefulset"];
            for field in ["template", "replicas", "minReadySeconds"] {
                set["spec"][field] = spec[field].clone();
            }
            set
        }
    };
    if let Some(template) = template {
        workload["spec"]["template"] = template.clone();
    }
    // Without replicas in bedrock.yaml, an autoscaler owns the number.
    let autoscaled = workload_of(new)["spec"]["replicas"].is_null();
    workload["spec"].as_object_mut()?.retain(|key, value| {
        let is_kept = key == "paused" || key == "strategy" || (autoscaled && key == "replicas");
        !(is_kept || value.is_null())
    });
    if let Some(strategy) = live.source()?.metadata.surge.as_ref().and_then(|it| it.restoring()) {
        workload["spec"]["strategy"] = strategy;
    }
    Some(found)
}
