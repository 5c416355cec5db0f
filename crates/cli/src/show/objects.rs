//! A summary of the objects that a launch writes.

use bedrock::{Objects, ServiceKind, forecast_phases};
use resources::checks::RolloutCheck;
use serde::Deserialize;
use serde_json::Value;
use view::check::PlannedCheck;

use super::counted;
use super::paint::Paint;
use super::table::{Cell, columns};

/// Stands for the unknown size of an autoscaled workload.
const SEVERAL_PODS: u32 = 10;

/// One row for each object. `planned` has each service's objects and phases.
pub(crate) fn summary(
    paint: Paint,
    stage: &str,
    cluster: &str,
    planned: &[(Objects, Vec<u8>)],
) -> String {
    let row = |object: &Value, phases: &[u8]| -> Vec<Cell> {
        let metadata = &object["metadata"];
        let names = [&object["kind"], &metadata["namespace"], &metadata["name"]];
        names.map(plain).into_iter().chain([details(object, phases)]).map(Cell::from).collect()
    };
    let rows: Vec<_> = planned
        .iter()
        .flat_map(|(objects, phases)| objects.all().map(move |object| row(object, phases)))
        .collect();
    let times = planned.iter().filter_map(|(objects, phases)| check_times(objects, phases));
    super::lines([format!("A launch in {stage} writes to {cluster}:"), String::new()])
        + &columns(paint, &["KIND", "NAMESPACE", "NAME", "DETAILS"], &rows)
        + &super::lines(times.flat_map(|lines| [String::new()].into_iter().chain(lines)))
        + "\n-o yaml prints the objects. `sluice launch --dry-run` compares them with what runs.\n"
}

fn check_times(objects: &Objects, phases: &[u8]) -> Option<Vec<String>> {
    let check = objects.check.as_ref()?;
    let spec = RolloutCheck::deserialize(check).ok()?.spec.to_engine().ok()?;
    let (kind, workload) = match &objects.deployment {
        Some(deployment) => (ServiceKind::Deployment, deployment),
        None => (ServiceKind::StatefulSet, &objects.rollout["spec"]["statefulset"]),
    };
    let replicas = u32::deserialize(&workload["spec"]["replicas"]).unwrap_or(SEVERAL_PODS);
    let forecasts = forecast_phases(&spec, kind, phases, replicas);
    let name = plain(&check["metadata"]["name"]);
    let timing =
        format!("RolloutCheck {name} {}", super::checks::timing(&spec, "phase", &forecasts));
    let exceptions = phases.iter().zip(&forecasts).filter_map(|(phase, forecast)| {
        super::checks::exceptions(&format!("Phase {phase}%"), forecast)
    });
    let others = PlannedCheck::besides_steps(&spec)
        .into_iter()
        .map(|it| format!("The check {}", it.message));
    Some([timing].into_iter().chain(others).chain(exceptions).map(|line| line + ".").collect())
}

fn details(object: &Value, phases: &[u8]) -> String {
    let spec = &object["spec"];
    let phases = Vec::from_iter(phases.iter().map(|it| format!("{it}%"))).join(", ");
    match object["kind"].as_str().unwrap_or_default() {
        "StatefulsetRollout" => format!("{}; phases {phases}", pods(&spec["statefulset"]["spec"])),
        "Deployment" => pods(spec),
        "RolloutCheck" => {
            let checks = spec["checks"].as_array().into_iter().flatten();
            format!("checks {}", Vec::from_iter(checks.map(|it| plain(&it["name"]))).join(", "))
        }
        "Rollout" => format!("phases {phases}"),
        _ => match spec.get("minAvailable") {
            Some(least) => format!("at least {} available", plain(least)),
            None => format!("at most {} unavailable", plain(&spec["maxUnavailable"])),
        },
    }
}

fn pods(workload: &Value) -> String {
    let pod = &workload["template"]["spec"];
    let lists = ["initContainers", "containers"].map(|list| pod[list].as_array());
    let names: Vec<_> =
        lists.into_iter().flatten().flatten().map(|it| plain(&it["name"])).collect();
    let replicas = workload["replicas"].as_u64().and_then(|it| usize::try_from(it).ok());
    let pods = replicas.map_or("autoscaled Pods".to_owned(), |it| counted(it, "Pod"));
    format!("{pods} with {}", names.join(", "))
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
