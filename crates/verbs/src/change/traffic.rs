//! Restores a Rollout's Services and routes for an abort without the operator, through the operator's own
//! [`Router`].

use std::time::Duration;

use cluster::act::borrowed;
use engine::front::Style;
use engine::front::rollout::ConditionKind;
use engine::traffic::{DEFAULT_GRACE, Routing, Targets, TrafficStatus, can_pin};
use objects::traffic::script::Scripts;
use objects::traffic::{Change, Listing, Owner, Part, Read, Reader, Router, Write};
use objects::workload::difference;
use resources::rollout::Rollout;
use resources::rollout::traffic::kinds::NetworkKind;
use resources::rollout::traffic::recorded;
use serde_json::{Value, json};

use super::retry_conflicts;
use crate::facts::rollout::RolloutFacts;
use crate::find::FoundRollout;
use crate::permission::Permission;
use crate::{Session, VerbError};

/// For how many seconds a kept pin waits for the aborted Pods to go.
const PIN_PATIENCE: u32 = 30;

/// Whether the release has Services or routes to restore, its own or a TrafficRouting's.
pub(super) fn is_routed(found: &FoundRollout, rollout: &Rollout) -> bool {
    recorded(rollout).is_some() || super::shared_routing::joined(found, rollout).is_some()
}

/// The permissions without which [`withdraw`] stops an abort.
pub(super) fn needs(found: &FoundRollout, rollout: &Rollout) -> Vec<Permission> {
    let shared = super::shared_routing::joined(found, rollout);
    let mut all = Vec::from_iter(shared.map(|it| Permission::of("get", &it.path())));
    for targets in recorded(rollout).iter().flat_map(|it| &it.entries) {
        for (part, name) in Part::all(targets) {
            // Only the cluster knows the plural of a script's kind, so the abort itself reports those.
            let Some(kind) = part.kind_name(targets).known() else { continue };
            let verbs: &[&str] = match part {
                _ if part.is_borrowed() => &["get", "patch"],
                Part::CanaryIngress | Part::SecondCanaryIngress => &["get", "delete"],
                _ => &["get"],
            };
            let (path, _) = place(found, kind, &name);
            all.extend(verbs.iter().map(|verb| Permission::of(verb, &path)));
        }
        let listed = Listing::all(targets).map(|it| it.kind.collection(&found.namespace));
        all.extend(listed.map(|path| Permission::of("list", &path)));
    }
    all
}

/// Takes the routes off the canary Service, gives the proxies time to follow, and unpins the stable Service: no
/// operator would do that later. Only then may the new Pods go, unless the pin [is kept](keeps_pin).
pub(super) async fn withdraw(
    session: &Session,
    found: &FoundRollout,
    facts: &RolloutFacts,
) -> Result<(), VerbError> {
    let rollout = &facts.rollout;
    let Some(TrafficStatus { entries, routing, .. }) = recorded(rollout) else { return Ok(()) };
    let keeps_pin = keeps_pin(rollout, &entries);
    // A pin that few ready Pods have would leave all requests to them.
    let pin = routing.pin.filter(|pin| {
        let (pinned, others) = ready_pods(facts, pin);
        if keeps_pin { can_pin(pinned, others) } else { pinned >= others.max(1) }
    });
    let closed = Routing { pin, canary: routing.canary, split: None };
    route(session, found, Owner::Rollout(rollout), &entries, &closed).await?;
    forget_share(session, found).await;
    let asked = resources::rollout::traffic::read(rollout).ok().flatten();
    let grace = asked.map_or(DEFAULT_GRACE, |it| it.grace).unsigned_abs();
    // The operator may have recorded the end of a split without writing it.
    if routing.split.is_some() || closed.canary.is_some() {
        tokio::time::sleep(grace).await;
    }
    let routing = Routing { pin: closed.pin.clone().filter(|_| keeps_pin), ..closed };
    route(session, found, Owner::Rollout(rollout), &entries, &routing).await?;
    // There the pin is a subset, which the proxies must have left before it is deleted.
    if closed.pin.is_some() && entries.iter().any(|it| it.canary_service().is_none()) {
        tokio::time::sleep(grace).await;
    }
    let left = TrafficStatus { entries, routing, ..TrafficStatus::default() };
    let left = json!(resources::rollout::traffic::TrafficStatus::from(&left));
    record(session, found, &difference(&found.raw["status"]["traffic"], &left)).await;
    Ok(())
}

/// Whether the pin outlasts the new Pods: it is all that keeps live requests from them, and they go within seconds
/// where no old Pod has to start first.
fn keeps_pin(rollout: &Rollout, entries: &[Targets]) -> bool {
    rollout.spec.style() != Style::Partition
        && entries.iter().any(|it| !it.has_routes())
        && entries.iter().all(|it| it.canary_service().is_some())
}

/// The ready Pods that have the pinned revision, and the others.
fn ready_pods(facts: &RolloutFacts, pin: &str) -> (u32, u32) {
    let pods = facts.workload.iter().flat_map(|workload| &workload.pods);
    let ready = pods.filter(|pod| pod.ready_since.is_some() && pod.deletion.is_none());
    ready.fold((0, 0), |(pinned, others), pod| match pod.revision.ends_with(pin) {
        true => (pinned + 1, others),
        false => (pinned, others + 1),
    })
}

