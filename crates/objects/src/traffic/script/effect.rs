//! What a script does, for `lint` and `plan` to show.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::Value;

use super::likeness::{Item, pair};

/// What a script does to an object at one step.
#[derive(Debug, Serialize)]
pub struct Effect {
    /// The object's kind and name.
    pub object: String,
    /// The script's key.
    pub script: String,
    /// From 1; `None` for the switch at the end of blue-green.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<u32>,
    pub changes: Vec<FieldChange>,
}

/// Null stands for a missing field or item.
#[derive(Debug, Serialize)]
pub struct FieldChange {
    pub path: String,
    pub before: Value,
    pub after: Value,
}

/// Adds how the values at `path` differ.
pub(super) fn compare(path: &str, before: &Value, after: &Value, out: &mut Vec<FieldChange>) {
    let count = out.len();
    match (before, after) {
        _ if before == after => return,
        (Value::Object(old), Value::Object(new)) => {
            for key in BTreeSet::from_iter(old.keys().chain(new.keys())) {
                compare(
                    format!("{path}.{key}").trim_start_matches('.'),
                    &before[key],
                    &after[key],
                    out,
                );
            }
        }
        (Value::Array(old), Value::Array(new)) => {
            let (old, new) = (Item::all(old), Item::all(new));
            let origins = pair(&old, &new, &|index, item| old[index].likeness(item));
            if origins.iter().flatten().is_sorted() {
                for at in (0..old.len()).filter(|it| !origins.contains(&Some(*it))) {
                    compare(&format!("{path}[{at}]"), &before[at], &Value::Null, out);
                }
                for (at, origin) in origins.iter().enumerate() {
                    let was = origin.map_or(&Value::Null, |it| &before[it]);
                    compare(&format!("{path}[{at}]"), was, &after[at], out);
                }
            }
        }
        _ => {}
    }
    // A scalar, or a list in another order.
    if out.len() == count {
        out.push(FieldChange {
            path: path.to_owned(),
            before: before.clone(),
            after: after.clone(),
        });
    }
}
