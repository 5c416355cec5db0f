//! Routes by a canary Ingress beside the user's.

use engine::traffic::{Split, Targets};
use serde_json::Value;

use super::Provider;
use crate::traffic::problems::NAME_TAKEN;
use crate::traffic::review::{Review, Surroundings};
use crate::traffic::script::ingress::{ScriptedIngress, undone};
use crate::traffic::{Lookup, Part, Router, Share, generated, ingress};

pub(super) struct Ingress;

impl Provider for Ingress {
    fn objects(&self, targets: &Targets) -> Vec<Part> {
        let parts = [Part::Ingress, Part::CanaryIngress, Part::SecondCanaryIngress];
        targets.ingress.iter().flat_map(|_| parts).collect()
    }

    fn restored(&self, router: &Router<'_>, part: Part) -> Option<Value> {
        router.get(part).filter(|_| !part.is_generated()).cloned()
    }

    fn routed(&self, router: &Router<'_>, part: Part, share: &Share) -> Option<Value> {
        let (stable, target) = (router.get(Part::Ingress)?, router.targets.ingress.as_ref()?);
        let existing = router.ours(part);
        if ingress_place(router) != Some(part)
            || (existing.is_none() && rival_ingress(router).is_some())
        {
            return None;
        }
        let mut canary = match ScriptedIngress::of(router) {
            Some(scripted) => scripted.canary(existing, share),
            None => ingress::canary(
                stable,
                existing.map(undone).as_ref(),
                router.targets,
                target.class()?,
                share,
            ),
        }?;
        canary["metadata"]["name"] = part.name(router.targets)?.into();
        generated::own(&mut canary, router.owner, stable, ingress::API_VERSION, "Ingress");
        Some(canary)
    }

    fn found(&self, router: &Router<'_>, part: Part) -> Option<Split> {
        let canary = router.live(part).filter(|_| part.is_generated())?;
        match ScriptedIngress::of(router) {
            Some(scripted) => scripted.found(canary),
            None => Some(ingress::split(canary, router.targets.ingress.as_ref()?.class()?)),
        }
    }

    fn lookups(&self, _targets: &Targets) -> &'static [Lookup] {
        &[Lookup::IngressClasses, Lookup::Scripts]
    }

    fn review(&self, router: &Router<'_>, around: &Surroundings<'_>, review: &mut Review) {
        review.ingress(router, around);
    }

    fn obstacle(&self, router: &Router<'_>, _steps: &[Option<Split>]) -> Option<(Part, String)> {
        let name = &router.targets.service;
        if ingress_place(router).is_none() {
            return Some((Part::SecondCanaryIngress, NAME_TAKEN.to_owned()));
        }
        if router.get(Part::Ingress).is_some_and(|it| !ingress::leads_to(it, name)) {
            let why = format!("has no path that leads to Service {name}; add one");
            return Some((Part::Ingress, why));
        }
        if router.get(Part::Ingress).is_some_and(ingress::is_canary) {
            let why =
                "is a canary itself, and cannot have one; name the main Ingress in trafficRoutings";
            return Some((Part::Ingress, why.to_owned()));
        }
        if let Some(part) = rival_ingress(router) {
            let why = format!(
                "is not this Rollout's, and is already the canary of a path to Service {name}; \
                 delete it, or let the release that has created it end"
            );
            return Some((part, why));
        }
        None
    }
}

/// Where the canary Ingress is, or else the first free place. Of two Rollouts that go for one name, the API
/// server refuses one, which then finds it taken.
fn ingress_place(router: &Router<'_>) -> Option<Part> {
    let places = || Part::CANARY_INGRESSES.into_iter().filter(|it| router.name(*it).is_some());
    let present = places().find(|it| router.live(*it).is_some());
    present.or_else(|| places().find(|it| !router.is_taken(*it)))
}

/// Somebody else's canary Ingress for a path of the Service. A path has only one canary.
fn rival_ingress(router: &Router<'_>) -> Option<Part> {
    let stable = router.get(Part::Ingress)?;
    let competes = |other| ingress::competes(other, stable, &router.targets.service);
    let mut taken = Part::CANARY_INGRESSES.into_iter().filter(|it| router.is_taken(*it));
    taken.find(|it| router.get(*it).is_some_and(competes))
}
