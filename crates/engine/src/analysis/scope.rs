//! What a check can say of a step, before anybody is asked.

use super::load::Dependence;
use super::{Check, CheckSource, Reason, Routing, Rule, Step, Tolerance, timing};

/// Why a check is not judged.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Skip {
    OtherStep,
    NoStablePods,
    IdleStablePods,
    IdleUpdatedPods,
    UnknownShare,
    NoCanaryRoute,
    NotCalled,
}

/// Whether the check's verdict depends on its answer.
pub fn needs_answer(check: &Check, step: &Step) -> bool {
    timing::result(check, step).is_none() && Skip::of(check, step).is_none()
}

impl Skip {
    /// The skip that holds whatever the answer.
    pub(super) fn of(check: &Check, step: &Step) -> Option<Self> {
        let dependence = Dependence::of(check);
        let needs_requests = match check.rule() {
            Rule::Compare { .. } => true,
            Rule::Min(_) => dependence == Dependence::Proportional,
            Rule::Max(_) => dependence == Dependence::Inverse,
        };
        // On its way to any share, a step has none.
        let routing = step.routing().filter(|_| step.steady_since().is_some());
        match routing {
            _ if step.number.is_some_and(|it| !check.applies_to(it)) => Some(Self::OtherStep),
            Some(Routing::Weighted(0)) if needs_requests => Some(Self::IdleUpdatedPods),
            Some(Routing::Matched) if needs_requests && dependence != Dependence::Independent => {
                Some(Self::UnknownShare)
            }
            _ if check.is_comparison() && !step.has_stable_side() && !uses_history(check, step) => {
                Some(Self::without_stable_side(step))
            }
            _ => None,
        }
    }

    pub(super) fn without_stable_side(step: &Step) -> Self {
        if step.pods.iter().all(|pod| pod.updated) {
            Self::NoStablePods
        } else {
            Self::IdleStablePods
        }
    }

    /// The skip for a check that gets no data, if the routing is the cause.
    pub(super) fn for_silence(check: &Check, step: &Step) -> Option<Self> {
        let is_about_route = match &check.source {
            CheckSource::Query(_) if step.is_preview() => return Some(Self::IdleUpdatedPods),
            CheckSource::Query(query) => !query.is_per_pod() && query.query.contains("canary"),
            CheckSource::Job(_) | CheckSource::Approval => false,
            CheckSource::Hook(hook) => {
                let host = hook.url.split('/').nth(2).and_then(|it| it.split(['.', ':']).next());
                host.is_some_and(|service| service.ends_with("-canary"))
            }
        };
        (is_about_route && step.routing() == Some(Routing::Even)).then_some(Self::NoCanaryRoute)
    }

    pub(super) fn reason(self) -> Reason {
        match self {
            Self::OtherStep => Reason::OtherStep,
            Self::NoStablePods | Self::IdleStablePods => Reason::NoStablePods,
            Self::IdleUpdatedPods | Self::UnknownShare | Self::NoCanaryRoute => Reason::NoTraffic,
            Self::NotCalled => Reason::NoData,
        }
    }
}

/// Whether an earlier step or look has answered the check's question.
pub(super) fn was_compared(check: &Check, step: &Step) -> bool {
    step.baseline.as_ref().is_some_and(|baseline| baseline.compared.contains(&check.name))
}

/// Whether the time before the release stands in for the stable Pods.
pub(super) fn uses_history(check: &Check, step: &Step) -> bool {
    !step.has_stable_side() && step.baseline.is_some() && !was_compared(check, step)
}

/// Whether the check's samples mislead until the step has its Pods and its routing. Errors count at any load, so
/// that they stop a step on its way.
pub(super) fn needs_steady_load(check: &Check, step: &Step) -> bool {
    let (is_routed, dependence) = (step.traffic.is_some(), Dependence::of(check));
    match check.rule() {
        Rule::Compare { tolerance: Tolerance::Amount(_), .. }
            if dependence == Dependence::Independent
                && check.query().is_some_and(super::Query::is_ratio) =>
        {
            false
        }
        Rule::Compare { .. } => is_routed || uses_history(check, step),
        Rule::Min(_) => is_routed,
        Rule::Max(_) => is_routed && (check.query().is_none() || dependence == Dependence::Inverse),
    }
}
