//! Previews the rest of a rollout: the Pods, their order, the budget and the safeguards.

use jiff::Timestamp;

use super::advance::refusal;
use super::limits::inputs;
use super::rollback::percent;
use super::{VersionLeak, World};
use crate::account::Account;
use crate::annotation::MAX_UNAVAILABLE;
use crate::budget;
use crate::explain::{Cause, Hold};
use crate::mover::{Move, MoveContext, Mover, evict, partition, slices};
use crate::order::Sequence;
use crate::quantity::Percent;
use crate::remedy::Pacing;
use crate::world::{Applied, PodManagement, PodState, Workload};

/// What would move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// How many Pods the set ought to have.
    pub replicas: u32,
    /// The share that ought to run the update revision: all in a rollback, whatever the spec says.
    pub percent: Percent,
    /// How many ought to run the update revision.
    pub target: u32,
    /// How many do already, or will without our doing.
    pub moved: u32,
    /// The Pods that would go, in order.
    pub order: Vec<Planned>,
    /// How many ready Pods may go at once when nothing else is wrong.
    pub at_once: u32,
    /// How many may go right now.
    pub now: u32,
    /// Why not more.
    pub hold: Option<Hold>,
    /// What paces it, in words.
    pub pace: String,
    /// What happens to a Pod that is lost in between, in words.
    pub guard: String,
}

/// A Pod that would go.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Planned {
    /// Name.
    pub name: String,
    /// Revision that it runs.
    pub revision: String,
    /// Whether it goes first because it is not ready.
    pub unready: bool,
    /// Its domain under `sluice.dev/update-by`, if that is known.
    pub domain: Option<String>,
    /// Whether `sluice.dev/update-last` selects it.
    pub leader: bool,
}

/// Changes the world as applying the rollout's template would, if that is the template of `revision`.
pub fn return_to(world: &mut World, revision: &str) {
    let Some(workload) = &mut world.workload else { return };
    revision.clone_into(&mut workload.update_revision);
    world.outcome.applied = Some(Applied {
        uid: workload.uid.clone(),
        hash: world.rollout.desired_hash.clone(),
        generation: workload.generation,
    });
}

/// Plans from here. A template that has not been applied yet moves every Pod: `fresh`.
/// `None` when there is no StatefulSet yet.
pub fn plan(world: &World, fresh: bool, now: Timestamp) -> Option<Plan> {
    let mut world = world.clone();
    if fresh && let Some(workload) = &mut world.workload {
        workload.update_revision = "(new)".to_owned();
    }
    let workload = world.workload.as_ref()?;
    let inputs = inputs(&world, workload);
    let account = Account::new(&inputs, now);
    let context = MoveContext { inputs: &inputs, account: &account, now };
    let (mover, sequence) = (Mover::of(&inputs), Sequence::new(context.inputs, context.account));
    let slots = match mover {
        Mover::Evict => evict::order(&context, &sequence),
        Mover::Partition => partition::order(&context),
        Mover::Slices => slices::order(&context),
    };
    let left = usize::try_from(account.left()).unwrap_or(usize::MAX);
    let order: Vec<Planned> = slots
        .into_iter()
        .take(left)
        .filter_map(|slot| {
            let pod = slot.pod?;
            let unready = slot.state == PodState::OldUnready;
            Some(Planned {
                name: slot.name.clone(),
                revision: pod.revision.clone(),
                unready,
                domain: sequence.domain(slot).map(str::to_owned),
                leader: sequence.is_leader(slot),
            })
        })
        .collect();
    let room = budget::allowance(&inputs, &account, now);
    let (room, hold) = match refusal(&context, mover) {
        Some(hold) => (0, Some(hold)),
        None => unready_first(&context, &order, sequence.narrow((room.pods, room.hold))),
    };
    let (at_once, pace) = pace(&world, workload);
    Some(Plan {
        replicas: account.replicas(),
        percent: percent(&world),
        target: account.target,
        moved: account.moved(),
        order,
        at_once,
        now: room,
        hold,
        pace,
        guard: guard(
            world.rollout.version_leak,
            world.repeat.judge(&world.rollout, &world.status).held().is_some(),
        ),
    })
}

/// Corrects the room and the hold of the ready Pods for the unready ones that go before them.
fn unready_first(
    context: &MoveContext<'_>,
    order: &[Planned],
    (room, hold): (u32, Option<Hold>),
) -> (u32, Option<Hold>) {
    if !order.first().is_some_and(|pod| pod.unready) {
        return (room, hold);
    }
    let going = match Mover::of(context.inputs).advance(context) {
        Move::Act(action) if !action.victims().is_empty() => action.victims().len(),
        Move::Wait(own) => return (0, Some(own)),
        Move::Act(_) | Move::Rest => return (room, hold),
    };
    // Their replacement ends a wait for Pods that are down, unless the update itself is broken.
    let outlasts = |hold: &Hold| {
        let for_pods = hold.cause.pod().is_some() || matches!(hold.cause, Cause::BudgetUsed { .. });
        !for_pods || budget::broken_update(context.inputs, context.account).is_some()
    };
    let hold = hold.filter(|hold| order.iter().any(|pod| !pod.unready) && outlasts(hold));
    (u32::try_from(going).unwrap_or(u32::MAX), hold)
}

fn pace(world: &World, workload: &Workload) -> (u32, String) {
    let ordered = workload.management == PodManagement::OrderedReady;
    let limit = world.rules.max_unavailable.zip(world.rules.limit(workload.replicas));
    let limit = limit.map(|(written, most)| (most, format!("{MAX_UNAVAILABLE} ({written})")));
    let (pods, words) = match (world.budgets.as_slice(), limit) {
        ([], None) if ordered => return (1, Pacing::OrderedReady.to_string()),
        ([], None) => (1, Pacing::NoBudget.to_string()),
        ([], Some((most, limit))) => (most, format!("{limit}: {most} at a time")),
        ([budget], limit) => {
            let most = budget.expected.saturating_sub(budget.desired_healthy);
            let budget = format!("PodDisruptionBudget {} ({})", budget.name, budget.limit);
            let (most, source) = match limit {
                Some((own, limit)) => {
                    (most.min(own), format!("the smaller of {budget} and {limit}"))
                }
                None => (most, budget),
            };
            (most, format!("{source}: {most} at a time"))
        }
        (several, _) => {
            let names: Vec<&str> = several.iter().map(|budget| budget.name.as_str()).collect();
            (
                0,
                format!(
                    "PodDisruptionBudgets {} conflict: no Pod can be evicted",
                    names.join(", ")
                ),
            )
        }
    };
    let interval = world.rollout.min_eviction_interval;
    if ordered {
        return (pods.min(1), format!("{words}; OrderedReady: one at a time"));
    }
    if !interval.is_zero() {
        return (pods.min(1), format!("{words}; one each {} s", interval.as_secs()));
    }
    (pods, words)
}

/// Names the `versionLeak` policy and says what it does. While a rejected template is `held`, the StatefulSet
/// has the stable one.
pub fn guard(policy: VersionLeak, held: bool) -> String {
    let effect = match policy {
        _ if held => "at the stable revision, while the rejected one is held",
        VersionLeak::Prevent => "as it was, held by a partition",
        VersionLeak::Pause => "updated (OnDelete), and the rollout pauses",
        VersionLeak::Report => "updated (OnDelete), and counts as leaked",
        VersionLeak::Ignore => "updated (OnDelete)",
    };
    format!("{policy:?}: a lost Pod comes back {effect}")
}
