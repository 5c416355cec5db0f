//! Pod accounting: the state of the Pod at each ordinal, and the resulting counts.
//!
//! Every guarantee is checked against this account, so it is conservative: a Pod that is missing, terminating
//! or being recreated counts as moved if it will return at the update revision.

mod held;
mod nodes;
mod position;

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

use crate::discovery;
use crate::explain::{NotPassing, PodProblem};
use crate::inputs::{Facts, Inputs};
use crate::pace::Pace;
use crate::stranded::is_stranded;
use crate::world::{
    CreateFailure, ObjectName, Outcome, Pod, PodManagement, PodPhase, PodRow, PodState, Settings,
    Strategy, Uid, Workload,
};
use position::Position;

/// How long a Pod may outlast its `deletionTimestamp` in a normal shutdown. The kubelet kills its containers
/// only then, and still has to unmount its volumes.
const CLEAN_UP: SignedDuration = SignedDuration::from_secs(30);

/// The state of all Pods of one workload.
#[derive(Clone, Debug)]
pub struct Account<'a> {
    /// One slot per desired Pod, by ordinal or by name.
    pub slots: Vec<Slot<'a>>,
    /// How many Pods ought to run the update revision.
    pub target: u32,
    /// How many more move in the place of stranded ones.
    pub(crate) stand_ins: u32,
    /// How many stranded Pods the target can do without now.
    tolerated_stranded: u32,
    pub(crate) pace: Pace,
    /// Whether a Pod is made only when all lower ones are ready.
    ordered: bool,
    /// The workload, as explanations name it.
    pub(crate) workload: ObjectName,
    create_failure: Option<&'a CreateFailure>,
}

/// The position of one desired Pod.
#[derive(Clone, Debug)]
pub struct Slot<'a> {
    /// The number of slots before this one, which is what an ordered set's partition counts.
    pub index: u32,
    /// The ordinal.
    pub ordinal: u32,
    /// The name that its Pods bear.
    pub name: String,
    /// The Pod, if there is one.
    pub pod: Option<&'a Pod>,
    /// The Pod's state.
    pub state: PodState,
    /// Ready for the set's minReadySeconds, of whatever revision.
    pub available: bool,
    /// Available and seen by every service that exists.
    pub good: bool,
    /// Whether service discovery sees it; `None` where it is not asked.
    pub discovered: Option<bool>,
    /// Why it does not, if there is a reading.
    pub not_passing: Option<NotPassing>,
    /// Whether a successor would come up at the update revision.
    pub returns_updated: bool,
    /// Whether the StatefulSet controller may replace it by itself (at or above a partition).
    pub open: bool,
    /// Whether we announced the Pod's eviction and do not know the result.
    pub announced: bool,
    /// Whether it is still there well after its grace period.
    pub overdue: bool,
    /// Whether it came back at the update revision though no step released it.
    pub leaked: bool,
    /// Whether its Pod runs neither the stable nor the update revision.
    pub superseded: bool,
    /// Whether it is down because of a Node.
    pub stranded: bool,
    /// Whether its Pod is stranded at an old revision, and left alone until the Node is back.
    pub passed_over: bool,
}

impl Slot<'_> {
    /// Why its Pod does not count as available.
    pub(crate) fn problem(&self) -> Box<PodProblem> {
        match (self.state, self.pod) {
            (_, None) => PodProblem::missing(&self.name),
            (PodState::Evicting | PodState::Terminating, Some(pod)) => {
                PodProblem::terminating(pod, self.overdue)
            }
            (_, Some(pod)) if self.available && self.discovered == Some(false) => {
                PodProblem::undiscovered(pod, self.not_passing.clone())
            }
            (_, Some(pod)) => PodProblem::of(pod),
        }
    }

    /// Whether the Pod is at the update revision, or will get there without our action.
    pub fn moved(&self) -> bool {
        match self.state {
            PodState::Old | PodState::OldUnready => self.open,
            PodState::Starting | PodState::Broken | PodState::Updated => true,
            PodState::Evicting
            | PodState::Terminating
            | PodState::Recreating
            | PodState::Missing => self.returns_updated,
        }
    }

    /// Its Pod, if that is at the update revision and stays.
    pub fn updated(&self) -> Option<&Pod> {
        let updated =
            matches!(self.state, PodState::Starting | PodState::Broken | PodState::Updated);
        self.pod.filter(|_| updated)
    }

    /// Whether the Pod is settled at an old revision and we may move it.
    pub fn movable(&self) -> bool {
        matches!(self.state, PodState::Old | PodState::OldUnready)
    }

    /// Whether it is movable, and worth moving.
    pub fn is_candidate(&self) -> bool {
        self.movable() && !self.passed_over
    }

    /// Whether the rollout waits for this Pod: missing, terminating, or moved but not good yet. It cannot
    /// count on a stranded one.
    pub fn awaited(&self) -> bool {
        !self.movable() && self.state != PodState::Updated && !self.stranded
    }

    /// Whether the slot lacks an available Pod, at whatever revision and for whatever reason.
    pub fn down(&self) -> bool {
        !matches!(self.state, PodState::Old | PodState::Updated)
    }

    /// Whether the Pod is Ready, which is what disruption budgets count.
    pub fn ready(&self) -> bool {
        self.pod.is_some_and(Pod::is_up)
    }
}

