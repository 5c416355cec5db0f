//! The conditions of a status.

use engine::Named;
use engine::reason::Reason;
use jiff::Timestamp;

use super::Reported;
use crate::rollout::RolloutCondition;
use crate::statefulset_rollout::StatusCondition;

/// One condition. `K` is the resource's enum of condition types.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition<K> {
    pub kind: Reported<K>,
    /// `None` for `Unknown`.
    pub status: Option<bool>,
    pub reason: Option<Reported<Reason>>,
    pub message: String,
    /// When `status` last changed.
    pub since: Option<Timestamp>,
}

impl<K: Named> Condition<K> {
    /// The reason, if there is one that this version knows.
    pub fn known_reason(&self) -> Option<Reason> {
        self.reason.as_ref()?.known()
    }

    /// `None` if it has no type.
    fn read(
        kind: &str,
        status: &str,
        reason: &str,
        message: &str,
        since: Option<Timestamp>,
    ) -> Option<Self> {
        Some(Self {
            kind: Reported::read(kind)?,
            status: match status {
                "True" => Some(true),
                "False" => Some(false),
                _ => None,
            },
            reason: Reported::read(reason),
            message: message.to_owned(),
            since,
        })
    }
}

/// All conditions of a status, in its order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conditions<K>(Vec<Condition<K>>);

impl<K: Named> Conditions<K> {
    /// The condition of this type, whatever its status.
    pub fn get(&self, kind: K) -> Option<&Condition<K>> {
        self.iter().find(|it| it.kind == kind)
    }

    /// The condition of this type, if it is `True`.
    pub fn if_true(&self, kind: K) -> Option<&Condition<K>> {
        self.get(kind).filter(|it| it.status == Some(true))
    }

    /// The condition of this type, if it is `False`.
    pub fn if_false(&self, kind: K) -> Option<&Condition<K>> {
        self.get(kind).filter(|it| it.status == Some(false))
    }

    pub fn iter(&self) -> impl Iterator<Item = &Condition<K>> {
        self.0.iter()
    }
}

impl<K> Default for Conditions<K> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<K: Named> From<&[RolloutCondition]> for Conditions<K> {
    fn from(all: &[RolloutCondition]) -> Self {
        let read = |it: &RolloutCondition| {
            Condition::read(&it.type_, &it.status, &it.reason, &it.message, it.last_transition_time)
        };
        Self(all.iter().filter_map(read).collect())
    }
}

impl<K: Named> From<&[StatusCondition]> for Conditions<K> {
    fn from(all: &[StatusCondition]) -> Self {
        let read = |it: &StatusCondition| {
            Condition::read(&it.type_, &it.status, &it.reason, &it.message, it.last_transition_time)
        };
        Self(all.iter().filter_map(read).collect())
    }
}
