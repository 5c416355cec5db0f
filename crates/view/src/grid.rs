//! Pods as a grid, one cell each, so that a thousand fit on a screen.

use engine::world::PodState;
use jiff::Timestamp;
use resources::progress::PodProgress;

use crate::pod::PodHealth;

/// The colour of a Pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Colour {
    Old,
    New,
    Moving,
    Broken,
    Leaked,
}

/// One Pod of a grid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GridCell {
    pub colour: Colour,
    pub node: Option<String>,
    /// What is the matter with a Pod that is moving, broken or leaked.
    pub message: Option<String>,
    pub since: Option<Timestamp>,
}

impl Colour {
    /// The colour of a Pod that is ready.
    pub fn of_ready(is_new: bool, is_leaked: bool) -> Self {
        match (is_leaked, is_new) {
            (true, _) => Self::Leaked,
            (false, true) => Self::New,
            (false, false) => Self::Old,
        }
    }

    /// The colour of a Pod that would have this one if it were ready. `is_overdue` says that it has had
    /// enough time.
    pub fn with_health(self, health: &PodHealth, is_overdue: bool) -> Self {
        match health {
            _ if is_overdue => Self::Broken,
            PodHealth::Ready => self,
            _ if health.is_coming_up() || *health == PodHealth::Terminating => Self::Moving,
            _ => Self::Broken,
        }
    }

    /// From a StatefulsetRollout's status, for those who do not watch its Pods.
    pub fn of_reported(pod: &PodProgress) -> Self {
        use PodState::*;
        match pod.known_state() {
            Some(Broken | OldUnready) => Self::Broken,
            _ if pod.leaked => Self::Leaked,
            Some(Updated) => Self::New,
            Some(Old) => Self::Old,
            Some(Evicting | Terminating | Recreating | Missing | Starting) | None => Self::Moving,
        }
    }
}

impl From<Colour> for GridCell {
    fn from(colour: Colour) -> Self {
        Self { colour, node: None, message: None, since: None }
    }
}
