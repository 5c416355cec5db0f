//! What earlier releases say about a version.

use crate::ReleaseSettings;
use crate::model::{
    PastRollback, PlanWarning, ReleaseOutcome, ReleaseVerb, VersionStage, WarningCode,
};
use crate::record::{ReleaseRecord, TargetRecord};

/// Releases of one version of a service, newest first.
#[derive(Clone, Debug, Default)]
pub struct VersionHistory(pub Vec<ReleaseRecord>);

impl VersionHistory {
    /// What has become of the version in each stage, oldest launch first. `runs` is left to the caller.
    pub fn stages(&self) -> Vec<VersionStage> {
        let mut stages: Vec<VersionStage> = Vec::new();
        for release in &self.0 {
            if stages.iter().all(|known| known.stage != release.stage) {
                stages.push(self.stage(release));
            }
        }
        stages.reverse();
        stages
    }

    fn stage(&self, last: &ReleaseRecord) -> VersionStage {
        let succeeded = |release: &ReleaseRecord| {
            release.targets.iter().any(|it| it.outcome == Some(ReleaseOutcome::Succeeded))
        };
        // A launch that has led to nothing yet does not clear the version's name.
        let mut releases = self.0.iter().filter(|it| it.stage == last.stage);
        let verdict = releases.find(|it| {
            rollback(it).is_some() || (succeeded(it) && it.unfinished().next().is_none())
        });
        let rolled_back = verdict.and_then(rollback);
        VersionStage {
            stage: last.stage.clone(),
            release: last.id.clone(),
            since: last.launch().at,
            runs: false,
            succeeded: verdict.is_some() && rolled_back.is_none(),
            rolled_back,
        }
    }

    /// The targets in the place of `target`, newest first.
    pub(super) fn in_place_of<'a>(
        &'a self,
        stage: &str,
        target: &TargetRecord,
    ) -> impl Iterator<Item = (&'a ReleaseRecord, &'a TargetRecord)> {
        let releases = self.0.iter().filter(move |it| it.stage == stage);
        releases
            .filter_map(|release| Some((release, release.target(&target.cluster)?)))
            .filter(|(_, past)| past.setup.namespace == target.setup.namespace)
    }

    /// Gives `target` the way back that the version had when it last replaced another there. Returns
    /// whether it ever did, or was the first.
    pub(super) fn restore_way_back(&self, stage: &str, target: &mut TargetRecord) -> bool {
        let arrival = self
            .in_place_of(stage, target)
            .find(|(release, past)| past.from_version.as_ref() != Some(&release.version));
        let Some((_, arrival)) = arrival else { return false };
        target.from_version.clone_from(&arrival.from_version);
        target.earlier_objects.clone_from(&arrival.earlier_objects);
        target.setup.earlier_replicas = arrival.setup.earlier_replicas;
        true
    }

    /// Corrects the targets for which [`leads_to_itself`] holds.
    pub fn repair(&self, release: &mut ReleaseRecord) {
        let ReleaseRecord { version, stage, targets, .. } = release;
        for target in targets.iter_mut().filter(|it| leads_to_itself(version, it)) {
            self.lead_past(version, stage, target);
        }
    }

    /// Replaces a way back that has the name of the target's own version.
    pub(super) fn lead_past(&self, version: &str, stage: &str, target: &mut TargetRecord) {
        if self.restore_way_back(stage, target) {
            target.setup.was_stable = true;
        } else if target.earlier_objects.as_ref() == Some(&target.objects) {
            (target.from_version, target.earlier_objects) = (None, None);
            target.setup.was_stable = true;
        } else {
            target.from_version = Some(as_found_name(version));
        }
    }
}

/// Whether a rollback is still possible, and would go to the release's own version. Sluice 0.3.0
/// stored that for a launch of what already ran.
pub fn leads_to_itself(version: &str, target: &TargetRecord) -> bool {
    target.latest && !is_withdrawn(target) && target.from_version.as_deref() == Some(version)
}

/// The name for a workload that has the name of a version, but other content.
pub(super) fn as_found_name(version: &str) -> String {
    format!("{version}-as-found")
}

fn is_withdrawn(target: &TargetRecord) -> bool {
    target.rolling_back || target.outcome == Some(ReleaseOutcome::RolledBack)
}

fn rollback(release: &ReleaseRecord) -> Option<PastRollback> {
    let ask = release.asked.iter().find(|ask| ask.verb == Some(ReleaseVerb::Rollback))?;
    Some(PastRollback {
        by: ask.by.clone(),
        at: ask.at,
        trouble: release.targets.iter().find_map(|it| it.observed.rolled_back_for.clone()),
        note: ask.note.clone(),
    })
}

/// The stages that a version would skip on its way to `stage`: those before it in the settings which
/// the service `has`, and in which it has neither succeeded nor been rolled back.
pub fn skipped_stages<'a>(
    settings: &'a ReleaseSettings,
    stage: &str,
    past: &[VersionStage],
    has: impl Fn(&str) -> bool,
) -> Vec<&'a str> {
    let place = settings.stages.iter().position(|it| it.name == stage).unwrap_or(0);
    let is_judged = |name: &str| {
        past.iter().any(|it| it.stage == name && (it.succeeded || it.rolled_back.is_some()))
    };
    let earlier = settings.stages[..place].iter().map(|it| it.name.as_str());
    earlier.filter(|name| has(name) && !is_judged(name)).collect()
}

/// The rollbacks in `past`, then the `skipped` stages.
pub(super) fn warnings(version: &str, past: &[VersionStage], skipped: &[&str]) -> Vec<PlanWarning> {
    let rollbacks =
        past.iter().filter_map(|VersionStage { stage, release, rolled_back, .. }| {
            let rollback = rolled_back.as_ref()?;
            let (by, at, cause) = (&rollback.by, rollback.at, rollback.cause());
            Some(PlanWarning {
                code: WarningCode::RolledBack,
                stage: stage.clone(),
                release: Some(release.clone()),
                message: format!("{version} was rolled back in {stage} by {by} at {at}{cause}."),
            })
        });
    let skips = skipped.iter().map(|stage| {
        let release = past.iter().find(|it| it.stage == *stage).map(|it| it.release.clone());
        let fate = if release.is_some() { "has not succeeded" } else { "was never launched" };
        PlanWarning {
            code: WarningCode::SkippedStage,
            stage: (*stage).to_owned(),
            release,
            message: format!("{version} skips {stage}: it {fate} there."),
        }
    });
    rollbacks.chain(skips).collect()
}
