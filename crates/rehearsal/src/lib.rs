//! The whole operator on the embedded cluster, on a virtual clock.

pub mod harness;
