//! The rules of `bedrock.yaml` that its schema cannot express.

mod faults;
mod layers;
mod workload;

use std::collections::BTreeSet;

use engine::quantity::IntOrPercent;
use resources::Severity;
use resources::statefulset_rollout::VersionLeakPolicy;
use resources::update_rules::UpdateRules;

use self::layers::Pods;
use super::mistakes::Mistakes;
use super::spec::{DisruptionPolicy, StageStrategy};
use super::suggest::{names, nearest, suggest};
use super::{Bedrock, ServiceKind, ServiceSpec, StageSpec, limits, workload_name};

/// With a revision's hash appended, a workload's name must still fit a label value.
const LONGEST_WORKLOAD_NAME: usize = 52;

/// Checks that phases rise from at least 1 to 100.
pub fn check_phases(phases: &[u8]) -> Result<(), String> {
    if let Some(pair) = phases.windows(2).find(|pair| pair[0] >= pair[1]) {
        return Err(format!("phases must rise, but {} follows {}", pair[1], pair[0]));
    }
    match phases {
        [0, ..] => Err("the first phase must be at least 1".to_owned()),
        [.., 100] => Ok(()),
        _ => Err("the last phase must be 100".to_owned()),
    }
}

pub(crate) fn check(bedrock: &Bedrock, out: &mut Mistakes) {
    if bedrock.services.is_empty() {
        out.add("services", "there is no service", "Add one, with kind, containers and stages.");
    }
    let mut pods = Pods::new(bedrock);
    for (name, service) in &bedrock.services {
        let path = format!("services.{name}");
        dns_label(name, &path, out);
        containers(bedrock, service, &format!("{path}.containers"), out);
        workload::check(service, &path, out);
        pods.check(service, &path, out);
        consul_services(service.kind, service.consul_services.as_ref(), &path, out);
        if let Some(policy) = &service.disruption_policy {
            disruption_policy(policy, &format!("{path}.disruption_policy"), out);
        }
        if service.kind == ServiceKind::Deployment && service.volume_claim_templates.is_some() {
            stateful_only("volume_claim_templates", &path, out);
        }
        if service.stages.is_empty() {
            out.add(format!("{path}.stages"), "there is no stage", "Add one, with its clusters.");
        }
        at_most(limits::STAGES, service.stages.len(), &format!("{path}.stages"), out);
        for (stage_name, stage) in &service.stages {
            let path = format!("{path}.stages.{stage_name}");
            dns_label(stage_name, &path, out);
            clusters(stage, &path, out);
            strategy(service.kind, stage, &path, out);
            consul_services(service.kind, stage.consul_services.as_ref(), &path, out);
            order(service.kind, stage, &format!("{path}.orchestration"), out);
            let at = format!("{path}.orchestration");
            super::check::report(&stage.orchestration, Severity::Error, &at, out);
            if let Err(message) = check_phases(&stage.orchestration.phases) {
                let remedy = "Write rising percentages, such as [1, 50, 100].";
                out.add(format!("{path}.orchestration.phases"), message, remedy);
            }
        }
    }
    workload_names(bedrock, out);
}

pub(crate) fn warn(bedrock: &Bedrock, out: &mut Mistakes) {
    let mut pods = Pods::new(bedrock);
    for (name, service) in &bedrock.services {
        pods.warn(service, &format!("services.{name}"), out);
        for (stage_name, stage) in &service.stages {
            let at = format!("services.{name}.stages.{stage_name}.orchestration");
            super::check::report(&stage.orchestration, Severity::Warning, &at, out);
            let mut counts = stage.clusters.iter().filter_map(|it| stage.replicas_in(it));
            if let Some(replicas) =
                counts.find(|it| *it > 0 && service.allowed_disruptions(*it) == 0)
            {
                out.add(
                    format!("services.{name}.disruption_policy"),
                    format!("no Pod may ever be evicted in {stage_name}, which has {replicas}"),
                    "Allow at least 1 unavailable Pod.",
                );
            }
        }
    }
}

