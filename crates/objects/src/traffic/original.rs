//! What OpenKruise Rollouts saves of a custom object before it changes it. Sluice reads it to take a release over.

use serde::Deserialize;
use serde_json::{Map, Value};

use super::remove;

pub(super) const ANNOTATION: &str = "rollouts.kruise.io/original-spec-configuration";

/// The object as the user had it.
#[derive(Deserialize)]
pub(super) struct Original {
    #[serde(default)]
    pub(super) spec: Value,
    pub(super) labels: Option<Map<String, Value>>,
    pub(super) annotations: Option<Map<String, Value>>,
}

/// `None` without the annotation. The error has the words that follow the object's name.
pub(super) fn read(object: &Value) -> Option<Result<Original, String>> {
    let saved = object["metadata"]["annotations"][ANNOTATION].as_str()?;
    // Restoring an original without a spec would empty the object.
    let is_whole = |it: &Original| it.spec.is_object() || object["spec"].is_null();
    Some(serde_json::from_str(saved).ok().filter(is_whole).ok_or_else(|| {
        format!(
            "has the annotation {ANNOTATION}, which is unreadable; apply your own manifest again, \
             and remove the annotation"
        )
    }))
}

/// The object with the saved spec and without the annotation; unchanged if that is missing or unreadable.
pub(super) fn with_saved_spec(object: &Value) -> Value {
    let mut restored = object.clone();
    if let Some(Ok(original)) = read(object) {
        if original.spec.is_object() {
            restored["spec"] = original.spec;
        }
        let metadata = &mut restored["metadata"];
        remove(&mut metadata["annotations"], ANNOTATION);
        if metadata["annotations"].as_object().is_some_and(Map::is_empty) {
            remove(metadata, "annotations");
        }
    }
    restored
}
