//! Describes a `Rollout`.

use std::collections::BTreeSet;

use engine::front::rollout::{ConditionKind, Phase, Reason, StepState, World};
use engine::quantity::IntOrPercent;
use engine::world::{Pod, PodState};
use jiff::Timestamp;
use objects::Key;
use resources::canonical::fingerprint;
use resources::progress::RolloutProgress;
use resources::slack::Subscription;
use resources::version::pod_version;
use serde_json::json;
use slack::{MovingPod, Observation, Report, ReportState};
use view::Summary;
use view::pod::PodHealth;
use view::state::RolloutState;

use super::{Reporter, checks, count, rejected, replaced_version};

pub(super) fn observe(
    reporter: &Reporter<'_>,
    key: &Key,
    subscription: Option<Subscription>,
) -> Option<Observation> {
    let caches = &reporter.context.triggers.caches;
    let observed =
        cluster::observe::rollout::observe(caches, key, &reporter.context.settings.rollout)?;
    let World { rollout, workload, .. } = &observed.world;
    let status = RolloutProgress::of(&observed.rollout);
    if matches!(status.known_phase()?, Phase::Disabling | Phase::Disabled) {
        return Some(Observation::Closed("The Rollout was disabled."));
    }
    let Some((workload, live)) = workload.as_ref().zip(observed.live.as_ref()) else {
        return Some(Observation::Closed("The workload was deleted."));
    };
    let (canary, stage) = (status.canary.as_ref()?, status.stage()?);
    let since = status.conditions.get(ConditionKind::Progressing)?.since?;
    let revision = canary.canary_revision.as_deref()?;
    let number = canary.step.and_then(|step| u32::try_from(step).ok()).unwrap_or_default();
    let steps = rollout.steps.as_deref().ok()?;
    let step = steps.iter().zip(1..).find(|(_, it)| *it == number);
    let step = step.map(|(step, _)| step).or(steps.last())?;
    // Without the workload, because a message follows the status and never runs ahead of it.
    let summary = Summary::of_rollout(&observed.rollout, None, None);
    let (state, reason) = state(&summary, &status)?;
    let now = reporter.context.clock.now();
    // A new template ends a rollback even if Pods have yet to go back.
    if state == ReportState::RolledBack && !summary.holds_rejected() && !workload.is_at(revision) {
        return Some(Observation::Closed("The template changed during the rollback."));
    }
    // The caches can show the next template before the status does.
    let current = workload.is_observed() && workload.is_at(revision);
    if !current && !state.is_final() {
        return None;
    }

    let mut pods = caches.pods_of(&live.workload);
    pods.sort_by_key(|pod| pod.ordinal);
    let updated: BTreeSet<_> = workload.updated_pods.pods.iter().map(|pod| &pod.uid).collect();
    // A release only ends once all its Pods are updated.
    let is_updated = |pod: &Pod| state.is_final() || updated.contains(&pod.uid);
    let to = pod_version(&live.object["spec"]["template"]).version;
    // A rollback and the end change the revision or the time, but belong to the same message.
    let continues = matches!(stage, Reason::Cancelling | Reason::Completed);
    let identity = json!([observed.uid.0, revision, since.as_second()]);
    let stepping = matches!(stage, Reason::InRolling | Reason::Paused);
    let old = pods.iter().filter(|pod| !is_updated(pod));
    Some(Observation::Report(Box::new(Report {
        rollout: (!continues).then(|| fingerprint(&identity)),
        state,
        reason: rejected::explain(reason, state, status.rejected.as_ref()),
        from: replaced_version(old.map(|pod| &*pod.version), &to),
        to,
        step: stepping.then(|| (number, count(steps.iter()))),
        style: summary.style.unwrap_or_default().to_owned(),
        traffic: summary.traffic.map(|share| share.to_string()).unwrap_or_default(),
        routes: summary.routing.join("; "),
        warnings: status.traffic_concerns().into_iter().map(|it| it.message).collect(),
        domain: summary.domain.unwrap_or_default(),
        percent: if stepping { percent(step.replicas, workload.replicas) } else { 100 },
        replicas: workload.replicas,
        updated: match state {
            ReportState::Done if !current => canary.updated_ready,
            _ => count(pods.iter().filter(|pod| is_updated(pod) && is_ready(pod))),
        },
        pods: pods
            .iter()
            .filter(|pod| !is_ready(pod))
            .map(|pod| moving(pod, is_updated(pod), now))
            .collect(),
        checks: checks::lines(status.check.as_ref(), revision, state),
        retried_at: checks::retried_at(status.check.as_ref(), state),
        at: if state.is_final() { since } else { now },
        ..reporter.report(&observed.rollout.metadata, subscription)
    })))
}

