//! Feature gates, named as in OpenKruise Rollouts.

/// The feature gates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gates {
    /// `AdvancedDeployment`: release Deployments in batches. When off, their changes are not held.
    pub advanced_deployment: bool,
    /// `MinReadySecondsStrategy`: hold Deployments through `minReadySeconds` instead of pausing
    /// them. A release in progress keeps its strategy.
    pub min_ready_seconds_strategy: bool,
    /// `KeepWorkloadPausedOnRolloutDeletion`: keep a workload held if its Rollout is deleted during
    /// a release.
    pub keep_workload_paused_on_rollout_deletion: bool,
    /// `RolloutHistory`: record each release in a RolloutHistory.
    pub rollout_history: bool,
}

impl Default for Gates {
    /// The values in the manifests of OpenKruise Rollouts.
    fn default() -> Self {
        Self {
            advanced_deployment: true,
            min_ready_seconds_strategy: false,
            keep_workload_paused_on_rollout_deletion: false,
            rollout_history: false,
        }
    }
}
