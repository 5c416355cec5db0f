//! Fills in the status fields that describe observed state, regardless of the action.

use std::collections::BTreeSet;

use jiff::Timestamp;

use super::report::rows;
use super::spec::applied;
use super::{Status, VersionLeak, World, rollback, scaled_down};
use crate::account::{Account, may_take_effect};
use crate::action::PodAction;
use crate::world::{Discovery, Listing, Pod, PodState, Uid};

/// Fills in the status fields that describe observed state.
pub(super) fn describe_world(
    status: &mut Status,
    world: &World,
    account: Option<&Account<'_>>,
    now: Timestamp,
) {
    let rollout = &world.rollout;
    status.observed_generation = rollout.generation;
    status.rollback_generation = rollback::marked(world).map_or(0, |it| it.generation);
    status.build.clone_from(&rollout.build);
    status.consul_services = match &world.discovery {
        // One that was seen in this rollout stays listed, so that it is missed when it vanishes.
        Discovery::Read { services, .. } => {
            let seen = &world.status.consul_services;
            let listed = |name: &&String| {
                services.get(*name).is_some_and(Listing::exists) || seen.contains(name)
            };
            rollout.services.iter().filter(listed).cloned().collect()
        }
        Discovery::Unread | Discovery::Unreachable { .. } => world.status.consul_services.clone(),
        Discovery::NotAsked | Discovery::NotConfigured => Vec::new(),
    };
    if let Some(applied) = &world.outcome.applied {
        status.applied = Some(applied.clone());
    }
    let (Some(workload), Some(account)) = (&world.workload, account) else {
        status.spec_current = false;
        status.pods.clear();
        status.evicting.clear();
        // Revisions belong to one StatefulSet; a recreated one has its own.
        status.stable_revision.clear();
        status.update_revision.clear();
        (status.replicas, status.target_replicas, status.updated_replicas) = (0, 0, 0);
        (status.ready_replicas, status.available_replicas, status.leaked_replicas) = (0, 0, 0);
        status.discovery_ready = None;
        return;
    };
    status.workload_name.clone_from(&rollout.workload_name);
    let asked = applied(world).filter(|applied| applied.hash == rollout.desired_hash);
    // The result of our apply counts as matching, even if the server dropped an unknown field or a webhook
    // forced a default.
    let taken = asked.is_some_and(|applied| applied.generation == workload.generation);
    status.spec_current = asked.is_some() && (workload.matches || taken);
    if status.spec_current
        && let Some(applied) = &mut status.applied
    {
        applied.generation = applied.generation.max(workload.generation);
    }
    status.replicas = workload.replicas;
    status.target_replicas = account.target;
    status.ready_replicas = account.ready();
    status.available_replicas = account.available();
    status.discovery_ready = match &world.discovery {
        Discovery::Read { services, .. } if services.values().any(Listing::exists) => {
            Some(account.discovered())
        }
        Discovery::Unread => world.status.discovery_ready,
        _ => None,
    };
    if workload.observed_generation < workload.generation {
        return;
    }
    if status.stable_revision.is_empty() || status.update_revision != workload.update_revision {
        let update = &workload.update_revision;
        let running = account.stable(update, &status.update_revision);
        // Most Pods may have leaked to a revision that never finished.
        let finished = status.history.stable().filter(|it| it != update && running.is_some());
        status.stable_revision = finished.or(running).unwrap_or(update).to_owned();
    }
    if status.update_revision != workload.update_revision {
        status.awaited_at_replicas = 0;
    }
    status.update_revision.clone_from(&workload.update_revision);
    scaled_down::record(status, account);
    // Until the desired template is applied, the revisions refer to the previous one.
    let current = workload.template_matches || taken;
    status.updated_replicas = if current { account.updated() } else { 0 };
    status.leaked_replicas = match rollout.version_leak {
        VersionLeak::Ignore => 0,
        _ => account.leaked(),
    };
    status.pods = rows(account, &world.status.pods, current, now);
}

/// Records the UIDs about to be evicted, along with earlier ones whose deletion has not been observed.
pub(super) fn announce(
    status: &mut Status,
    world: &World,
    action: Option<&PodAction>,
    now: Timestamp,
) {
    let outcome = &world.outcome;
    let doubt = may_take_effect(status.last_eviction, outcome, &world.settings, now);
    let announced: BTreeSet<&Uid> =
        status.evicting.iter().filter(|uid| !outcome.refused.contains_key(*uid)).collect();
    let victims = action.map(PodAction::victims).unwrap_or_default();
    // Rows stand still while the StatefulSet is not observed. Without its UID, the successor of such a row's Pod
    // would look like a leak.
    let present: BTreeSet<&Uid> = world.pods.iter().map(|pod| &pod.uid).collect();
    let unrecorded = status.pods.iter().filter(|row| {
        matches!(row.state, PodState::Old | PodState::OldUnready)
            && announced.contains(&row.uid)
            && !present.contains(&row.uid)
    });
    let evicting: BTreeSet<Uid> = world
        .workload
        .iter()
        .flat_map(|workload| {
            let going = |pod: &&Pod| {
                let old = pod.revision != workload.update_revision;
                let may_go = pod.deletion.is_some() || (doubt && old);
                outcome.accepted.contains(&pod.uid) || (may_go && announced.contains(&pod.uid))
            };
            world.pods.iter().filter(going).map(|pod| &pod.uid).collect::<Vec<_>>()
        })
        .chain(unrecorded.map(|row| &row.uid))
        .chain(victims.iter().map(|victim| &victim.uid))
        .cloned()
        .collect();
    status.evicting = evicting.into_iter().collect();
    let victims: BTreeSet<&Uid> = victims.iter().map(|victim| &victim.uid).collect();
    let disrupted = |pod: &Pod| pod.ready_since.is_some() && victims.contains(&pod.uid);
    // The StatefulSet controller starts replacing opened Pods at once.
    let opens = matches!(action, Some(PodAction::Open { .. }));
    if opens || world.pods.iter().any(disrupted) {
        status.last_eviction = Some(now);
    }
}
