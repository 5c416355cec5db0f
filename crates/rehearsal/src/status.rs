//! What the rollout's status says, in the same terms for both resources. `sluice status` reads it with
//! the same functions.

use engine::front::{rollout, statefulset_rollout};
use engine::reason::Reason;
use jiff::{SignedDuration, Timestamp};
use resources::group::GroupStatus;
use resources::progress::{RolloutProgress, StatefulsetRolloutProgress};
use resources::rollout::Rollout;
use resources::statefulset_rollout::StatefulsetRollout;
use serde_json::Value;
use verbs::VerbError;
use verbs::read::decoded;
use view::Summary;
use view::blocked::{Blocked, name_of};
use view::state::RolloutState;
use view::wait::rollout::Unready;
use view::wait::{self, Goal, WaitState};

use crate::report::WaitKind;
use crate::traffic::Traffic;

/// The default of a StatefulsetRollout's `progressDeadlineSeconds`.
const DEADLINE_SECONDS: i64 = 600;

#[derive(Clone)]
pub(crate) struct Status {
    /// Whether it is done.
    pub(crate) verdict: WaitState,
    /// Whether the operator has reconciled it at all.
    pub(crate) is_seen: bool,
    /// Whether there is nothing to release.
    pub(crate) is_idle: bool,
    /// `step 2 of 3 (50%)`, or `25%`.
    pub(crate) step: Option<String>,
    /// A StatefulsetRollout's `percent`.
    pub(crate) percent: Option<u8>,
    pub(crate) domain: Option<String>,
    pub(crate) updated: i64,
    /// The Pods that are down because of Nodes, in words.
    pub(crate) stranded: Option<String>,
    pub(crate) traffic: Traffic,
    pub(crate) hold: Option<Hold>,
    /// When a timed pause ends.
    pub(crate) timer: Option<Timestamp>,
    /// Why it goes back, if it does.
    pub(crate) rollback: Option<String>,
    /// Whether a StatefulsetRollout has ended at its stable revision.
    pub(crate) is_rolled_back: bool,
    /// Its `progressDeadlineSeconds`.
    pub(crate) deadline: SignedDuration,
    /// Its `minPodEvictionIntervalSeconds`.
    pub(crate) interval: SignedDuration,
}

/// What keeps it from moving.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hold {
    pub(crate) kind: WaitKind,
    pub(crate) reason: String,
    pub(crate) message: String,
}

impl Hold {
    pub(crate) fn approval(of: &str) -> Self {
        let (reason, message) = ("Approval".to_owned(), format!("waits for an approval of {of}"));
        Self { kind: WaitKind::Approval, reason, message }
    }

    /// `None` unless it is another member's turn.
    fn turn(group: Option<&GroupStatus>, own: &str) -> Option<Self> {
        let message = format!("waits while it is the turn of {}", group?.turn_of_another(own)?);
        Some(Self {
            kind: WaitKind::Turn,
            reason: Reason::WaitingForTurn.name().to_owned(),
            message,
        })
    }

    fn pause(message: String) -> Self {
        Self { kind: WaitKind::Pause, reason: "Pause".to_owned(), message }
    }
}

impl From<&Blocked> for Hold {
    fn from(blocked: &Blocked) -> Self {
        let is_pace =
            blocked.known_reason().is_some_and(|it| it.is_transient() && !it.stops_deadline());
        Self {
            kind: if is_pace { WaitKind::Pace } else { WaitKind::Block },
            reason: name_of(blocked.reason.as_ref()).to_owned(),
            message: blocked.message.clone(),
        }
    }
}

