//! Builds the manifests for `sluice install`, `deploy/install.yaml` and the Helm chart, without
//! contacting a cluster.
//!
//! The RBAC rules come from [`crate::permissions`].

mod access;
mod chart;
mod deployment;
mod network;

use crate::NAME;
use resources::rollout::traffic::kinds::CustomKind;
use serde_json::{Value, json};

/// The operator's default namespace.
pub const NAMESPACE: &str = "sluice-system";
/// The oldest minor version of Kubernetes that Sluice is tested on.
pub(crate) const OLDEST_KUBERNETES: u32 = 29;
/// The default image, as tagged by `cargo xtask image`.
pub const IMAGE: &str = concat!("sluice:", env!("CARGO_PKG_VERSION"));

/// The options of an installation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Install {
    /// The operator's namespace.
    pub namespace: String,
    /// Serve only this namespace, with no cluster-scoped permissions; `None` serves all.
    pub only: Option<String>,
    /// The image of `sluice`.
    pub image: String,
    /// Whether to include the CRDs, which only an administrator can install.
    pub crds: bool,
    /// Whether the operator may change Services and routes.
    pub traffic_routing: bool,
    /// The same, with Istio's kinds.
    pub istio: bool,
    /// Whether checks may run Jobs.
    pub check_jobs: bool,
    /// Whether hooks may send values of Secrets.
    pub check_secrets: bool,
    /// The same, with these kinds.
    pub custom_kinds: Vec<CustomKind>,
}

impl Install {
    /// The objects, in creation order.
    pub fn manifests(&self) -> Vec<Value> {
        let mut all = Vec::new();
        if self.crds {
            let service = (self.namespace.as_str(), network::WEBHOOK);
            all.extend(resources::crd_manifests(service));
        }
        // Creating a Namespace needs cluster-scoped permissions.
        if self.is_cluster_wide() {
            all.push(self.home());
        }
        all.extend(access::manifests(self));
        all.extend(network::manifests(self));
        all.push(deployment::budget(self));
        all.push(deployment::deployment(self));
        all
    }

    /// The objects as YAML documents, preceded by notes for the user.
    pub fn yaml(&self) -> String {
        let documents: Vec<String> = self.manifests().iter().map(resources::to_yaml).collect();
        format!("{}{}", self.preface(), documents.join("---\n"))
    }

    /// Whether all namespaces are served, and the webhook is on.
    fn is_cluster_wide(&self) -> bool {
        self.only.is_none()
    }

    fn preface(&self) -> String {
        let mut lines = vec![format!(
            "No image is published: build {} with `cargo xtask image`, or name yours with --image.",
            self.image
        )];
        lines.push(format!("Needs Kubernetes 1.{OLDEST_KUBERNETES} or later."));
        if let Some(only) = &self.only {
            lines.push(format!(
                "Serves namespace {only} alone, without the admission webhook and without any right \
                 outside of namespaces. Rollouts cannot hold a change before Pods start to update."
            ));
        }
        if !self.crds {
            lines.push(
                "The CustomResourceDefinitions are not in here; an administrator installs them: \
                 sluice crds | kubectl apply -f -"
                    .to_owned(),
            );
        }
        lines.iter().map(|line| format!("# {line}\n")).collect()
    }

    fn home(&self) -> Value {
        let mut labels = labels();
        // The Deployment meets the strictest Pod Security Standard.
        labels["pod-security.kubernetes.io/enforce"] = json!("restricted");
        json!({
            "apiVersion": "v1",
            "kind": "Namespace",
            "metadata": {"name": self.namespace, "labels": labels},
        })
    }

    /// `metadata` for an object in the operator's namespace.
    fn metadata(&self, name: &str) -> Value {
        json!({"name": name, "namespace": self.namespace, "labels": labels()})
    }
}

/// The selector of the operator's Pods. Never change it: selectors are immutable, so upgrades would
/// fail.
fn selector() -> Value {
    json!({"app.kubernetes.io/name": NAME, "app.kubernetes.io/component": "operator"})
}

fn labels() -> Value {
    let mut labels = selector();
    labels["app.kubernetes.io/version"] = json!(env!("CARGO_PKG_VERSION"));
    labels
}

/// Files that are generated from this crate: (path relative to the repository, contents).
pub fn generated_files() -> Vec<(String, String)> {
    // The CRDs have files of their own.
    let install = Install {
        namespace: NAMESPACE.to_owned(),
        only: None,
        image: IMAGE.to_owned(),
        crds: false,
        traffic_routing: false,
        istio: false,
        check_jobs: false,
        check_secrets: false,
        custom_kinds: Vec::new(),
    };
    let text = format!("# Made by `cargo xtask generate`; do not edit.\n{}", install.yaml());
    let mut files = vec![("deploy/install.yaml".to_owned(), text)];
    files.extend(chart::files(&install));
    files
}

#[cfg(test)]
mod tests;
