//! Holds a Rollout whose `trafficRoutings` an older CRD could not record.

use std::time::Duration;

use cluster::Error;
use cluster::act::probe::keeps_entries;
use cluster::observe::rollout::Observed;
use engine::reason::Reason;
use engine::traffic::{Targets, TrafficProblem};
use jiff::Timestamp;
use resources::rollout::traffic::needs_new_fields;

use super::Scope;
use crate::backoff::{after, retry_after};

/// How often an outdated CRD is tried again. No event tells of its upgrade.
const RECHECK: Duration = Duration::from_secs(15);
/// The wait after a request that failed.
const RETRY: Duration = Duration::from_secs(1);

const OUTDATED: &str = "the installed CRD rollouts.rollouts.kruise.io is too old to record these \
                        trafficRoutings in status.traffic; upgrade the chart, or apply the output of \
                        `sluice crds`";

/// What the API server has said about a Rollout's entries.
#[derive(Debug, Default)]
pub(crate) struct DefinitionCheck {
    entries: Vec<Targets>,
    is_kept: Option<bool>,
    due: Option<Timestamp>,
}

impl DefinitionCheck {
    /// Adds the answer to the observation, and returns when to ask again. A routing that has begun is left to end.
    pub(super) async fn run(
        &mut self,
        scope: &Scope<'_>,
        observed: &mut Observed,
    ) -> Option<Timestamp> {
        let entries = &observed.world.rollout.traffic.as_ref()?.entries;
        if observed.world.status.traffic.is_some() || !needs_new_fields(entries) {
            return None;
        }
        if self.entries != *entries {
            *self = Self { entries: entries.clone(), is_kept: None, due: Some(scope.now()) };
        }
        if self.due.is_some_and(|due| due <= scope.now()) {
            let wait;
            (self.is_kept, wait) = match keeps_entries(scope.api_client(), observed, entries).await
            {
                Ok(true) => (Some(true), None),
                // A policy against the dry run must not stop all releases.
                Err(error @ Error::Refused { .. }) => {
                    scope.log_failure(&error, "cannot check the CRD, so it counts as current");
                    (Some(true), None)
                }
                Ok(false) => (Some(false), Some(RECHECK)),
                Err(error) => {
                    scope.log_failure(&error, "cannot check the CRD");
                    (self.is_kept, Some(RETRY.max(retry_after(&error))))
                }
            };
            self.due = wait.map(|wait| after(scope.now(), wait));
        }
        match (&mut observed.world.network, self.is_kept) {
            (Some(network), Some(false)) => {
                let message = OUTDATED.to_owned();
                network.problem = Some(TrafficProblem { reason: Reason::CannotRoute, message });
            }
            (Some(network), None) => network.looking_up = true,
            _ => {}
        }
        self.due
    }
}
