//! The operator's RBAC rules, each with its purpose.
//!
//! [`crate::manifests`] builds the roles from this list, and a test runs the operator under exactly
//! those roles. It fails on a request that no rule allows, and on a rule that no request needs.
//! `docs/reference/permissions.md` is generated from it too.
//!
//! The operator also reads `/version` and discovery at startup. Every authenticated account may do
//! that, so they are not listed.

mod checks;
mod traffic;

pub use self::checks::{HOOK_SECRETS, JOBS};
pub(crate) use self::traffic::custom_rule;
pub use self::traffic::{CUSTOM_VERBS, ISTIO, ISTIO_LOOKUPS, TRAFFIC, TRAFFIC_LOOKUPS};
use crate::{certificates, registration};
use cluster::lease::elector;
use resources::rollout::names::KRUISE_LEASE;
use serde_json::{Value, json};

/// Verbs on one resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rule {
    /// API group; empty for the core group.
    pub group: &'static str,
    /// Plural, with the subresource: `pods/eviction`.
    pub resource: &'static str,
    /// The RBAC verbs.
    pub verbs: &'static [&'static str],
    /// Restricts the rule to one object. RBAC cannot restrict a `create` by POST this way, because
    /// the name is not in the URL; a server-side apply can be restricted.
    pub name: Option<&'static str>,
    /// Why the operator needs the rule.
    pub why: &'static str,
}

/// Rules for every served namespace: all of them, or the one in `--namespace`.
pub const SERVED: &[Rule] = &[
    Rule {
        group: "bedrock.operator.slack.com",
        resource: "statefulsetrollouts",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "read the spec; with `onFailure: RollBack`, restore the stable template; give \
              borrowed fields back",
    },
    Rule {
        group: "bedrock.operator.slack.com",
        resource: "statefulsetrollouts/status",
        verbs: &["update"],
        name: None,
        why: "record progress before each action",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "rollouts",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "read the steps; set the finalizer and the plan hash; give borrowed fields back",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "rollouts/status",
        verbs: &["update"],
        name: None,
        why: "record the release's progress",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "rollouts/finalizers",
        verbs: &["update"],
        name: None,
        why: "let a BatchRelease block its Rollout's deletion where \
              OwnerReferencesPermissionEnforcement is on, as on OpenShift",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "batchreleases",
        verbs: &["get", "list", "watch", "create", "patch", "delete"],
        name: None,
        why: "manage one per release, with its finalizer; check that it is gone before removing a \
              Rollout's finalizer",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "batchreleases/status",
        verbs: &["update"],
        name: None,
        why: "record the batch's progress",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "batchreleases/finalizers",
        verbs: &["update"],
        name: None,
        why: "let a canary Deployment block its BatchRelease's deletion, as for Rollouts",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "rollouthistories",
        verbs: &["get", "create"],
        name: None,
        why: "record each release, with the `RolloutHistory` gate",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "rollouthistories/status",
        verbs: &["patch"],
        name: None,
        why: "record the Pods of each step",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "trafficroutings",
        verbs: &["list", "watch", "patch"],
        name: None,
        why: "read the rule that several Rollouts share; set its finalizers",
    },
    Rule {
        group: "rollouts.kruise.io",
        resource: "trafficroutings/status",
        verbs: &["update"],
        name: None,
        why: "record its Rollouts and routes, or the permission that is missing",
    },
    Rule {
        group: "sluice.dev",
        resource: "rolloutchecks",
        verbs: &["list", "watch"],
        name: None,
        why: "read the checks, only while a rollout has the annotation `sluice.dev/check`",
    },
    Rule {
        group: "apps",
        resource: "deployments",
        verbs: &["get", "list", "watch", "create", "patch", "delete"],
        name: None,
        why: "hold them during a release and hand them back; check that before removing a \
              Rollout's finalizer; create, scale and delete a canary Deployment",
    },
    Rule {
        group: "apps",
        resource: "deployments/finalizers",
        verbs: &["update"],
        name: None,
        why: "let a ReplicaSet block its Deployment's deletion, as for Rollouts",
    },
    Rule {
        group: "apps",
        resource: "replicasets",
        verbs: &["get", "list", "watch", "create", "patch"],
        name: None,
        why: "track a Deployment's progress and scale it batch by batch; read the stable template",
    },
    Rule {
        group: "apps",
        resource: "daemonsets",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "as for Deployments",
    },
    Rule {
        group: "apps",
        resource: "controllerrevisions",
        verbs: &["get", "list", "watch"],
        name: None,
        why: "find a DaemonSet's revisions, which its status omits; check that a stable revision \
              still exists, and read its template",
    },
    Rule {
        group: "apps",
        resource: "statefulsets",
        verbs: &["get", "list", "watch", "create", "patch"],
        name: None,
        why: "as for Deployments; also apply a StatefulsetRollout's set, and read it to name an \
              immutable field or hand over `replicas`",
    },
    Rule {
        group: "apps.kruise.io",
        resource: "clonesets",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "as for Deployments",
    },
    Rule {
        group: "apps.kruise.io",
        resource: "statefulsets",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "as for Deployments",
    },
    Rule {
        group: "apps.kruise.io",
        resource: "daemonsets",
        verbs: &["get", "list", "watch", "patch"],
        name: None,
        why: "as for Deployments",
    },
    Rule {
        group: "apps",
        resource: "statefulsets/status",
        verbs: &["patch"],
        name: None,
        why: "restore `currentRevision` when a workload grows from zero Pods or one during a \
              release",
    },
    Rule {
        group: "apps.kruise.io",
        resource: "clonesets/status",
        verbs: &["patch"],
        name: None,
        why: "the same, for CloneSets",
    },
    Rule {
        group: "apps.kruise.io",
        resource: "statefulsets/status",
        verbs: &["patch"],
        name: None,
        why: "the same, for Advanced StatefulSets",
    },
    Rule {
        group: "",
        resource: "pods",
        verbs: &["list", "watch", "patch", "delete"],
        name: None,
        why: "track revisions and readiness; set labels; with `unhealthyPods: Replace`, delete \
              unready Pods whose eviction the budget refuses",
    },
    Rule {
        group: "",
        resource: "pods/eviction",
        verbs: &["create"],
        name: None,
        why: "replace Pods within their disruption budget",
    },
    Rule {
        group: "autoscaling",
        resource: "horizontalpodautoscalers",
        verbs: &["get", "list", "patch"],
        name: None,
        why: "hold a workload's autoscalers during a blue-green or canary-style release; give \
              borrowed fields back",
    },
    Rule {
        group: "policy",
        resource: "poddisruptionbudgets",
        verbs: &["list", "watch"],
        name: None,
        why: "see how many Pods may be evicted at once",
    },
    Rule {
        group: "coordination.k8s.io",
        resource: "leases",
        verbs: &["list", "watch"],
        name: Some(KRUISE_LEASE),
        why: "detect a running OpenKruise Rollouts manager, which would drive the same workloads",
    },
    Rule {
        group: "events.k8s.io",
        resource: "events",
        verbs: &["create", "patch"],
        name: None,
        why: "write Events and count their repeats",
    },
    Rule {
        group: "",
        resource: "events",
        verbs: &["list", "watch"],
        name: None,
        why: "quote warnings: a failing probe or mount, a Pod that cannot be created",
    },
];

