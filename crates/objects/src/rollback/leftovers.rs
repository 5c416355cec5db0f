//! Warns of a mix of two versions where a rollback cannot prevent one.
//!
//! Without server-side apply, Helm patches the difference from its own record of the last release, which is
//! still the rejected one. So it never removes a field that a rollback has brought back. For a custom resource
//! it does not look at the live object at all, and so leaves every field on which both releases agree.
//!
//! The rollback lists such fields in an annotation, and the webhook names those that the next change leaves
//! as they are.

use std::collections::BTreeSet;

use resources::rollout::names::RESTORED_FIELDS;
use serde_json::{Value, json};

use super::parts::{is_blank, parts};
use crate::json::LAST_APPLIED;
use crate::json::annotation;
use crate::ownership::is_applied;

/// More than a warning can show.
const MOST: usize = 20;
const HELM_RELEASE: &str = "meta.helm.sh/release-name";

/// The annotation for a rollback of `live` from the template `rejected` to `restored`; `None` if the next
/// apply needs no help.
pub(super) fn note(live: &Value, rejected: &Value, restored: &Value) -> Option<String> {
    let by_helm = annotation(live, HELM_RELEASE).is_some();
    if is_applied(live) || (!by_helm && annotation(live, LAST_APPLIED).is_some()) {
        return None;
    }
    let mut paths = Vec::new();
    differences("", rejected, restored, &mut paths);
    if !by_helm || live["apiVersion"] == "apps/v1" {
        paths.retain(|path| lookup(rejected, path).is_none());
    }
    paths.truncate(MOST);
    (!paths.is_empty()).then(|| json!(paths).to_string())
}

/// The warning for an update from `old` to `new` whose template is at `pointer`, if it changes the template
/// and leaves restored fields. `title` names the object.
pub fn warning(title: &str, pointer: &str, old: &Value, new: &Value) -> Option<String> {
    // A write that changes the annotation is the next rollback.
    let noted = annotation(old, RESTORED_FIELDS)
        .filter(|it| annotation(new, RESTORED_FIELDS) == Some(it))?;
    let (before, after) = (old.pointer(pointer)?, new.pointer(pointer)?);
    let mut paths: Vec<String> = serde_json::from_str(noted).ok().filter(|_| before != after)?;
    paths.retain(|path| lookup(before, path) == lookup(after, path));
    (!paths.is_empty()).then(|| {
        format!(
            "{title} may now mix two versions: its Pod template keeps {} from the last rollback. If your manifest \
             says otherwise, run sluice abort, then helm rollback to the stable release, and upgrade again",
            paths.join(", ")
        )
    })
}

/// `template` without the fields that the last rollback of `live` has brought back.
pub fn without(live: &Value, template: &Value) -> Value {
    let noted = annotation(live, RESTORED_FIELDS).and_then(|it| serde_json::from_str(it).ok());
    let paths: Vec<String> = noted.unwrap_or_default();
    let left: Vec<&Value> = paths.iter().filter_map(|path| lookup(template, path)).collect();
    pruned(template, &left).unwrap_or_default()
}

/// A copy of `value` without these parts of it, and without the maps and lists that only held them.
fn pruned(value: &Value, parts: &[&Value]) -> Option<Value> {
    let copy = match value {
        _ if parts.iter().any(|part| std::ptr::eq(*part, value)) => return None,
        Value::Array(items) => items.iter().filter_map(|item| pruned(item, parts)).collect(),
        Value::Object(fields) => fields
            .iter()
            .filter_map(|(name, it)| Some((name.clone(), pruned(it, parts)?)))
            .collect(),
        scalar => scalar.clone(),
    };
    (is_blank(value) || !is_blank(&copy)).then_some(copy)
}

/// Collects the paths at which two values differ. An item that only one of them has is one difference.
fn differences(path: &str, one: &Value, other: &Value, paths: &mut Vec<String>) {
    if one == other || (is_blank(one) && is_blank(other)) {
        return;
    }
    let parts_of = |value| match parts(value) {
        None if is_blank(value) && !path.ends_with(']') => Some(Default::default()),
        parts => parts,
    };
    let Some((ones, others)) = parts_of(one).zip(parts_of(other)) else {
        return paths.push(path.to_owned());
    };
    for step in ones.keys().chain(others.keys()).collect::<BTreeSet<_>>() {
        let [one, other] =
            [&ones, &others].map(|all| all.get(step).copied().unwrap_or(&Value::Null));
        differences(&format!("{path}{step}"), one, other, paths);
    }
}

