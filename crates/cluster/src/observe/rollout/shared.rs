//! What a Rollout sees of its TrafficRouting.

use engine::front::rollout::{Shared, SharedState};
use engine::reason::Reason;
use engine::traffic::TrafficProblem;
use kube::ResourceExt;
use objects::key::Key;
use resources::rollout::{Rollout, traffic};
use resources::traffic_routing::finalizer_of;

use crate::cache::Stores;
use crate::cache::resource::Resource;

pub(super) fn read(stores: &Stores, seen: &Resource<Rollout>) -> Option<Shared> {
    let name = stores.shared_name(seen)?;
    let is_named = traffic::shared(seen.object.as_ref().ok()?).is_some_and(|it| it == name);
    let problem = |reason, why: &str| TrafficProblem {
        reason,
        message: format!("TrafficRouting {name} {why}"),
    };
    let missing = |why| SharedState::Missing(problem(Reason::TrafficTargetNotFound, why));
    let all = &stores.traffic_routings;
    let state = match stores.traffic_routing(&Key::new(&seen.meta.namespace, &name)) {
        _ if all.forbidden => SharedState::Unreadable(problem(
            Reason::TrafficForbidden,
            "cannot be read, because the operator may not list and watch trafficroutings; upgrade \
             the chart, or apply the output of `sluice install --traffic-routing`",
        )),
        Some(routing) => SharedState::Found {
            status: routing.engine_status(),
            finalizer: routing.finalizers().contains(&finalizer_of(&seen.meta.name)),
        },
        None if !all.table.listed() => SharedState::Loading,
        None if all.table.served().is_none() => {
            missing("cannot exist, because its CRD is missing; apply the output of `sluice crds`")
        }
        None => missing("does not exist; create it, or correct its name in the Rollout"),
    };
    Some(Shared { name, is_named, state })
}