/// The cluster-scoped rule for Nodes. An installation for one namespace goes without it.
pub const NODES: &[Rule] = &[Rule {
    group: "",
    resource: "nodes",
    verbs: &["list", "watch"],
    name: None,
    why: "tell a Node's trouble from a version's, give drains their turn, and read their labels for \
          `sluice.dev/update-by`",
}];

/// Rules for leader election, in the operator's own namespace.
pub const ELECTION: &[Rule] = &[
    Rule {
        group: "coordination.k8s.io",
        resource: "leases",
        verbs: &["create"],
        name: None,
        why: "create the Lease on first start",
    },
    Rule {
        group: "coordination.k8s.io",
        resource: "leases",
        verbs: &["get", "update"],
        name: Some(elector::NAME),
        why: "elect the leader",
    },
];

/// Rules for the webhook's certificate authority, in the operator's own namespace.
pub const AUTHORITY: &[Rule] = &[
    Rule {
        group: "",
        resource: "secrets",
        verbs: &["create"],
        name: None,
        why: "create the webhook's certificate authority on first start",
    },
    Rule {
        group: "",
        resource: "secrets",
        verbs: &["get", "update"],
        name: Some(certificates::SECRET),
        why: "share the authority between replicas and rotate it",
    },
];

/// Cluster-scoped rules for registering the webhook and watching CRDs.
pub const REGISTRATION: &[Rule] = &[
    Rule {
        group: "admissionregistration.k8s.io",
        resource: "validatingwebhookconfigurations",
        verbs: &["create", "list", "patch", "watch"],
        name: Some(registration::NAME),
        why: "register the webhook's address and CA bundle; restore them if changed or deleted",
    },
    Rule {
        group: "admissionregistration.k8s.io",
        resource: "mutatingwebhookconfigurations",
        verbs: &["create", "list", "patch", "watch"],
        name: Some(registration::NAME),
        why: "the same, for the webhook that holds workloads",
    },
    Rule {
        group: "apiextensions.k8s.io",
        resource: "customresourcedefinitions",
        verbs: &["list", "patch", "watch"],
        name: Some(registration::CONVERTED[0]),
        why: "wait for the CRD; set its conversion webhook and CA bundle, again after a reinstall",
    },
    Rule {
        group: "apiextensions.k8s.io",
        resource: "customresourcedefinitions",
        verbs: &["list", "patch", "watch"],
        name: Some(registration::CONVERTED[1]),
        why: "the same",
    },
    Rule {
        group: "apiextensions.k8s.io",
        resource: "customresourcedefinitions",
        verbs: &["list", "watch"],
        name: Some("rolloutchecks.sluice.dev"),
        why: "wait for the CRD",
    },
    Rule {
        group: "apiextensions.k8s.io",
        resource: "customresourcedefinitions",
        verbs: &["list", "watch"],
        name: Some("trafficroutings.rollouts.kruise.io"),
        why: "the same",
    },
    Rule {
        group: "apiextensions.k8s.io",
        resource: "customresourcedefinitions",
        verbs: &["list", "watch"],
        name: Some("clonesets.apps.kruise.io"),
        why: "notice when Kruise is installed",
    },
    Rule {
        group: "apiextensions.k8s.io",
        resource: "customresourcedefinitions",
        verbs: &["list", "watch"],
        name: Some("statefulsets.apps.kruise.io"),
        why: "the same",
    },
    Rule {
        group: "apiextensions.k8s.io",
        resource: "customresourcedefinitions",
        verbs: &["list", "watch"],
        name: Some("daemonsets.apps.kruise.io"),
        why: "the same",
    },
];

