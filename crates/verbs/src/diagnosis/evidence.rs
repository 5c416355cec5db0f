//! What Pods, Events and managed fields show. Unlike a status, they are current without the operator.

use engine::explain::{Details, PodProblem};
use engine::health_check::crash_loop;
use jiff::Timestamp;
use objects::Front;
use objects::cached::event::{self, CachedEvent};
use objects::cached::replica_set::replica_failure;
use objects::ownership::FIELD_MANAGER;
use resources::progress::BatchReleaseProgress;
use serde_json::Value;
use view::warning::Warning;

use super::Note;
use crate::Session;
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;

/// The warning Events of a namespace, and the worst problem of a workload's Pods.
#[derive(Default)]
pub(crate) struct Evidence {
    events: Vec<CachedEvent>,
    pub(super) problem: Option<Box<PodProblem>>,
    /// Whether a Pod of the update revision cannot start. A failed probe is not enough: that is normal at first.
    pub(super) update_fails: bool,
    /// Whether a Pod keeps restarting, even if it is ready right now.
    crash_loop: bool,
}

impl Evidence {
    /// Reads the Events if they can matter, and attaches them to the workload's Pods.
    pub(crate) async fn read(
        session: &Session,
        found: &FoundRollout,
        workload: Option<&mut WorkloadFacts>,
    ) -> Self {
        let Some(workload) = workload else { return Self::default() };
        let missing = workload.pods.len() < workload.replicas() as usize;
        let now = workload.read_at;
        let down = missing
            || workload.pods.iter().any(|pod| pod.ready_since.is_none())
            || PodProblem::recovering(&workload.pods, now).is_some();
        let mut events = Vec::new();
        if down || found.front == Front::StatefulsetRollout {
            let only = if down { "type%3DWarning" } else { "reason%3DChangeReverted" };
            let path =
                format!("/api/v1/namespaces/{}/events?fieldSelector={only}", found.namespace);
            // Events only add detail, and not every user may read them.
            let listed = session.list(&path, "events").await.unwrap_or_default();
            events.extend(listed.into_iter().flat_map(serde_json::from_value::<CachedEvent>));
        }
        for pod in &mut workload.pods {
            event::add_warnings(pod, &events);
        }
        let refused = replica_failure(&workload.raw["status"]["conditions"]).or_else(|| {
            event::create_failure(&workload.uid, &workload.pods, &events).filter(|_| missing)
        });
        // The status names the Pods that are down because of Nodes, and they say nothing of a version.
        let stranded = found.stranded();
        let mut pods = workload.pods.clone();
        pods.retain(|pod| !stranded.as_ref().is_some_and(|it| it.includes(pod, now)));
        let problems = [
            PodProblem::worst(pods.iter().filter(|pod| pod.revision == workload.update)),
            refused.as_ref().map(PodProblem::not_created),
            PodProblem::worst(&pods),
            PodProblem::recovering(&workload.pods, now),
        ];
        let update_fails = refused.is_some()
            || pods.iter().any(|pod| pod.revision == workload.update && pod.trouble.is_some());
        let problem = problems.into_iter().flatten().min_by_key(|it| !it.is_error());
        Self {
            events,
            update_fails,
            crash_loop: crash_loop(&workload.namespace, &workload.pods, now).is_some(),
            problem,
        }
    }

    /// Whether the cluster reports an error, so that Pods are not just starting.
    pub(super) fn has_error(&self) -> bool {
        self.crash_loop || self.problem.as_ref().is_some_and(|it| it.is_error())
    }

    /// The problem in words, unless it is `reported` already. A starting Pod only counts if the rollout is `idle`.
    pub(super) fn cause(
        &self,
        reported: &str,
        details: &Details,
        idle: bool,
        warnings: &[Warning],
    ) -> Option<String> {
        let problem = self.problem.as_ref().filter(|it| idle || it.is_error())?;
        // A status may be one restart behind, or name another Pod with the same fault. Only that of a
        // silent operator may be about a fault that is over.
        let is_alike = warnings.iter().all(|it| it.silent_since.is_none())
            && details.fault.is_some()
            && (details.pod.as_deref() == Some(problem.name()) || details.fault == problem.fault());
        Some(problem.to_string()).filter(|cause| !is_alike && !reported.contains(cause))
    }