fn workload_names(bedrock: &Bedrock, out: &mut Mistakes) {
    let mut seen = BTreeSet::new();
    for (service, spec) in &bedrock.services {
        for stage in spec.stages.keys() {
            let path = format!("services.{service}.stages.{stage}");
            let name = workload_name(service, stage);
            if name.len() > LONGEST_WORKLOAD_NAME {
                out.add(
                    path,
                    format!("the workload's name {name:?} has {} characters", name.len()),
                    format!("Shorten the service or the stage, to {LONGEST_WORKLOAD_NAME} in all."),
                );
            } else if let Some(name) = seen.replace(name) {
                let message = format!("another service's workload is also named {name:?}");
                out.add(path, message, "Rename the service or the stage.");
            }
        }
    }
}

fn at_most(most: usize, count: usize, path: &str, out: &mut Mistakes) {
    if count > most {
        let key = path.rsplit('.').next().unwrap_or_default();
        out.add(path, format!("{key} has {count} entries"), format!("Write at most {most}."));
    }
}

fn dns_label(name: &str, path: &str, out: &mut Mistakes) {
    if !is_dns_label(name) {
        out.add(path, format!("{name:?} is not a valid name"), DNS_LABEL_REMEDY);
    }
}

pub const DNS_LABEL_REMEDY: &str =
    "Use a name of up to 63 lower-case letters, digits and inner dashes.";

pub fn is_dns_label(name: &str) -> bool {
    let allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    (1..=63).contains(&name.len()) && name.chars().all(allowed) && name.trim_matches('-') == name
}

fn containers(bedrock: &Bedrock, service: &ServiceSpec, path: &str, out: &mut Mistakes) {
    if service.containers.is_empty() {
        out.add(path, "there is no container", "Add one: \"- image: NAME\".");
    }
    let mut seen = BTreeSet::new();
    at_most(limits::CONTAINERS, service.containers.len(), path, out);
    for (index, container) in service.containers.iter().enumerate() {
        if out.is_full() {
            return;
        }
        let (image, name) = (&container.image, container.name());
        let image_path = format!("{path}[{index}].image");
        if !known_image(bedrock, image, &image_path, out) {
            continue;
        }
        let path = format!("{path}[{index}].name");
        if container.name.is_some() {
            dns_label(&name, &path, out);
        } else if !is_dns_label(&name) {
            let message =
                format!("the container is named after its image, but {name:?} is not a valid name");
            out.add(image_path, message, "Give it a \"name\".");
        }
        if !seen.insert(name.clone()) {
            out.add(
                path,
                format!("two containers are named {name:?}"),
                "Give each its own \"name\".",
            );
        }
    }
}

/// Checks that a launch supplies the image, or that it has a version of its own.
fn known_image(bedrock: &Bedrock, image: &str, path: &str, out: &mut Mistakes) -> bool {
    let is_known =
        bedrock.images.contains_key(image) || !resources::version::image_version(image).is_empty();
    if !is_known && !out.is_full() {
        let remedy = match nearest(image, &names(bedrock.images.keys())) {
            Some(near) => format!("Write {near:?}."),
            None => "Add it under \"images\", or give it a tag or digest.".to_owned(),
        };
        out.add(path, format!("unknown image {image:?}"), remedy);
    }
    is_known
}

fn disruption_policy(policy: &DisruptionPolicy, path: &str, out: &mut Mistakes) {
    let (key, value) = match (&policy.max_unavailable, &policy.min_available) {
        (Some(value), None) => ("max_unavailable", value),
        (None, Some(value)) => ("min_available", value),
        _ => {
            let remedy = "Write either \"max_unavailable\" or \"min_available\".";
            return out.add(path, "disruption_policy needs exactly one limit", remedy);
        }
    };
    if matches!(value.read(), Err(_) | Ok(IntOrPercent::Percent(101..))) {
        let remedy = "Write a number of Pods such as 2, or a percentage up to 100%.";
        out.add(format!("{path}.{key}"), format!("{key} is {}", value.0), remedy);
    }
}

