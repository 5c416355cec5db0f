//! Requests generated from the OpenAPI document.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use release::model::NewFreeze;
use serde_json::{Value, json};

use super::contract::{resolve, validate};
use super::{TestApi, build, secret};
use crate::freezes::new_freeze;
use crate::harness::{TestDatabase, on_both_databases};

const CASES: usize = 25;

struct Generator<'a> {
    document: &'a Value,
    /// Values that exist on the server, by field name, so that requests get past "not found".
    known: Value,
}

impl Generator<'_> {
    /// Mostly values that fit the schema.
    fn value(&self, name: &str, schema: &Value) -> BoxedStrategy<Value> {
        let schema = resolve(self.document, schema);
        let fitting = match (schema["enum"].as_array(), schema["type"].as_str()) {
            (Some(choices), _) => select(choices.clone()).boxed(),
            (_, Some("object")) => self.object(schema),
            (_, Some("array")) => prop::collection::vec(self.value(name, &schema["items"]), 0..3)
                .prop_map_into()
                .boxed(),
            (_, Some("integer")) => select(&[0, 1, 50, 100, 255]).prop_map_into().boxed(),
            (_, Some("boolean")) => any::<bool>().prop_map_into().boxed(),
            _ if schema["format"] == "date-time" => Just(json!("2999-01-01T00:00:00Z")).boxed(),
            _ => "[a-c1é😀%_'\"<?$/\\\\ \n-]{1,8}".prop_map_into().boxed(),
        };
        let known = self.known.get(name).filter(|_| schema["type"] != "array");
        let known = known.map_or(fitting.clone(), |known| Just(known.clone()).boxed());
        let wrong =
            select(vec![json!(-1), json!(i64::MAX), json!("\0"), json!([[]]), json!({"x": 1})]);
        prop_oneof![15 => known, 4 => fitting, 1 => wrong].boxed()
    }

    fn object(&self, schema: &Value) -> BoxedStrategy<Value> {
        let fields = schema["properties"].as_object().into_iter().flatten().map(|(name, field)| {
            let required =
                schema["required"].as_array().is_some_and(|it| it.contains(&json!(name)));
            let likely = required || self.known.get(name).is_some();
            prop::option::weighted(
                if likely { 0.95 } else { 0.3 },
                (Just(name.clone()), self.value(name, field)),
            )
        });
        Vec::from_iter(fields).prop_map(|fields| fields.into_iter().flatten().collect()).boxed()
    }

    fn url(&self, runner: &mut TestRunner, path: &str, operation: &Value) -> String {
        let encode = |value: &Value| -> String {
            let text = value.as_str().map_or(value.to_string(), str::to_owned);
            url::form_urlencoded::byte_serialize(text.as_bytes()).collect()
        };
        let mut url = format!("{path}?");
        for parameter in operation["parameters"].as_array().unwrap() {
            let name = parameter["name"].as_str().unwrap();
            let value = sample(runner, self.value(name, &parameter["schema"]));
            if parameter["in"] == "path" {
                url = url.replace(&format!("{{{name}}}"), &encode(&value));
            } else if parameter["in"] == "query" && sample(runner, prop::bool::weighted(0.3)) {
                let values = value.as_array().cloned().unwrap_or(vec![value]);
                url.extend(values.iter().map(|value| format!("{name}={}&", encode(value))));
            }
        }
        url
    }
}

pub(super) fn sample<S: Strategy>(runner: &mut TestRunner, strategy: S) -> S::Value {
    strategy.new_tree(runner).unwrap().current()
}

pub(super) fn operations(document: &Value) -> impl Iterator<Item = (String, &str, &Value)> {
    document["paths"].as_object().unwrap().iter().flat_map(|(path, item)| {
        item.as_object()
            .unwrap()
            .iter()
            .map(|(method, it)| (method.to_uppercase(), path.as_str(), it))
    })
}

on_both_databases!(generated_requests_get_documented_responses_and_no_server_error);

async fn generated_requests_get_documented_responses_and_no_server_error(database: TestDatabase) {
    let api = TestApi::on(database).await;
    let release = api.waiting_release().await;
    let id = release.rsplit('/').next().unwrap();
    let build = build("search", "v3");
    let later = NewFreeze { start: Some("1d".into()), ..new_freeze("1h") };
    let freeze = api.post("admin", "/v1/freezes", &json!(later)).await;
    let known = json!({
        "freeze": freeze.text("id"), "end": "1h", "start": "1d",
        "id": id, "release": id, "service": "search", "stage": "dev", "cluster": "playground",
        "name": "v1", "wait": "1s", "fromPhase": 1, "roles": [{"role": "view"}],
        "namespace": "default", "kind": "statefulsetrollout", "pod": "search-dev-0", "container": "app",
        "bedrock": build["bedrock"], "images": build["images"],
    });
    let mut of_rollouts = known.clone();
    of_rollouts["name"] = json!("search-dev");
    let generators = [known, of_rollouts].map(|known| Generator { document: &api.document, known });
    let mut runner = TestRunner::deterministic();
    for (method, path, operation) in operations(&api.document) {
        let schema = operation.pointer("/requestBody/content/application~1json/schema");
        let generator = &generators[usize::from(path.starts_with("/v1/rollouts"))];
        let mut statuses = BTreeMap::<u16, usize>::new();
        for _ in 0..CASES {
            let line = format!("{method} {}", generator.url(&mut runner, path, operation));
            let body = schema.map(|schema| sample(&mut runner, generator.value("", schema)));
            let text = body.as_ref().map(Value::to_string).unwrap_or_default();
            let reply = api.send(&secret("admin"), &line, &[], &text).await;
            assert!(reply.status < 500, "{line} {text}: {reply:?}");
            if let Some((schema, body)) = schema.zip(body).filter(|_| reply.status < 300) {
                assert_eq!(validate(&api.document, schema, &body), Ok(()), "{line} accepted it");
            }
            *statuses.entry(reply.status).or_default() += 1;
        }
        assert!(method != "GET" || statuses.contains_key(&200), "{path}: {statuses:?}");
    }
}

#[tokio::test]
async fn every_operation_is_in_the_manual_and_as_protected_as_it_says() {
    let manual = include_str!("../../../../../docs/releases/api.md");
    let api = TestApi::start().await;
    for (method, path, operation) in operations(&api.document) {
        assert!(manual.contains(&format!("`{method} {path}`")), "{method} {path}");
        let path = path.replace("{verb}", "pause").replace("{action}", "pause");
        let path = path.replace("{kind}", "rollout").replace(['{', '}'], "");
        let reply = api.send("", &format!("{method} {path}"), &[], "").await;
        assert_eq!(
            reply.status,
            if operation["security"] == json!([]) { 200 } else { 401 },
            "{path}"
        );
    }
}
