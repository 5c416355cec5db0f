//! Istio's objects through the router, with the exact values that are written.

mod edits;
mod kruise;
mod matches;
mod neighbours;
mod shares;
mod subsets;

use resources::rollout::traffic::kinds::{DESTINATION_RULE, VIRTUAL_SERVICE};
use serde_json::{Value, json};

use super::{Site, object};
use crate::traffic::{Part, istio, items, text};

const ROUTE: Part = Part::Custom(&VIRTUAL_SERVICE, 0);
const DELEGATE: Part = Part::Related(&VIRTUAL_SERVICE, 0);
const POLICY: Part = Part::Related(&DESTINATION_RULE, 0);
const GENERATED: Part = Part::Generated(&DESTINATION_RULE, 0);

fn reference(kind: &str, name: &str) -> Value {
    json!({"apiVersion": "networking.istio.io/v1alpha3", "kind": kind, "name": name})
}

/// Service `web` behind a VirtualService with these `http` rules.
fn site(rules: &Value, steps: &Value) -> Site {
    let entry = json!({"customNetworkRefs": [reference("VirtualService", "shop")]});
    let mut site = Site::new(entry, steps);
    site.objects.insert(ROUTE, object("shop", &json!({"hosts": ["web"], "http": rules})));
    site
}

/// The same with one rule, and steps of 20% and 100%.
fn simple(route: &str) -> Site {
    site(&json!([{"route": to(route)}]), &json!([{"traffic": "20%"}, {"traffic": "100%"}]))
}

/// A `route` from words like `host/subset=weight`.
fn to(words: &str) -> Value {
    let destination = |word: &str| {
        let (name, weight) = word.split_once('=').unwrap_or((word, ""));
        let mut to = match name.split_once('/') {
            Some((host, subset)) => json!({"destination": {"host": host, "subset": subset}}),
            None => json!({"destination": {"host": name}}),
        };
        if let Ok(weight) = weight.parse::<u64>() {
            to["weight"] = json!(weight);
        }
        to
    };
    words.split(' ').map(destination).collect()
}

impl Site {
    fn with_subsets(mut self, subsets: &Value) -> Self {
        let mut spec = json!({"host": "web", "trafficPolicy": {"tls": {"mode": "ISTIO_MUTUAL"}}});
        if !subsets.is_null() {
            spec["subsets"] = subsets.clone();
        }
        self.objects.insert(POLICY, object("web", &spec));
        self
    }

    fn with_settings(mut self, change: impl FnOnce(&mut Value)) -> Self {
        let mut rollout = json!(self.rollout);
        change(&mut rollout["spec"]["strategy"]["canary"]);
        self.rollout = serde_json::from_value(rollout).unwrap();
        self
    }

    fn without_canary_service(self) -> Self {
        self.with_settings(|it| it["disableGenerateCanaryService"] = json!(true))
    }

    fn http(&mut self) -> &mut Value {
        &mut self.edit(ROUTE)["spec"]["http"]
    }

    /// Each rule in the words of [`to`].
    fn destinations(&self, part: Part) -> Vec<String> {
        let word = |to: &Value| {
            let subset = to["destination"]["subset"].as_str().map(|it| format!("/{it}"));
            let weight = to["weight"].as_u64().map(|it| format!("={it}"));
            let host = text(&to["destination"]["host"]);
            format!("{host}{}{}", subset.unwrap_or_default(), weight.unwrap_or_default())
        };
        let rule = |it: &Value| Vec::from_iter(items(&it["route"]).iter().map(word)).join(" ");
        istio::rules(&self.objects[&part]).map(rule).collect()
    }

    /// The site at its first step, which must read back and be undone exactly.
    #[track_caller]
    fn at_first_step(&self) -> Self {
        assert_eq!(self.problem(), "");
        let mut routed = self.clone();
        routed.step(1);
        assert_eq!(routed.problem(), "");
        assert_eq!(routed.ask(|it| it.found()), super::routing(self.spec().steps[0]));
        let mut restored = routed.clone();
        restored.restore();
        assert_eq!(restored.objects, self.objects);
        routed
    }

    #[track_caller]
    fn is_refused_for(&self, words: &str) {
        assert!(self.problem().contains(words), "{:?} lacks {words:?}", self.problem());
    }
}