fn clusters(stage: &StageSpec, path: &str, out: &mut Mistakes) {
    if stage.clusters.is_empty() {
        out.add(format!("{path}.clusters"), "there is no cluster", "Name at least one.");
    }
    at_most(limits::CLUSTERS, stage.clusters.len(), &format!("{path}.clusters"), out);
    let first = &stage.orchestration.first_clusters;
    at_most(limits::CLUSTERS, first.len(), &format!("{path}.orchestration.first_clusters"), out);
    let mut seen = BTreeSet::new();
    for (index, cluster) in stage.clusters.iter().enumerate() {
        if !seen.insert(cluster) {
            let message = format!("{cluster:?} is listed twice");
            out.add(format!("{path}.clusters[{index}]"), message, "Remove one.");
        }
    }
    let first = first.iter().enumerate().find(|(_, it)| !seen.contains(it));
    let first = first.map(|(index, it)| (format!("orchestration.first_clusters[{index}]"), it));
    let overridden = stage.cluster_overrides.keys().filter(|it| !seen.contains(it));
    for (key, cluster) in
        first.into_iter().chain(overridden.map(|it| (format!("cluster_overrides.{it}"), it)))
    {
        if out.is_full() {
            return;
        }
        out.add(
            format!("{path}.{key}"),
            format!("{cluster:?} is not a cluster of this stage"),
            suggest(cluster, &names(&stage.clusters)),
        );
    }
}

fn strategy(kind: ServiceKind, stage: &StageSpec, path: &str, out: &mut Mistakes) {
    let leak = stage.orchestration.version_leak;
    let at = format!("{path}.strategy");
    if kind == ServiceKind::Deployment {
        if stage.strategy == Some(StageStrategy::OnDelete) {
            out.add(at, "a Deployment has no strategy OnDelete", "Write \"RollingUpdate\".");
        }
        let path = format!("{path}.orchestration");
        if stage.orchestration.min_pod_eviction_interval_seconds.is_some() {
            stateful_only("min_pod_eviction_interval_seconds", &path, out);
        }
        if leak.is_some() {
            stateful_only("version_leak", &path, out);
        }
    } else if let (Some(strategy), Some(leak)) = (stage.strategy, leak)
        && (strategy == StageStrategy::RollingUpdate) != (leak == VersionLeakPolicy::Prevent)
    {
        let message = format!("strategy {strategy:?} does not work with version_leak {leak:?}");
        out.add(at, message, "Remove \"strategy\": it follows from version_leak.");
    }
}

fn consul_services(
    kind: ServiceKind,
    names: Option<&BTreeSet<String>>,
    path: &str,
    out: &mut Mistakes,
) {
    let Some(names) = names else { return };
    if kind == ServiceKind::Deployment {
        stateful_only("consul_services", path, out);
    } else if names.contains("") {
        out.add(format!("{path}.consul_services"), "a name is empty", "Remove it.");
    }
}

fn order(kind: ServiceKind, stage: &StageSpec, path: &str, out: &mut Mistakes) {
    for (key, annotation, value) in stage.orchestration.order() {
        let at = format!("{path}.{key}");
        if kind == ServiceKind::Deployment {
            stateful_only(key, path, out);
        } else if stage.prevents_leaks() {
            let cause = match stage.orchestration.version_leak {
                Some(VersionLeakPolicy::Prevent) => "version_leak: Prevent",
                _ => "strategy: RollingUpdate",
            };
            out.add(
                at,
                format!("{key} does not work with {cause:?}, which updates Pods by ordinal"),
                format!("Remove {cause:?} or {key:?}."),
            );
        } else if let Err(invalid) = UpdateRules::parse(&[(annotation.into(), value.into())].into())
        {
            for it in invalid {
                out.add(&at, format!("{key}: {}", it.problem), format!("Write {}.", it.expected()));
            }
        }
    }
}

fn stateful_only(key: &str, path: &str, out: &mut Mistakes) {
    out.add(format!("{path}.{key}"), format!("{key} only applies to a StatefulSet"), "Remove it.");
}
