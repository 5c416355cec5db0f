//! Looks up the release that a delete or `disabled: true` would end, and warns about it. Never denies.

use cluster::PendingWrites;
use cluster::observe::{batch_release, rollout, statefulset_rollout};
use engine::admit::ending;
use engine::front::rollout::{RolloutSettings, World};
use engine::world::Outcome;
use objects::{Front, Key};
use serde_json::Value;

use super::Webhook;

/// Warnings for the deletion of `object`, which is one of the served resources.
pub(super) fn deleted(admission: &Webhook, object: &Value) -> Vec<String> {
    let (caches, settings, key) = (&admission.triggers.caches, &admission.settings, key(object));
    let warnings = match Front::ALL.into_iter().find(|front| object["kind"] == front.kind()) {
        Some(Front::StatefulsetRollout) => {
            let observed = statefulset_rollout::observe(caches, &key, settings, Outcome::default());
            observed.map(|it| ending::statefulset_rollout_deleted(&it.world))
        }
        _ if admission.defers_to_kruise() => None,
        Some(Front::Rollout) => {
            rollout_world(admission, &key).as_ref().map(ending::rollout_deleted)
        }
        Some(Front::BatchRelease) => {
            let keep_paused = admission.gates.keep_workload_paused_on_rollout_deletion;
            let release_settings = batch_release::BatchReleaseSettings {
                settings,
                keep_paused,
                min_ready_gate: admission.gates.min_ready_seconds_strategy,
            };
            batch_release::observe(
                caches,
                &key,
                release_settings,
                Outcome::default(),
                &mut PendingWrites::default(),
            )
            .map(|it| ending::batch_release_deleted(&it.world))
        }
        Some(Front::TrafficRouting) | None => None,
    };
    warnings.unwrap_or_default()
}

/// Warnings for disabling the Rollout `object`.
pub(super) fn disabled(admission: &Webhook, object: &Value) -> Vec<String> {
    rollout_world(admission, &key(object))
        .as_ref()
        .map(ending::rollout_disabled)
        .unwrap_or_default()
}

pub(super) fn rollout_world(admission: &Webhook, key: &Key) -> Option<World> {
    let freeze_on_deletion = admission.gates.keep_workload_paused_on_rollout_deletion;
    let settings = RolloutSettings { freeze_on_deletion, ..RolloutSettings::default() };
    rollout::observe(&admission.triggers.caches, key, &settings).map(|it| it.world)
}

/// Read from the object, because a request that deletes a collection has no name.
pub(super) fn key(object: &Value) -> Key {
    let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default();
    Key::new(text("namespace"), text("name"))
}
