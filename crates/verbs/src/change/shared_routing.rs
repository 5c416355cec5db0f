//! Takes a release out of its TrafficRouting, for an abort without the operator.

use engine::front::traffic_routing::{Phase, Status};
use engine::traffic::{DEFAULT_GRACE, Routing};
use objects::key::Key;
use objects::traffic::Owner;
use objects::workload::difference;
use objects::{Front, Subject};
use resources::rollout::Rollout;
use resources::traffic_routing::{TrafficRouting, TrafficRoutingStatus};
use serde_json::json;

use super::traffic::route;
use crate::find::FoundRollout;
use crate::read::decoded;
use crate::{Session, VerbError};

/// The TrafficRouting in which the release takes part.
pub(super) fn joined(found: &FoundRollout, rollout: &Rollout) -> Option<Subject> {
    let membership = rollout.status.as_ref()?.shared_routing.as_ref()?;
    Some(Subject::new(Front::TrafficRouting, Key::new(&found.namespace, &membership.name)))
}

/// Restores the routes that lead to its new Pods, and for the last release all others too.
pub(super) async fn leave(
    session: &Session,
    found: &FoundRollout,
    rollout: &Rollout,
) -> Result<(), VerbError> {
    let Some(subject) = joined(found, rollout) else { return Ok(()) };
    let Some(raw) = session.find(&subject.path(), &subject.to_string()).await? else {
        return Ok(());
    };
    let routing: TrafficRouting = decoded(&raw, "trafficrouting")?;
    let (owner, mut status) = (Owner::Shared(&routing, Some(rollout)), routing.engine_status());
    status.rollouts.remove(&found.name);
    let mut ending = status.routes.clone();
    ending.retain(|_, it| status.rollouts.is_empty() || it.rollout.as_ref() == Some(&found.name));
    for traffic in ending.values().map(|it| &it.traffic) {
        let closed = Routing { split: None, ..traffic.routing.clone() };
        route(session, found, owner, &traffic.entries, &closed).await?;
    }
    if !ending.is_empty() {
        tokio::time::sleep(routing.read().map_or(DEFAULT_GRACE, |it| it.grace).unsigned_abs())
            .await;
    }
    // No request depends on the rest. Whatever fails, the operator does when it is back.
    for (service, ended) in &ending {
        if route(session, found, owner, &ended.traffic.entries, &Routing::default()).await.is_ok() {
            status.routes.remove(service);
        }
    }
    let left = json!({"status": {"sharedRouting": null}});
    let _ = session.merge(&format!("{}/status", found.path()), &left, &found.title()).await;
    let _ = record(session, &subject, &routing, status).await;
    Ok(())
}

/// Stores what is left, which the abort of another member goes by.
async fn record(
    session: &Session,
    subject: &Subject,
    routing: &TrafficRouting,
    mut status: Status,
) -> Result<(), VerbError> {
    let (path, title) = (subject.path(), subject.to_string());
    let rollouts = Vec::from_iter(status.rollouts.keys().cloned());
    let is_used = !(rollouts.is_empty() && status.routes.is_empty());
    // Nobody is there to keep them true.
    status.notes.clear();
    if !is_used {
        (status.phase, status.message) = (Phase::Healthy, Phase::Healthy.message(None));
    }
    let patch = json!({
        "metadata": {"resourceVersion": routing.metadata.resource_version},
        "status": difference(&json!(routing.status), &json!(TrafficRoutingStatus::from(status))),
    });
    let written = session.merge(&format!("{path}/status"), &patch, &title).await?;
    let patch = json!({"metadata": {
        "resourceVersion": written["metadata"]["resourceVersion"],
        "finalizers": routing.finalizers_with(is_used, &rollouts),
    }});
    session.merge(&path, &patch, &title).await.map(drop)
}
