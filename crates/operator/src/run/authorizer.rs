//! A test authorizer that enforces the roles in the manifests. It answers forbidden requests with
//! 403 and records them, and it reports permissions that were never used.

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use http::{Method, StatusCode, header};
use serde_json::{Value, json};
use simcluster::behaviour::View;
use simcluster::object::{Collection, Key};
use simcluster::server::Server;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// One verb on one resource that an account was given.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Grant {
    /// `None` is everywhere.
    namespace: Option<String>,
    group: String,
    resource: String,
    verb: String,
    /// `None` is every object.
    name: Option<String>,
}

/// The RBAC attributes of a request.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Attributes {
    /// Empty for a cluster-scoped request.
    namespace: String,
    group: String,
    /// With its subresource, as in `pods/eviction`.
    resource: String,
    verb: String,
    /// Empty for a whole collection.
    name: String,
}

impl Grant {
    fn covers(&self, attributes: &Attributes) -> bool {
        self.namespace.as_ref().is_none_or(|namespace| *namespace == attributes.namespace)
            && self.group == attributes.group
            && self.resource == attributes.resource
            && self.verb == attributes.verb
            && self.name.as_ref().is_none_or(|name| *name == attributes.name)
    }
}

/// The record of used grants and refused requests.
#[derive(Debug, Default)]
pub(super) struct Audit {
    used: BTreeSet<Grant>,
    /// Requests that no grant covers.
    pub(super) refused: BTreeSet<String>,
}

/// The authorizer; clones share what it has seen.
#[derive(Clone)]
pub(super) struct Authorizer {
    server: Arc<Server>,
    grants: Arc<BTreeSet<Grant>>,
    seen: Arc<Mutex<Audit>>,
}

impl Authorizer {
    /// An authorizer for the permissions that the manifests give their ServiceAccount.
    pub(super) fn by(manifests: &[Value], server: Arc<Server>) -> Self {
        Self { server, grants: Arc::new(granted(manifests)), seen: Arc::default() }
    }

    /// Removes all grants on one resource.
    pub(super) fn without(mut self, resource: &str) -> Self {
        let kept = self.grants.iter().filter(|grant| grant.resource != resource).cloned();
        self.grants = Arc::new(kept.collect());
        self
    }

    /// Adds the authorizer to a router as middleware.
    pub(super) fn before(&self, router: Router) -> Router {
        router.layer(from_fn_with_state(self.clone(), authorizer))
    }

    pub(super) fn seen(&self) -> MutexGuard<'_, Audit> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The grants that no request used.
    pub(super) fn unused(&self) -> Vec<String> {
        let seen = self.seen();
        let unused = self.grants.difference(&seen.used);
        // No request uses these. OwnerReferencesPermissionEnforcement checks them when an object
        // sets `blockOwnerDeletion`.
        let unused = unused.filter(|grant| !grant.resource.ends_with("/finalizers"));
        unused.map(|grant| format!("{grant:?}")).collect()
    }

    fn allows(&self, attributes: &Attributes) -> bool {
        let mut seen = self.seen();
        let covering: Vec<&Grant> =
            self.grants.iter().filter(|one| one.covers(attributes)).collect();
        if covering.is_empty() {
            seen.refused.insert(format!("{attributes:?}"));
        }
        seen.used.extend(covering.iter().map(|one| (*one).clone()));
        !covering.is_empty()
    }

    fn exists(&self, attributes: &Attributes) -> bool {
        let collection = Collection {
            group: attributes.group.clone().into(),
            plural: attributes.resource.clone().into(),
        };
        let key = Key::new(collection, &attributes.namespace, &attributes.name);
        self.server.view().get(&key).is_some()
    }
}

async fn authorizer(
    State(authorizer): State<Authorizer>,
    request: Request,
    next: Next,
) -> Response {
    let Some(attributes) = Attributes::of(&request) else {
        // The role system:discovery allows these for every authenticated account.
        return next.run(request).await;
    };
    let mut required = vec![attributes.clone()];
    let kind = request.headers().get(header::CONTENT_TYPE);
    let applies = kind.is_some_and(|kind| kind == "application/apply-patch+yaml");
    // kube-apiserver 1.36, endpoints/handlers/patch.go: an apply that creates is asked about twice.
    if applies && !authorizer.exists(&attributes) {
        required.push(Attributes { verb: "create".to_owned(), ..attributes });
    }
    let refused = required.iter().find(|attributes| !authorizer.allows(attributes));
    match refused {
        None => next.run(request).await,
        Some(attributes) => forbidden(attributes),
    }
}

