//! What differs in a GRPCRoute: a match has a service and a method instead of a path, and ranks by those.

use resources::rollout::traffic::{PathMatch, RequestMatch};
use serde_json::{Value, json};

use super::condition::{Condition, EXACT, PATTERN};
use super::requests::Requests;
use crate::traffic::remove;

/// The fields of the conditions on the two halves of a match's `method`.
pub(super) const SERVICE: &str = "gRPC service";
pub(super) const METHOD: &str = "gRPC method";
const KEYS: [(&str, &str); 2] = [(SERVICE, "service"), (METHOD, "method")];

/// A step's match as that of a GRPCRoute.
pub(super) fn of_step(found: &RequestMatch) -> Result<Value, String> {
    let names = found.path.as_ref().map_or(Some([None, None]), PathMatch::grpc_method);
    let names = names
        .filter(|_| found.query_params.is_empty())
        .ok_or("can match only a service, a method and headers; change the matches")?;
    let mut written = json!({"headers": found.headers});
    for ((_, key), name) in KEYS.into_iter().zip(names).filter(|(_, name)| name.is_some()) {
        written["method"][key] = json!(name);
    }
    Ok(written)
}

/// The conditions in a match's `method`.
pub(super) fn conditions(method: &Value) -> impl Iterator<Item = Condition<'_>> {
    let kind = method["type"].as_str().unwrap_or(EXACT);
    KEYS.into_iter().filter_map(move |(field, key)| {
        Some(Condition::of_kind(field, kind, method.get(key).filter(|it| *it != "")?))
    })
}

/// The match that selects these calls, or why there is none.
pub(super) fn to_match(calls: &Requests<'_>) -> Result<Value, String> {
    let mut written = calls.to_match()?;
    remove(&mut written, "path");
    for (field, key) in KEYS {
        let Some(name) = calls.on(field).next() else { continue };
        remove(&mut written, field);
        let method = &mut written["method"];
        if method.get("type").is_some_and(|kind| kind != name.kind) {
            return Err(
                "would need a match with both a regular expression and an exact name; let \
                        the step match only by headers"
                    .to_owned(),
            );
        }
        (method["type"], method[key]) = (json!(name.kind), json!(name.value));
    }
    Ok(written)
}

/// The characters in the service and in the method.
pub(super) fn lengths(calls: &Requests<'_>) -> [Option<usize>; 2] {
    KEYS.map(|(field, _)| calls.on(field).map(|it| it.value.len()).max())
}

/// The length of the match in Traefik's own notation.
pub(super) fn written_length(calls: &Requests<'_>) -> usize {
    let path = match lengths(calls) {
        [None, None] => "PathPrefix(`/`)".len(),
        names => {
            let [service, method] = names.map(|it| it.unwrap_or("[^/]+".len()));
            "PathRegexp(`//`)".len() + service + method
        }
    };
    let header = |it: &Condition<'_>| {
        let frame =
            if it.kind == PATTERN { " && HeaderRegexp(``,``)" } else { " && Header(``,``)" };
        frame.len() + it.name.len() + it.value.len()
    };
    path + calls.on("headers").map(header).sum::<usize>()
}
