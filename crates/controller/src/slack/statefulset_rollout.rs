//! Describes a `StatefulsetRollout` for Slack.

use api::canonical::fingerprint;
use api::slack::Subscription;
use cluster::Key;
use engine::account::{PodRow, PodState};
use engine::front::statefulset_rollout::{ConditionKind, Phase, Status};
use engine::reason::Reason;
use jiff::{SignedDuration, Timestamp};
use serde_json::json;
use slack::{MovingPod, Observation, Report, ReportState};

use super::{Task, count, replaced_version};

/// A shorter block, such as a node's drain, is not worth an alert.
const LASTING: SignedDuration = SignedDuration::from_mins(1);

/// `reported` is the generation that the open message is about.
pub(super) fn observe(
    task: &Task,
    key: &Key,
    subscription: Subscription,
    reported: &mut Option<i64>,
) -> Option<Observation> {
    let (resource, status) = task.context.triggers.caches.with_latest_status(key)?;
    let meta = &resource.metadata;
    // The spec can change right after a result. That result still belongs to the open message.
    let generation = Some(status.observed_generation);
    let current = generation == meta.generation;
    if !current && generation != *reported {
        return None;
    }
    *reported = generation;
    // Only the template counts, so that scaling starts no message.
    let template = resource.spec.statefulset.template();
    let identity = json!([meta.uid, template, status.percent_requested, status.identity]);
    let state = state(&status, task.context.clock.now())?;
    let old = status.pods.iter().filter(|pod| {
        matches!(pod.state, PodState::Old | PodState::OldUnready | PodState::Evicting)
    });
    let at = match state {
        ReportState::Done | ReportState::RolledBack => status.last_progress,
        ReportState::Failed => {
            since(&status, ConditionKind::Progressing, false).max(status.last_progress)
        }
        _ => None,
    };
    Some(Observation::Report(Box::new(Report {
        rollout: current.then(|| fingerprint(&identity)),
        state,
        from: replaced_version(old.map(|pod| &*pod.version), &status.build.version),
        percent: status.percent_requested?.into(),
        replicas: status.replicas,
        updated: count(status.pods.iter().filter(|pod| pod.state == PodState::Updated)),
        pods: status.pods.iter().filter_map(moving).collect(),
        at: at.or(status.last_updated)?,
        to: status.build.version,
        reason: if state == ReportState::Done { String::new() } else { status.reason },
        ..task.report(meta, subscription)
    })))
}

fn state(status: &Status, now: Timestamp) -> Option<ReportState> {
    let blocked = since(status, ConditionKind::Blocked, true);
    Some(match (status.phase?, status.reason_code) {
        (Phase::Done, _) => ReportState::Done,
        (Phase::Failed, Some(Reason::RolledBack)) => ReportState::RolledBack,
        (Phase::Failed, _) => ReportState::Failed,
        (Phase::Paused, Some(Reason::PauseRequested)) => ReportState::Paused,
        (Phase::Paused, _) => ReportState::Blocked,
        _ if blocked.is_some_and(|since| now.duration_since(since) >= LASTING) => {
            ReportState::Blocked
        }
        _ if since(status, ConditionKind::RolledBack, true).is_some() => ReportState::RollingBack,
        _ => ReportState::Running,
    })
}

fn since(status: &Status, kind: ConditionKind, holds: bool) -> Option<Timestamp> {
    status.conditions.iter().find(|it| it.kind == kind && it.holds == holds).map(|it| it.since)
}

fn moving(pod: &PodRow) -> Option<MovingPod> {
    (!matches!(pod.state, PodState::Old | PodState::Updated)).then(|| MovingPod {
        name: pod.name.clone(),
        state: pod.state.name().to_owned(),
        version: pod.version.clone(),
        node: pod.node.clone(),
    })
}
