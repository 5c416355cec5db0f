//! Patches that depend on an object's spec alone.
//!
//! While Pods move, their controller writes its status so often that a patch at the observed resourceVersion
//! would mostly conflict. A JSON patch can test the generation instead. The server answers a failed test like
//! any invalid patch, with 422, so the caller then sends the merge patch and gets a precise answer.

use serde_json::{Value, json};

/// A JSON patch that does what `merge` does, if the object still has this UID and generation. It fails where
/// `merge` would create a map or remove a field that is absent.
pub(crate) fn at_generation(uid: &str, generation: i64, merge: &Value) -> Value {
    let mut operations = vec![
        json!({"op": "test", "path": "/metadata/uid", "value": uid}),
        json!({"op": "test", "path": "/metadata/generation", "value": generation}),
    ];
    add_leaves("", merge, &mut operations);
    operations.into()
}

fn add_leaves(path: &str, value: &Value, operations: &mut Vec<Value>) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                let name = name.replace('~', "~0").replace('/', "~1");
                add_leaves(&format!("{path}/{name}"), value, operations);
            }
        }
        Value::Null => operations.push(json!({"op": "remove", "path": path})),
        value => operations.push(json!({"op": "add", "path": path, "value": value})),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_does_what_the_merge_patch_does_and_only_at_that_generation() {
        let object = json!({
            "metadata": {"uid": "a", "generation": 3, "annotations": {"kept": "1", "gone": "2"}},
            "spec": {"replicas": 1},
        });
        let merge = json!({
            "metadata": {"annotations": {"sluice.dev/~": "x", "gone": null}},
            "spec": {"replicas": 2},
        });
        let patched = |uid, generation| {
            let patch = serde_json::from_value(at_generation(uid, generation, &merge));
            let (patch, mut object): (json_patch::Patch, _) =
                (patch.expect("a patch"), object.clone());
            json_patch::patch(&mut object, &patch).ok().map(|()| object)
        };
        let mut merged = object.clone();
        json_patch::merge(&mut merged, &merge);
        assert_eq!([patched("a", 3), patched("a", 4), patched("b", 3)], [Some(merged), None, None]);
    }
}
