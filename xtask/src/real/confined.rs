//! Runs some scenarios under `sluice install --namespace-only`, each with its own namespace and operator.

use super::suite;
use crate::processes::{Operator, Paths, Plane, Scope};
use anyhow::Context;
use std::path::Path;
use support::process::tail;

/// Together they use each of an operator's permissions. Those of `discovery` need an operator without services.
const SCENARIOS: [&str; 10] = [
    "discovery::services_without_consul_are_reported_and_gate_nothing",
    "discovery::a_channel_without_a_token_is_reported",
    "published::the_published_example_is_rolled_out",
    "published::a_field_dropped_from_the_rollout_is_removed_from_the_set",
    "budget::the_budget_is_used_and_never_overrun",
    "budget::a_budget_that_is_widened_on_the_way_is_used",
    "budget::unhealthy_pods_behind_a_budget_are_replaced_when_asked",
    "prevent::groups_move_in_parallel_within_the_budget",
    "adoption::a_set_that_exists_is_adopted_without_a_restart",
    "status::each_phase_gets_one_event",
];

fn namespaces() -> impl Iterator<Item = String> {
    (0..SCENARIOS.len()).map(|number| format!("confined-{number}"))
}

/// The flags of `controlplane up` that create their kubeconfigs.
pub(super) fn users() -> Vec<String> {
    namespaces()
        .map(|name| format!("--user={name}={}", Scope::one_namespace(&name).account()))
        .collect()
}

pub(super) fn accounts() -> impl Iterator<Item = String> {
    namespaces().map(|name| Scope::one_namespace(&name).account())
}

pub(super) fn run(paths: &Paths, scenarios: &Path, plane: &Plane) -> anyhow::Result<()> {
    let mut operators = Vec::new();
    for namespace in namespaces() {
        let scope = Scope::one_namespace(&namespace);
        plane.create_namespace(&namespace)?;
        plane.install(&paths.sluice, &scope)?;
        operators.push(Operator::start(paths, plane, &scope)?);
    }
    let all: Vec<String> = namespaces().collect();
    let settings = [
        ("SLUICE_SCENARIOS_NAMESPACES", all.join(",")),
        ("SLUICE_SCENARIOS_ONLY", SCENARIOS.join(",")),
        (super::SAMPLE, false.to_string()),
    ];
    let settings = settings.each_ref().map(|(name, value)| (*name, value.as_str()));
    let outcome = suite(scenarios, plane, &settings);
    for operator in &mut operators {
        operator
            .still_runs()
            .with_context(|| format!("the end of the operator's log:\n{}", tail(&operator.log)))?;
    }
    outcome.map(drop)
}
