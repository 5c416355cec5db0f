//! Where a Gateway sends a request. It shares no code with what writes the routes.

use std::cell::RefCell;
use std::collections::BTreeMap;

use regex::Regex;
use serde_json::Value;

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) method: &'static str,
    pub(super) path: &'static str,
    pub(super) headers: BTreeMap<&'static str, &'static str>,
    pub(super) query: BTreeMap<&'static str, &'static str>,
}

/// What becomes of a part of the requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Destination {
    /// Empty for a redirect.
    pub(super) service: String,
    pub(super) port: Option<u64>,
    pub(super) path: String,
    pub(super) set_headers: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Gateway {
    Conformant,
    Traefik,
}

impl Gateway {
    /// The destinations with their parts of 1; none if no rule fits.
    pub(super) fn send(self, route: &Value, request: &Request) -> BTreeMap<Destination, f64> {
        let mut fitting = Vec::new();
        for (rule, index) in list(&route["spec"]["rules"]).zip(0..) {
            let matches = list(&rule["matches"]).filter(|it| request.fits(it));
            fitting.extend(matches.map(|it| (self.priority(it, index), rule, it)));
        }
        let mut parts = BTreeMap::new();
        let Some((_, rule, matched)) = fitting.iter().max_by_key(|it| &it.0) else { return parts };
        let mut common = Destination { path: request.path.into(), ..Destination::default() };
        common.filter(rule, matched);
        let weight = |backend: &Value| backend["weight"].as_f64().unwrap_or(1.0);
        let total: f64 = list(&rule["backendRefs"]).map(weight).sum();
        for backend in list(&rule["backendRefs"]).filter(|it| weight(it) > 0.0) {
            let mut one = common.clone();
            (one.service, one.port) = (word(&backend["name"]).into(), backend["port"].as_u64());
            one.filter(backend, matched);
            *parts.entry(one).or_default() += weight(backend) / total;
        }
        if parts.is_empty() {
            parts.insert(common, 1.0);
        }
        parts
    }

    fn priority(self, matched: &Value, rule: i64) -> Vec<i64> {
        let is = |kind: &str| i64::from(matched["path"]["type"] == kind);
        let length = word(&matched["path"]["value"]).len() as i64;
        let method = i64::from(matched["method"].is_string());
        let [headers, query] =
            ["headers", "queryParams"].map(|it| list(&matched[it]).count() as i64);
        match self {
            Self::Conformant => {
                vec![is("Exact"), is("RegularExpression"), length, method, headers, query, -rule]
            }
            Self::Traefik => {
                let path = match (is("Exact"), length) {
                    (1, _) => 100_000,
                    (_, 1) => 1,
                    _ => 10_000 + length * 100,
                };
                vec![path + method * 1000 + headers * 100 + query * 10 - rule]
            }
        }
    }
}

impl Request {
    pub(super) fn fits(&self, matched: &Value) -> bool {
        let has = |values: &BTreeMap<&str, &str>, name: &str, condition: &Value| {
            values.get(name).is_some_and(|value| meets(value, condition))
        };
        matched.get("path").is_none_or(|it| meets(self.path, it))
            && matched.get("method").is_none_or(|it| word(it) == self.method)
            && list(&matched["headers"])
                .all(|it| has(&self.headers, &word(&it["name"]).to_lowercase(), it))
            && list(&matched["queryParams"]).all(|it| has(&self.query, word(&it["name"]), it))
    }
}

impl Destination {
    fn filter(&mut self, holder: &Value, matched: &Value) {
        for filter in list(&holder["filters"]) {
            for header in list(&filter["requestHeaderModifier"]["set"]) {
                self.set_headers
                    .insert(word(&header["name"]).into(), word(&header["value"]).into());
            }
            let path = &filter.get("urlRewrite").unwrap_or(&filter["requestRedirect"])["path"];
            if let Some(full) = path["replaceFullPath"].as_str() {
                self.path = full.into();
            } else if let Some(new) = path["replacePrefixMatch"].as_str() {
                assert_eq!(matched["path"]["type"], "PathPrefix");
                assert!(
                    list(&holder["matches"]).count() <= 1,
                    "the API server would refuse {holder}"
                );
                let replaced = segments(word(&matched["path"]["value"])).len();
                let all = [segments(new), segments(&self.path).split_off(replaced)].concat();
                self.path = format!("/{}", all.join("/"));
            }
        }
    }
}

fn meets(value: &str, condition: &Value) -> bool {
    thread_local!(static COMPILED: RefCell<BTreeMap<String, Regex>> = RefCell::default());
    let wanted = word(&condition["value"]);
    match word(&condition["type"]) {
        "Exact" => value == wanted,
        "PathPrefix" => segments(value).starts_with(&segments(wanted)),
        _ => COMPILED.with_borrow_mut(|all| {
            let whole = all.entry(format!("^({wanted})$"));
            whole.or_insert_with_key(|it| Regex::new(it).unwrap()).is_match(value)
        }),
    }
}

fn segments(path: &str) -> Vec<&str> {
    path.split('/').filter(|it| !it.is_empty()).collect()
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn word(value: &Value) -> &str {
    value.as_str().unwrap()
}
