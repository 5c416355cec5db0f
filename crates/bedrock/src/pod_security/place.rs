//! Finds where a file sets a field of a Pod template.

use serde_json::Value;

use super::Target;
use super::field::{Field, Step};
use crate::layer::{Layer, trace};

/// The path in the file. For a field that is not set, it is that of the nearest one above.
pub(super) fn path(target: &Target<'_>, base: &Value, merged: &Value, field: &Field<'_>) -> String {
    let of_service = format!("services.{}", target.service_name);
    let steps = match field.steps.as_slice() {
        [_, Step::Key(list), Step::Key(name)] if list == "annotations" => {
            return format!("{of_service}.pod_annotations.{name}");
        }
        steps => steps.get(1..).unwrap_or_default(),
    };
    let of_stage = format!("{of_service}.stages.{}", target.stage_name);
    let of_cluster = format!("{of_stage}.cluster_overrides.{}", target.cluster);
    let mut layers = vec![Layer { path: of_service.clone(), fields: base, is_patch: false }];
    for (path, patch) in [
        (&of_service, target.service.pod_spec.as_ref()),
        (&of_stage, target.stage.pod_spec.as_ref()),
        (&of_cluster, target.cluster_patch()),
    ] {
        let path = format!("{path}.pod_spec");
        layers.extend(patch.map(|fields| Layer { path, fields, is_patch: true }));
    }
    trace(&layers, merged, &indexed(merged, steps)).map_or(of_service, |(_, path)| path)
}

/// As in `containers[0].securityContext`.
fn indexed(mut value: &Value, steps: &[Step]) -> String {
    let mut path = String::new();
    for step in steps {
        let Some((part, next)) = step.follow(value) else { break };
        path.push_str(&part);
        value = next;
    }
    path.trim_start_matches('.').to_owned()
}
