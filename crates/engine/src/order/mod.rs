//! What a rollout's annotations ask for: a limit on the Pods that are down, one domain at a time, and the
//! leaders last.
//!
//! A domain is a value of the label that `sluice.dev/update-by` names, such as a zone. A leader is a Pod that
//! `sluice.dev/update-last` selects. Neither holds a crashing Pod of an abandoned revision, so that no rule traps a
//! rollback.
//!
//! `domains` says which domain each Pod counts for, `sequence` sorts the Pods, `turn` says how many of the
//! first may go now, and `record` keeps what a restart needs. The limit is part of [`crate::budget`].
//!
//! The status records where each ordinal was last ready. A Pod that is down and has no known domain holds every
//! domain.

mod domains;
mod record;
mod sequence;
mod turn;

pub(crate) use sequence::Sequence;