impl<'a> Account<'a> {
    /// Takes the account of a workload.
    pub fn new(inputs: &Inputs<'a>, now: Timestamp) -> Self {
        let outcome = inputs.facts.outcome;
        let rows: BTreeMap<&str, &PodRow> = inputs
            .recorded
            .rows
            .into_iter()
            .flatten()
            .map(|row| (row.name.as_str(), row))
            .collect();
        let evicting: BTreeSet<&Uid> = inputs
            .recorded
            .announced
            .iter()
            .filter(|uid| !outcome.refused.contains_key(*uid))
            .chain(&outcome.accepted)
            .collect();
        let context = SlotContext { inputs, evicting, now };
        let places = (0..).zip(position::positions(&inputs.facts));
        let slots = places.map(|(index, place)| {
            let row = rows.get(place.name.as_str()).copied();
            (slot(&context, index, place, row), row)
        });
        let (mut slots, rows): (Vec<_>, Vec<_>) = slots.unzip();
        held::mark(&inputs.facts, &mut slots);
        for (slot, row) in slots.iter_mut().zip(rows) {
            slot.leaked = !inputs.limits.all && leaked(inputs, slot, row);
        }
        let ordered = inputs.facts.workload.management == PodManagement::OrderedReady;
        let mut account = Self {
            slots,
            target: inputs.limits.target,
            stand_ins: 0,
            tolerated_stranded: 0,
            pace: Pace::of(inputs),
            ordered,
            workload: inputs.facts.object(),
            create_failure: inputs.facts.workload.create_failure.as_ref(),
        };
        account.allow_for_nodes(inputs, now);
        account
    }

    /// How many slots match.
    pub(crate) fn count(&self, which: impl Fn(&Slot<'a>) -> bool) -> u32 {
        u32::try_from(self.slots.iter().filter(|slot| which(slot)).count()).unwrap_or(u32::MAX)
    }

    /// How many Pods the set ought to have.
    pub fn replicas(&self) -> u32 {
        self.count(|_| true)
    }

    /// How many Pods are at the update revision, or will get there without our action.
    pub fn moved(&self) -> u32 {
        self.count(Slot::moved)
    }

    /// How many may be moved in all.
    pub fn most_moved(&self) -> u32 {
        self.target.saturating_add(self.stand_ins)
    }

    /// How many more may be moved.
    pub fn left(&self) -> u32 {
        self.most_moved().saturating_sub(self.moved())
    }

    /// How many exist at the update revision.
    pub fn updated(&self) -> u32 {
        self.count(|slot| slot.updated().is_some())
    }

    /// How many are at the update revision and good.
    pub fn good(&self) -> u32 {
        self.count(|slot| slot.state == PodState::Updated)
    }

    /// How many Kubernetes calls Ready.
    pub fn ready(&self) -> u32 {
        self.count(Slot::ready)
    }

    /// How many are available, of whatever revision.
    pub fn available(&self) -> u32 {
        self.count(|slot| slot.available)
    }

    /// How many the rollout waits for.
    pub fn awaited(&self) -> u32 {
        self.count(Slot::awaited)
    }

    /// How many exist at an old revision, standing still.
    pub fn old(&self) -> u32 {
        self.count(Slot::movable)
    }

    /// How many came back at the update revision though no step released them.
    pub fn leaked(&self) -> u32 {
        self.count(|slot| slot.leaked)
    }

    /// How many service discovery sees.
    pub fn discovered(&self) -> u32 {
        self.count(|slot| slot.discovered == Some(true))
    }

    /// The Pod to name when the rollout stalls: a failing one, else one stuck terminating, else the one that
    /// has been starting longest.
    pub fn worst(&self) -> Option<&Slot<'a>> {
        self.slots.iter().filter(|slot| slot.awaited()).min_by_key(|slot| {
            let rank = match slot.state {
                PodState::Broken => 0,
                PodState::Terminating | PodState::Evicting => 1,
                _ => 2,
            };
            (rank, slot.pod.map(|pod| pod.created))
        })
    }

