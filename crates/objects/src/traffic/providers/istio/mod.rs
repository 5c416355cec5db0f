//! Routes by Istio's VirtualServices.

mod found;
mod mesh;
mod neighbours;
mod refusals;

use engine::traffic::{Routing, Split, Targets};
use resources::rollout::traffic::kinds::{DESTINATION_RULE, NetworkKind, VIRTUAL_SERVICE};
use serde_json::Value;

use self::mesh::Mesh;
use super::Provider;
use crate::traffic::review::{Review, Surroundings};
use crate::traffic::{Part, Router, Share, istio};

pub(super) struct Istio;

impl Provider for Istio {
    fn objects(&self, targets: &Targets) -> Vec<Part> {
        let is_ours =
            |it: &Part| matches!(it, Part::Custom(kind, _) if self.listed().contains(kind));
        Part::references(targets).filter(is_ours).collect()
    }

    fn listed(&self) -> &'static [&'static NetworkKind] {
        &[&VIRTUAL_SERVICE, &DESTINATION_RULE]
    }

    fn parts(&self, router: &Router<'_>) -> Vec<Part> {
        let mesh = Mesh::of(router);
        let mut parts = mesh.places();
        parts.extend(mesh.named(&VIRTUAL_SERVICE));
        parts.extend(mesh.delegates());
        parts.extend(mesh.named(&DESTINATION_RULE));
        parts
    }

    fn restored(&self, router: &Router<'_>, part: Part) -> Option<Value> {
        self.prepared(router, part, &Routing::default())
    }

    fn prepared(&self, router: &Router<'_>, part: Part, routing: &Routing) -> Option<Value> {
        let mesh = Mesh::of(router);
        match part {
            Part::Generated(kind, _) if *kind == DESTINATION_RULE => mesh.generated(part, routing),
            Part::Custom(kind, _) if *kind == DESTINATION_RULE => {
                router.get(part).map(istio::kruise::without_subset)
            }
            _ => Some(mesh.with_routing(router.get(part)?, routing).render()),
        }
    }

    /// The pin is in the same rules as the share, so `prepared` writes both.
    fn routed(&self, _router: &Router<'_>, _part: Part, _share: &Share) -> Option<Value> {
        None
    }

    fn found(&self, router: &Router<'_>, part: Part) -> Option<Split> {
        let (mesh, live) = (Mesh::of(router), router.get(part)?);
        let is_route = part.kind(router.targets) == VIRTUAL_SERVICE.kind;
        (is_route && mesh.has_routed(live)).then(|| istio::split(live, &mesh.sides))?
    }

    fn selected(&self, router: &Router<'_>, found: &mut Routing) {
        Mesh::of(router).read_subsets(found);
    }

    fn obstacle(&self, router: &Router<'_>, steps: &[Option<Split>]) -> Option<(Part, String)> {
        Mesh::of(router).obstacle(steps)
    }

    fn review(&self, router: &Router<'_>, around: &Surroundings<'_>, review: &mut Review) {
        let mesh = Mesh::of(router);
        mesh.review_subsets(around, review);
        mesh.review_neighbours(around, review);
    }

    fn names_canary(&self, router: &Router<'_>) -> bool {
        let mesh = Mesh::of(router);
        mesh.routes().any(|(_, it)| !mesh.has_routed(it) && istio::weighs_canary(it, &mesh.sides))
    }
}