fn lookup<'a>(value: &'a Value, path: &str) -> Option<&'a Value> {
    if path.is_empty() {
        return Some(value).filter(|value| !is_blank(value));
    }
    // Keys may contain dots, so several steps can fit.
    parts(value)?.into_iter().find_map(|(step, part)| lookup(part, path.strip_prefix(&step)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn template(image: &str, sidecars: &[&str], variables: &[&str]) -> Value {
        let mut main = json!({"name": "main", "image": image});
        if !variables.is_empty() {
            main["env"] =
                variables.iter().map(|name| json!({"name": name, "value": "1"})).collect();
        }
        let sidecars = sidecars.iter().map(|name| json!({"name": name, "image": name}));
        json!({"spec": {"containers": std::iter::once(main).chain(sidecars).collect::<Value>()}})
    }

    fn by_helm(api_version: &str) -> Value {
        json!({"apiVersion": api_version, "metadata": {"annotations": {HELM_RELEASE: "web"}}})
    }

    fn warned(live: &Value, rejected: &Value, restored: &Value, next: &Value) -> Option<String> {
        let metadata = json!({"annotations": {RESTORED_FIELDS: note(live, rejected, restored)?}});
        let object = |template| json!({"metadata": metadata, "template": template});
        warning("Deployment shop/web", "/template", &object(restored), &object(next))
    }

    #[test]
    fn restored_fields_that_the_next_change_keeps_are_named() {
        let (restored, rejected) =
            (template("v1", &["old"], &["SKIP"]), template("v2", &["new"], &[]));
        let warned = |next| warned(&by_helm("apps/v1"), &rejected, &restored, next);
        let (mixed, clean) =
            (template("v3", &["new", "old"], &["LOGIN", "SKIP"]), template("v3", &["new"], &[]));
        let text = warned(&mixed).unwrap();
        assert!(
            text.contains("keeps .spec.containers[main].env[SKIP], .spec.containers[old] from"),
            "{text}"
        );
        assert_eq!(warned(&clean), None);
        assert_eq!(warned(&restored), None, "no change");
    }

    #[test]
    fn helm_also_leaves_changed_and_removed_fields_of_a_custom_resource() {
        let (restored, mut rejected) = (template("v1", &[], &[]), template("v2", &[], &[]));
        rejected["spec"]["nodeSelector"] = json!({"example.org/disk": "fast"});
        let next = template("v3", &[], &[]);
        let text =
            warned(&by_helm("apps.kruise.io/v1alpha1"), &rejected, &restored, &next).unwrap();
        assert!(text.contains("keeps .spec.nodeSelector.example.org/disk from"), "{text}");
        assert_eq!(note(&by_helm("apps/v1"), &rejected, &restored), None);
    }

    #[test]
    fn tools_whose_record_the_rollback_corrects_need_no_warning() {
        let applier = json!({"manager": "helm", "operation": "Apply", "fieldsV1": {"f:spec": {"f:selector": {}}}});
        for metadata in
            [json!({"managedFields": [applier]}), json!({"annotations": {LAST_APPLIED: "{}"}})]
        {
            let live = json!({"metadata": metadata});
            assert_eq!(
                note(&live, &template("v2", &[], &[]), &template("v1", &["old"], &[])),
                None
            );
        }
    }

    fn random_template(random: &mut fastrand::Rng) -> Value {
        let mut some =
            |all: [&'static str; 3]| all.into_iter().filter(|_| random.bool()).collect::<Vec<_>>();
        let mut template = template("v1", &some(["a", "a.b", "c]"]), &some(["A", "A.B", "C"]));
        for key in some(["a", "a.b", "a[b]"]) {
            template["metadata"]["labels"][key] = json!(key);
        }
        template
    }

    #[test]
    fn every_difference_can_be_looked_up_whatever_the_names() {
        for seed in 0..1000 {
            let random = &mut fastrand::Rng::with_seed(seed);
            let (one, other, mut paths) =
                (random_template(random), random_template(random), Vec::new());
            differences("", &one, &other, &mut paths);
            assert_eq!(paths.is_empty(), one == other, "seed {seed}");
            assert!(
                paths.iter().all(|path| lookup(&one, path) != lookup(&other, path)),
                "seed {seed}: {paths:?}"
            );
        }
    }
}
