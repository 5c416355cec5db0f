//! Whether a request fits one entry of a rule's `match`.

use std::cell::RefCell;
use std::collections::BTreeMap;

use regex::Regex;
use serde_json::Value;

use super::{Protocol, Request, closeness, fields, items, text};

pub(super) fn fits(entry: &Value, request: &Request) -> bool {
    // For HTTP, Istio looks at the client only where no gateway is named.
    let any_client = request.protocol == Protocol::Http && !items(&entry["gateways"]).is_empty();
    let header = |name: &str| request.headers.get(&name.to_lowercase());
    fields(entry).all(|(field, wanted)| match field.as_str() {
        "name" | "statPrefix" | "ignoreUriCase" => true,
        "uri" => string(wanted, &request.path, entry["ignoreUriCase"] == true),
        "method" => string(wanted, &request.method, false),
        "authority" => string(wanted, &request.host, false),
        "scheme" => string(wanted, "http", false),
        "port" => *wanted == 0 || *wanted == request.port,
        "headers" => fields(wanted).all(|(name, it)| present(it, header(name))),
        "queryParams" => fields(wanted).all(|(name, it)| present(it, request.query.get(name))),
        "withoutHeaders" => !fields(wanted).any(|(name, it)| match header(name) {
            None if asks_presence(it) => false,
            found => string(it, found.map_or("", String::as_str), false),
        }),
        "gateways" => items(wanted).is_empty() || has_gateway(wanted, request),
        "sourceNamespace" => any_client || *wanted == request.namespace,
        "sourceLabels" => {
            let has =
                |key: &str, value: &Value| request.labels.get(key).is_some_and(|it| value == it);
            any_client || fields(wanted).all(|(key, value)| has(key, value))
        }
        "sniHosts" => items(wanted).iter().any(|it| closeness(text(it), &request.host).is_some()),
        _ => panic!("the evaluator does not know `{field}` in {entry}"),
    })
}

pub(super) fn has_gateway(list: &Value, request: &Request) -> bool {
    items(list).iter().any(|it| *it == request.gateway)
}

fn present(wanted: &Value, found: Option<&String>) -> bool {
    found.is_some_and(|it| string(wanted, it, false))
}

fn asks_presence(wanted: &Value) -> bool {
    fields(wanted).next().is_none() || wanted["regex"] == "*"
}

/// A prefix knows no path segments. A pattern must fit the whole value, and never ignores case.
fn string(wanted: &Value, found: &str, ignore_case: bool) -> bool {
    let fold = |it: &str| if ignore_case { it.to_lowercase() } else { it.to_owned() };
    asks_presence(wanted)
        || fields(wanted).all(|(kind, value)| match kind.as_str() {
            "exact" => fold(found) == fold(text(value)),
            "prefix" => fold(found).starts_with(&fold(text(value))),
            "regex" => fits_pattern(text(value), found),
            _ => panic!("{wanted} is no string match"),
        })
}

fn fits_pattern(pattern: &str, found: &str) -> bool {
    thread_local! {
        static COMPILED: RefCell<BTreeMap<String, Regex>> = const { RefCell::new(BTreeMap::new()) };
    }
    let compile = || Regex::new(&format!("^(?:{pattern})$")).expect("a valid pattern");
    COMPILED.with_borrow_mut(|all| {
        all.entry(pattern.to_owned()).or_insert_with(compile).is_match(found)
    })
}
