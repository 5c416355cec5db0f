//! The names of the two sides of a release. They tell Sluice's rules and destinations even without a record.

use serde_json::{Value, json};

use super::{kruise, serving};
use crate::traffic::{remove, text};

/// What the names of the generated subsets end with.
pub(super) const STABLE: &str = "sluice-stable";
pub(super) const CANARY: &str = "sluice-canary";

/// One Service in one namespace. The methods take the entries of a rule's `route`.
#[derive(Clone)]
pub(in crate::traffic) struct Sides {
    /// Empty in a manifest that names none.
    pub(in crate::traffic) namespace: String,
    pub(in crate::traffic) stable: String,
    /// The Service of the new Pods; `None` where subsets select them.
    pub(in crate::traffic) canary: Option<String>,
}

impl Sides {
    /// Istio completes only a host without a dot, so `web.shop` is no Service.
    pub(in crate::traffic) fn is_host(&self, host: &Value, service: &str) -> bool {
        match text(host).splitn(4, '.').collect::<Vec<_>>()[..] {
            [name] => name == service,
            [name, namespace, "svc", _] => {
                name == service && (namespace == self.namespace || self.namespace.is_empty())
            }
            _ => false,
        }
    }

    fn has_stable_host(&self, to: &Value) -> bool {
        self.is_host(&to["destination"]["host"], &self.stable)
    }

    fn has_generated_subset(&self, to: &Value, side: &str) -> bool {
        self.has_stable_host(to) && own_subset(subset(to), side).is_some()
    }

    pub(in crate::traffic) fn is_stable(&self, to: &Value) -> bool {
        self.has_stable_host(to) && !self.is_canary(to) && !self.is_kruise_canary(to)
    }

    pub(in crate::traffic) fn is_pinned(&self, to: &Value) -> bool {
        self.canary.is_none() && self.has_generated_subset(to, STABLE)
    }

    pub(in crate::traffic) fn is_canary(&self, to: &Value) -> bool {
        match &self.canary {
            Some(canary) => self.is_host(&to["destination"]["host"], canary),
            None => self.has_generated_subset(to, CANARY),
        }
    }

    /// Whether it names the new Pods as OpenKruise Rollouts does, and as the user's own rules may.
    pub(super) fn is_kruise_canary(&self, to: &Value) -> bool {
        match &self.canary {
            Some(_) => self.is_canary(to),
            None => self.has_stable_host(to) && subset(to) == kruise::SUBSET,
        }
    }

    pub(in crate::traffic) fn is_served_by(&self, rule: &Value) -> bool {
        serving(rule).any(|it| self.is_stable(it))
    }

    /// The same port, headers and policy, at the new Pods.
    pub(super) fn to_canary(&self, stable: &Value) -> Value {
        let mut to = stable.clone();
        match &self.canary {
            Some(canary) => rename(&mut to["destination"]["host"], canary),
            None => to["destination"]["subset"] = json!(subset_name(subset(stable), CANARY)),
        }
        to
    }

    /// The user's destination, from a pinned or a canary one.
    pub(super) fn to_own(&self, written: &Value) -> Value {
        let mut to = written.clone();
        rename(&mut to["destination"]["host"], &self.stable);
        match [STABLE, CANARY].into_iter().find_map(|side| own_subset(subset(written), side)) {
            Some("") => remove(&mut to["destination"], "subset"),
            Some(own) => to["destination"]["subset"] = json!(own),
            None => {}
        }
        to
    }

    /// The name of a rule that is added for a step's matches.
    pub(super) fn name_of_copy(&self, rule: &Value) -> String {
        let name = text(&rule["name"]);
        format!("{name}{}{CANARY}-{}", if name.is_empty() { "" } else { "." }, self.stable)
    }

    pub(in crate::traffic) fn is_copy(&self, rule: &Value) -> bool {
        let mark = self.name_of_copy(&Value::Null);
        text(&rule["name"]).split('.').any(|it| it == mark)
    }
}

/// Empty for all Pods of the host.
pub(in crate::traffic) fn subset(to: &Value) -> &str {
    text(&to["destination"]["subset"])
}

/// The name of one side of the user's subset.
pub(super) fn subset_name(own: &str, side: &str) -> String {
    if own.is_empty() { side.to_owned() } else { format!("{own}-{side}") }
}

fn own_subset<'a>(name: &'a str, side: &str) -> Option<&'a str> {
    let rest = name.strip_suffix(side)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_suffix('-') }
}

/// Names another Service, and keeps the domain.
pub(super) fn rename(host: &mut Value, service: &str) {
    *host = match text(host).split_once('.') {
        Some((_, domain)) => json!(format!("{service}.{domain}")),
        None => json!(service),
    };
}