    /// Why the Pods that the rollout waits for are not available.
    pub(crate) fn problem(&self) -> Option<Box<PodProblem>> {
        let worst = self.worst()?.problem();
        if worst.is_error() {
            return Some(worst);
        }
        let missing = self.slots.iter().any(|slot| slot.pod.is_none());
        let refused = self.create_failure.filter(|_| missing).map(PodProblem::not_created);
        // An ordered set creates no Pod above one whose probe fails, so a missing Pod is not the cause.
        let failing = || {
            PodProblem::worst(
                self.slots.iter().filter(|slot| !slot.stranded).filter_map(Slot::updated),
            )
            .filter(|it| it.is_error() || it.is_initializing())
        };
        let stuck_terminating = self.worst()?.overdue;
        refused.or_else(failing).filter(|_| !stuck_terminating).or(Some(worst))
    }

    /// If the rollout only waits for Pods to shut down, when the first of their grace periods ends.
    pub(crate) fn grace_ends(&self, now: Timestamp) -> Option<Timestamp> {
        let awaited = self.slots.iter().filter(|slot| slot.awaited()).filter_map(|slot| slot.pod);
        // `None` is the least, so one Pod that is not in its grace period decides.
        awaited.map(|pod| pod.grace_ends(now)).min().flatten()
    }

    /// The old-revision Pod that blocks the worst one: an ordered set creates no Pod until all lower ones are
    /// ready.
    pub fn locked_out_by(&self) -> Option<&Slot<'a>> {
        let missing = |it: &&Slot<'a>| matches!(it.state, PodState::Missing | PodState::Recreating);
        let worst = self.worst().filter(missing).filter(|_| self.ordered)?;
        let lower = self.slots.iter().filter(|slot| slot.ordinal < worst.ordinal);
        lower.into_iter().find(|slot| slot.movable() && !slot.ready())
    }

    /// The most common revision other than `update`, preferring `before` on a tie. `None` if all Pods are at
    /// `update`.
    pub fn stable(&self, update: &str, before: &str) -> Option<&'a str> {
        let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
        let pods = self.slots.iter().filter_map(|slot| slot.pod);
        for pod in pods.filter(|pod| pod.revision != update) {
            *counts.entry(&pod.revision).or_default() += 1;
        }
        counts.into_iter().max_by_key(|(name, pods)| (*pods, *name == before)).map(|(name, _)| name)
    }
}

/// Whether an announced eviction with an unknown result may still take effect. After a while it would have
/// been observed.
pub(crate) fn may_take_effect(
    last_eviction: Option<Timestamp>,
    outcome: &Outcome,
    settings: &Settings,
    now: Timestamp,
) -> bool {
    let last = last_eviction.max(outcome.acted_at);
    last.is_some_and(|at| now.duration_since(at) < settings.slow)
}

/// Whether `new` announces an eviction that `old` does not.
pub(crate) fn announces_more(new: &[Uid], old: &[Uid]) -> bool {
    let old: BTreeSet<&Uid> = old.iter().collect();
    new.iter().any(|uid| !old.contains(uid))
}

/// Shared input for building slots.
struct SlotContext<'a> {
    inputs: &'a Inputs<'a>,
    /// The UIDs whose eviction was announced in the status and not refused, or accepted since.
    evicting: BTreeSet<&'a Uid>,
    now: Timestamp,
}

