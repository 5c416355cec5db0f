//! Keeps kubectl's record of the last applied manifest true through a rollback.
//!
//! `kubectl apply` only removes fields that are in that record. If it still held the rejected template, the
//! fields that a rollback restores would survive every later apply.

use serde_json::{Map, Value};

use super::parts::{is_blank, merge_key};
use crate::json::LAST_APPLIED;
use crate::json::annotation;

/// All annotations together may have 256 KiB, and a rollback must not fail over that.
const LARGEST: usize = 240 << 10;
const RESTARTED_AT: &str = "kubectl.kubernetes.io/restartedAt";

/// The record once the template at `pointer` of `live` has become `restored`; `None` if `live` has no record.
pub(super) fn after(live: &Value, pointer: &str, restored: &Value) -> Option<String> {
    let mut manifest = manifest(live)?;
    let applied = manifest.pointer_mut(pointer)?;
    *applied =
        recorded(applied, &without_restart(live.pointer(pointer)?), &without_restart(restored));
    text(&manifest)
}

/// The record of `new`, if its template stays that of `old`.
pub(super) fn unchanged(old: &Value, new: &Value, pointer: &str) -> Option<String> {
    let Some(before) = manifest(old) else { return after(new, pointer, old.pointer(pointer)?) };
    let mut manifest = manifest(new)?;
    manifest.pointer_mut(pointer)?.clone_from(before.pointer(pointer)?);
    text(&manifest)
}

fn manifest(object: &Value) -> Option<Value> {
    serde_json::from_str(annotation(object, LAST_APPLIED)?).ok()
}

fn text(manifest: &Value) -> Option<String> {
    Some(format!("{manifest}\n")).filter(|text| text.len() <= LARGEST)
}

/// Records what the rollback changes as if it had been applied. What other writers have added stays out of the
/// record, or kubectl would remove that too. Null stands for an absent field.
fn recorded(applied: &Value, live: &Value, restored: &Value) -> Value {
    if live == restored {
        return applied.clone();
    }
    let record = match (live, restored) {
        (Value::Object(_), Value::Object(fields)) => {
            let fields = fields
                .iter()
                .map(|(name, it)| (name.clone(), recorded(&applied[name], &live[name], it)));
            Value::Object(fields.filter(|(_, it)| !it.is_null()).collect::<Map<_, _>>())
        }
        (Value::Array(_), Value::Array(items)) => {
            let Some(key) = merge_key(items) else { return restored.clone() };
            let item = |it: &Value| {
                let mut record =
                    recorded(same_item(applied, key, it), same_item(live, key, it), it);
                record.as_object_mut()?.insert(key.to_owned(), it[key].clone());
                Some(record)
            };
            items.iter().filter_map(item).collect()
        }
        _ => return restored.clone(),
    };
    // For an empty map or list that the next manifest lacks, kubectl would remove the whole live one.
    if is_blank(&record) { Value::Null } else { record }
}

fn same_item<'a>(list: &'a Value, key: &str, item: &Value) -> &'a Value {
    let mut items = list.as_array().into_iter().flatten();
    items.find(|it| it[key] == item[key]).unwrap_or(&Value::Null)
}

/// A restart is in no manifest, and removing its annotation would restart the Pods again.
fn without_restart(template: &Value) -> Value {
    let mut template = template.clone();
    if let Some(Value::Object(metadata)) = template.get_mut("metadata")
        && let Some(Value::Object(annotations)) = metadata.get_mut("annotations")
    {
        annotations.remove(RESTARTED_AT);
        if annotations.is_empty() {
            metadata.remove("annotations");
        }
    }
    template
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn check(applied: &Value, live: &Value, restored: &Value) -> Value {
        let record = json!({"kind": "Deployment", "template": applied}).to_string();
        let live = json!({"metadata": {"annotations": {LAST_APPLIED: record}}, "template": live});
        let mut record: Value =
            serde_json::from_str(&after(&live, "/template", restored).unwrap()).unwrap();
        assert_eq!(record["kind"], "Deployment");
        record["template"].take()
    }

    fn pod(image: &str, variables: &[&str]) -> Value {
        let env: Value = variables.iter().map(|name| json!({"name": name, "value": "1"})).collect();
        json!({"spec": {"containers": [{"name": "main", "image": image, "env": env}]}})
    }

    #[test]
    fn the_record_gains_what_is_restored_and_not_what_others_added() {
        let record = check(
            &pod("v2", &["KEPT", "NEW"]),
            &pod("v2", &["KEPT", "BY_HAND", "NEW"]),
            &pod("v1", &["KEPT", "BY_HAND", "OLD"]),
        );
        assert_eq!(record, pod("v1", &["KEPT", "OLD"]));
    }

    #[test]
    fn a_restart_is_not_recorded() {
        let (applied, mut live) = (pod("v1", &["A"]), pod("v1", &["A"]));
        live["metadata"] = json!({"annotations": {RESTARTED_AT: "late"}});
        let mut restored = live.clone();
        restored["metadata"]["annotations"][RESTARTED_AT] = json!("early");
        assert_eq!(check(&applied, &live, &restored), applied);
    }

    #[test]
    fn a_record_that_cannot_be_read_is_left_alone() {
        for record in ["", "{", "[]", "{}"] {
            let live = json!({"metadata": {"annotations": {LAST_APPLIED: record}}, "template": {}});
            assert_eq!(after(&live, "/template", &pod("v1", &[])), None, "{record}");
        }
    }
}
