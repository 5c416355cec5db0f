//! What a verb means for one cluster, for the answer.

use crate::ErrorCode;
use crate::decide::reasons::silence;
use crate::decide::view::target_reason;
use crate::decide::{pods_at, side_effects};
use crate::model::{ClusterResult, ReasonCode, ReleaseState, ReleaseVerb, TakesEffect};
use crate::record::{ReleaseRecord, TargetRecord};

pub(super) fn result(
    release: &ReleaseRecord,
    (before, target): (&TargetRecord, &TargetRecord),
    verb: ReleaseVerb,
    code: Option<ErrorCode>,
) -> ClusterResult {
    let observed = &target.observed;
    let percent = match verb {
        ReleaseVerb::Promote => release.phase(),
        _ => target.percent(),
    };
    let stops = verb == ReleaseVerb::Pause || (target.paused && !before.paused);
    let pods = match code.is_none() && target.outcome.is_none() && !stops {
        true if side_effects::recreates(before, target) => observed.replicas,
        true => pods_at(percent, observed.replicas).saturating_sub(observed.updated),
        false => 0,
    };
    let foreign = observed.foreign.as_ref().filter(|_| target.outcome.is_none());
    let waits = match stops {
        true => foreign.is_some_and(|it| it.found.release.as_ref() != Some(&release.id)),
        false => foreign.is_some() || (target.paused && target.outcome.is_none()),
    };
    let is_behind = verb == ReleaseVerb::Promote && target.percent() < percent;
    let lacks_operator =
        !stops && target.known_reason().is_some_and(|it| it.code == ReasonCode::NoOperator);
    let is_held = target.known_state() == ReleaseState::Held;
    let (when, reason) = match observed.silent_since.filter(|_| target.needs_write()) {
        _ if code.is_some() => (TakesEffect::Never, None),
        Some(since) => (TakesEffect::Later, Some(silence(release, target, since))),
        None if waits || is_behind || lacks_operator || is_held => {
            (TakesEffect::Later, Some(target_reason(release, target)))
        }
        None => (TakesEffect::Now, None),
    };
    let cluster = target.cluster.clone();
    ClusterResult { cluster, pods, when, reason, code, side_effects: Vec::new() }
}
