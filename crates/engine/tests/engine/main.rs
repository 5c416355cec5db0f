//! The engine's decisions, as tables of single reconciles and as walks over a small cluster.

mod admit;
mod analysis;
mod batch_release;
mod kubernetes;
mod looks;
mod replica_sets;
mod rollout;
mod statefulset_rollout;
