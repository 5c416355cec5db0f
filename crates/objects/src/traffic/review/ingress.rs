//! Whether the Ingress's controller would follow the canary Ingress.

use engine::reason::Reason;
use engine::traffic::IngressClass;
use resources::rollout::traffic::{dropped, names_class};

use super::{Review, Surroundings, controller};
use crate::traffic::{Part, Router};

impl Review {
    pub(in crate::traffic) fn ingress(&mut self, router: &Router<'_>, around: &Surroundings<'_>) {
        let Some(target) = &router.targets.ingress else { return };
        let Some(mut class) = target.class().filter(|_| !router.has_ingress_script()) else {
            self.unverified = true;
            return;
        };
        if let Some(ingress) = router.get(Part::Ingress) {
            match controller::reader(ingress, class, around.classes.as_deref()) {
                // Its limits hold under the default class too.
                Ok(IngressClass::Higress) => class = IngressClass::Higress,
                Ok(_) => {}
                Err(doubt) => {
                    self.unverified = true;
                    match doubt.refusal(target).filter(|_| {
                        !router.owner.rollout().is_none_or(|it| names_class(it, &target.name))
                    }) {
                        Some(refusal) => self.refusals.push(refusal),
                        None => self.warn(Reason::UnknownIngressController, doubt.warning(target)),
                    }
                }
            }
        }
        let Some(strategy) = router.owner.rollout().map(|it| &it.spec.strategy) else { return };
        if let Ok(settings) = strategy.settings() {
            let found = dropped(&settings, strategy.path(), class, around.step);
            self.refusals.extend(found.iter().map(|it| format!("{}: {}", it.path, it.message)));
        }
    }
}