/// Builds one slot, ignoring the partition.
fn slot<'a>(
    context: &SlotContext<'_>,
    index: u32,
    place: Position<'a>,
    row: Option<&PodRow>,
) -> Slot<'a> {
    let SlotContext { inputs, now, .. } = *context;
    let Facts { workload, outcome, .. } = inputs.facts;
    let Position { number: ordinal, name, pod } = place;
    let available = pod.is_some_and(|pod| is_available(pod, workload, now));
    let discovered = pod.and_then(|pod| discovery::passes(inputs, pod, row));
    let good = available && discovered != Some(false);
    let state = state(context, pod, row, available, good);
    let announced = pod.is_some_and(|pod| {
        pod.deletion.is_none()
            && context.evicting.contains(&pod.uid)
            && !outcome.accepted.contains(&pod.uid)
            && pod.revision != workload.update_revision
            && may_take_effect(inputs.recorded.last_eviction, outcome, inputs.facts.settings, now)
    });
    Slot {
        index,
        ordinal,
        name,
        pod,
        state,
        available,
        good,
        discovered,
        not_passing: pod.and_then(|pod| discovery::not_passing(inputs, pod)),
        returns_updated: false,
        open: false,
        announced,
        overdue: pod
            .is_some_and(|pod| pod.deletion.is_some_and(|at| now.duration_since(at) >= CLEAN_UP)),
        leaked: false,
        stranded: pod.is_some_and(|pod| is_stranded(pod, now)),
        passed_over: false,
        superseded: pod.zip(inputs.limits.stable).is_some_and(|(pod, stable)| {
            pod.revision != stable && pod.revision != workload.update_revision
        }),
    }
}

fn state(
    context: &SlotContext<'_>,
    pod: Option<&Pod>,
    row: Option<&PodRow>,
    available: bool,
    good: bool,
) -> PodState {
    let Some(pod) = pod else {
        let ours = row.is_some_and(|row| {
            matches!(row.state, PodState::Evicting | PodState::Recreating)
                || context.evicting.contains(&row.uid)
        });
        return if ours { PodState::Recreating } else { PodState::Missing };
    };
    let ours = context.evicting.contains(&pod.uid);
    if pod.deletion.is_some() {
        return if ours { PodState::Evicting } else { PodState::Terminating };
    }
    if context.inputs.facts.outcome.accepted.contains(&pod.uid) {
        return PodState::Evicting;
    }
    let Inputs { facts, limits, .. } = context.inputs;
    let on_probation = limits.probation.covers(pod, facts.workload.min_ready, context.now);
    match (pod.revision == context.inputs.facts.workload.update_revision, pod.trouble.is_some()) {
        (false, _) if available => PodState::Old,
        (false, _) => PodState::OldUnready,
        (true, _) if on_probation => PodState::Broken,
        (true, _) if good => PodState::Updated,
        (true, true) => PodState::Broken,
        (true, false) => PodState::Starting,
    }
}

/// A Pod has leaked if it runs the update revision, its predecessor did not, and neither we nor an opened
/// partition removed that predecessor. It counts as leaked until it is deleted.
fn leaked(inputs: &Inputs<'_>, slot: &Slot<'_>, row: Option<&PodRow>) -> bool {
    let (workload, recorded) = (inputs.facts.workload, &inputs.recorded);
    let Some(pod) = slot.pod else { return false };
    if pod.revision != workload.update_revision || recorded.rows.is_none() {
        return false;
    }
    let Some(row) = row.filter(|row| !row.revision.is_empty()) else {
        // A new ordinal: scaled up in the middle of a rollout, it comes at the update revision.
        return !recorded.stable_revision.is_empty()
            && recorded.stable_revision != workload.update_revision;
    };
    if row.uid == pod.uid {
        return row.leaked;
    }
    let ours = matches!(row.state, PodState::Evicting | PodState::Recreating)
        || recorded.announced.contains(&row.uid);
    let by_partition = slot.open && matches!(workload.strategy, Strategy::RollingUpdate { .. });
    if row.revision == workload.update_revision {
        return row.leaked;
    }
    !ours && !by_partition
}

/// Whether a Pod has been Ready for the set's minReadySeconds by our clock.
pub fn is_available(pod: &Pod, workload: &Workload, now: Timestamp) -> bool {
    pod.deletion.is_none()
        && pod.phase == PodPhase::Running
        && pod.ready_since.is_some_and(|since| now.duration_since(since) >= workload.min_ready)
}
