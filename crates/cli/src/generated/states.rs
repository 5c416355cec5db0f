//! `docs/reference/states.md`: the values of the status fields that hold a state.

use engine::explain::{HeldBy, PodFault};
use engine::front::{batch_release, rollout, statefulset_rollout};
use engine::world::PodState;
use engine::{Named, analysis, checks};

use super::meanings;

pub(super) fn page() -> Vec<String> {
    vec![
        "# Phases and states".to_owned(),
        "The values in the status of a [Rollout](rollout.md#status), a \
         [BatchRelease](batchrelease.md#status) and a [StatefulsetRollout](statefulsetrollout.md#status)."
            .to_owned(),
        "## Rollout".to_owned(),
        meanings("`phase`", rollout::Phase::ALL),
        meanings("`currentStepState`", rollout::StepState::ALL),
        meanings("`finalisingStep`", rollout::Finalising::ALL),
        "## BatchRelease".to_owned(),
        meanings("`phase`", batch_release::Phase::ALL),
        meanings("`batchState`", batch_release::BatchState::ALL),
        "## StatefulsetRollout".to_owned(),
        meanings("`phase`", statefulset_rollout::Phase::ALL),
        meanings("`Pods[].state`", PodState::ALL),
        "## Checks".to_owned(),
        meanings("`check.state`", checks::State::ALL),
        "## Details".to_owned(),
        meanings("`details.podFault`", PodFault::ALL),
        meanings("`details.heldBy`", HeldBy::ALL),
    ]
}

#[test]
fn the_written_pages_name_every_condition_and_verdict() {
    fn check(page: &str, all: &[impl Named]) {
        let path = format!("docs/reference/{page}.md");
        let text = std::fs::read_to_string(super::root().join(&path)).unwrap();
        for name in all.iter().map(|it| format!("`{}`", it.name())) {
            assert!(text.contains(&name), "{path} does not explain {name}");
        }
    }
    check("rollout", rollout::ConditionKind::ALL);
    check("batchrelease", batch_release::ConditionKind::ALL);
    check("statefulsetrollout", statefulset_rollout::ConditionKind::ALL);
    check("rolloutcheck", analysis::Verdict::ALL);
    check("rolloutcheck", analysis::Reason::ALL);
}
