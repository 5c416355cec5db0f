//! One scenario of the registry, and what it needs of the cluster and the operator.

use futures::FutureExt;
use futures::future::LocalBoxFuture;

use crate::env::{Env, Outcome};

/// All themes, whichever resource they are of; no two have one name.
mod themes {
    pub(super) use crate::rollout::*;
    pub(super) use crate::statefulset_rollout::*;
}

/// One scenario.
#[derive(Clone, Copy)]
pub struct Scenario {
    /// What it is about; the name of its file.
    pub theme: &'static str,
    /// The claim.
    pub name: &'static str,
    /// Runs it; the namespace of `Env` must be empty.
    pub run: fn(Env) -> LocalBoxFuture<'static, Outcome>,
}

impl Scenario {
    /// Without and with the admission webhook, as the embedded cluster runs it: what a webhook
    /// rejects must be reported without one too.
    pub fn webhook_modes(&self) -> &'static [bool] {
        match self.theme {
            "admission" | "protection" | "abort" | "causes" | "min_ready" | "kruise_versions" => {
                &[true]
            }
            "min_ready_floor" | "failing" | "own_settings" | "containers" => &[true],
            "applies" | "blue_green" | "canary" | "synced" => &[true],
            "kstatus" | "update_rules" => &[false, true],
            "bad_input" | "claim" | "published" | "release" | "steps" | "users" | "changes"
            | "scaled" | "surplus" | "standstill" | "shapes" | "health" | "metadata"
            | "mishaps" | "kruise" | "restore" | "scaled_down" => &[false, true],
            _ => &[false],
        }
    }

    /// Whether it goes over kinds of workloads that a cluster has from Kruise.
    pub fn needs_kruise(&self) -> bool {
        matches!(
            self.theme,
            "scaled"
                | "surplus"
                | "blue_green"
                | "failing"
                | "own_settings"
                | "abort"
                | "applies"
                | "causes"
                | "restore"
                | "scaled_down"
                | "containers"
                | "kstatus"
                | "standstill"
                | "shapes"
                | "health"
                | "metadata"
                | "mishaps"
                | "release"
                | "steps"
                | "users"
                | "kruise_versions"
                | "changes"
                | "kruise"
        )
    }

    /// Whether the operator must be connected to the fake services, or must not be. `None` if either works.
    pub fn needs_services(&self) -> Option<bool> {
        match self.theme {
            "consul" | "callback" | "slack" => Some(true),
            "discovery" if self.name.contains("_without_") => Some(false),
            _ => None,
        }
    }

    /// Whether the operator needs the gate `MinReadySecondsStrategy`. All other scenarios need it off.
    pub fn needs_min_ready_gate(&self) -> bool {
        matches!(self.theme, "min_ready" | "min_ready_floor")
    }

    /// Whether the cluster must call the admission webhook for the claim to hold.
    pub fn needs_admission(&self) -> bool {
        !self.webhook_modes().contains(&false)
    }
}

macro_rules! list {
    ($($theme:ident { $($name:ident,)* })*) => {
        /// All scenarios, theme by theme.
        pub fn all() -> Vec<Scenario> {
            vec![$($(Scenario {
                theme: stringify!($theme),
                name: stringify!($name),
                run: |env| themes::$theme::$name(env).boxed_local(),
            },)*)*]
        }
    };
}

crate::with_scenarios!(list);
