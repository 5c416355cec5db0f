//! The requests and responses of `/v1`. A field without a value is left out, never null.

mod access;
mod check;
mod error;
mod event;
mod freeze;
mod launch;
mod moment;
mod overview;
mod pod_report;
mod pods;
mod query;
mod reason;
mod release;
mod repeat;
mod retire;
mod rollout;
mod rollout_detail;
mod verb;

pub use access::*;
pub use check::*;
pub use error::*;
pub use event::*;
pub use freeze::*;
pub use launch::*;
pub use moment::*;
pub use overview::*;
pub use pod_report::*;
pub use pods::*;
pub use query::*;
pub use reason::*;
pub use release::*;
pub use repeat::*;
pub use retire::*;
pub use rollout::*;
pub use rollout_detail::*;
pub use verb::*;
