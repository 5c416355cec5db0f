//! The keys that place and pace a service's workload, and the labels of its Pods.

use engine::quantity::IntOrPercent;
use resources::update_rules::{UPDATE_BY, UpdateRules};

use super::{dns_label, stateful_only};
use crate::mistakes::Mistakes;
use crate::{ServiceKind, ServiceSpec, VERSION_LABEL};

const DEFAULT_DEADLINE_SECONDS: u32 = 600;

/// The labels that Sluice or Kubernetes give to Pods. One that ends with a slash is a prefix.
const RESERVED_LABELS: [&str; 8] = [
    "app",
    VERSION_LABEL,
    "sluice.dev/",
    "rollouts.kruise.io/",
    "apps.kubernetes.io/pod-index",
    "controller-revision-hash",
    "pod-template-hash",
    "statefulset.kubernetes.io/pod-name",
];

pub(super) fn check(service: &ServiceSpec, path: &str, out: &mut Mistakes) {
    if let Some(namespace) = &service.namespace {
        dns_label(namespace, &format!("{path}.namespace"), out);
    }
    match (&service.service_name, service.kind) {
        (None, _) => {}
        (Some(_), ServiceKind::Deployment) => stateful_only("service_name", path, out),
        (Some(name), _) => dns_label(name, &format!("{path}.service_name"), out),
    }
    min_ready(service, &format!("{path}.min_ready_seconds"), out);
    max_surge(service, &format!("{path}.max_surge"), out);
    for (key, value) in &service.pod_labels {
        pod_label(key, value, &format!("{path}.pod_labels.{key}"), out);
    }
}

fn min_ready(service: &ServiceSpec, path: &str, out: &mut Mistakes) {
    let Some(seconds) = service.min_ready_seconds else { return };
    for (name, stage) in &service.stages {
        let deadline =
            stage.orchestration.progress_deadline_seconds.unwrap_or(DEFAULT_DEADLINE_SECONDS);
        if deadline <= seconds {
            out.add(
                path,
                format!(
                    "a release in {name} fails after {deadline} s, before any Pod is available"
                ),
                format!(
                    "Lower it, or raise the stage's progress_deadline_seconds above {seconds}."
                ),
            );
        }
    }
}

fn max_surge(service: &ServiceSpec, path: &str, out: &mut Mistakes) {
    let Some(surge) = &service.max_surge else { return };
    if service.kind == ServiceKind::StatefulSet {
        return out.add(path, "max_surge only applies to a Deployment", "Remove it.");
    }
    match surge.read() {
        Err(_) => {
            let remedy = "Write a number of Pods such as 2, or a percentage such as 25%.";
            out.add(path, format!("max_surge is {}", surge.0), remedy);
        }
        Ok(IntOrPercent::Int(0) | IntOrPercent::Percent(0)) => {
            // An autoscaler may choose any number, so only a policy that allows none of many counts.
            const MANY: u32 = 1_000_000;
            let stuck = service.stages.iter().find(|(_, stage)| {
                let mut counts =
                    stage.clusters.iter().map(|it| stage.replicas_in(it).unwrap_or(MANY));
                counts.any(|count| count > 0 && service.allowed_disruptions(count) == 0)
            });
            if let Some((stage, _)) = stuck {
                out.add(
                    path,
                    format!("no Pod may be added, and disruption_policy lets none go in {stage}"),
                    "Raise max_surge, or allow at least 1 unavailable Pod.",
                );
            }
        }
        Ok(_) => {}
    }
}

fn pod_label(key: &str, value: &str, path: &str, out: &mut Mistakes) {
    const NAME: &str = "up to 63 letters and digits, with '-', '_' or '.' between them";
    let is_reserved = |it: &&str| *it == key || (it.ends_with('/') && key.starts_with(it));
    if RESERVED_LABELS.iter().any(is_reserved) {
        let message = match key {
            "app" => "the label \"app\" is the workload's selector, and Sluice sets it".to_owned(),
            _ => format!("Sluice or Kubernetes sets the label {key:?}"),
        };
        out.add(path, message, "Remove it, or use another key such as app.kubernetes.io/name.");
    } else if !is_label_key(key) {
        let remedy = format!("Use {NAME}. A prefix such as example.com/ may come first.");
        out.add(path, format!("{key:?} is not a valid label key"), remedy);
    } else if !value.is_empty() && (value.contains('/') || !is_label_key(value)) {
        // A value is spelt like a key without a prefix.
        out.add(path, format!("{value:?} is not a valid label value"), format!("Use {NAME}."));
    }
}

/// That is what the annotation `update-by` holds.
fn is_label_key(text: &str) -> bool {
    text.trim() == text && UpdateRules::parse(&[(UPDATE_BY.into(), text.into())].into()).is_ok()
}
