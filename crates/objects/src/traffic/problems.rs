//! What keeps the objects from routing a Rollout's steps, found before the first of them.

use engine::reason::Reason;
use engine::traffic::{Split, TrafficProblem};

use super::{Part, Router, service};

pub(super) const NAME_TAKEN: &str = "is not this Rollout's, which needs the name; rename or delete it, \
                                     or let the release that has created it end";

impl Router<'_> {
    /// The first thing in the way of `steps`, which has the split of each step that is routed.
    pub fn problem(&self, steps: &[Option<Split>]) -> Option<TrafficProblem> {
        let mut named = Part::all(self.targets).filter(|(part, _)| !part.is_generated());
        if let Some((part, name)) = named.find(|(part, _)| self.get(*part).is_none()) {
            let limits = match part {
                Part::HttpRoute | Part::GrpcRoute => " (routes in other namespaces are not served)",
                _ => "",
            };
            let field = self.owner.rollout().map_or("objectRef", |_| "trafficRoutings");
            let message = format!(
                "{} {name} does not exist; create it, or abort any release and correct \
                 {field}{limits}",
                part.kind(self.targets)
            );
            return Some(TrafficProblem { reason: Reason::TrafficTargetNotFound, message });
        }
        let (part, why) = self.obstacle(steps)?;
        let message = format!("{} {why}", self.title(part));
        Some(TrafficProblem { reason: Reason::CannotRoute, message })
    }

    fn obstacle(&self, steps: &[Option<Split>]) -> Option<(Part, String)> {
        if let Some(why) = service::unusable(self.get(Part::Service)?) {
            return Some((Part::Service, why.to_owned()));
        }
        if self.is_taken(Part::CanaryService) {
            return Some((
                Part::CanaryService,
                format!("{NAME_TAKEN}. If it is yours, name it in previewService"),
            ));
        }
        self.preview_obstacle()
            .or_else(|| self.switch_obstacle(steps))
            .or_else(|| self.providers().find_map(|it| it.obstacle(self, steps)))
    }
}