impl Status {
    pub(crate) fn of_percent(raw: &Value) -> Result<Self, VerbError> {
        use statefulset_rollout::{ConditionKind, Phase};
        let rollout: StatefulsetRollout = decoded(raw, "statefulsetrollout")?;
        let (all, status) =
            (PercentSummary::of(&rollout), StatefulsetRolloutProgress::of(&rollout));
        let verdict = wait::check_goals(&rollout, &[Goal::Done]);
        let has_failed = matches!(verdict, WaitState::Failed(_));
        let rollback = status.conditions.get(ConditionKind::RolledBack).filter(|_| has_failed);
        let stopped = match status.known_phase() {
            _ if rollback.is_some() || !all.current => None,
            Some(Phase::Paused) if rollout.spec.pause_requested() => {
                Some(Hold::pause("is paused".to_owned()))
            }
            Some(Phase::Failed | Phase::Paused) => Some(Hold {
                kind: WaitKind::Block,
                reason: status.reason().map_or("", Reason::name).to_owned(),
                message: status.message.clone(),
            }),
            Some(Phase::InProgress) => Hold::turn(status.group.as_ref(), &all.name),
            _ => None,
        };
        let seconds = |field: &str, default| {
            SignedDuration::from_secs(raw["spec"][field].as_i64().unwrap_or(default))
        };
        Ok(Self {
            updated: all.updated_replicas,
            stranded: status.stranded().map(|it| it.message),
            is_seen: status.phase.is_some(),
            is_idle: !all.is_partial
                && (all.updated_replicas >= all.replicas || all.phase == Phase::Done),
            step: Some(format!("{}%", all.percent)),
            percent: all.percent.try_into().ok(),
            traffic: Traffic::default(),
            hold: all.blocked.as_ref().map(Hold::from).filter(|_| !has_failed).or(stopped),
            timer: None,
            rollback: rollback.map(|it| it.message.clone()),
            is_rolled_back: has_failed && status.reason() == Some(Reason::RolledBack),
            deadline: seconds("progressDeadlineSeconds", DEADLINE_SECONDS),
            interval: seconds("minPodEvictionIntervalSeconds", 0),
            domain: all.domain,
            verdict,
        })
    }

    pub(crate) fn of_steps(raw: &Value, workload: Option<&Value>) -> Result<Self, VerbError> {
        let rollout: Rollout = decoded(raw, "rollout")?;
        let (all, status) =
            (StepsSummary::of(&rollout, workload, None), RolloutProgress::of(&rollout));
        let check = |goal| {
            wait::rollout::check_goals(&rollout, workload, &all, &[goal], Unready::Tolerated)
        };
        let hold = match (&all.blocked, &all.state) {
            (Some(blocked), _) => Some(blocked.into()),
            // As a pipeline does, people approve a step only when it has its Pods.
            (_, RolloutState::Approval(step)) => {
                matches!(check(Goal::Paused), WaitState::Reached(_))
                    .then(|| Hold::approval(&format!("step {step}")))
            }
            (_, RolloutState::TimedPause(step, _)) => {
                Some(Hold::pause(format!("pauses after step {step}")))
            }
            (_, RolloutState::Paused(_)) => Some(Hold::pause("is paused".to_owned())),
            (_, RolloutState::Updating(_)) => Hold::turn(status.group.as_ref(), &all.name),
            _ => None,
        };
        let size = usize::try_from(all.step - 1)
            .ok()
            .and_then(|index| Some(view::plan::plan(&rollout).ok()?.steps.get(index)?.replicas));
        let in_step = all.state.is_in_progress()
            && !matches!(all.state, RolloutState::Held | RolloutState::Beginning);
        let why = status.conditions.if_true(rollout::ConditionKind::RolledBack);
        Ok(Self {
            verdict: check(Goal::Done),
            updated: all.updated_replicas,
            stranded: status.stranded().map(|it| it.message),
            is_seen: status.phase.is_some(),
            is_idle: status.known_phase() != Some(rollout::Phase::Progressing)
                && all.state != RolloutState::Held,
            step: size
                .filter(|_| in_step)
                .map(|it| format!("step {} of {} ({it})", all.step, all.steps)),
            percent: None,
            traffic: Traffic::of(&rollout, &status),
            hold,
            timer: if let RolloutState::TimedPause(_, until) = all.state { until } else { None },
            rollback: why.map(|it| it.message.clone()),
            is_rolled_back: false,
            deadline: cluster::observe::batch_release::progress_deadline(Some(&rollout), workload),
            interval: SignedDuration::ZERO,
            domain: all.domain.clone(),
        })
    }
}
