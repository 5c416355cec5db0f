//! Restores a Rollout's Services and routes for an abort without the operator, through the operator's own
//! [`Router`].

use cluster::act::borrowed;
use engine::front::rollout::ConditionKind;
use engine::traffic::{DEFAULT_GRACE, Routing, Targets, TrafficStatus};
use objects::traffic::{Change, Objects, Part, Router, Write};
use objects::workload::difference;
use resources::rollout::Rollout;
use serde_json::{Value, json};

use super::retry_conflicts;
use crate::facts::rollout::RolloutFacts;
use crate::find::FoundRollout;
use crate::permission::Permission;
use crate::{Session, VerbError};

/// The permissions without which [`withdraw`] stops an abort.
pub(super) fn needs(found: &FoundRollout, rollout: &Rollout) -> Vec<Permission> {
    let Some(TrafficStatus { targets, .. }) = recorded(rollout) else { return Vec::new() };
    let of_part = |(part, name): (Part, String)| {
        let verbs: &'static [&'static str] = match part {
            Part::Service | Part::HttpRoute | Part::Custom(..) => &["get", "patch"],
            Part::CanaryIngress | Part::SecondCanaryIngress => &["get", "delete"],
            Part::CanaryService | Part::Ingress => &["get"],
        };
        let (path, _) = place(found, part, &name);
        verbs.iter().map(move |verb| Permission::of(verb, &path))
    };
    Part::all(&targets).flat_map(of_part).collect()
}

/// Takes the routes off the canary Service, gives the proxies time to follow, and unpins the stable Service: no
/// operator would do that later. Only then may the new Pods go.
pub(super) async fn withdraw(
    session: &Session,
    found: &FoundRollout,
    facts: &RolloutFacts,
) -> Result<(), VerbError> {
    let rollout = &facts.rollout;
    let Some(TrafficStatus { targets, routing, .. }) = recorded(rollout) else { return Ok(()) };
    let pods = facts.workload.iter().flat_map(|workload| &workload.pods);
    let ready = pods.filter(|pod| pod.ready_since.is_some() && pod.deletion.is_none());
    // A pin that few ready Pods have would leave all requests to them.
    let pin = routing.pin.filter(|pin| {
        let pinned = ready.clone().filter(|pod| pod.revision.ends_with(pin)).count();
        2 * pinned >= ready.count().max(1)
    });
    let closed = Routing { pin, canary: routing.canary, split: None };
    route(session, found, rollout, &targets, &closed).await?;
    forget_share(session, found).await;
    // The operator may have recorded the end of a split without writing it.
    if routing.split.is_some() || closed.canary.is_some() {
        let asked = resources::rollout::traffic::read(rollout).ok().flatten();
        tokio::time::sleep(asked.map_or(DEFAULT_GRACE, |it| it.grace).unsigned_abs()).await;
    }
    let routing = Routing { pin: None, ..closed };
    route(session, found, rollout, &targets, &routing).await?;
    let left = TrafficStatus { targets, routing, ..TrafficStatus::default() };
    let left = json!(resources::rollout::traffic::TrafficStatus::from(&left));
    record(session, found, &difference(&found.raw["status"]["traffic"], &left)).await;
    Ok(())
}

/// Deletes the canary Service after the workload's rollback. If that fails, the operator does it when it is back.
pub(super) async fn clean_up(session: &Session, found: &FoundRollout) {
    // A step without routing has a share too.
    forget_share(session, found).await;
    let Ok(rollout) = serde_json::from_value::<Rollout>(found.raw.clone()) else { return };
    let Some(TrafficStatus { targets, .. }) = recorded(&rollout) else { return };
    if route(session, found, &rollout, &targets, &Routing::default()).await.is_ok() {
        record(session, found, &Value::Null).await;
    }
}

fn recorded(rollout: &Rollout) -> Option<TrafficStatus> {
    rollout.status.as_ref()?.traffic.as_ref().map(TrafficStatus::from)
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
fn place(found: &FoundRollout, part: Part, name: &str) -> (String, String) {
    let title = format!("{} {}/{name}", part.kind().to_lowercase(), found.namespace);
    (format!("{}/{name}", part.collection(&found.namespace)), title)
}

async fn route(
    session: &Session,
    found: &FoundRollout,
    rollout: &Rollout,
    targets: &Targets,
    routing: &Routing,
) -> Result<(), VerbError> {
    let mut objects = Objects::new();
    for (part, name) in Part::all(targets) {
        let (path, title) = place(found, part, &name);
        match session.find(&path, &title).await {
            Err(VerbError::NotServed(_)) => {}
            read => objects.extend(read?.map(|object| (part, object))),
        }
    }
    for Write { part, name, change } in
        (Router { rollout, targets, objects: &objects }).writes(routing)
    {
        let (path, title) = place(found, part, &name);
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
