//! A name in a status, which a newer operator may have written.

use std::fmt;

use engine::Named;
use serde::{Serialize, Serializer};

/// A phase, state, reason or condition type. It prints and serializes as the status has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reported<T> {
    Known(T),
    /// A name that this version does not know.
    Unknown(String),
}

impl<T: Named> Reported<T> {
    /// `None` for an empty name.
    pub fn read(name: &str) -> Option<Self> {
        let read = || T::of(name).map_or_else(|| Self::Unknown(name.to_owned()), Self::Known);
        (!name.is_empty()).then(read)
    }

    pub fn known(&self) -> Option<T> {
        match self {
            Self::Known(value) => Some(*value),
            Self::Unknown(_) => None,
        }
    }

    pub fn name(&self) -> &str {
        match self {
            Self::Known(value) => value.name(),
            Self::Unknown(name) => name,
        }
    }
}

impl<T: Named> PartialEq<T> for Reported<T> {
    fn eq(&self, other: &T) -> bool {
        self.known() == Some(*other)
    }
}

impl<T: Named> fmt::Display for Reported<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl<T: Named> Serialize for Reported<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}
