//! Generated steps, and what they mean for a request.

use super::{pick, sprinkle};
use crate::shell::{items, text};
use fakeservices::istio::{Protocol, Request};
use fastrand::Rng;
use serde_json::{Value, json};

/// The only pattern in a step.
const STARTS_WITH_A: &str = "a.*";

pub(super) fn share(percent: u8) -> Value {
    json!({"replicas": 1, "traffic": format!("{percent}%")})
}

pub(super) fn generate(rng: &mut Rng) -> Value {
    let matches = json!([
        {"headers": [{"type": "Exact", "name": "X-Tester", "value": "yes"}]},
        {"headers": [{"type": "Exact", "name": "x-user", "value": "ann"}]},
        {"headers": [{"type": "RegularExpression", "name": "x-user", "value": STARTS_WITH_A}]},
        {"queryParams": [{"type": "Exact", "name": "beta", "value": "2"}]},
        {"path": {"type": "PathPrefix", "value": "/api/"}},
        {
            "path": {"type": "Exact", "value": "/api/v2"},
            "headers": [{"type": "Exact", "name": "x-tester", "value": "yes"}],
        },
    ]);
    let mut step = if rng.bool() {
        share(rng.choice([0, 1, 20, 33, 50, 99, 100]).unwrap())
    } else {
        json!({"replicas": 1, "matches": Vec::from_iter((0..rng.u8(1..3)).map(|_| pick(rng, &matches)))})
    };
    // Rules set `x-env` too, and destinations `x-side`.
    let changes = json!({"requestHeaderModifier": [
        {"add": [{"name": "x-new", "value": "yes"}], "remove": ["x-tester"]},
        {"set": [{"name": "X-Side", "value": "new"}]},
        {"set": [{"name": "x-env", "value": "new"}]},
        {"remove": ["x-side"]},
    ]});
    sprinkle(rng, &mut step, 3, &changes);
    step
}

/// In a rule with `ignoreUriCase` a step's path ignores case too, so the step alone says nothing of `/API`.
pub(super) fn decides(step: &Value, request: &Request) -> bool {
    let lower = Request { path: request.path.to_lowercase(), ..request.clone() };
    fraction(step, request) == fraction(step, &lower)
}

/// The part of such requests to the Service, from 0 to 1, that the step gives the new Pods.
pub(super) fn fraction(step: &Value, request: &Request) -> f64 {
    if let Some(percent) = text(&step["traffic"]).strip_suffix('%') {
        return percent.parse::<f64>().unwrap() / 100.0;
    }
    let name = |it: &Value| text(&it["name"]).to_lowercase();
    let matched = items(&step["matches"]).iter().any(|it| {
        it.get("path").is_none_or(|it| fits(it, Some(&request.path)))
            && items(&it["headers"]).iter().all(|it| fits(it, request.headers.get(&name(it))))
            && items(&it["queryParams"]).iter().all(|it| fits(it, request.query.get(&name(it))))
    });
    f64::from(matched && request.protocol == Protocol::Http)
}

fn fits(condition: &Value, found: Option<&String>) -> bool {
    found.is_some_and(|found| match (text(&condition["type"]), text(&condition["value"])) {
        ("Exact", value) => found == value,
        ("PathPrefix", value) => found.starts_with(value),
        ("RegularExpression", STARTS_WITH_A) => found.starts_with('a'),
        _ => panic!("{condition}"),
    })
}

/// What a new Pod gets, where an old one would get `request`.
pub(super) fn changed(step: &Value, mut request: Request) -> Request {
    if request.protocol == Protocol::Http {
        let changes = &step["requestHeaderModifier"];
        request.headers.retain(|name, _| items(&changes["remove"]).iter().all(|it| it != name));
        for header in items(&changes["set"]).iter().chain(items(&changes["add"])) {
            request = request.header(text(&header["name"]), text(&header["value"]));
        }
    }
    request
}