/// The state and its explanation. The status's own message is worded for scripts.
fn state(summary: &Summary, status: &RolloutProgress) -> Option<(ReportState, String)> {
    let holding = |kind| status.conditions.if_true(kind);
    let message = |kind| holding(kind).map(|it| it.message.clone()).unwrap_or_default();
    let blocked =
        status.blocked().filter(|it| !it.known_reason().is_some_and(Reason::is_transient));
    // The end of the rollback reports a held revision.
    let blocked = blocked.filter(|it| it.known_reason() != Some(Reason::RevisionRejected));
    let blocked = blocked.or(status.stuck()).filter(|it| !checks::is_cause(it.known_reason()));
    let checked = checks::alert(summary)
        // The rollback that follows a failure has its own alert.
        .filter(|_| summary.rollback.is_none());
    let command = |verb| {
        format!("To continue: `sluice {verb} rollout/{} -n {}`", summary.name, summary.namespace)
    };
    Some(match (summary.reason?, blocked, checked) {
        // The status still describes the previous release.
        (Reason::Initializing | Reason::Disabled, ..) => return None,
        (Reason::Completed, ..) if holding(ConditionKind::Succeeded).is_some() => {
            (ReportState::Done, String::new())
        }
        (Reason::Completed, ..) => (ReportState::RolledBack, message(ConditionKind::RolledBack)),
        (_, None, Some(state @ ReportState::AwaitingApproval)) => (state, command("approve")),
        (_, _, Some(state)) if state != ReportState::AwaitingApproval => {
            (state, message(ConditionKind::Blocked))
        }
        (_, Some(condition), _) => (ReportState::Blocked, condition.message.clone()),
        (Reason::Cancelling, ..) => (ReportState::RollingBack, message(ConditionKind::RolledBack)),
        (Reason::Paused, ..) => (ReportState::Paused, command("resume")),
        _ if matches!(summary.state, RolloutState::Approval(_)) => {
            (ReportState::AwaitingApproval, command("approve"))
        }
        _ if status.step_state() == Some(StepState::StepPaused)
            && status.blocked().is_none_or(|it| !checks::is_cause(it.known_reason())) =>
        {
            (ReportState::Running, status.message.clone())
        }
        _ => (ReportState::Running, message(ConditionKind::Blocked)),
    })
}

fn percent(target: IntOrPercent, replicas: u32) -> u32 {
    match target {
        IntOrPercent::Percent(percent) => percent,
        IntOrPercent::Int(pods) => pods.saturating_mul(100).div_ceil(replicas.max(1)).min(100),
    }
}

fn is_ready(pod: &Pod) -> bool {
    pod.ready_since.is_some() && pod.deletion.is_none()
}

fn moving(pod: &Pod, updated: bool, now: Timestamp) -> MovingPod {
    let health = PodHealth::of(pod, now);
    let state = match health {
        PodHealth::Terminating | PodHealth::Trouble(_) => health.name(),
        _ if updated => PodState::Starting.name(),
        _ => PodState::OldUnready.name(),
    };
    MovingPod {
        name: pod.name.clone(),
        state: state.to_owned(),
        version: pod.version.clone(),
        node: pod.node.clone().unwrap_or_default(),
    }
}
