//! Generates the OpenAPI 3.1 document from the operations and their types.

use std::sync::LazyLock;

use axum::handler::Handler;
use axum::routing::{self, MethodRouter};
use axum::{Extension, Router};
use http::StatusCode;
use release::model::{ReleaseVerb, RolloutKind};
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value, json};
use view::RolloutAction;

use super::errors::PROBLEM_JSON;
use super::query::{Accepted, parameter};
use super::{Server, cookies, routes};
use crate::problem::ProblemDetails;

type SchemaOf = fn(&mut SchemaGenerator) -> Schema;

/// A handler and its description.
#[derive(Default)]
pub(super) struct Operation {
    method: &'static str,
    path: &'static str,
    handler: MethodRouter<Server>,
    id: &'static str,
    summary: &'static str,
    query: &'static str,
    headers: &'static [&'static str],
    security: &'static [&'static str],
    body: Option<SchemaOf>,
    /// Status, media type and schema. If there are none, it answers 204.
    responses: Vec<(u16, &'static str, SchemaOf)>,
}

impl Operation {
    fn new(method: &'static str, path: &'static str, handler: MethodRouter<Server>) -> Self {
        Self { method, path, handler, security: &["token", "session"], ..Self::default() }
    }

    pub(super) fn get<T: 'static>(path: &'static str, handler: impl Handler<T, Server>) -> Self {
        Self::new("get", path, routing::get(handler))
    }

    pub(super) fn post<T: 'static>(path: &'static str, handler: impl Handler<T, Server>) -> Self {
        Self::new("post", path, routing::post(handler))
    }

    pub(super) fn delete<T: 'static>(path: &'static str, handler: impl Handler<T, Server>) -> Self {
        Self::new("delete", path, routing::delete(handler))
    }

    pub(super) fn named(self, id: &'static str, summary: &'static str) -> Self {
        Self { id, summary, ..self }
    }

    /// The query parameters, separated by spaces. Others are refused.
    pub(super) fn query(self, query: &'static str) -> Self {
        Self { query, ..self }
    }

    pub(super) fn headers(self, headers: &'static [&'static str]) -> Self {
        Self { headers, ..self }
    }

    pub(super) fn secured_by(self, security: &'static [&'static str]) -> Self {
        Self { security, ..self }
    }

    pub(super) fn takes<T: JsonSchema>(self) -> Self {
        Self { body: Some(SchemaGenerator::subschema_for::<T>), ..self }
    }

    pub(super) fn returns<T: JsonSchema>(mut self, status: u16) -> Self {
        self.responses.push((status, "application/json", SchemaGenerator::subschema_for::<T>));
        self
    }

    pub(super) fn returns_text(mut self, media_type: &'static str) -> Self {
        self.responses.push((200, media_type, String::json_schema));
        self
    }

    pub(super) fn add_to(self, router: Router<Server>) -> Router<Server> {
        router.route(self.path, self.handler.route_layer(Extension(Accepted(self.query))))
    }

    fn describe(&self, schemas: &mut SchemaGenerator) -> Value {
        let security: Vec<Value> = self.security.iter().map(|name| json!({*name: []})).collect();
        let mut operation = json!({
            "operationId": self.id,
            "summary": self.summary,
            "security": security,
            "parameters": self.describe_parameters(schemas),
            "responses": self.describe_responses(schemas),
        });
        if let Some(schema) = self.body {
            let content = json!({"application/json": {"schema": schema(schemas)}});
            operation["requestBody"] = json!({"required": true, "content": content});
        }
        operation
    }

    fn describe_parameters(&self, schemas: &mut SchemaGenerator) -> Vec<Value> {
        let variables =
            self.path.split('/').filter_map(|it| it.strip_prefix('{')?.strip_suffix('}'));
        let path = variables.map(|name| {
            let schema = match name {
                "verb" => schemas.subschema_for::<ReleaseVerb>(),
                "action" => schemas.subschema_for::<RolloutAction>(),
                "kind" => schemas.subschema_for::<RolloutKind>(),
                _ => schemas.subschema_for::<String>(),
            };
            json!({"name": name, "in": "path", "required": true, "schema": schema})
        });
        let query = self.query.split_whitespace().map(|name| {
            let (syntax, about) = parameter(name).expect("routes name only known parameters");
            json!({"name": name, "in": "query", "description": about, "schema": syntax.schema()})
        });
        let headers = self.headers.iter().chain((self.method == "get").then_some(&"If-None-Match"));
        let headers =
            headers.map(|name| json!({"name": name, "in": "header", "schema": {"type": "string"}}));
        path.chain(query).chain(headers).collect()
    }

    fn describe_responses(&self, schemas: &mut SchemaGenerator) -> Value {
        let problem = json!({PROBLEM_JSON: {"schema": schemas.subschema_for::<ProblemDetails>()}});
        let mut responses = json!({
            "4XX": {"description": "Refused; /errors explains the codes", "content": problem},
            "5XX": {"description": "Failed", "content": problem},
        });
        for &(status, media_type, schema) in &self.responses {
            let response = &mut responses[status.to_string()];
            let reason = StatusCode::from_u16(status).ok().and_then(|it| it.canonical_reason());
            response["description"] = json!(reason);
            let known = &mut response["content"][media_type]["schema"];
            *known = match known.take() {
                Value::Null => json!(schema(schemas)),
                first => json!({"oneOf": [first, schema(schemas)]}),
            };
        }
        if self.responses.is_empty() {
            responses["204"] = json!({"description": "No Content"});
        }
        if self.method == "get" {
            responses["200"]["headers"] = json!({"ETag": {"schema": {"type": "string"}}});
            responses["304"] = json!({"description": "Not Modified"});
        }
        responses
    }
}

pub(super) static DOCUMENT: LazyLock<Value> = LazyLock::new(|| {
    let mut schemas = SchemaSettings::draft2020_12()
        .with(|settings| settings.definitions_path = "/components/schemas".into())
        .with_transform(RecursiveTransform(forbid_null))
        .into_generator();
    let mut paths = json!({});
    for operation in routes::operations() {
        paths[operation.path][operation.method] = operation.describe(&mut schemas);
    }
    let cookie = format!("__Host-{}", cookies::SESSION);
    json!({
        "openapi": "3.1.0",
        "info": {"title": "Sluice release API", "version": env!("CARGO_PKG_VERSION")},
        "paths": paths,
        "components": {
            "schemas": schemas.take_definitions(true),
            "securitySchemes": {
                "token": {"type": "http", "scheme": "bearer"},
                "session": {"type": "apiKey", "in": "cookie", "name": cookie},
                "signature": {"type": "apiKey", "in": "header", "name": "Sluice-Signature"},
            },
        },
    })
});

/// schemars lets an `Option` be null, but the API leaves such a field out.
fn forbid_null(schema: &mut Schema) {
    if let Some([kind, null]) = schema.get("type").and_then(Value::as_array).map(Vec::as_slice)
        && null == "null"
    {
        schema.insert("type".to_owned(), kind.clone());
    }
    if let Some([some, null]) = schema.get("anyOf").and_then(Value::as_array).map(Vec::as_slice)
        && null["type"] == "null"
        && let Some(reference) = some.get("$ref")
    {
        schema.insert("$ref".to_owned(), reference.clone());
        schema.remove("anyOf");
    }
}
