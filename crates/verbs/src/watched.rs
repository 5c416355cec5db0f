//! What a look at a rollout's metrics needs from the cluster: its RolloutCheck, and its step with the Pods.

use cluster::observe::checks::{Calls, calls, lacks_pods};
use engine::analysis::{Look, Pod, Spec, Step, Variables, Verdict};
use engine::checks::{CheckStatus, Reading, State, Watch};
use jiff::Timestamp;
use objects::Front;
use serde_json::Value;

use crate::facts::StatefulsetRolloutFacts;
use crate::facts::rollout::RolloutFacts;
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;
use crate::session::escaped;
use crate::{Session, VerbError, resource};

/// Reads a RolloutCheck of the session's namespace.
pub async fn rollout_check(session: &Session, name: &str) -> Result<Value, VerbError> {
    let namespace = &session.namespace;
    let path = format!("{}/{}", resource::rollout_checks(namespace), escaped(name));
    session.get(&path, &format!("rolloutcheck {namespace}/{name}")).await
}

/// A rollout's workload, and what the operator is watching of it.
pub struct Watched {
    workload: WorkloadFacts,
    /// The revision that finished last, if it is known.
    stable: Option<String>,
    /// `status.check`, if it is about the current step.
    status: Option<CheckStatus>,
    /// The cluster's name in the rollout's annotation, or empty.
    cluster: String,
    /// The value of `$version`.
    version: String,
}

/// Where a step's times come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Basis {
    /// The operator's own record.
    Status,
    /// The Pods of a release that the operator does not check.
    Pods,
    /// There is no release, so one is made up.
    Pretended {
        /// The Pod that counts as updated.
        pod: String,
        /// Since when.
        at: Timestamp,
        /// How many Pods count as ready by then, although they were not.
        younger: usize,
    },
}

impl Watched {
    /// `None` if there is no workload, and for a BatchRelease, which has no checks.
    pub async fn read(session: &Session, found: &FoundRollout) -> Result<Option<Self>, VerbError> {
        let raw = found.raw.clone();
        let (stable, status, workload) = match found.front {
            Front::StatefulsetRollout => {
                let facts = StatefulsetRolloutFacts::fetch(session, raw).await?;
                let stable = facts.stable().map(|it| it.hash.clone());
                (stable, facts.rollout.status.and_then(|it| it.check), facts.workload)
            }
            Front::Rollout => {
                let facts = RolloutFacts::fetch(session, raw).await?;
                let stable = facts.stable().map(|it| it.hash.clone());
                (stable, facts.rollout.status.and_then(|it| it.check), facts.workload)
            }
            Front::BatchRelease | Front::TrafficRouting => return Ok(None),
        };
        let status = status.map(|it| it.to_engine()).filter(CheckStatus::is_open);
        let cluster = &found.raw["metadata"]["annotations"][resources::checks::CLUSTER_ANNOTATION];
        let cluster = cluster.as_str().unwrap_or_default().to_owned();
        Ok(workload.map(|workload| {
            let version = resources::checks::version(workload.template());
            Self { workload, stable, status, cluster, version }
        }))
    }

    /// `deployment shop/web`.
    pub fn title(&self) -> String {
        self.workload.title()
    }

