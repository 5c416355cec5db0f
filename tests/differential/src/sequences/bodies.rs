//! Bodies that are cut short or have the wrong shape. Other syntax errors are worded differently.

use serde_json::{Value, json};

use super::{CONFIGMAPS, WIDGETS, config_map, definition, widget};
use crate::step::{Step, get, post};

const A: &str = "/api/v1/namespaces/$ns/configmaps/a";
const JSON: &str = "application/json";
const YAML: &str = "application/yaml";
const MERGE: &str = "application/merge-patch+json";
const STRATEGIC: &str = "application/strategic-merge-patch+json";
const JSON_PATCH: &str = "application/json-patch+json";
const APPLY: &str = "application/apply-patch+yaml";

pub(super) fn all() -> Vec<(&'static str, Vec<Step>)> {
    vec![
        ("broken bodies", broken()),
        ("broken patches", broken_patches()),
        ("broken custom resources", broken_custom()),
    ]
}

fn send(method: &'static str, path: &str, content_type: &'static str, body: &str) -> Step {
    Step::Call { method, path: path.to_owned(), content_type, body: Value::String(body.to_owned()) }
}

const BROKEN_JSON: &[&str] =
    &["{", "{\"a\":", "{\"a\":\"open", "[]", "[1", "null", "1", "\"text\"", "true"];

fn broken() -> Vec<Step> {
    let mut out = vec![post(CONFIGMAPS, config_map("a", json!({}), json!({"k": "v"})))];
    for body in BROKEN_JSON {
        out.push(send("POST", CONFIGMAPS, JSON, body));
    }
    for body in ["", "{"] {
        out.push(send("PUT", A, JSON, body));
    }
    for body in [
        "text",
        "- 1",
        "metadata: {name: b}\ndata: {k: 1}",
        "metadata: {name: b}\ndata: {k: yes}",
        "",
    ] {
        out.push(send("POST", CONFIGMAPS, YAML, body));
    }
    out.extend([
        send("DELETE", A, JSON, "{"),
        send("DELETE", A, JSON, "{\"kind\":\"ConfigMap\",\"apiVersion\":\"v1\"}"),
        send("DELETE", A, JSON, "{\"gracePeriodSeconds\":\"x\"}"),
        send("POST", "/api/v1/namespaces/$ns/pods/p/eviction", JSON, "{"),
        send("POST", "/api/v1/namespaces/$ns/pods/p/eviction", JSON, "{}"),
        send("PUT", "/apis/apps/v1/namespaces/$ns/statefulsets/web/scale", JSON, "{"),
        send(
            "POST",
            CONFIGMAPS,
            YAML,
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: y}\ndata: {k: 'v', n: '1'}\n",
        ),
        get(A),
    ]);
    out
}

fn broken_patches() -> Vec<Step> {
    let mut out = vec![post(CONFIGMAPS, config_map("a", json!({}), json!({"k": "v"})))];
    for content_type in [MERGE, STRATEGIC, JSON_PATCH, APPLY] {
        let path = if content_type == APPLY { format!("{A}?fieldManager=one") } else { A.into() };
        for body in ["", "{", "[]", "[1]", "null", "\"x\"", "{}"] {
            // The embedded cluster has its own words for a syntax error in YAML.
            if (content_type, body) != (APPLY, "{") {
                out.push(send("PATCH", &path, content_type, body));
            }
        }
    }
    for body in [
        "[{}]",
        "[{\"op\":\"add\"}]",
        "[{\"op\":\"add\",\"path\":\"/data/x\"}]",
        "[{\"op\":\"nonsense\",\"path\":\"/data/x\",\"value\":\"1\"}]",
        "[{\"op\":\"add\",\"path\":\"data/x\",\"value\":\"1\"}]",
        "[{\"op\":1}]",
        "[{\"op\":\"copy\",\"path\":\"/data/x\"}]",
        "[{\"op\":\"test\",\"path\":\"/data/nothing\",\"value\":\"1\"}]",
        "[{\"op\":\"remove\",\"path\":\"/nothing/x\"}]",
        "[{\"op\":\"add\",\"path\":\"/nothing/x\",\"value\":\"1\"}]",
        "[{\"op\":\"replace\",\"path\":\"/data/nothing\",\"value\":\"1\"}]",
        "[{\"op\":\"copy\",\"from\":\"/data/nothing\",\"path\":\"/data/x\"}]",
        "[{\"op\":\"move\",\"from\":\"/data/nothing\",\"path\":\"/data/x\"}]",
    ] {
        out.push(send("PATCH", A, JSON_PATCH, body));
    }
    let apply = format!("{A}?fieldManager=one");
    for body in ["text", "apiVersion: v1\nkind: ConfigMap\ndata: {k: 1}"] {
        out.push(send("PATCH", &apply, APPLY, body));
    }
    out
}

fn broken_custom() -> Vec<Step> {
    let mut out = definition();
    for body in ["{", "[]", "{}", "{\"kind\":\"Widget\"}"] {
        out.push(send("POST", WIDGETS, JSON, body));
    }
    out.push(post(WIDGETS, widget("b", json!({"size": 1}))));
    for body in ["{", "[]", "null"] {
        out.push(send("PATCH", &format!("{WIDGETS}/b"), MERGE, body));
    }
    out
}
