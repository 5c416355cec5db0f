//! Warnings for a user who deletes or disables a rollout before it is finished.
//!
//! People do that to stop a bad version, and it never does. The write is still allowed, because namespace
//! deletion, pruning and uninstalling depend on it. Each function takes the world before the write.

use crate::front::batch_release::{self, Control, Target};
use crate::front::{rollout, statefulset_rollout};
use crate::world::{Claim, Strategy};

/// Warnings for deleting a `Rollout`.
pub fn rollout_deleted(world: &rollout::World) -> Vec<String> {
    rollout_ended(world, "deleting", world.settings.freeze_on_deletion)
}

/// Warnings for setting `spec.disabled` on a `Rollout`.
pub fn rollout_disabled(world: &rollout::World) -> Vec<String> {
    rollout_ended(world, "disabling", false)
}

fn rollout_ended(world: &rollout::World, verb: &str, frozen: bool) -> Vec<String> {
    let rollout = &world.rollout;
    let manages = !rollout.deleted && !rollout.disabled && rollout.rival.is_none();
    let held =
        world.rejected.as_ref().filter(|it| it.rejection.held && (it.can_restore || !it.stored));
    if let Some(held) = held.filter(|_| manages) {
        return vec![format!(
            "{verb} Rollout {} leaves {} at its stable template, but the next sync sends the rejected revision {} \
             to all Pods without steps: revert it in Git first",
            rollout.name, rollout.workload, held.rejection.revision
        )];
    }
    let releasing = world.workload.as_ref().filter(|it| it.marked && it.old > 0 && !it.in_rollback);
    let Some(workload) = releasing.filter(|_| manages) else { return Vec::new() };
    let rollout::RolloutInput { name, namespace, workload: title, .. } = rollout;
    let effect = effect(title, workload.old.min(workload.replicas), workload.replicas, frozen);
    vec![
        format!("{verb} Rollout {name} does not roll its release back: {effect}"),
        format!(
            "{}; to stop a release, use this instead of {verb} the Rollout: sluice abort rollout/{name} -n \
             {namespace}",
            remedy(title)
        ),
    ]
}

/// Warnings for deleting a `BatchRelease`.
pub fn batch_release_deleted(world: &batch_release::World) -> Vec<String> {
    let release = &world.release;
    let Target::Found(body) = &world.target else { return Vec::new() };
    let replicas = body.workload.replicas;
    let old = replicas.saturating_sub(world.status.updated);
    let holds = body.control == Control::Ours && release.batch_partition.is_some();
    if !holds || release.deleted || old == 0 {
        return Vec::new();
    }
    let (name, namespace) = (&release.name, &release.namespace);
    if body.in_progressing {
        return vec![format!(
            "deleting BatchRelease {name} does not stop the release, because its Rollout creates it again; to \
             roll back: sluice abort rollout/{name} -n {namespace}"
        )];
    }
    let title = format!("{} {}", release.kind, release.workload_name);
    let effect = effect(&title, old, replicas, world.keep_paused && release.immediate);
    vec![
        format!("deleting BatchRelease {name} does not roll its release back: {effect}"),
        remedy(&title),
    ]
}

/// Warnings for deleting a `StatefulsetRollout`.
pub fn statefulset_rollout_deleted(world: &statefulset_rollout::World) -> Vec<String> {
    let Some(set) = world.workload.as_ref().filter(|it| it.claim == Claim::Ours) else {
        return Vec::new();
    };
    let old = world.pods.iter().filter(|pod| pod.revision != set.update_revision).count();
    if old == 0 {
        return Vec::new();
    }
    let statefulset_rollout::StatefulsetRolloutInput { name, namespace, workload_name, .. } =
        &world.rollout;
    let until = match set.strategy {
        Strategy::OnDelete => "they are next deleted or evicted",
        Strategy::RollingUpdate { .. } => "its partition is lowered",
    };
    vec![
        format!(
            "deleting StatefulsetRollout {name} does not roll it back: StatefulSet {workload_name} keeps the \
             new template, and {old} of {} Pods run the old version only until {until}",
            set.replicas
        ),
        format!(
            "to roll back now, create the StatefulsetRollout again with the previous Pod template; to stop a \
             rollout, use this instead of deleting it: sluice undo {name} -n {namespace}"
        ),
    ]
}

fn effect(workload: &str, old: u32, replicas: u32, frozen: bool) -> String {
    if frozen {
        format!("{workload} stays held, with {old} of {replicas} Pods on the old version")
    } else {
        format!(
            "{old} of {replicas} Pods of {workload} will now be updated without steps or approval"
        )
    }
}

fn remedy(workload: &str) -> String {
    format!("to roll back now, apply the previous Pod template to {workload}")
}