    /// The values for queries and URLs.
    pub fn variables(&self) -> Variables<'_> {
        let WorkloadFacts { namespace, name, update, .. } = &self.workload;
        let revision = self.status.as_ref().map_or(update, |it| &it.watch.revision);
        let pod_revision = self.status.as_ref().map_or(update, |it| &it.watch.pod_revision);
        let cluster = &self.cluster;
        let (version, step) = (&self.version, self.status.as_ref().map_or(1, |it| it.watch.step));
        Variables {
            namespace,
            name,
            revision,
            pod_revision,
            version,
            step,
            cluster,
            cluster_label: None,
        }
    }

    /// The step's verdict, if no look can change it any more.
    pub fn decided(&self) -> Option<Verdict> {
        self.status.as_ref().filter(|it| it.state == State::Decided).map(|it| it.verdict)
    }

    /// What the operator's calls to URLs were answered, by check.
    pub fn calls(&self) -> Calls {
        self.status.as_ref().map(calls).unwrap_or_default()
    }

    /// The step for the look `at`; `None` if there is neither a checked release nor a Pod.
    pub fn step(&self, spec: &Spec, at: Timestamp) -> Option<(Step, Basis)> {
        let Some(status) = &self.status else {
            let running = self.unchecked_release(at).map(|step| (step, Basis::Pods));
            return running.or_else(|| self.pretended_release(spec, at));
        };
        Some((self.checked_step(status), Basis::Status))
    }

    fn checked_step(&self, status: &CheckStatus) -> Step {
        let WorkloadFacts { pods, serving_since, .. } = &self.workload;
        status.step(pods.iter().map(|pod| (pod, serving_since.get(&pod.name).copied())))
    }

    /// The look as the operator would record it, which holds some of the checks that the samples alone skip.
    pub fn as_recorded(&self, spec: &Spec, look: Look) -> Look {
        let Some(mut status) = self.status.clone() else { return look };
        let WorkloadFacts { sets, pods, read_at, .. } = &self.workload;
        let mut reading = Reading::new(status.watch.clone(), spec, look, *read_at);
        if lacks_pods(self.workload.replicas().into(), sets, pods) {
            reading.hold_for_missing_pods(spec, &self.checked_step(&status));
        }
        // The looks that follow a decision are not missed.
        if status.state == State::Decided { reading.look } else { status.without_outages(&reading) }
    }

    /// Since when the oldest ready Pod serves.
    pub fn first_ready(&self) -> Option<Timestamp> {
        self.pods().filter_map(|(.., since)| since).min()
    }

    /// The name, revision and start of warm-up of each Pod that is not being deleted.
    fn pods(&self) -> impl Iterator<Item = (&str, &str, Option<Timestamp>)> {
        self.workload.pods.iter().filter(|pod| pod.deletion.is_none()).map(|pod| {
            let since = self.workload.serving_since.get(&pod.name).copied();
            (pod.name.as_str(), pod.revision.as_str(), since)
        })
    }

    fn pods_of(&self, watch: &Watch) -> Vec<Pod> {
        self.pods().filter_map(|(name, revision, since)| watch.pod(name, revision, since)).collect()
    }

    /// `None` unless there are both updated and stable Pods.
    fn unchecked_release(&self, at: Timestamp) -> Option<Step> {
        let WorkloadFacts { update, revisions, .. } = &self.workload;
        let before = revisions.iter().map(|it| &it.hash).find(|hash| *hash != update);
        let stable_revision = self.stable.as_ref().or(before)?.clone();
        let watch = Watch { pod_revision: update.clone(), stable_revision, ..Watch::default() };
        let pods = self.pods_of(&watch);
        let times: Vec<_> = pods.iter().filter(|it| it.updated).map(|it| it.ready_since).collect();
        let ready = || times.iter().flatten().copied();
        let started_at = ready().min().unwrap_or(at);
        let reached_at = ready().max().filter(|_| !times.contains(&None));
        (1..pods.len()).contains(&times.len()).then_some(Step {
            started_at,
            reached_at,
            pods,
            ..Step::default()
        })
    }

    /// The last Pod by name was updated just long enough ago for every check to have its window.
    fn pretended_release(&self, spec: &Spec, look: Timestamp) -> Option<(Step, Basis)> {
        let last = self.pods().map(|(name, ..)| name).max()?;
        let at = look.saturating_sub(spec.earliest_pass(look).duration_since(look)).ok()?;
        let pod = |(name, _, since): (&str, &str, Option<Timestamp>)| {
            let updated = name == last;
            let ready_since = if updated { Some(at) } else { since.map(|since| since.min(at)) };
            Pod { name: name.to_owned(), updated, ready_since, first_ready: None }
        };
        let step = Step {
            started_at: at,
            reached_at: Some(at),
            pods: self.pods().map(pod).collect(),
            ..Step::default()
        };
        let younger = self.pods().filter(|(.., since)| *since > Some(at)).count();
        Some((step, Basis::Pretended { pod: last.to_owned(), at, younger }))
    }
}
