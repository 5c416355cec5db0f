//! What a launch does about checks in one cluster.

use std::collections::BTreeMap;

use bedrock::Objects;
use engine::analysis::Forecast;

use super::Planner;
use crate::decide::{checks, clusters_of, narrow, total};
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
        total(self.forecast(target).iter().map(|it| narrow(it.time.as_secs())))
    }

    /// Names the checks that cannot run as usual, and their clusters unless it is the same in all.
    pub(super) fn check_notes(&self) -> Vec<String> {
        let mut notes = BTreeMap::<_, Vec<_>>::new();
        for target in &self.release.targets {
            for (&phase, forecast) in self.release.phases.iter().zip(self.forecast(target)) {
                let stops =
                    forecast.time.is_zero() && phase < 100 && self.release.promotes_itself();
                let stop = stops.then(|| "nothing can pass, so it will wait for you".to_owned());
                let exceptions = forecast.exceptions.iter().map(ToString::to_string);
                for words in exceptions.chain(stop).enumerate() {
                    notes.entry((phase, words)).or_default().push(target);
                }
            }
        }
        let sentences = notes.into_iter().map(|((phase, (_, words)), targets)| {
            match targets.len() == self.release.targets.len() {
                true => format!("At {phase}%, {words}."),
                false => format!("At {phase}% in {}, {words}.", clusters_of(targets)),
            }
        });
        sentences.collect()
    }

    /// One for each phase; none if the target is not checked.
    fn forecast(&self, target: &TargetRecord) -> Vec<Forecast> {
        let check = self.stage.orchestration.check.as_ref().filter(|_| !target.has_no_phases());
        let (kind, replicas) = (self.service.kind, target.observed.replicas);
        check.map(|it| it.forecast(kind, &self.release.phases, replicas)).unwrap_or_default()
    }
}
