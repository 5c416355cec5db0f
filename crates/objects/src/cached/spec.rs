//! A workload's spec, cached as JSON text. A parsed tree would take ten times the memory, and is
//! rarely needed.

use serde::Deserialize;
use serde_json::{Value, json};

use super::meta::Meta;

/// `spec`, whole.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(from = "Value")]
pub struct Spec {
    text: Box<str>,
    template_labels: Value,
}

impl From<Value> for Spec {
    fn from(spec: Value) -> Self {
        let template_labels = spec["template"]["metadata"]["labels"].clone();
        Self { text: spec.to_string().into(), template_labels }
    }
}

impl Spec {
    /// The Pod template's labels, which budgets select on.
    pub fn template_labels(&self) -> &Value {
        &self.template_labels
    }

    /// Parses the spec.
    pub fn tree(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_default()
    }

    /// The cached fields as a JSON object, for comparison with the desired state.
    pub fn live(&self, meta: &Meta) -> Value {
        json!({
            "metadata": {
                "name": meta.name,
                "namespace": meta.namespace,
                "uid": meta.uid,
                "labels": meta.labels,
                "annotations": meta.annotations,
            },
            "spec": self.tree(),
        })
    }
}
