//! The Pods behind a destination, and its traffic policy.

use serde_json::Value;

use super::delegates::overlaid;
use super::{Flow, Mesh, Request, closeness, fields, items, namespace, qualified, text, without};

/// Its DestinationRules hold for the whole mesh.
const ROOT_NAMESPACE: &str = "istio-system";

impl<'a> Mesh<'a> {
    /// All requests to a `destination` that is written in the namespace `home`.
    pub(super) fn deliver(&self, destination: &Value, home: &str, request: Request) -> Flow<'a> {
        let host = qualified(text(&destination["host"]), home);
        let service = self
            .all("Service")
            .find(|it| qualified(text(&it["metadata"]["name"]), namespace(it)) == host)
            .unwrap_or(&Value::Null);
        let ports = items(&service["spec"]["ports"]);
        let number = match (destination["port"].get("number"), ports) {
            (Some(number), _) => number.clone(),
            (None, [only]) => only["port"].clone(),
            (None, _) => request.port.into(),
        };
        let port = ports.iter().find(|it| it["port"] == number);

        // Of several rules for one host, the first policy and the first subset of each name count.
        let rules = self.destination_rules(&host, [&request.namespace, namespace(service)]);
        let policy = rules.iter().find_map(|it| it.get("trafficPolicy")).unwrap_or(&Value::Null);
        let name = text(&destination["subset"]);
        let subset =
            rules.iter().flat_map(|it| items(&it["subsets"])).find(|it| it["name"] == name);
        let exists = port.is_some() && (name.is_empty() || subset.is_some());
        let subset = subset.unwrap_or(&Value::Null);

        let pods = self.endpoints(service).filter(|it| exists && selects(&subset["labels"], it));
        Flow {
            percent: 100.0,
            cluster: format!("outbound|{number}|{name}|{host}"),
            pods: pods.collect(),
            target_port: port.and_then(|it| it.get("targetPort")).unwrap_or(&number).clone(),
            request,
            settings: Value::Null,
            policy: effective(policy, &subset["trafficPolicy"], &number),
        }
    }

    fn endpoints(&self, service: &Value) -> impl Iterator<Item = &'a Value> {
        let selector = &service["spec"]["selector"];
        self.all("Pod").filter(move |pod| {
            let mut conditions = items(&pod["status"]["conditions"]).iter();
            fields(selector).next().is_some()
                && selects(selector, pod)
                && namespace(pod) == namespace(service)
                && pod["metadata"]["deletionTimestamp"].is_null()
                && conditions.any(|it| it["type"] == "Ready" && it["status"] == "True")
        })
    }

    /// The specs with the closest host, from the first namespace that has any.
    fn destination_rules(&self, host: &str, namespaces: [&str; 2]) -> Vec<&'a Value> {
        let rank =
            |it: &Value| closeness(&qualified(text(&it["spec"]["host"]), namespace(it)), host);
        let found = namespaces.into_iter().chain([ROOT_NAMESPACE]).find_map(|home| {
            let rules = || self.all("DestinationRule").filter(|it| namespace(it) == home);
            let best = rules().filter_map(rank).max()?;
            Some(rules().filter(|it| rank(it) == Some(best)).map(|it| &it["spec"]).collect())
        });
        found.unwrap_or_default()
    }
}

fn selects(labels: &Value, pod: &Value) -> bool {
    fields(labels).all(|(key, value)| pod["metadata"]["labels"][key] == *value)
}

/// A subset inherits field by field. The settings of a port inherit nothing.
fn effective(of_host: &Value, of_subset: &Value, port: &Value) -> Value {
    let for_port = |policy: &Value| {
        items(&policy["portLevelSettings"]).iter().find(|it| it["port"]["number"] == *port).cloned()
    };
    let policy = for_port(of_subset)
        .unwrap_or_else(|| overlaid(for_port(of_host).as_ref().unwrap_or(of_host), of_subset));
    without(&policy, &["port", "portLevelSettings"])
}
