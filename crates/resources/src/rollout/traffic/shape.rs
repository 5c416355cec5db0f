//! Reads the parts of a Rollout that its CRD stores unchecked, with a finding for each wrong field.

use std::sync::OnceLock;

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::finding::Finding;
use crate::structural;

/// A reader for one type. Keep it in a `static`, so that its schema is built once.
pub(super) struct Shape<T> {
    schema: OnceLock<Value>,
    of: std::marker::PhantomData<fn() -> T>,
}

impl<T: JsonSchema + DeserializeOwned> Shape<T> {
    pub(super) const fn new() -> Self {
        Self { schema: OnceLock::new(), of: std::marker::PhantomData }
    }

    /// `None` if there are findings.
    pub(super) fn read(&self, value: &Value, path: &str, out: &mut Vec<Finding>) -> Option<T> {
        let schema = self.schema.get_or_init(|| {
            let settings = SchemaSettings::openapi3().with(|it| it.inline_subschemas = true);
            settings.into_generator().into_root_schema_for::<T>().to_value()
        });
        let findings = structural::check_field(value, schema, path);
        if !findings.is_empty() {
            out.extend(findings);
            return None;
        }
        let read = T::deserialize(value);
        read.map_err(|error| out.push(Finding::error(path, error.to_string()))).ok()
    }
}
