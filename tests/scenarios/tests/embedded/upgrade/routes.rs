//! The Service and the route of a release, and what they must say after an upgrade.

use super::*;

const SERVICES: Kind = Kind("/api/v1", "services");
pub(super) const HTTP_ROUTES: Kind = Kind("/apis/gateway.networking.k8s.io/v1", "httproutes");
pub(super) const INGRESSES: Kind = Kind("/apis/networking.k8s.io/v1", "ingresses");
pub(super) const KINDS: [Kind; 3] = [SERVICES, HTTP_ROUTES, INGRESSES];

/// Percent of the requests that the new Pods get at the recorded step.
pub(super) const SHARE: u64 = 20;
/// Not the default, so the operator has to restore it from what its predecessor stored.
const OWN_WEIGHT: u64 = 7;

pub(super) async fn define(env: &Env) {
    let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    let definition = json!(simcluster::gateway::http_route_definition());
    env.send("POST", path, "application/json", &definition).await.unwrap();
}

/// An entry of `trafficRoutings`.
pub(super) fn routing(route: Kind) -> Value {
    if route == HTTP_ROUTES {
        json!({"service": "web", "gateway": {"httpRouteName": "web"}})
    } else {
        json!({"service": "web", "ingress": {"name": "web", "classType": "nginx"}})
    }
}

pub(super) async fn create(env: &Env, route: Kind) -> Outcome {
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
        "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
    });
    env.apply(SERVICES, &service).await?;
    let (kind, spec) = if route == HTTP_ROUTES {
        let backend = json!({"name": "web", "port": 80, "weight": OWN_WEIGHT});
        (
            "HTTPRoute",
            json!({"parentRefs": [{"name": "edge"}], "rules": [{"backendRefs": [backend]}]}),
        )
    } else {
        let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
        let path = json!({"path": "/", "pathType": "Prefix", "backend": backend});
        ("Ingress", json!({"rules": [{"http": {"paths": [path]}}]}))
    };
    let manifest = json!({
        "apiVersion": route.api_version(), "kind": kind, "metadata": {"name": "web"}, "spec": spec,
    });
    env.apply(route, &manifest).await?;
    Ok(())
}

/// A new operator must not move requests of a waiting step, even for a moment.
pub(super) async fn stay(env: &Env, stored: &[Value]) -> Outcome {
    let is_stored = |now: &Value| {
        stored
            .iter()
            .any(|it| it["metadata"]["uid"] == now["metadata"]["uid"] && it["spec"] == now["spec"])
    };
    let unchanged = || async {
        are_split(env).await?;
        for kind in KINDS {
            if !env.list(kind, "").await?.iter().all(is_stored) {
                return Ok(false);
            }
        }
        Ok(true)
    };
    env.stays(Duration::from_secs(30), "the routing is as it was stored", unchanged).await
}

fn weights(route: &Value) -> Vec<(&str, u64)> {
    let backends = route["spec"]["rules"][0]["backendRefs"].as_array().unwrap().iter();
    backends.map(|it| (it["name"].as_str().unwrap(), it["weight"].as_u64().unwrap())).collect()
}

/// Each Service selects the Pods of one version, and the new one has the step's share.
pub(super) async fn are_split(env: &Env) -> Outcome {
    for (name, image) in [("web", "app:v1"), ("web-canary", "app:v2")] {
        let service = env.get(SERVICES, name).await?;
        let selector = service["spec"]["selector"].as_object().unwrap();
        let mut pods = env.list(PODS, "").await?;
        let wanted = running(&pods, image);
        pods.retain(|pod| selector.iter().all(|(key, it)| pod["metadata"]["labels"][key] == *it));
        assert_eq!((pods.len(), running(&pods, image)), (wanted.len(), wanted), "Pods of {name}");
    }
    if let Ok(route) = env.get(HTTP_ROUTES, "web").await {
        let [("web", old), ("web-canary", new)] = weights(&route)[..] else { panic!("{route}") };
        assert_eq!(100 * new, SHARE * (old + new), "{route}");
    } else {
        let canary = env.get(INGRESSES, "web-canary").await?;
        let weight =
            &canary["metadata"]["annotations"]["nginx.ingress.kubernetes.io/canary-weight"];
        assert_eq!(*weight, json!(SHARE.to_string()));
    }
    Ok(())
}

pub(super) async fn are_restored(env: &Env) -> Outcome {
    assert_eq!(env.get(SERVICES, "web").await?["spec"]["selector"], json!({"app": "web"}));
    for route in env.list(HTTP_ROUTES, "").await? {
        assert_eq!(weights(&route), [("web", OWN_WEIGHT)]);
    }
    for kind in KINDS {
        for object in env.list(kind, "").await? {
            assert_ne!(object["metadata"]["name"], "web-canary", "{kind:?}");
            let annotations = object["metadata"]["annotations"].as_object();
            assert!(annotations.is_none_or(serde_json::Map::is_empty), "{annotations:?} are left");
        }
    }
    Ok(())
}
