//! Plays a whole rollout before it happens: the operator's own loop and webhook on the embedded
//! cluster, on a virtual clock.
//!
//! A [`Rehearsal`] is made from manifests, from a copy of a live rollout, or from both. Each run
//! builds a `stage`, applies the `change`, and lets `play` act as the people around the rollout while
//! `record` follows the Pods. The result is a [`Report`]. Only `snapshot` talks to a real cluster, and
//! it only reads.
//!
//! The [`harness`] also carries the simulation's tests.
//!
//! | modules | job |
//! | --- | --- |
//! | `input`, `snapshot` | Sort the files and copy a live rollout, before the virtual clock starts. |
//! | `stage`, `install`, `kinds`, `nodes` | Restore that copy, or install an earlier version of the files. |
//! | `pods` | Tells the kubelets how each Pod will start. |
//! | `change`, `play` | Apply the change, approve through `verbs`, and cause the incidents. |
//! | `group`, `peers` | Find the other members of the rollout's group, and approve their steps. |
//! | `record`, `timeline`, `report` | Count the Pods at every change in the store's log, and report. |
//!
//! `controller::Wiring` builds the loop and the webhook, as it does for the operator. Each run has a
//! thread with a paused clock, and no socket. Only a rehearsal sets the embedded cluster's `Thrift`:
//! controllers rest between looks, and a Pod's replacement takes four writes instead of nine.
//!
//! `sluice plan` and the release server's estimate are arithmetic. Tests in
//! `crates/cli/src/command/rehearse` hold both against rehearsals.

pub mod harness;
mod error;
mod options;
mod files;
mod embedded;
mod snapshot;
mod input;
mod group;
mod kinds;
mod nodes;
mod pods;
mod record;
mod status;
mod stage;
mod install;
mod change;
mod play;
mod peers;
mod timeline;
mod traffic;
mod assumptions;
mod runs;
pub mod report;

pub use error::Error;
pub use input::Rehearsal;
pub use kinds::definition;
pub use options::{Incident, IncidentKind, MAX_PODS, Options};
pub use report::Report;
