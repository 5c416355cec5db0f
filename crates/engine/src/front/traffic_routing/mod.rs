//! The front of `TrafficRouting`: one fixed rule in the routes while any of several Rollouts is releasing.
//!
//! Each side writes only its own object, and waits for the other's answer:
//!
//! | the Rollout's `status.sharedRouting` | the TrafficRouting then | only then may the Rollout |
//! | --- | --- | --- |
//! | appears | lists the Rollout, and takes a finalizer for it | start Pods |
//! | has a `revision` | routes to those Pods, and lists the revision | begin the step's pause |
//! | is `leaving` | takes the requests off them, and drops entry and finalizer | remove Pods |

mod world;
mod status;
mod service;

use std::collections::BTreeMap;

use jiff::Timestamp;

use self::service::Route;
pub use self::status::{Phase, ServiceRoute, Status};
pub use self::world::{Member, NewPods, Service, World};
use crate::reason::Reason;
use crate::traffic::{GatewayPatience, ROLLBACK_PATIENCE, TrafficProblem};

/// The result of one reconcile.
#[derive(Debug)]
pub struct Decision {
    /// The next status, which is written before the action.
    pub status: Status,
    /// The action to take.
    pub action: Option<Action>,
    /// When to requeue if no event arrives.
    pub wake: Option<Timestamp>,
}

/// One write.
#[derive(Clone, Debug)]
pub enum Action {
    /// Leave exactly these of our finalizers.
    SetFinalizers {
        /// The TrafficRouting's own.
        own: bool,
        /// One for each of these Rollouts.
        rollouts: Vec<String>,
    },
    /// Make the objects of these Services say what is recorded.
    Route(Vec<ServiceRoute>),
}

/// Decides about one TrafficRouting.
pub fn decide(world: &World, now: Timestamp) -> Decision {
    if let Some(status) = withheld(world) {
        return Decision { status, action: None, wake: None };
    }
    let mut all: Vec<Route<'_>> =
        world.services.iter().map(|it| Route::new(world, it, now)).collect();
    // The objects of an earlier spec come back first, because the new one may need their names.
    let is_wanted = world.finalizer
        && !world.deleted
        && world.members.iter().any(|it| it.offer().is_some())
        && !all.iter().any(Route::is_outdated);
    let patience = match is_wanted && world.members.iter().all(|it| it.asks) {
        true => GatewayPatience::Unlimited,
        false => GatewayPatience::Limited(ROLLBACK_PATIENCE),
    };
    let mut timers = Vec::new();
    for route in &mut all {
        timers.extend(route.routes.observe(patience));
        route.follow(&world.members, is_wanted);
        timers.extend(route.routes.settles_at());
    }
    let status = status(world, &all);
    let writes = all.iter().filter(|it| it.needs_write()).filter_map(|it| Some(it.status()?.1));
    let route = Some(Vec::from_iter(writes)).filter(|it| !it.is_empty()).map(Action::Route);
    let wake = timers.into_iter().filter(|at| *at > now).min();
    Decision { action: finalizers(world, &status).or(route), status, wake }
}

/// An upgrade of the operator leaves the routes of a release that OpenKruise Rollouts has begun as they are.
fn withheld(world: &World) -> Option<Status> {
    let is_untouched = world.status.routes.is_empty() && world.status.rollouts.is_empty();
    let member = world.members.iter().find(|it| it.withheld && it.finalizer)?;
    let message = format!(
        "Rollout {} has an unfinished release from before Sluice served it; edit that Rollout, or abort \
         the release",
        member.name
    );
    (is_untouched && !world.deleted).then(|| Status {
        observed_generation: world.generation,
        phase: Phase::Progressing,
        message: Phase::Progressing.message(Some(&message)),
        problem: Some(TrafficProblem { reason: Reason::CannotRoute, message }),
        ..Status::default()
    })
}

fn status(world: &World, all: &[Route<'_>]) -> Status {
    let is_known = all.iter().all(|it| it.routes.is_known());
    let invalid = world.invalid.clone();
    let problem = invalid
        .map(|message| TrafficProblem { reason: Reason::CannotRoute, message })
        .or_else(|| all.iter().find_map(Route::problem).cloned())
        // After a restart, the last report stands until the objects are read.
        .or_else(|| world.status.problem.clone().filter(|_| !is_known));
    let rollouts = rollouts(world, all, is_known, problem.is_none());
    let routes: BTreeMap<_, _> = all.iter().filter_map(Route::status).collect();
    let phase = if world.deleted {
        Phase::Terminating
    } else if world.members.iter().any(|it| it.asks && rollouts.contains_key(&it.name)) {
        Phase::Progressing
    } else if !routes.is_empty() {
        Phase::Finalizing
    } else if problem.is_some() || (!is_known && world.status.phase == Phase::Initial) {
        Phase::Initial
    } else {
        Phase::Healthy
    };
    Status {
        observed_generation: world.generation,
        phase,
        message: phase.message(problem.as_ref().map(|it| it.message.as_str())),
        problem,
        rollouts,
        routes,
        notes: match is_known {
            true => all.iter().flat_map(|it| it.notes(&world.members)).collect(),
            false => world.status.notes.clone(),
        },
    }
}

/// Admits the releases that ask, and lets go of those whose Pods get no requests any more.
fn rollouts(
    world: &World,
    all: &[Route<'_>],
    is_known: bool,
    works: bool,
) -> BTreeMap<String, Option<String>> {
    let entry = |member: &Member| {
        let listed = world.status.rollouts.get(&member.name);
        let is_listed = match member.asks && !world.deleted {
            true => listed.is_some() || member.finalizer || (is_known && works),
            false => all.iter().any(|it| it.holds(member)),
        };
        // The comings and goings of other members do not interrupt a pause.
        let served = member.offer().filter(|revision| {
            let was = listed.is_some_and(|it| it.as_deref() == Some(revision));
            works && (was || all.iter().all(|it| it.serves(member)))
        });
        is_listed.then(|| (member.name.clone(), served.map(str::to_owned)))
    };
    world.members.iter().filter_map(entry).collect()
}

/// An idle TrafficRouting has no finalizer, so it can be deleted without an operator.
fn finalizers(world: &World, status: &Status) -> Option<Action> {
    let is_unread = world.services.iter().any(|it| it.network.is_none());
    let is_used = !(status.routes.is_empty() && status.rollouts.is_empty());
    // The API server refuses a new finalizer after a deletion.
    let own = if world.finalizer { is_used || is_unread } else { is_used && !world.deleted };
    let needs =
        |it: &Member| status.rollouts.contains_key(&it.name) && (it.finalizer || !world.deleted);
    let differs = own != world.finalizer
        || world.stale_finalizer
        || world.members.iter().any(|it| needs(it) != it.finalizer);
    let rollouts = world.members.iter().filter(|it| needs(it)).map(|it| it.name.clone()).collect();
    differs.then_some(Action::SetFinalizers { own, rollouts })
}
