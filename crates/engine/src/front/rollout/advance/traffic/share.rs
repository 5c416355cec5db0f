//! The [effective share](EffectiveShare) of a release, and whether it is the step's.

use super::{guard, plan, stable_revision};
use crate::front::Style;
use crate::front::rollout::advance::change;
use crate::front::rollout::{ConditionKind, Phase, Reconcile, Stage, StepState, WorkloadSummary};
use crate::label;
use crate::traffic::{EffectiveShare, Side};

/// That of all entries together.
pub(super) fn effective(cx: &Reconcile<'_>) -> Option<EffectiveShare> {
    of_entries(cx)?.into_iter().reduce(EffectiveShare::merge)
}

/// That of each entry; `None` where the objects cannot be seen.
pub(super) fn of_entries(cx: &Reconcile<'_>) -> Option<Vec<EffectiveShare>> {
    let network = cx.world.network.as_ref().filter(|it| !it.blind)?;
    let (canary, stable) = (cx.status.canary.as_ref()?, stable_revision(cx));
    let released = cx.workload().filter(|it| !change::changed(cx, it));
    let updated = released.map_or(&canary.pod_template_hash, |it| &it.pod_template_hash);
    // A Deployment that takes over from its canary runs the revision under a second label.
    let own = released.and_then(|it| it.own_hash.as_deref());
    let takes_over = cx.world.rollout.style == Style::Canary && canary.finalising.is_some();
    let is_of_canary = |label: &str| {
        let mut older = released.iter().flat_map(|it| &it.updated_pods.others);
        takes_over && older.all(|pod| pod.revision != label)
    };
    let rolls_back = cx.stage() == Stage::Cancelling;
    let side_of = |pods: &str| {
        if label::is_of_revision(pods, stable) {
            Side::Stable
        } else if !rolls_back && (pods == updated || Some(pods) == own || is_of_canary(pods)) {
            Side::Updated
        } else {
            Side::Abandoned
        }
    };
    Some(network.each().map(|entry| EffectiveShare::of(entry, side_of)).collect())
}

/// The shares to hold against a step's. A release of the stable revision under a new id has none.
pub(super) fn comparable(cx: &Reconcile<'_>, workload: &WorkloadSummary) -> Vec<EffectiveShare> {
    let is_stable = label::is_of_revision(&workload.pod_template_hash, stable_revision(cx));
    of_entries(cx).filter(|_| !is_stable && workload.replicas > 0).unwrap_or_default()
}

/// Whether the objects make requests flow as the step says. A step without two sides waits for nothing.
pub(crate) fn is_in_effect(cx: &Reconcile<'_>, workload: &WorkloadSummary, index: u32) -> bool {
    let Some(split) = plan::wanted(cx, workload, index) else { return true };
    cx.world.network.as_ref().is_some_and(|it| !it.blind)
        && comparable(cx, workload).iter().all(|it| !it.exceeds(split) && !it.falls_short(split))
}

/// Once the share is in effect again, adds the time without it to the step's pause. Starting over instead would
/// never end under a tool that applies the route every few minutes.
pub(super) fn extend_pause(cx: &mut Reconcile<'_>) {
    let Some(diverged) = cx.status.condition(ConditionKind::TrafficDiverged) else { return };
    let (since, now) = (diverged.since, cx.now);
    let is_back = plan::current(cx).is_some_and(|(workload, index)| {
        plan::wanted(cx, workload, index).is_some() && is_in_effect(cx, workload, index)
    });
    let paused =
        cx.status.canary.as_mut().filter(|it| is_back && it.state == StepState::StepPaused);
    if let Some(began) = paused.and_then(|it| it.last_update.as_mut()) {
        *began = began.checked_add(now.duration_since(since.max(*began))).unwrap_or(now);
    }
}

/// Puts the share and the warnings into the status.
pub(crate) fn record(cx: &mut Reconcile<'_>) {
    let (rollout, network) = (&cx.world.rollout, cx.world.network.as_ref());
    // After a restart, the last report stands until the objects are read.
    if cx.routes.is_unread() {
        return;
    }
    let releases = match cx.status.phase {
        Some(Phase::Progressing) => true,
        Some(Phase::Disabling | Phase::Terminating) => cx.routes.record().is_some(),
        _ => false,
    };
    cx.status.share = effective(cx).filter(|_| releases);
    let mut warnings =
        network.filter(|_| !rollout.disabled).map(|it| it.warnings.clone()).unwrap_or_default();
    let refusal = network.and_then(|it| it.refusal.clone()).filter(|_| guard::is_rolled_back(cx));
    // While look-ups load, the network repeats the warnings of the status.
    warnings.extend(plan::waived(cx).or(refusal).filter(|it| !warnings.contains(it)));
    cx.status.traffic_warnings = warnings;
}