fn forbidden(attributes: &Attributes) -> Response {
    let status = json!({
        "kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Forbidden",
        "code": 403, "message": format!("forbidden: {attributes:?}"),
    });
    let mut response = Body::from(status.to_string()).into_response();
    *response.status_mut() = StatusCode::FORBIDDEN;
    response
}

impl Attributes {
    /// `None` for a non-resource URL such as `/version` or discovery.
    fn of(request: &Request) -> Option<Self> {
        let parts: Vec<&str> = request.uri().path().trim_matches('/').split('/').collect();
        let (group, rest) = match parts.as_slice() {
            ["api", _version, rest @ ..] => ("", rest),
            ["apis", group, _version, rest @ ..] => (*group, rest),
            _ => return None,
        };
        let (namespace, rest) = match rest {
            ["namespaces", namespace, rest @ ..] if !rest.is_empty() => (*namespace, rest),
            rest => ("", rest),
        };
        let (resource, name) = match rest {
            [] => return None,
            [resource] => ((*resource).to_owned(), ""),
            [resource, name] => ((*resource).to_owned(), *name),
            [resource, name, sub @ ..] => (format!("{resource}/{}", sub.join("/")), *name),
        };
        let query = request.uri().query().unwrap_or_default();
        let watches = query.split('&').any(|pair| matches!(pair, "watch=true" | "watch=1"));
        let verb = match (request.method(), name) {
            (&Method::GET, _) if watches => "watch",
            (&Method::GET, "") => "list",
            (&Method::GET, _) => "get",
            (&Method::POST, _) => "create",
            (&Method::PUT, _) => "update",
            (&Method::PATCH, _) => "patch",
            (&Method::DELETE, "") => "deletecollection",
            (&Method::DELETE, _) => "delete",
            (other, _) => other.as_str(),
        };
        // RBAC treats a list or watch that selects one name as a request for that object.
        let selected = query.split('&').find_map(|pair| {
            let selector = pair.strip_prefix("fieldSelector=")?;
            selector.strip_prefix("metadata.name%3D").or(selector.strip_prefix("metadata.name="))
        });
        let name = selected.filter(|_| name.is_empty()).unwrap_or(name);
        let [namespace, group, verb, name] = [namespace, group, verb, name].map(str::to_owned);
        Some(Self { namespace, group, resource, verb, name })
    }
}

/// Everything that bindings give to the one ServiceAccount of these manifests.
fn granted(manifests: &[Value]) -> BTreeSet<Grant> {
    let of = |kind: &'static str| manifests.iter().filter(move |one| one["kind"] == kind);
    let account = &of("ServiceAccount").next().expect("an account")["metadata"];
    let mut grants = BTreeSet::new();
    for binding in of("ClusterRoleBinding").chain(of("RoleBinding")) {
        let subjects = binding["subjects"].as_array().into_iter().flatten();
        let mut ours = subjects.filter(|one| {
            one["kind"] == "ServiceAccount"
                && one["name"] == account["name"]
                && one["namespace"] == account["namespace"]
        });
        assert!(ours.next().is_some(), "bound to somebody else: {binding}");
        let refers = &binding["roleRef"];
        let namespace = binding["metadata"]["namespace"].as_str();
        let role = manifests.iter().find(|one| {
            one["kind"] == refers["kind"]
                && one["metadata"]["name"] == refers["name"]
                && one["metadata"]["namespace"].as_str() == namespace
        });
        let role = role.unwrap_or_else(|| panic!("no such role: {refers}"));
        for rule in words(role, "rules") {
            let names: Vec<Option<&Value>> = match &rule["resourceNames"] {
                Value::Array(names) => names.iter().map(Some).collect(),
                _ => vec![None],
            };
            for group in words(rule, "apiGroups") {
                for resource in words(rule, "resources") {
                    for verb in words(rule, "verbs") {
                        for name in &names {
                            grants.insert(Grant {
                                namespace: namespace.map(str::to_owned),
                                group: text(group),
                                resource: text(resource),
                                verb: text(verb),
                                name: name.map(text),
                            });
                        }
                    }
                }
            }
        }
    }
    grants
}

fn words<'a>(value: &'a Value, field: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    value[field].as_array().into_iter().flatten()
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
