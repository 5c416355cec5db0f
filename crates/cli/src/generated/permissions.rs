//! `docs/reference/permissions.md`: the operator's RBAC rules.

use operator::permissions::{
    AUTHORITY, CUSTOM_VERBS, ELECTION, HOOK_SECRETS, ISTIO, ISTIO_LOOKUPS, JOBS, NODES, OWNERSHIP,
    REGISTRATION, Rule, SERVED, TRAFFIC, TRAFFIC_LOOKUPS,
};

const INTRODUCTION: &str = "\
# Permissions

Everything that the operator's ServiceAccount `sluice` may do, and why. A test runs the operator under \
exactly these roles, and fails on a forbidden request or an unused permission.";

/// Heading, role and rules.
fn sections() -> [(&'static str, &'static str, &'static [Rule]); 13] {
    [
        ("Served namespaces", "ClusterRole `sluice`; with `--namespace-only`, a Role.", SERVED),
        (
            "Nodes",
            "ClusterRole `sluice`. With `--namespace-only` it is left out: the operator [goes by the \
         Pods](../guides/nodes.md#without-permission-to-read-nodes), and a rollout that needs a Node's label \
         waits until an administrator grants it.",
            NODES,
        ),
        (
            "Traffic routing",
            "Only with the chart value `trafficRouting.enabled` or `sluice install --traffic-routing`, or a \
         setting for Istio or custom kinds, in the \
         same role as the served namespaces. Each kind is watched only while a Rollout needs it.",
            TRAFFIC,
        ),
        (
            "Look-ups for traffic routing",
            "With traffic routing, in the ClusterRole `sluice`. With `--namespace-only` they are left out: a \
         Rollout with an Ingress goes on unchecked, and warns with `LookupForbidden` until an administrator \
         grants the first two. One that needs a script waits for the second.",
            TRAFFIC_LOOKUPS,
        ),
        (
            "Istio",
            "Only with `trafficRouting.istio` or `--istio`, in the same role as the served namespaces.",
            ISTIO,
        ),
        ("Look-ups for Istio", "The same, but not with `--namespace-only`.", ISTIO_LOOKUPS),
        (
            "Custom kinds",
            "For each item of `trafficRouting.customKinds` or each `--custom-kind`, in the same role as the \
         served namespaces.",
            &[Rule {
                group: "GROUP",
                resource: "PLURAL",
                verbs: CUSTOM_VERBS,
                name: None,
                why: "write what a script returns, and restore the object",
            }],
        ),
        (
            "Jobs of checks",
            "Only with `checks.jobs` or `--check-jobs`, in the same role as the served namespaces.",
            JOBS,
        ),
        (
            "Secrets of hooks",
            "Only with `checks.secrets` or `--check-secrets`, in the same role.",
            HOOK_SECRETS,
        ),
        ("Leader election", "Role `sluice-own`, in the operator's namespace.", ELECTION),
        ("Webhook certificates", "Role `sluice-own`, if the webhook is on.", AUTHORITY),
        ("Webhook registration", "ClusterRole `sluice`, if the webhook is on.", REGISTRATION),
        ("Added by the chart", "ClusterRole `sluice`.", OWNERSHIP),
    ]
}

/// The page's paragraphs.
pub(super) fn page() -> Vec<String> {
    let mut page = vec![INTRODUCTION.to_owned()];
    for (heading, role, rules) in sections() {
        let items: Vec<String> = rules.iter().map(item).collect();
        page.extend([format!("## {heading}"), role.to_owned(), items.join("\n")]);
    }
    page
}

fn item(rule: &Rule) -> String {
    // As kubectl writes it: `rollouts.rollouts.kruise.io/status`.
    let mut resource = rule.resource.to_owned();
    if !rule.group.is_empty() {
        let end = resource.find('/').unwrap_or(resource.len());
        resource.insert_str(end, &format!(".{}", rule.group));
    }
    let name = rule.name.map(|name| format!(" named `{name}`")).unwrap_or_default();
    format!("- `{resource}`{name} ({}): {}.", rule.verbs.join(", "), rule.why)
}
