//! Recognises a launch of what already runs, or is on its way.

use bedrock::Objects;
use serde_json::{Value, json};

use super::Planner;
use crate::decide::adopt::workload_of;
use crate::decide::{foreign, listed};
use crate::ids::short_hash;
use crate::live::{AnyRollout, LiveMetadata, NamespaceCache, WorkloadObjects, template_hash};
use crate::model::{LaunchPlan, PlannedRepeat, ReasonCode, ReleaseOutcome, ReleaseState, Repeat};
use crate::record::{ReleaseRecord, TargetRecord};

/// What the comparison of specs leaves out. The Pod template has its own check, the steps belong to
/// one launch, and the API server rewrites or drops the others.
const NOT_COMPARED: [&str; 4] =
    ["template", "canary", "volumeClaimTemplates", "unhealthyPodEvictionPolicy"];

/// How far the version is in one cluster.
#[derive(Clone, Copy)]
pub(super) enum Presence<'a> {
    /// The launch has work to do.
    Missing,
    /// This release is bringing it.
    Coming(&'a ReleaseRecord),
    /// This release brought it, but the cluster is silent, or differs in something besides its Pods.
    Brought(&'a ReleaseRecord),
    /// This release brought it, and the cluster shows that a launch would change nothing.
    Runs(&'a ReleaseRecord),
}

/// One cluster, as a launch finds it.
#[derive(Clone, Copy)]
pub(super) struct ClusterAtLaunch<'a, 'b> {
    pub cache: &'b NamespaceCache,
    pub live: WorkloadObjects<'b>,
    /// The newest release there.
    pub previous: Option<(&'a ReleaseRecord, &'a TargetRecord)>,
    /// What the launch would write.
    pub objects: &'b Objects,
}

impl<'a> Planner<'a> {
    /// Notes how far the version is in the target's cluster.
    pub(super) fn note_presence(
        &mut self,
        place: ClusterAtLaunch<'a, '_>,
        target: &mut TargetRecord,
    ) {
        let ClusterAtLaunch { cache, live, previous, objects } = place;
        let bringer = previous.and_then(|previous| self.bringer(place, previous, target));
        let has_template = cache.answers()
            && self.shows_version(live)
            && live.stable_revision().is_none()
            && live.source().is_some_and(|it| {
                *it.set.template == template_hash(&workload_of(objects)["spec"]["template"])
            });
        // This skips the phases, so it takes proof that the template is the same.
        target.setup.already_runs = !target.setup.inherits_rollout
            && (has_template || bringer.is_some_and(|(_, it)| it.objects == target.objects));
        // A launch after a retirement takes the workload back.
        let is_lost = self.input.ownership.claims.iter().any(|claim| {
            claim.cluster == target.cluster
                && (claim.retired || claim.service != self.release.service)
        });
        self.presence.push(match (bringer, previous) {
            _ if is_lost => Presence::Missing,
            (Some((release, _)), _) if cache.answers() && self.is_exact(place) => {
                Presence::Runs(release)
            }
            (Some((release, _)), _) => Presence::Brought(release),
            (None, Some((release, it))) if self.is_coming(place, release, it) => {
                Presence::Coming(release)
            }
            (None, _) => Presence::Missing,
        });
    }

    /// The release that brought the version, if nothing says that its Pods have changed since.
    fn bringer(
        &self,
        ClusterAtLaunch { cache, live, .. }: ClusterAtLaunch<'a, '_>,
        (release, last): (&'a ReleaseRecord, &'a TargetRecord),
        target: &TargetRecord,
    ) -> Option<(&'a ReleaseRecord, &'a TargetRecord)> {
        let succeeded = |it: &TargetRecord| it.outcome == Some(ReleaseOutcome::Succeeded);
        let is_intact = self.shows_version(live)
            && foreign::objection(&release.id, last, live).is_none()
            && (live.stable_revision().is_none() || self.status_lags(last, live));
        if cache.is_listed() && !is_intact {
            return None;
        }
        if succeeded(last) {
            return (release.version == self.release.version).then_some((release, last));
        }
        // A later release has come back to the version, or never got here.
        let is_back = last.outcome == Some(ReleaseOutcome::RolledBack)
            || (last.outcome.is_some() && !last.is_touched());
        let mut past = self.input.history.in_place_of(&self.release.stage, target);
        past.find(|(_, it)| succeeded(it) && last.earlier_objects.as_ref() == Some(&it.objects))
            .filter(|_| is_back)
    }

    fn shows_version(&self, live: WorkloadObjects<'_>) -> bool {
        live.rollout.is_some()
            && live.workload.is_some()
            && live.version() == Some(&self.release.version)
            && live.source().is_some_and(|it| !it.is_edited())
    }

    /// The callback that ends a release can be ahead of the watch on the rollout's status.
    fn status_lags(&self, last: &TargetRecord, live: WorkloadObjects<'_>) -> bool {
        let viewer = self.input.viewer;
        let Some(AnyRollout::StatefulsetRollout(rollout)) = live.rollout else { return false };
        let written = last.observed.receipt.as_ref().map(|it| it.generation);
        rollout.common.metadata.generation <= written
            && last
                .finished
                .is_some_and(|end| viewer.now.since(end) < viewer.settings.timings.silent_after)
    }

    /// Whether the objects also have what the file says besides the Pod template.
    fn is_exact(
        &self,
        ClusterAtLaunch { cache, live, objects, .. }: ClusterAtLaunch<'_, '_>,
    ) -> bool {
        let has = |found: Option<&LiveMetadata>, desired: &Value| {
            found.is_some_and(|it| covers(&it.manifest()["spec"], &desired["spec"]))
        };
        let replicas = workload_of(objects)["spec"]["replicas"].as_u64();
        has(cache.budget(&self.name).map(|it| &it.metadata), &objects.budget)
            && has(live.rollout.map(|it| &it.common().metadata), &objects.rollout)
            && objects.deployment.iter().all(|it| has(live.workload.map(|it| &it.metadata), it))
            && replicas.is_none_or(|it| live.replicas().map(u64::from) == Some(it))
    }

    /// Whether waiting for `release` is as good as launching. A pause stays a pause.
    fn is_coming(
        &self,
        place: ClusterAtLaunch<'_, '_>,
        release: &ReleaseRecord,
        it: &TargetRecord,
    ) -> bool {
        let is_changed = it.observed.foreign.is_some()
            || (place.cache.answers() && foreign::evident(&release.id, it, place.live).is_some());
        let would_pass = self.input.request.pass_freeze
            && it.known_reason().is_some_and(|it| it.code.is_freeze());
        release.version == self.release.version
            && (release.phases == self.release.phases
                || release.targets.iter().all(TargetRecord::has_no_phases))
            && it.outcome.is_none()
            && !it.rolling_back
            && it.known_state() != ReleaseState::Failed
            && it.known_reason().is_none_or(|it| it.code != ReasonCode::RevisionRejected)
            && !is_changed
            && !would_pass
    }

    /// The release that answers for this launch, if the launch has nothing to add to it.
    pub(super) fn repeated(&self) -> Option<(PlannedRepeat, &'a ReleaseRecord)> {
        let coming = self.presence.iter().find_map(|presence| match presence {
            Presence::Coming(release) => Some(*release),
            _ => None,
        });
        let mut bringers = Vec::new();
        for presence in &self.presence {
            match *presence {
                Presence::Runs(release) => bringers.push(release),
                Presence::Coming(release) | Presence::Brought(release)
                    if coming.is_some_and(|it| it.id == release.id) => {}
                _ => return None,
            }
        }
        let ReleaseRecord { service, stage, version, targets, .. } = &self.release;
        let (kind, release, message) = if let Some(release) = coming {
            let (by, phase) = (&release.launch().by, release.phase());
            let words = format!(
                "{by} has already launched {service} {version} in {stage}; it is {} at {phase}%. \
                 This launch joins that release.",
                release.state()
            );
            (Repeat::UnderWay, release, words)
        } else {
            let clusters = listed(targets.iter().map(|it| &it.cluster));
            let words = format!(
                "{service} {version} already runs in {stage} ({clusters}). There is nothing to launch."
            );
            (Repeat::AlreadyRuns, bringers.into_iter().max_by_key(|it| it.launch().at)?, words)
        };
        Some((PlannedRepeat { kind, release: release.id.clone(), message }, release))
    }
}

/// The plan of a repeat, from the one for a new release.
pub(super) fn plan(
    mut plan: LaunchPlan,
    repeat: PlannedRepeat,
    release: &ReleaseRecord,
) -> LaunchPlan {
    for target in &mut plan.targets {
        (target.seconds, target.reason) = (0, None);
    }
    LaunchPlan {
        // Whoever saw this plan has not agreed to a new release.
        hash: short_hash(&json!(["repeat", release.id])),
        phases: release.phases.clone(),
        seconds: 0,
        in_the_way: Vec::new(),
        changes: Vec::new(),
        repeat: Some(repeat),
        ..plan
    }
}

/// Whether `found` has every value of `desired`. It may have more, such as defaults.
fn covers(found: &Value, desired: &Value) -> bool {
    match (found, desired) {
        (_, Value::Object(fields)) => fields
            .iter()
            .all(|(key, it)| NOT_COMPARED.contains(&key.as_str()) || covers(&found[key], it)),
        (Value::Array(found), Value::Array(desired)) => {
            found.len() == desired.len() && found.iter().zip(desired).all(|(a, b)| covers(a, b))
        }
        // Kubernetes leaves these out.
        (Value::Null, _) => desired == 0 || desired == false || desired == "",
        _ => found == desired,
    }
}