/// Restores the Services after the workload's rollback. If that fails, the operator does it when it is back.
/// Returns what to add to the message.
pub(super) async fn clean_up(session: &Session, found: &FoundRollout) -> String {
    // A step without routing has a share too.
    forget_share(session, found).await;
    let Ok(rollout) = serde_json::from_value::<Rollout>(found.raw.clone()) else {
        return String::new();
    };
    let Some(TrafficStatus { entries, routing, .. }) = recorded(&rollout) else {
        return String::new();
    };
    let kept = routing.pin.filter(|_| keeps_pin(&rollout, &entries) && !session.is_dry_run);
    let are_gone = match &kept {
        Some(pin) => await_aborted_pods(session, found, pin).await,
        None => true,
    };
    let restored = Routing::default();
    if let Err(error) =
        retry_conflicts(|| route(session, found, Owner::Rollout(&rollout), &entries, &restored))
            .await
    {
        let borrows = entries.iter().any(|it| Part::canary(it).is_borrowed());
        let words = format!(". Its Services stay pinned until the operator is back: {error}");
        return if kept.is_some() || borrows { words } else { String::new() };
    }
    record(session, found, &Value::Null).await;
    if are_gone { "" } else { ". The aborted Pods get live requests until they are gone" }
        .to_owned()
}

/// Whether they went in time.
async fn await_aborted_pods(session: &Session, found: &FoundRollout, pin: &str) -> bool {
    for _ in 0..PIN_PATIENCE {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let facts = RolloutFacts::fetch(session, found.raw.clone()).await;
        if facts.is_ok_and(|it| ready_pods(&it, pin).1 == 0) {
            return true;
        }
    }
    false
}

/// Patches `status.traffic`, so that a returning operator does not route as before. A failure must not stop an
/// abort: the operator also sees that the release is over.
async fn record(session: &Session, found: &FoundRollout, traffic: &Value) {
    let (path, body) =
        (format!("{}/status", found.path()), json!({"status": {"traffic": traffic}}));
    let _ = session.merge(&path, &body, &found.title()).await;
}

/// Removes the share and its divergence from the status: nobody is there to keep them true.
async fn forget_share(session: &Session, found: &FoundRollout) {
    let (path, title) = (&found.path(), &found.title());
    let forget = || async move {
        let live = session.get(path, title).await?;
        let mut conditions = live["status"]["conditions"].as_array().cloned().unwrap_or_default();
        conditions.retain(|it| it["type"] != ConditionKind::TrafficDiverged.name());
        let body = json!({
            "metadata": {"resourceVersion": live["metadata"]["resourceVersion"]},
            "status": {"trafficShare": null, "conditions": conditions},
        });
        session.merge(&format!("{path}/status"), &body, title).await
    };
    if !found.raw["status"]["trafficShare"].is_null() {
        let _ = retry_conflicts(forget).await;
    }
}

/// An object's API path, and its name in errors.
fn place(found: &FoundRollout, kind: &NetworkKind, name: &str) -> (String, String) {
    let title = format!("{} {}/{name}", kind.kind.to_lowercase(), found.namespace);
    (format!("{}/{name}", kind.collection(&found.namespace)), title)
}

/// An entry that fails does not keep the others on the new Pods.
pub(super) async fn route(
    session: &Session,
    found: &FoundRollout,
    owner: Owner<'_>,
    entries: &[Targets],
    routing: &Routing,
) -> Result<(), VerbError> {
    let mut outcome = Ok(());
    for targets in entries {
        // A Gateway answers an earlier entry's write to a shared route with a write of its own.
        let write = || route_entry(session, found, owner, targets, routing);
        outcome = outcome.and(retry_conflicts(write).await);
    }
    outcome
}

async fn route_entry(
    session: &Session,
    found: &FoundRollout,
    owner: Owner<'_>,
    targets: &Targets,
    routing: &Routing,
) -> Result<(), VerbError> {
    let mut reader = Reader::new(&found.namespace, targets);
    while let Some(Read { path, title }) = reader.wanted() {
        reader.store(match session.find(&path, &title).await {
            Err(VerbError::NotServed(_)) => None,
            read => read?,
        });
    }
    let objects = &reader.objects;
    for Write { part, name, change } in
        (Router { owner, targets, objects, scripts: Scripts::NONE }).writes(routing)
    {
        let Some(kind) = reader.kind(part) else { continue };
        let (path, title) = place(found, kind, &name);
        match change {
            // The canary Service is only kept; nothing is routed to it.
            Change::Create(_) => {}
            Change::Patch(_) if !part.is_borrowed() => {}
            Change::Patch(patch) => {
                let written = session.merge(&path, &patch, &title).await?;
                // If this fails, the operator gives the fields back.
                let _ =
                    borrowed::give_back(session.client(), &title, &path, &objects[&part], written)
                        .await;
            }
            Change::Delete => session.delete(&path, &objects[&part], &title).await?,
        }
    }
    Ok(())
}
