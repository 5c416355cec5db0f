//! What a target's writer does with the RolloutCheck, and with the annotations about it.

use std::collections::BTreeSet;

use bedrock::{Objects, SERVICE_LABEL};
use resources::checks::CLUSTER_ANNOTATION;
use serde_json::Value;

use crate::decide::listed;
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

/// Names the fields of a RolloutCheck that a cluster's older definition has dropped without an error.
pub fn pruned(sent: &Value, stored: &Value, cluster: &str) -> Option<String> {
    let (sent, stored) = (&sent["spec"], &stored["spec"]);
    let checks = sent["checks"].as_array()?.iter().enumerate();
    let pairs = checks.map(|(index, it)| (it, &stored["checks"][index])).chain([(sent, stored)]);
    let lost = BTreeSet::from_iter(pairs.flat_map(|(sent, stored)| {
        let fields = sent.as_object().into_iter().flat_map(serde_json::Map::keys);
        fields.filter(move |field| stored.get(field.as_str()).is_none())
    }));
    (!lost.is_empty()).then(|| {
        format!("The definition of RolloutCheck in {cluster} is too old for {}", listed(lost))
    })
}

/// Completes the objects of an attempt. `live` is the rollout that the writer has just read.
pub fn stamp(objects: &mut Objects, target: &TargetRecord, live: Option<AnyRollout<'_>>) {
    // `way_back` decides whether the name returns.
    if target.rolling_back {
        return objects.drop_check();
    }
    if objects.check.is_some() {
        objects.rollout["metadata"]["annotations"][CLUSTER_ANNOTATION] =
            target.cluster.as_str().into();
    }
    let Some((answer, live)) = target.setup.checks.answer.as_ref().zip(live) else { return };
    let is_meant = live.check().is_some_and(|it| answer.is_about(&it));
    let Some(status) = live.common().check.as_ref().filter(|_| is_meant) else { return };
    let annotations = match answer {
        CheckAnswer::Skip { note, .. } => resources::step_check::skip(status, note),
        CheckAnswer::Retry { .. } => resources::step_check::retry(status),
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
