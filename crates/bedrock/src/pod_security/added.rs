//! What `pod_spec` adds beyond the baseline, to a Pod whose other keys are free to exceed it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::field::{Field, Step, items};
use super::standards::{APP_ARMOR_PREFIX, HANDLERS, violations};
use super::{Level, Violation};
use crate::limits;

/// The fields of a container that decide neither what runs in it, nor with which rights.
const HARMLESS: &[&str] =
    &["imagePullPolicy", "ports", "resizePolicy", "resources", "terminationMessagePolicy"];

/// Compares the template without `pod_spec` to the one with it. A right that the first has already may
/// stay, but not be put to a new use.
pub(super) fn added<'a>(before: &Value, after: &'a Value) -> Vec<Violation<'a>> {
    let old: BTreeSet<String> =
        violations(before, Level::Baseline).iter().map(ToString::to_string).collect();
    let (kept, mut added): (Vec<_>, Vec<_>) = violations(after, Level::Baseline)
        .into_iter()
        .partition(|new| old.contains(&new.to_string()));
    let template = Field::root(after);
    let volumes = changed_volumes(&template, before);
    let mut first_right = None;
    for container in template.containers() {
        let mounts = mounts(&container);
        let Some(right) = kept.iter().find(|it| empowers(&it.field, &container, &mounts)) else {
            continue;
        };
        let mounted = volumes.iter().filter(|it| mounts.contains(it.key("name").text())).cloned();
        for field in steering(&container, before).into_iter().chain(mounted) {
            report(&mut added, field, right);
        }
        first_right.get_or_insert(right);
    }
    if let Some(right) = first_right {
        // With the first, other containers reach into that one.
        for (path, risky) in [
            ("spec.shareProcessNamespace", Value::from(true)),
            ("spec.securityContext.runAsUser", Value::from(0)),
        ] {
            let field = template.at(path);
            if *field.value == risky {
                report(&mut added, field, right);
            }
        }
    }
    added
}

fn report<'a>(added: &mut Vec<Violation<'a>>, field: Field<'a>, right: &Violation<'_>) {
    if added.len() < limits::MISTAKES && !added.iter().any(|it| it.field.is_within(&field)) {
        let problem = format!("is set in pod_spec while {right}");
        added.push(Violation { field, problem, fix: "Take it out of pod_spec" });
    }
}

/// Whether a field gives the processes of a container rights on the Node.
fn empowers(field: &Field<'_>, container: &Field<'_>, mounts: &BTreeSet<&str>) -> bool {
    match field.steps.as_slice() {
        [_, Step::Key(list), Step::Entry(_, Value::String(name)), _] if list == "volumes" => {
            mounts.contains(name.as_str())
        }
        [_, Step::Key(list), Step::Key(name)] if list == "annotations" => {
            name.strip_prefix(APP_ARMOR_PREFIX) == container.value["name"].as_str()
        }
        [_, _, _, Step::Key(key), ..] => key == "securityContext" && field.is_within(container),
        _ => false,
    }
}

fn mounts<'a>(container: &Field<'a>) -> BTreeSet<&'a str> {
    let uses = ["volumeMounts", "volumeDevices"].map(|key| items(&container.value[key]));
    uses.into_iter().flatten().filter_map(|it| it["name"].as_str()).collect()
}

fn changed_volumes<'a>(template: &Field<'a>, before: &Value) -> Vec<Field<'a>> {
    let old: BTreeMap<_, _> =
        items(&before["spec"]["volumes"]).iter().map(|it| (it["name"].as_str(), it)).collect();
    let mut volumes = template.at("spec.volumes").entries("name");
    volumes.retain(|it| old.get(&it.value["name"].as_str()) != Some(&it.value));
    volumes
}

/// The changed fields that decide what a container does. One that is not known to be harmless counts.
fn steering<'a>(container: &Field<'a>, before: &Value) -> Vec<Field<'a>> {
    let old = Field::root(container.of(before));
    if !old.is_set() {
        return vec![container.clone()];
    }
    let is_handler = |key: &str| HANDLERS.iter().any(|it| it.split('.').next() == Some(key));
    let keys: BTreeSet<&str> = container.keys().chain(old.keys()).collect();
    let plain = keys.into_iter().filter(|key| !HARMLESS.contains(key) && !is_handler(key));
    let commands = HANDLERS.iter().map(|path| container.at(path).key("exec")).filter(Field::is_set);
    let fields = plain.map(|key| container.key(key)).chain(commands);
    fields.filter(|field| field.of(before) != field.value).collect()
}
