//! The rule that takes a request, and what it does with it.

use std::borrow::Cow;
use std::cmp::Reverse;

use serde_json::{Value, json};

use super::matches::{fits, has_gateway};
use super::{Flow, Mesh, Outcome, Protocol, Request, delegates};
use super::{closeness, items, namespace, qualified, text, without};

impl<'a> Mesh<'a> {
    /// The first rule that fits decides.
    pub fn send(&self, request: &Request) -> Outcome<'a> {
        let rules = self.virtual_service(request).map(|it| self.rules(it, request.protocol));
        let rules = rules.unwrap_or_default();
        for (rule, namespace) in &rules {
            let entry = match items(&rule["match"]) {
                [] => Some(&Value::Null),
                entries => entries.iter().find(|it| fits(it, request)),
            };
            if let Some(entry) = entry {
                return self.follow(rule, namespace, &rewritten(request, rule, entry));
            }
        }
        if request.gateway != "mesh" || (request.protocol == Protocol::Http && !rules.is_empty()) {
            return Outcome::NoRule;
        }
        let direct = json!({"route": [{"destination": {"host": request.host}}]});
        self.follow(&direct, &request.namespace, request)
    }

    fn virtual_service(&self, request: &Request) -> Option<&'a Value> {
        let bound = self.all("VirtualService").filter(|it| match items(&it["spec"]["gateways"]) {
            [] => request.gateway == "mesh",
            _ => has_gateway(&it["spec"]["gateways"], request),
        });
        let ranked = bound.filter_map(|it| {
            let hosts = items(&it["spec"]["hosts"]).iter();
            let hosts = hosts.map(|host| qualified(text(host), namespace(it)));
            Some((hosts.filter_map(|host| closeness(&host, &request.host)).max()?, it))
        });
        ranked.min_by_key(|(rank, _)| Reverse(*rank)).map(|(_, it)| it)
    }

    /// With those of its delegates, each with the namespace of its short names.
    fn rules(&self, root: &'a Value, protocol: Protocol) -> Vec<(Cow<'a, Value>, &'a str)> {
        let mut rules = Vec::new();
        for rule in items(&root["spec"][protocol.list()]) {
            let Some(named) = rule.get("delegate") else {
                rules.push((Cow::Borrowed(rule), namespace(root)));
                continue;
            };
            let home = named["namespace"].as_str().unwrap_or(namespace(root));
            let found = self
                .all("VirtualService")
                .filter(|it| it["metadata"]["name"] == named["name"] && namespace(it) == home)
                .filter(|it| items(&it["spec"]["hosts"]).is_empty());
            let inner = found.flat_map(|it| items(&it["spec"]["http"]));
            let merged = inner.filter_map(|it| delegates::merged(rule, it));
            rules.extend(merged.map(|it| (Cow::Owned(it), home)));
        }
        rules
    }

    /// Weights are relative, and that of a single destination is ignored.
    fn follow(&self, rule: &Value, namespace: &str, request: &Request) -> Outcome<'a> {
        if let Some(answer) = rule.get("redirect").or(rule.get("directResponse")) {
            return Outcome::Answered(answer.clone());
        }
        let route = items(&rule["route"]);
        let single = route.len() == 1;
        let weight = |it: &Value| if single { 1.0 } else { it["weight"].as_f64().unwrap_or(0.0) };
        let total: f64 = route.iter().map(weight).sum();
        let flows = route.iter().filter(|it| weight(it) > 0.0).map(|it| {
            let mut request = request.clone();
            let (of_rule, own) = (&rule["headers"], &it["headers"]);
            // Istio appends a single destination's changes to the rule's. Envoy applies a weighted one's first.
            if single {
                request.change_headers(&[&of_rule["request"], &own["request"]]);
            } else {
                request.change_headers(&[&own["request"]]);
                request.change_headers(&[&of_rule["request"]]);
            }
            let mut settings = without(rule, &["name", "match", "route", "headers"]);
            settings["rewrite"] = without(&rule["rewrite"], &["uri"]);
            settings["responseHeaders"] = json!([of_rule["response"], own["response"]]);
            let whole = self.deliver(&it["destination"], namespace, request);
            Flow { percent: 100.0 * weight(it) / total, settings, ..whole }
        });
        Outcome::Forwarded(flows.collect())
    }
}

/// `rewrite.uri` replaces what the match has matched: a prefix, which is `/` by default, or the whole path.
fn rewritten(request: &Request, rule: &Value, entry: &Value) -> Request {
    let mut request = request.clone();
    if let Some(uri) = rule["rewrite"]["uri"].as_str() {
        let prefix = entry.get("uri").map_or(Some("/"), |it| it["prefix"].as_str());
        request.path.replace_range(..prefix.map_or(request.path.len(), str::len), uri);
    }
    request
}
