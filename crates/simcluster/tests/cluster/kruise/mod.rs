//! Kruise's workloads do what was recorded of the original.

mod clone_sets;
mod daemon_set_walks;
mod daemon_sets;
mod definitions;
mod cloned;
mod replay;
mod stateful_set_walks;
mod stateful_sets;
mod walks;
