//! Builds the loop and the webhook of one operator, for the real process and for a rehearsal alike.

use cluster::{Clock, Leadership};
use kube::Client;
use resources::rollout::ValidationOptions;
use tokio::sync::watch;

use crate::admission::Webhook;
use crate::{Context, Controller, ControllerSettings, Integrations, Metrics, Triggers};

/// What the loop and the webhook share.
pub struct Wiring {
    /// The time source.
    pub clock: Clock,
    /// The Prometheus metrics.
    pub metrics: Metrics,
    /// The caches and the reconciles that they request.
    pub triggers: Triggers,
    settings: ControllerSettings,
    rules: ValidationOptions,
    integrations: Integrations,
}

impl Wiring {
    /// Starts with empty caches, and tells the engine which integrations exist.
    pub fn new(
        clock: Clock,
        mut settings: ControllerSettings,
        rules: ValidationOptions,
        integrations: Integrations,
    ) -> Self {
        integrations.enable(&mut settings);
        let (metrics, triggers) = (Metrics::default(), Triggers::new());
        Self { clock, metrics, triggers, settings, rules, integrations }
    }

    /// The webhook service, which answers from the loop's caches.
    pub fn webhook(&self) -> Webhook {
        Webhook {
            triggers: self.triggers.clone(),
            clock: self.clock.clone(),
            settings: self.settings.engine,
            rules: self.rules,
            gates: self.settings.gates,
            metrics: self.metrics.clone(),
        }
    }

    /// The loop of the replica `identity`, with the tasks of the integrations.
    pub fn controller(
        &self,
        client: Client,
        leadership: watch::Receiver<Leadership>,
        identity: String,
        seed: u64,
    ) -> Controller {
        let mut controller = Controller::new(Context {
            client,
            clock: self.clock.clone(),
            settings: ControllerSettings { identity, seed, ..self.settings.clone() },
            leadership,
            metrics: self.metrics.clone(),
            triggers: self.triggers.clone(),
        });
        self.integrations.clone().spawn(&mut controller);
        controller
    }
}
