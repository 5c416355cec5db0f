//! The whole operator in virtual time: seeds of each simulation, and its background work.

mod background;
mod nodes;
mod order;
mod rollout;
mod runs;
mod statefulset_rollout;
mod syncers;
mod traffic;
