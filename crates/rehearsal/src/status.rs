//! What the rollout's status says, in the same terms for both resources. `sluice status` reads it with
//! the same functions.

use engine::front::rollout;
use engine::reason::Reason;
use jiff::{SignedDuration, Timestamp};
use resources::progress::RolloutProgress;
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
pub(crate) struct ObservedStatus {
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
    pub(crate) routing: Vec<String>,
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

    /// What the state alone says.
    fn of(all: &Summary) -> Option<Self> {
        match &all.state {
            RolloutState::TimedPause(step, _) => {
                Some(Self::pause(format!("pauses after step {step}")))
            }
            RolloutState::Paused(_) => Some(Self::pause("is paused".to_owned())),
            RolloutState::Blocked(blocked) => Some(blocked.into()),
            RolloutState::Updating(_) => Some(Self {
                kind: WaitKind::Turn,
                reason: Reason::WaitingForTurn.name().to_owned(),
                message: format!("waits while it is the turn of {}", all.turn_of_another()?),
            }),
            state => state.has_failed().then(|| Self {
                kind: WaitKind::Block,
                reason: all.reason.map_or("", Reason::name).to_owned(),
                message: all.message.clone(),
            }),
        }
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

impl ObservedStatus {
    /// What both resources have.
    fn of(all: &Summary, verdict: WaitState, deadline: SignedDuration) -> Self {
        Self {
            verdict,
            is_seen: all.state != RolloutState::Unseen,
            is_idle: false,
            step: None,
            percent: None,
            domain: all.domain.clone(),
            updated: all.updated_replicas,
            stranded: all.stranded.as_ref().map(|it| it.message.clone()),
            traffic: Traffic::default(),
            routing: all.routing.clone(),
            hold: None,
            timer: if let RolloutState::TimedPause(_, until) = all.state { until } else { None },
            rollback: all.rollback.clone(),
            is_rolled_back: false,
            deadline,
            interval: SignedDuration::ZERO,
        }
    }

    pub(crate) fn of_statefulset_rollout(raw: &Value) -> Result<Self, VerbError> {
        let rollout: StatefulsetRollout = decoded(raw, "statefulsetrollout")?;
        let all = Summary::of_statefulset_rollout(&rollout);
        let verdict = wait::check_goals(&rollout, &[Goal::Done]);
        let has_failed = matches!(verdict, WaitState::Failed(_));
        let rollback = all.rollback.clone().filter(|_| has_failed);
        let stopped = Hold::of(&all).filter(|_| rollback.is_none() && all.current);
        let is_at_rest = matches!(all.state, RolloutState::Healthy | RolloutState::Rejected);
        let seconds = |field: &str, default| {
            SignedDuration::from_secs(raw["spec"][field].as_i64().unwrap_or(default))
        };
        Ok(Self {
            is_idle: !all.is_partial
                && (is_at_rest || all.updated_replicas >= i64::from(all.replicas)),
            step: Some(all.progress()),
            percent: all.percent.try_into().ok(),
            hold: all.blocked.as_ref().map(Hold::from).filter(|_| !has_failed).or(stopped),
            rollback,
            is_rolled_back: has_failed && all.state == RolloutState::RolledBack,
            interval: seconds("minPodEvictionIntervalSeconds", 0),
            ..Self::of(&all, verdict, seconds("progressDeadlineSeconds", DEADLINE_SECONDS))
        })
    }

    pub(crate) fn of_rollout(raw: &Value, workload: Option<&Value>) -> Result<Self, VerbError> {
        let rollout: Rollout = decoded(raw, "rollout")?;
        let all = Summary::of_rollout(&rollout, workload, None);
        let check = |goal| {
            wait::rollout::check_goals(&rollout, workload, &all, &[goal], Unready::Tolerated)
        };
        let hold = match (&all.blocked, &all.state) {
            (Some(blocked), _) => Some(blocked.into()),
            // As a pipeline does, people approve a step only when it has its Pods.
            (_, RolloutState::Approval(step)) => {
                check(Goal::Paused).is_reached().then(|| Hold::approval(&format!("step {step}")))
            }
            _ => Hold::of(&all),
        };
        let step =
            all.current_step().filter(|_| all.is_in_step() && all.state != RolloutState::Beginning);
        let deadline = cluster::observe::batch_release::progress_deadline(Some(&rollout), workload);
        Ok(Self {
            is_idle: all.phase != rollout::Phase::Progressing && all.state != RolloutState::Held,
            step: step
                .map(|it| format!("step {} of {} ({})", it.step, all.plan.len(), it.replicas)),
            traffic: Traffic::of(&rollout, &RolloutProgress::of(&rollout)),
            hold,
            ..Self::of(&all, check(Goal::Done), deadline)
        })
    }
}
