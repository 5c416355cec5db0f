//! Puts the state into words.

pub(super) mod blocked;
pub(super) mod notice;
pub(super) mod kstatus;
pub(super) mod details;
