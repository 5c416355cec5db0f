//! Whose turn it is in a group, as one member tells it.

use crate::group::GroupStatus;

impl GroupStatus {
    /// The member whose turn it is, unless that is `own`.
    pub fn turn_of_another(&self, own: &str) -> Option<&str> {
        self.turn.as_deref().filter(|it| *it != own)
    }

    /// `db: it is the turn of db-a`.
    pub fn words(&self, own: &str) -> String {
        let name = &self.name;
        match self.turn.as_deref() {
            None => format!("{name}: no member has a release"),
            Some(turn) if turn == own => format!("{name}: it is this rollout's turn"),
            Some(turn) => format!("{name}: it is the turn of {turn}"),
        }
    }
}
