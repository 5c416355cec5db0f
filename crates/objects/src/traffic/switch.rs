//! Routes without a route: at a share of 100%, the stable Service itself selects the new Pods.

use engine::traffic::{CanaryPods, Routing, Split};
use serde_json::{Value, json};

use super::{Part, Router, service};
use crate::workload::unmark;

/// Annotation with the pin that a switched Service goes back to; empty if there is none. Without it, a Rollout that
/// has lost its status would take the new revision for the stable one.
const SWITCHED_FROM: &str = "sluice.dev/switched-from";

impl Router<'_> {
    /// The stable Service as `routing` has it. It does not depend on the canary Service, whose loss must not move
    /// live requests.
    pub(super) fn stable_service(&self, routing: &Routing) -> Option<Value> {
        let (stable, pin) = (self.get(Part::Service)?, routing.pin.as_deref());
        let switches = routing.split.is_some_and(|it| it.percent() == 100) && self.can_switch();
        let (revision, from) = match routing.canary.as_ref().filter(|_| switches) {
            Some(CanaryPods::Revision(new)) => (Some(new.as_str()), Some(pin.unwrap_or_default())),
            Some(CanaryPods::All) => (None, None),
            None => (pin, None),
        };
        let mut wanted = service::pinned(stable, self.label(), revision);
        match from {
            Some(pin) => wanted["metadata"]["annotations"][SWITCHED_FROM] = json!(pin),
            None => unmark(&mut wanted, "annotations", SWITCHED_FROM),
        }
        Some(wanted)
    }

    /// What the stable Service says, if it is switched.
    pub(super) fn switched(&self) -> Option<Routing> {
        let stable = self.get(Part::Service)?;
        let from = stable["metadata"]["annotations"][SWITCHED_FROM].as_str()?;
        let selected = service::pin(stable).filter(|it| it != from)?;
        Some(Routing {
            pin: (!from.is_empty()).then(|| from.to_owned()),
            canary: Some(CanaryPods::Revision(selected)),
            split: Some(Split::share(100)),
        })
    }

    /// Why the stable Service cannot switch as `steps` ask.
    pub(super) fn switch_obstacle(&self, steps: &[Option<Split>]) -> Option<(Part, String)> {
        let switches =
            !self.targets.has_routes() && steps.iter().flatten().any(|it| it.percent() == 100);
        let why = "selects by a label that patchPodTemplateMetadata changes, so it cannot switch to the new \
                   Pods; patch another label, or add a route";
        (switches && !self.can_switch()).then(|| (Part::Service, why.to_owned()))
    }

    fn can_switch(&self) -> bool {
        !self.targets.has_routes()
            && self.selector().is_some_and(|it| Some(it) == self.canary_selector())
    }
}
