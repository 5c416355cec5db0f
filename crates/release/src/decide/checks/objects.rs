//! What a target's writer does with the RolloutCheck, and with the annotations about it.

use bedrock::{Objects, SERVICE_LABEL};

use crate::live::{AnyRollout, LiveMetadata};
use crate::record::{CheckAnswer, ReleaseRecord, TargetRecord};

/// What happens to the RolloutCheck before a rollout is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckWrite {
    /// No request is made, so none needs a permission.
    Nothing,
    Replace,
    /// An edit by hand, such as a wider tolerance before a retry, lasts until the next launch.
    CreateIfMissing,
    Remove,
}

pub fn next_write(target: &TargetRecord) -> CheckWrite {
    let (checks, is_first) = (&target.setup.checks, target.observed.receipt.is_none());
    match (checks.applies, is_first) {
        // Nothing about checks may hold up a brake or a way back.
        _ if target.paused || target.rolling_back => CheckWrite::Nothing,
        (true, true) => CheckWrite::Replace,
        (true, false) => CheckWrite::CreateIfMissing,
        (false, true) if checks.dropped => CheckWrite::Remove,
        (false, _) => CheckWrite::Nothing,
    }
}

/// Why a launch of `service` must leave this RolloutCheck alone: other rollouts may name it.
pub fn objection(check: &LiveMetadata, service: &str, cluster: &str) -> Option<String> {
    let name = &check.name;
    check.owner().is_none_or(|(owner, _)| owner != service).then(|| {
        format!(
            "{cluster} has a RolloutCheck {name} that is not this service's. To have it replaced, \
             give it the label {SERVICE_LABEL}={service}"
        )
    })
}

/// Completes the objects of an attempt. `live` is the rollout that the writer has just read.
pub fn stamp(objects: &mut Objects, target: &TargetRecord, live: Option<AnyRollout<'_>>) {
    // After a success, the operator would take the earlier version for a new one.
    if target.rolling_back {
        return objects.drop_check();
    }
    let Some((answer, live)) = target.setup.checks.answer.as_ref().zip(live) else { return };
    let is_meant = live.check().is_some_and(|it| answer.is_about(&it));
    let Some(status) = live.common().check.as_ref().filter(|_| is_meant) else { return };
    let annotations = match answer {
        CheckAnswer::Skip { note, .. } => api::gate::skip(status, note),
        CheckAnswer::Retry { .. } => api::gate::retry(status),
    };
    for (name, value) in annotations {
        objects.rollout["metadata"]["annotations"][name] = value.into();
    }
}

/// Asks for the removal of the check wherever this was a retired service's last release.
pub fn retire(release: &ReleaseRecord) -> ReleaseRecord {
    let mut release = release.clone();
    for target in release.targets.iter_mut().filter(|it| it.latest && it.may_have_check()) {
        if !std::mem::replace(&mut target.setup.checks.retired, true) {
            target.wanted += 1;
        }
    }
    release
}
