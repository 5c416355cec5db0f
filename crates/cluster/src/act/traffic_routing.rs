//! Carries out one action of a TrafficRouting.
//!
//! RBAC: `patch` on `trafficroutings`.

use engine::front::traffic_routing::{Action, ServiceRoute};
use objects::subject::{Front, Subject};
use objects::traffic::Owner;
use serde_json::json;

use super::work::{ActionRun, Object};
use super::{ActReport, ApiClient, Proceed};
use crate::observe::traffic_routing::Observed;

/// Carries out `action`. `proceed` is called before each request.
pub async fn act(
    api_client: &ApiClient,
    observed: &Observed,
    action: &Action,
    proceed: &(dyn Fn() -> Proceed + Send + Sync),
) -> ActReport {
    let subject = Subject::new(Front::TrafficRouting, observed.key.clone());
    let (mut work, mut outcome) = (ActionRun::new(api_client, subject, proceed), Ok(()));
    match action {
        Action::SetFinalizers { own, rollouts } => {
            let object = Object::of(&work.subject, &observed.uid.0, &observed.resource_version);
            let finalizers = observed.routing.finalizers_with(*own, rollouts);
            outcome = work.patch(&object, json!({"metadata": {"finalizers": finalizers}})).await;
        }
        // An entry that fails does not keep the others from their writes.
        Action::Route(routes) => {
            for ServiceRoute { rollout, traffic } in routes {
                let member = rollout.as_ref().and_then(|it| observed.rollouts.get(it));
                let owner = Owner::Shared(&observed.routing, member.map(AsRef::as_ref));
                for targets in &traffic.entries {
                    let written =
                        work.route(owner, &observed.scripts, targets, &traffic.routing).await;
                    outcome = outcome.and(written);
                }
            }
        }
    }
    ActReport { failed: outcome.err(), ..work.report }
}