    /// The last edit of a StatefulSet that the operator reverted, unless the rollout was changed since.
    pub(super) fn reverted_edit(&self, found: &FoundRollout) -> Option<Note> {
        let about = self.events.iter().filter(|it| found.raw["metadata"]["uid"] == it.object.uid);
        let event = about.filter(|it| it.reason == "ChangeReverted").max_by_key(|it| it.last)?;
        let changed = last_writer(&found.raw, "/f:spec").map(|(at, _)| at);
        let at = event.last.filter(|at| Some(*at) >= changed)?;
        Some(Note::Reverted { at, message: event.message.clone() })
    }
}

/// A note if the workload was scaled during its release.
pub(super) fn scaling(workload: &WorkloadFacts, release: Option<&Value>) -> Option<Note> {
    let (from, to) =
        (BatchReleaseProgress::read(release?).ok()?.initial_replicas?, workload.replicas());
    (from != to).then_some(Note::Scaled { from, to })
}

/// A note on the tool that wrote the template, which tells a manual edit from a pipeline's.
pub(super) fn author(workload: &WorkloadFacts) -> Option<Note> {
    let (at, manager) = last_writer(&workload.raw, "/f:spec/f:template")?;
    Some(Note::Changed { by: event::one_line(manager), at })
}

/// A note that points to the release platform which launched the rollout.
pub(super) fn launch(found: &FoundRollout) -> Option<Note> {
    let url = found.raw["metadata"]["annotations"][resources::slack::RELEASE_URL].as_str()?;
    Some(Note::Launched { url: event::one_line(url) })
}

/// Of the field managers that own something below `field`, the one that wrote last.
fn last_writer<'a>(object: &'a Value, field: &str) -> Option<(Timestamp, &'a str)> {
    let entries = object["metadata"]["managedFields"].as_array()?.iter();
    // The operator's time is that of its last partition or annotation.
    let owners = entries
        .filter(|it| it["manager"] != FIELD_MANAGER && it["fieldsV1"].pointer(field).is_some());
    owners
        .filter_map(|it| Some((it["time"].as_str()?.parse().ok()?, it["manager"].as_str()?)))
        .max()
}

#[cfg(test)]
mod tests {
    use engine::explain::PodFault;
    use engine::world::{NodeState, Pod, PodFields, PodPhase, Trouble};

    use super::*;

    #[test]
    fn a_cause_is_not_told_again_in_other_words() {
        let reason = "CrashLoopBackOff".to_owned();
        let pod = Pod::from(PodFields {
            name: "web-1".into(),
            uid: "uid".into(),
            resource_version: "1".into(),
            ordinal: 1,
            node: None,
            ip: None,
            revision: "new".into(),
            version: "v2".into(),
            phase: PodPhase::Running,
            ready_since: None,
            unready_since: None,
            created: Timestamp::UNIX_EPOCH,
            deletion: None,
            finalizers: Vec::new(),
            trouble: Some(Trouble { reason, message: "restarted 3 times".into() }),
            warning: None,
            restart: None,
            init_container: None,
            readiness_gate: None,
            node_state: NodeState::default(),
            was_ready: false,
        });
        let evidence = Evidence { problem: PodProblem::worst([&pod]), ..Evidence::default() };
        let silence = [Warning {
            reason: "OperatorSilent".into(),
            message: String::new(),
            silent_since: Some(Timestamp::UNIX_EPOCH),
            command: None,
        }];
        for (name, fault, is_new) in [
            ("web-1", Some(PodFault::Crashing), false),
            ("web-1", Some(PodFault::Misconfigured), false),
            ("web-2", Some(PodFault::Crashing), false),
            ("web-10", Some(PodFault::Unschedulable), true),
            ("web-1", None, true),
        ] {
            let reported = Details { pod: Some(name.to_owned()), fault, ..Details::default() };
            assert_eq!(evidence.cause("", &reported, false, &[]).is_some(), is_new, "{reported:?}");
            assert!(evidence.cause("", &reported, false, &silence).is_some(), "{reported:?}");
        }
    }
}
