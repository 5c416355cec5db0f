//! A `pod_spec` in the schema.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};

pub(crate) const POD_SPEC_PATCH: &str = "PodSpecPatch";

/// Stands for a `pod_spec` in the schema, which has its large definition only once.
pub(crate) struct PodSpecPatch;

impl JsonSchema for PodSpecPatch {
    fn schema_name() -> Cow<'static, str> {
        POD_SPEC_PATCH.into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let reference = format!("#/definitions/{POD_SPEC_PATCH}");
        schemars::json_schema!({"type": "object", "allOf": [{"$ref": reference}]})
    }
}
