//! The requests that `cluster` sends and how it reads the responses, against a fake server on a paused clock.

#![allow(clippy::unwrap_used, reason = "a test that panics has failed")]

mod statefulset_rollout_actions;
mod caches;
mod optional_kinds;
mod evictions;
mod leader_election;
mod embedded;
mod fake_server;
mod fake_cluster;
mod batch_release;
mod rollout;
mod rollout_checks;
mod events;
mod placement;
mod traffic;
mod watch;
mod status;

/// The kind of error that ended an action.
fn failure_of(report: &cluster::ActReport) -> Option<&'static str> {
    report.failed.as_ref().map(cluster::Error::name)
}
