//! The hosts of Istio's objects. They tell which of a whole cluster's objects bear on a release, without parsing any.

use serde_json::Value;

/// Empty for other kinds.
#[derive(Clone, Debug)]
pub struct Hosts {
    /// That of a DestinationRule.
    destination: Option<Box<str>>,
    /// Those of a VirtualService that names gateways, in lower case.
    served: Box<[String]>,
    has_catch_all: bool,
}

impl Hosts {
    pub(crate) fn of(spec: &Value) -> Self {
        let hosts = spec["hosts"].as_array().filter(|_| spec["gateways"].is_array());
        let hosts = hosts.into_iter().flatten().filter_map(Value::as_str);
        let catches_all = |rule: &Value| {
            rule["match"].as_array().is_none_or(|it| it.is_empty() || it.iter().any(is_catch_all))
        };
        Self {
            destination: spec["host"].as_str().map(Box::from),
            served: hosts.map(str::to_ascii_lowercase).collect(),
            has_catch_all: spec["http"].as_array().is_some_and(|it| it.iter().any(catches_all)),
        }
    }

    /// How closely a DestinationRule of another namespace fits a Service, if at all. `usize::MAX` is by name.
    pub fn closeness(&self, namespace: &str, service: &str) -> Option<usize> {
        let host = self.destination.as_deref()?;
        match host.strip_prefix('*') {
            Some(end) => format!("{service}.{namespace}.svc.cluster.local")
                .ends_with(end)
                .then_some(end.len()),
            None => host.split('.').take(3).eq([service, namespace, "svc"]).then_some(usize::MAX),
        }
    }

    /// Whether this VirtualService has a catch-all rule for a host that the other serves too.
    pub fn catches_for(&self, other: &Self) -> bool {
        self.has_catch_all && self.served.iter().any(|it| other.served.contains(it))
    }
}

/// Whether Istio takes an entry of a rule's `match` to fit every request. `Null` stands for none.
pub(crate) fn is_catch_all(entry: &Value) -> bool {
    let conditions = ["headers", "withoutHeaders", "queryParams", "method", "authority", "scheme"];
    let uri = &entry["uri"];
    (uri.is_null() || uri["prefix"] == "/" || uri["regex"] == ".*")
        && conditions.iter().all(|it| entry[it].as_object().is_none_or(serde_json::Map::is_empty))
}
