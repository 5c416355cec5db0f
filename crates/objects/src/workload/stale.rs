//! The marks of an earlier release that arrive together with a template.
//!
//! Kubernetes copies a Deployment's annotations to its ReplicaSet, and `kubectl rollout undo` copies them back.
//! A manifest that was saved in mid-release has them too, and the hold as well. Only the stored workload knows
//! what the user's strategy is now.

use resources::rollout::names::{CONTROL_INFO, IN_PROGRESSING};
use serde_json::{Value, json};

use super::{Draft, label};
use crate::json::annotation;
use crate::kind::Kind;

impl Kind {
    /// `new`, with those of a release's annotations and labels that it brings put back to what `old` has. If it
    /// brings a hold too, so are the held fields.
    pub fn without_stale_marks(self, old: &Value, new: &Value) -> Value {
        let mut draft = Draft::default();
        for name in [IN_PROGRESSING, CONTROL_INFO].into_iter().chain(self.extra_annotations()) {
            if annotation(new, name).is_some_and(|it| annotation(old, name) != Some(it)) {
                draft.annotate(name, json!(annotation(old, name)));
            }
        }
        for name in self.extra_labels() {
            if label(new, name).is_some_and(|it| label(old, name) != Some(it)) {
                draft.label(name, json!(label(old, name)));
            }
        }
        let mut cleaned = new.clone();
        json_patch::merge(&mut cleaned, &draft.patch());
        let fields = if cleaned == *new { &[] } else { self.held_fields(new) };
        let Some(spec) = cleaned["spec"].as_object_mut() else { return cleaned };
        for field in fields {
            match old["spec"].get(field) {
                Some(value) => spec.insert((*field).to_owned(), value.clone()),
                None => spec.remove(*field),
            };
        }
        cleaned
    }

    /// The fields of the spec that have a release's values, and not the user's.
    pub fn held_fields(self, object: &Value) -> &'static [&'static str] {
        self.adapter(object).patcher.held_fields(object)
    }
}
