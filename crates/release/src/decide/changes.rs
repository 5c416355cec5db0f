//! What a release keeps of its plan's changes.

use serde_json::{Value, json};

use super::narrow;
use crate::limits::KEPT_CHANGES_BYTES;
use crate::model::{PlannedChange, ReleaseChanges};
use crate::record::VersionRecord;

/// The fields in which people put passwords. `value` is that of a variable or a header.
const FREE_TEXT: [&str; 5] = ["value", "args", "command", "annotations", "options"];
const HIDDEN: &str = "(hidden)";

/// A plan's earlier values come from the clusters, where somebody may have set a secret by hand.
/// A release is read for longer, so it keeps free text only if one of `versions` has it too:
/// whoever may view the release may read those.
pub fn keep(planned: &[PlannedChange], versions: &[&VersionRecord]) -> ReleaseChanges {
    let facts: Vec<_> = versions.iter().map(|it| json!([it.name, it.git]).to_string()).collect();
    let files = versions.iter().map(|it| &it.bedrock);
    let is_public = |text: &str| files.clone().chain(&facts).any(|known| known.contains(text));
    let (mut kept, mut room) = (Vec::new(), KEPT_CHANGES_BYTES);
    for change in planned {
        let Some(rest) = room.checked_sub(json!(change).to_string().len()) else { continue };
        let mut change = change.clone();
        let is_free = change.path.split('/').any(|field| FREE_TEXT.contains(&field));
        if let Some(before) = &mut change.before {
            hide(before, is_free, &is_public);
        }
        kept.push(change);
        room = rest;
    }
    ReleaseChanges { omitted: narrow(planned.len() - kept.len()), changes: Some(kept) }
}

fn hide(value: &mut Value, is_free: bool, is_public: &impl Fn(&str) -> bool) {
    match value {
        Value::String(text) if is_free && !is_public(text) => HIDDEN.clone_into(text),
        Value::Array(items) => items.iter_mut().for_each(|it| hide(it, is_free, is_public)),
        Value::Object(fields) => {
            for (field, value) in fields {
                hide(value, is_free || FREE_TEXT.contains(&field.as_str()), is_public);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{GitSource, Moment};

    fn change(path: &str, before: &Value) -> PlannedChange {
        let object = json!({"kind": "Deployment", "namespace": "default", "name": "web"});
        let change = json!({"clusters": ["a"], "object": object, "path": path, "before": before});
        serde_json::from_value(change).unwrap()
    }

    #[test]
    fn free_text_that_no_version_has_is_not_kept() {
        let version = VersionRecord {
            service: "web".into(),
            name: "v1".into(),
            bedrock: "env: {LOG: debug}".into(),
            images: Default::default(),
            git: GitSource::default(),
            title: None,
            created: Moment::default(),
            created_by: "ci".into(),
        };
        let sidecar =
            |arg| json!({"image": "tool:1", "args": [arg], "env": [{"name": "A", "value": arg}]});
        for (path, before, expected) in [
            ("/containers/0/env/0/value", json!("debug"), json!("debug")),
            ("/containers/0/env/0/value", json!("hunter2"), json!(HIDDEN)),
            ("/containers/0/args/1", json!("--password=hunter2"), json!(HIDDEN)),
            ("/metadata/annotations/token", json!("hunter2"), json!(HIDDEN)),
            ("/containers/1", sidecar("hunter2"), sidecar(HIDDEN)),
            ("/containers/0/image", json!("app:fix"), json!("app:fix")),
        ] {
            let kept = keep(&[change(path, &before)], &[&version]);
            assert_eq!(kept.changes.unwrap(), [change(path, &expected)]);
        }
    }

    #[test]
    fn a_change_that_is_too_large_is_counted_and_the_others_stay() {
        let small = change("/replicas", &json!(3));
        let kept =
            keep(&[change("/big", &json!("x".repeat(KEPT_CHANGES_BYTES))), small.clone()], &[]);
        assert_eq!(kept, ReleaseChanges { changes: Some(vec![small]), omitted: 1 });
    }
}
