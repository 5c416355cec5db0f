//! The systems outside the cluster that a controller talks to, each through a background task.

use consul::Consul;
use sources::Sources;

use crate::callback::{self, Callbacks};
use crate::notifications::{self, Receiver};
use crate::slack::{self, SlackSettings};
use crate::{Controller, ControllerSettings, discovery, looks, runs, scripts};

/// The configured integrations. A rollout that asks for a missing one gets the condition `NotGated`.
#[derive(Clone, Default)]
pub struct Integrations {
    /// Gates rollouts on service health.
    pub consul: Option<Consul>,
    /// Where checks get their data. A check without a source holds its step.
    pub checks: Sources,
    /// Reports the result of each rollout.
    pub callbacks: Option<Callbacks>,
    /// Posts a message for each rollout.
    pub slack: Option<SlackSettings>,
    /// Gets the same events of all rollouts, as JSON.
    pub notifications: Option<Receiver>,
}

impl Integrations {
    /// Tells the engine which integrations exist. The controller and the webhook both need this.
    pub(crate) fn enable(&self, settings: &mut ControllerSettings) {
        settings.engine.discovery_max_age = self.consul.as_ref().map(|_| discovery::MAX_AGE);
        settings.engine.callback_configured = self.callbacks.is_some();
        settings.engine.channel_configured = self.slack.is_some();
    }

    /// Adds their tasks to `controller`.
    pub(crate) fn spawn(self, controller: &mut Controller) {
        if let Some(consul) = self.consul {
            controller.spawn(|context, inbox| discovery::run(consul, context, inbox));
        }
        controller.spawn(|context, inbox| runs::run(self.checks.clone(), context, inbox));
        controller.spawn(|context, inbox| looks::run(self.checks, context, inbox));
        controller.spawn(scripts::run);
        if let Some(settings) = self.slack {
            controller.spawn(|context, inbox| slack::run(settings, context, inbox));
        }
        if let Some(receiver) = self.notifications {
            controller.spawn(|context, inbox| notifications::run(receiver, context, inbox));
        }
        if let Some(callbacks) = self.callbacks {
            controller.spawn(|context, inbox| callback::run(callbacks, context, inbox));
        }
    }
}
