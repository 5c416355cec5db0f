//! The scenarios that need an operator with the gate `MinReadySecondsStrategy`.

use super::suite;
use crate::processes::{Operator, Paths, Plane, Scope};
use anyhow::Context;
use std::path::Path;
use support::process::tail;

/// Runs them, and returns how many passed.
pub(super) fn run(paths: &Paths, scenarios: &Path, plane: &Plane) -> anyhow::Result<u32> {
    // The previous operator was killed, so an election would wait for its Lease to expire.
    let flags = ["--feature-gates=MinReadySecondsStrategy=true", "--leader-elect=false"];
    let mut operator = Operator::start_with(paths, plane, &Scope::cluster(), &flags)?;
    let settings = [("SLUICE_SCENARIOS_ADMISSION", "true"), ("SLUICE_SCENARIOS_MIN_READY", "true")];
    suite(scenarios, plane, &settings)
        .and_then(|passed| operator.still_runs().map(|()| passed))
        .with_context(|| format!("the end of the operator's log:\n{}", tail(&operator.log)))
}
