//! Routes by any other kind in `customNetworkRefs`, through a team's script.

use engine::traffic::{Split, Targets};
use serde_json::Value;

use super::Provider;
use crate::traffic::review::{Review, Surroundings};
use crate::traffic::script::custom::Custom;
use crate::traffic::{Lookup, Part, Router, Share, original};

pub(super) struct Scripted;

impl Provider for Scripted {
    fn objects(&self, targets: &Targets) -> Vec<Part> {
        Part::references(targets).filter(|it| matches!(it, Part::Scripted(_))).collect()
    }

    fn restored(&self, router: &Router<'_>, part: Part) -> Option<Value> {
        Some(Custom::of(router, part)?.restored())
    }

    fn routed(&self, router: &Router<'_>, part: Part, share: &Share) -> Option<Value> {
        Custom::of(router, part)?.routed(share)
    }

    fn found(&self, router: &Router<'_>, part: Part) -> Option<Split> {
        Custom::of(router, part)?.found()
    }

    fn obstacle(&self, router: &Router<'_>, _steps: &[Option<Split>]) -> Option<(Part, String)> {
        let unreadable = |part| Some((part, original::read(router.get(part)?)?.err()?));
        self.objects(router.targets).into_iter().find_map(unreadable)
    }

    fn lookups(&self, _targets: &Targets) -> &'static [Lookup] {
        &[Lookup::Scripts]
    }

    fn review(&self, _router: &Router<'_>, _around: &Surroundings<'_>, review: &mut Review) {
        review.unverified = true;
    }
}
