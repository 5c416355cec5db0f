//! Holds the checks' `steps` against those of a rollout.

use engine::analysis::When;

use super::RolloutCheckSpec;
use crate::finding::Finding;

impl RolloutCheckSpec {
    /// Warns of `steps` that `owner` lacks, and of its own that no check applies to. `word` is its word for one.
    pub fn step_findings(&self, owner: &str, word: &str, steps: &[u32]) -> Vec<Finding> {
        let checks = self.with_defaults().checks;
        let of_steps = || checks.iter().filter(|it| it.when.own_step() == When::DuringStep);
        let mut findings = Vec::new();
        for (index, check) in checks.iter().enumerate() {
            if let Some(lacking) = check.steps.iter().find(|it| !steps.contains(it)) {
                let message = format!("has {lacking}, which is no {word} of {owner}");
                let finding = Finding::warning(format!("spec.checks[{index}].steps"), message);
                findings.push(finding.with_action(format!("choose from {}", list(steps))));
            }
        }
        let mut unchecked = steps.to_vec();
        unchecked.retain(|step| !of_steps().any(|it| it.applies_to(*step)));
        // One smoke test says nothing of whether the other steps were meant to be watched.
        if !unchecked.is_empty() && of_steps().any(|it| !it.runs_once()) {
            let message = format!("has none for {word} {} of {owner}", list(&unchecked));
            let action = "extend the `steps` of a check, or add one without";
            findings.push(Finding::warning("spec.checks", message).with_action(action));
        }
        findings
    }
}

fn list(steps: &[u32]) -> String {
    Vec::from_iter(steps.iter().map(u32::to_string)).join(", ")
}
