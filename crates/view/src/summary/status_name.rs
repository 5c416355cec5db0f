//! A name from the status of any resource.

use std::fmt;

use engine::Named;
use resources::progress::Reported;
use serde::Serialize;

use crate::blocked::name_of;

/// A phase or a step's state as the status has it; empty if it has none. It compares with the resource's enum.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct StatusName(String);

impl StatusName {
    pub(super) fn of<T: Named>(name: Option<&Reported<T>>) -> Self {
        Self(name_of(name).to_owned())
    }

    pub fn known<T: Named>(&self) -> Option<T> {
        T::of(&self.0)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<T: Named> PartialEq<T> for StatusName {
    fn eq(&self, other: &T) -> bool {
        self.0 == other.name()
    }
}

impl fmt::Display for StatusName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}
