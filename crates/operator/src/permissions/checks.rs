//! The rules for checks, which an administrator has to ask for.

use super::Rule;

/// The rules for checks with a `job`.
pub const JOBS: &[Rule] = &[
    Rule {
        group: "batch",
        resource: "cronjobs",
        verbs: &["get"],
        name: None,
        why: "read the suspended CronJob that a check names",
    },
    Rule {
        group: "batch",
        resource: "jobs",
        verbs: &["get", "create", "patch", "delete"],
        name: None,
        why: "create its Job, start it and read its result; delete one that is no longer needed before it has run",
    },
    Rule {
        group: "",
        resource: "services",
        verbs: &["list"],
        name: None,
        why: "keep the Job's Pods out of the workload's Services",
    },
];

/// The rule for hooks whose headers come from Secrets.
pub const HOOK_SECRETS: &[Rule] = &[Rule {
    group: "",
    resource: "secrets",
    verbs: &["get"],
    name: None,
    why: "read a header's value; the operator uses only Secrets with the label `sluice.dev/hook-secret=true`, \
          but RBAC cannot limit it to those",
}];
