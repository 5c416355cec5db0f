//! What a request needs of a cluster's RBAC, and asking for that before the request is made.

use resources::rollout::traffic::kinds::{Grant, NetworkKind};
use serde_json::json;

use crate::{Session, VerbError};

const REVIEWS: &str = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

/// A verb on an object of the session's namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Permission {
    verb: &'static str,
    group: String,
    resource: String,
    subresource: String,
    /// Empty for all objects. A role may be limited to some names.
    name: String,
}

impl Permission {
    /// What a request for an object needs. The API server also reads that from the path.
    pub(crate) fn of(verb: &'static str, path: &str) -> Self {
        let (api, object) = path.split_once("/namespaces/").unwrap_or_default();
        let group = api.strip_prefix("/apis/").and_then(|it| it.split('/').next());
        let mut parts = object.split('/').skip(1);
        let [resource, name, subresource] =
            std::array::from_fn(|_| parts.next().unwrap_or_default().to_owned());
        Self { verb, group: group.unwrap_or_default().to_owned(), resource, subresource, name }
    }

    /// To read the logs of Pods.
    pub fn logs() -> Self {
        let (resource, subresource) = ("pods".to_owned(), "log".to_owned());
        Self { verb: "get", group: String::new(), resource, subresource, name: String::new() }
    }

    /// The setting that gives it, if it is for a Service or a route.
    pub fn routing_grant(&self) -> Option<Grant<'_>> {
        let is_routing = NetworkKind::all().any(|it| it.plural == self.resource);
        is_routing.then(|| Grant::of(&self.group, &self.resource))
    }

    /// Whether the cluster says that it would refuse. An authorizer that has failed says nothing.
    pub async fn is_denied(&self, session: &Session) -> Result<bool, VerbError> {
        let Self { verb, group, resource, subresource, name } = self;
        let review = json!({
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": {"resourceAttributes": {
                "namespace": session.namespace,
                "verb": verb,
                "group": group,
                "resource": resource,
                "subresource": subresource,
                "name": name,
            }},
        });
        let status = &session.create(REVIEWS, &review, "a review of access").await?["status"];
        let has_failed = status["evaluationError"].as_str().is_some_and(|it| !it.is_empty());
        Ok(status["denied"] == true || (status["allowed"] == false && !has_failed))
    }
}

/// As the rule of a role has it: `patch rollouts/status`.
impl std::fmt::Display for Permission {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { verb, group, resource, subresource, .. } = self;
        write!(f, "{verb} {resource}")?;
        if !subresource.is_empty() {
            write!(f, "/{subresource}")?;
        }
        // Only these have namesakes among what Sluice writes.
        if group == "apps.kruise.io" {
            write!(f, " of {group}")?;
        }
        Ok(())
    }
}
