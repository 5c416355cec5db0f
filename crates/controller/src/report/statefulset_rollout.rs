//! Describes a `StatefulsetRollout`.

use engine::analysis::Verdict;
use engine::front::statefulset_rollout::ConditionKind;
use engine::world::PodState;
use jiff::{SignedDuration, Timestamp};
use objects::Key;
use resources::canonical::fingerprint;
use resources::progress::{PodProgress, StatefulsetRolloutProgress};
use resources::slack::Subscription;
use serde_json::json;
use slack::{MovingPod, Observation, Report, ReportState};
use view::Summary;
use view::state::RolloutState;

use super::{Reporter, checks, count, rejected, replaced_version};

/// A shorter block, such as a node's drain, is not worth an alert.
const LASTING: SignedDuration = SignedDuration::from_mins(1);

/// `reported` is the generation that the open message is about.
pub(super) fn observe(
    reporter: &Reporter<'_>,
    key: &Key,
    subscription: Option<Subscription>,
    reported: &mut Option<i64>,
) -> Option<Observation> {
    let (resource, status) = reporter.context.triggers.caches.with_latest_status(key)?;
    let meta = &resource.metadata;
    // The spec can change right after a result. That result still belongs to the open message.
    let generation = status.observed_generation;
    let current = generation == meta.generation;
    if !current && generation != *reported {
        return None;
    }
    *reported = generation;
    // Only the template counts, so that scaling starts no message.
    let template = resource.spec.statefulset.template();
    let identity = status.identity.as_deref().unwrap_or_default();
    let identity = json!([meta.uid, template, status.percent, identity]);
    let summary = Summary::of_statefulset_status(&resource, &status);
    let state = state(&summary, reporter.context.clock.now())?;
    let old = status.pods.iter().filter(|pod| {
        matches!(pod.known_state(), Some(PodState::Old | PodState::OldUnready | PodState::Evicting))
    });
    let at = match state {
        ReportState::Done | ReportState::RolledBack => status.last_progress,
        ReportState::Failed => {
            let stopped = status.conditions.if_false(ConditionKind::Progressing);
            stopped.and_then(|it| it.since).max(status.last_progress)
        }
        _ => None,
    };
    let to = status.version.clone().unwrap_or_default();
    // Whatever a sync changes after a rejection, it starts no message.
    let continues = is_sent_back_by_check(&status)
        || summary.holds_rejected()
        || (status.rejected.is_some() && state == ReportState::RolledBack);
    let reason = match state {
        ReportState::Done => String::new(),
        ReportState::AwaitingApproval => {
            format!(
                "To continue: `sluice approve statefulsetrollout/{} -n {}`",
                key.name, key.namespace
            )
        }
        _ => status.message.clone(),
    };
    Some(Observation::Report(Box::new(Report {
        rollout: (current && !continues).then(|| fingerprint(&identity)),
        state,
        from: replaced_version(old.filter_map(|pod| pod.version.as_deref()), &to),
        domain: status.domain.clone().unwrap_or_default(),
        percent: status.percent?.into(),
        replicas: status.counts?.replicas,
        updated: count(status.pods_in(PodState::Updated)),
        pods: status.pods.iter().filter_map(moving).collect(),
        checks: checks::lines(
            status.check.as_ref(),
            status.update_revision.as_deref().unwrap_or_default(),
            state,
        ),
        retried_at: checks::retried_at(status.check.as_ref(), state),
        at: at.or(status.last_updated)?,
        to,
        reason: rejected::explain(reason, state, status.rejected.as_ref()),
        ..reporter.report(meta, subscription)
    })))
}

fn state(summary: &Summary, now: Timestamp) -> Option<ReportState> {
    let blocked = summary.blocked.as_ref().filter(|it| !checks::is_cause(it.known_reason()));
    let lasts =
        blocked.and_then(|it| it.since).is_some_and(|since| now.duration_since(since) >= LASTING);
    Some(match summary.state {
        RolloutState::Unseen => return None,
        RolloutState::Healthy | RolloutState::Approval(_) => ReportState::Done,
        RolloutState::RolledBack | RolloutState::Rejected => ReportState::RolledBack,
        RolloutState::Failed | RolloutState::CheckFailed(_) => ReportState::Failed,
        RolloutState::Paused(_) => ReportState::Paused,
        RolloutState::Blocked(_) => ReportState::Blocked,
        _ if lasts => ReportState::Blocked,
        RolloutState::RollingBack => ReportState::RollingBack,
        _ => checks::alert(summary).unwrap_or(ReportState::Running),
    })
}

/// Such a rollback continues the message of the version that failed, so that people are alerted once.
fn is_sent_back_by_check(status: &StatefulsetRolloutProgress) -> bool {
    status.conditions.if_true(ConditionKind::RolledBack).is_some()
        && status.check.as_ref().is_some_and(|it| it.verdict == Verdict::Failed)
}

fn moving(pod: &PodProgress) -> Option<MovingPod> {
    let state =
        pod.state.as_ref().filter(|it| **it != PodState::Old && **it != PodState::Updated)?;
    Some(MovingPod {
        name: pod.name.clone(),
        state: state.to_string(),
        version: pod.version.clone().unwrap_or_default(),
        node: pod.node.clone().unwrap_or_default(),
    })
}
