//! What a launch does about checks in one cluster.

use std::collections::BTreeMap;

use bedrock::Objects;

use super::Planner;
use crate::decide::checks;
use crate::live::{LiveMetadata, ObjectKind, WorkloadObjects};
use crate::model::ReasonCode;
use crate::record::{CheckStanding, TargetRecord};

/// By cluster: the RolloutCheck that a launch would replace, or why it could not write one. A cluster
/// that has not answered is missing.
pub type FoundChecks = BTreeMap<String, Result<Option<LiveMetadata>, String>>;

impl Planner<'_> {
    pub(super) fn check_standing(
        &self,
        live: WorkloadObjects<'_>,
        previous: Option<&TargetRecord>,
    ) -> CheckStanding {
        let applies = self.stage.orchestration.check.is_some();
        let is_named = live.rollout.is_some_and(|it| it.common().metadata.names_own_check());
        let dropped = !applies && (is_named || previous.is_some_and(TargetRecord::may_have_check));
        CheckStanding { applies, dropped, ..CheckStanding::default() }
    }

    /// Lists the changes to the RolloutCheck, or says why the cluster would not take it.
    pub(super) fn compare_check(
        &mut self,
        cluster: &str,
        objects: &Objects,
    ) -> Option<(ReasonCode, String)> {
        let desired = objects.check.as_ref()?;
        match self.input.answers.checks.get(cluster)? {
            Ok(found) => {
                self.changes.add(cluster, ObjectKind::RolloutCheck, found.as_ref(), desired);
                let words = checks::objection(found.as_ref()?, &self.release.service, cluster)?;
                Some((ReasonCode::ChecksUnavailable, words))
            }
            Err(words) => Some((ReasonCode::ChecksUnavailable, words.clone())),
        }
    }

    /// The least time that the checks of all phases take.
    pub(super) fn check_seconds(&self, target: &TargetRecord) -> u32 {
        let check = self.stage.orchestration.check.as_ref().filter(|_| !target.has_no_phases());
        let Some(spec) = check.and_then(|it| it.spec().to_engine().ok()) else { return 0 };
        // At the last phase, no stable Pod is left to compare with.
        let compares_only = spec.checks.iter().all(engine::analysis::Check::is_comparison);
        let phases = crate::decide::narrow(self.release.phases.len()) - u32::from(compares_only);
        crate::decide::narrow(spec.time_per_step().as_secs()).saturating_mul(phases)
    }
}
