//! The embedded cluster against a real control plane, recorded and live.

mod kubectl;
mod live;
mod recorded;
mod replay;
mod sequences;
mod workloads;
