//! Finds where a file sets a field of a Pod template.

use serde_json::Value;

use super::Target;
use super::field::{Field, Step};

/// The path of the layer's field that decides the value. For a field that is not set, it is what
/// comes nearest, in the most general layer.
pub(super) fn path(target: &Target<'_>, base: &Value, field: &Field<'_>) -> String {
    let Target { service, stage, cluster, .. } = target;
    let of_service = format!("services.{}", target.service_name);
    let steps = match field.steps.as_slice() {
        [_, Step::Key(list), Step::Key(name)] if list == "annotations" => {
            return format!("{of_service}.pod_annotations.{name}");
        }
        steps => steps.get(1..).unwrap_or_default(),
    };
    let of_stage = format!("{of_service}.stages.{}", target.stage_name);
    let patches = [
        (format!("{of_service}.pod_spec"), service.pod_spec.as_ref()),
        (format!("{of_stage}.pod_spec"), stage.pod_spec.as_ref()),
        (format!("{of_stage}.cluster_overrides.{cluster}.pod_spec"), target.cluster_patch()),
    ];
    let mut parts = follow(base, steps);
    // A container's own keys are in snake case.
    if let Some(key) = parts.get_mut(2).filter(|_| steps[0] == Step::Key("containers".into())) {
        *key = snake_case(key);
    }
    let mut best = (of_service, parts);
    for (path, patch) in patches {
        let parts = patch.map(|it| follow(it, steps)).unwrap_or_default();
        if parts.len() > best.1.len() || parts.len() == steps.len() {
            best = (path, parts);
        }
    }
    format!("{}{}", best.0, best.1.concat())
}

/// The parts of the path, as far as the layer has them.
fn follow(mut value: &Value, steps: &[Step]) -> Vec<String> {
    let mut parts = Vec::new();
    for step in steps {
        let Some((part, next)) = step.follow(value) else { break };
        parts.push(part);
        value = next;
    }
    parts
}

fn snake_case(key: &str) -> String {
    let letters = |it: char| {
        it.is_ascii_uppercase().then_some('_').into_iter().chain([it.to_ascii_lowercase()])
    };
    key.chars().flat_map(letters).collect()
}
