//! The commands for what is wrong with a Rollout's traffic.

use engine::reason::Reason;
use engine::traffic::{Targets, TrafficStatus};
use resources::progress::Share;
use resources::rollout::{Rollout, traffic};
use view::Summary;
use view::blocked::Blocked;
use view::check::CheckView;
use view::state::RolloutState;

use super::next::NextSteps;

impl NextSteps<'_> {
    /// The ways out of a block by Services or routes. `object` is the Rollout for kubectl.
    pub(super) fn traffic(&mut self, object: &str, rollout: &Rollout, all: &Summary) {
        let blocked = all.blocked.as_ref().and_then(Blocked::known_reason);
        if let Some((reason, targets)) = blocked.zip(targets(rollout)) {
            self.look_into(reason, &targets);
        }
        // The webhook refuses that during a release.
        if all.state == RolloutState::Healthy
            && matches!(blocked, Some(Reason::TrafficTargetNotFound | Reason::CannotRoute))
        {
            self.kubectl("correct trafficRoutings, if the mistake is there", &["edit", object]);
        }
    }

    /// Where to read more about a divergence and each warning.
    pub(super) fn traffic_warnings(&mut self, rollout: &Rollout, all: &Summary) {
        let Some(targets) = targets(rollout) else { return };
        for reason in all.warnings.iter().filter_map(|it| Reason::of(&it.reason)) {
            self.look_into(reason, &targets);
        }
    }

    /// The jump to the next step without routing, if the stable Pods cannot take their share.
    pub(super) fn leave_routing(&mut self, rollout: &Rollout, all: &Summary) {
        let blocked = all.blocked.as_ref().and_then(Blocked::known_reason);
        if self.operator_down
            || !matches!(blocked, Some(Reason::StableDown | Reason::TooFewStablePods))
        {
            return;
        }
        let mut steps = (1..).zip(Share::of_steps(rollout));
        if let Some((step, _)) = steps.find(|(step, share)| *step > all.step && share.is_none()) {
            let why = format!("go on to step {step}, where every ready Pod gets requests");
            // Checks never start without the share.
            let approve = match all.check.as_ref().is_some_and(CheckView::holds_step) {
                true => self.found.skip_command(),
                false => self.found.command("approve"),
            };
            self.push(&why, format!("{approve} --step {step}"));
        }
    }

    fn look_into(&mut self, reason: Reason, targets: &Targets) {
        let objects = view::traffic::objects(targets);
        let objects = Vec::from_iter(objects.iter().map(String::as_str));
        let get = |more: &[&str]| self.found.kubectl(&[&["get"][..], &objects[..], more].concat());
        let (why, command) = match reason {
            Reason::TrafficForbidden | Reason::LookupForbidden => {
                let upgrade = "helm upgrade RELEASE CHART -n OPERATOR_NAMESPACE \
                               --reset-then-reuse-values --set trafficRouting.enabled=true";
                (
                    "give the operator its permissions for routing",
                    self.found.commands.on_cluster(upgrade),
                )
            }
            Reason::TrafficTargetNotFound => ("see which of its objects is missing", get(&[])),
            Reason::CannotRoute | Reason::StaleRouteStatus => {
                ("see its Service and routes", get(&["-o", "yaml"]))
            }
            Reason::RoutingUndone => (
                "see who else writes its Service and routes",
                get(&["-o", "yaml", "--show-managed-fields"]),
            ),
            Reason::UnknownIngressController => {
                ("see the controller of each class", self.found.kubectl(&["get", "ingressclass"]))
            }
            Reason::SharedService => (
                "see what the Service selects",
                self.found.kubectl(&["describe", "service", &targets.service]),
            ),
            Reason::SharedBudget => {
                ("see what the budgets allow", self.found.kubectl(&["get", "pdb"]))
            }
            _ => return,
        };
        self.push(why, command);
    }
}

/// The objects that the release has changed, or else those of the spec.
fn targets(rollout: &Rollout) -> Option<Targets> {
    let recorded = rollout.status.as_ref().and_then(|it| it.traffic.as_ref());
    let targets = recorded.map(|it| TrafficStatus::from(it).targets);
    targets.or_else(|| Some(traffic::read(rollout).ok()??.targets))
}