/// Cluster-scoped rules for `--webhook-owner`, which the chart sets.
pub const OWNERSHIP: &[Rule] = &[
    Rule {
        group: "rbac.authorization.k8s.io",
        resource: "clusterroles",
        verbs: &["get"],
        name: Some(crate::NAME),
        why: "make it the owner of the webhook configurations, so that they go at uninstall",
    },
    Rule {
        group: "admissionregistration.k8s.io",
        resource: "validatingwebhookconfigurations",
        verbs: &["delete"],
        name: Some(registration::NAME),
        why: "set its owner where OwnerReferencesPermissionEnforcement is on",
    },
    Rule {
        group: "admissionregistration.k8s.io",
        resource: "mutatingwebhookconfigurations",
        verbs: &["delete"],
        name: Some(registration::NAME),
        why: "the same",
    },
];

impl Rule {
    /// An item of `rules` of a Role or ClusterRole.
    pub(crate) fn written(&self) -> Value {
        let mut rule = json!({
            "apiGroups": [self.group],
            "resources": [self.resource],
            "verbs": self.verbs,
        });
        if let Some(name) = self.name {
            rule["resourceNames"] = json!([name]);
        }
        rule
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_rule_has_a_wildcard() {
        for rule in [
            SERVED,
            NODES,
            TRAFFIC,
            TRAFFIC_LOOKUPS,
            ISTIO,
            ISTIO_LOOKUPS,
            JOBS,
            HOOK_SECRETS,
            ELECTION,
            AUTHORITY,
            REGISTRATION,
            OWNERSHIP,
        ]
        .concat()
        {
            let all = |word: &str| word.contains('*');
            assert!(!all(rule.group) && !all(rule.resource), "{rule:?}");
            assert!(!rule.verbs.iter().any(|verb| all(verb)), "{rule:?}");
        }
    }

    #[test]
    fn no_rollout_can_route_through_a_kind_that_is_granted_for_another_purpose() {
        for rule in [SERVED, NODES, JOBS, ELECTION, AUTHORITY, REGISTRATION, OWNERSHIP].concat() {
            assert!(resources::rollout::traffic::kinds::is_protected(rule.group), "{rule:?}");
        }
    }
}
