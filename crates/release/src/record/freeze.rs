//! A freeze, and what a target remembers of freezes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::model::{FreezeLift, FreezeState, Moment, passes};

/// Only `lifted` ever changes.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Freeze {
    pub id: String,
    pub stage: String,
    /// Empty for all.
    pub services: Vec<String>,
    pub reason: String,
    pub start: Moment,
    pub end: Moment,
    pub created: Moment,
    pub created_by: String,
    pub lifted: Option<FreezeLift>,
}

impl Freeze {
    pub fn covers(&self, service: &str, stage: &str) -> bool {
        self.stage == stage && passes(&self.services, service)
    }

    pub fn state(&self, now: Moment) -> FreezeState {
        match self.lifted {
            Some(_) => FreezeState::Lifted,
            None if now >= self.end => FreezeState::Ended,
            None if self.has_begun(now) => FreezeState::Active,
            None => FreezeState::Scheduled,
        }
    }

    pub fn is_active(&self, now: Moment) -> bool {
        self.state(now) == FreezeState::Active
    }

    pub fn is_over(&self, now: Moment) -> bool {
        matches!(self.state(now), FreezeState::Ended | FreezeState::Lifted)
    }

    /// One that started with its creation asks no clock, because the replicas' clocks differ.
    pub(crate) fn has_begun(&self, now: Moment) -> bool {
        self.start <= self.created || self.start <= self.lifted.as_ref().map_or(now, |it| it.at)
    }
}

/// How a target stands to the freezes of its release.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FreezeStanding {
    /// For each freeze's id, the phase up to which a person has let the target go on.
    pub cleared: BTreeMap<String, u8>,
    /// The target is paused because a freeze began before its cluster had taken the write.
    pub paused: bool,
    /// For a launch that was held: the last release that wrote to the cluster.
    pub follows: Option<String>,
}

impl FreezeStanding {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
