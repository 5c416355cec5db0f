//! The commands for what is wrong with a Rollout's traffic.

use engine::reason::Reason;
use engine::traffic::{Targets, TrafficStatus};
use resources::progress::Share;
use resources::rollout::traffic::kinds::{self, Grant};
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
        if let Some((reason, entries)) = blocked.zip(entries(rollout)) {
            self.look_into(reason, &entries);
        }
        let joined = rollout.status.as_ref().and_then(|it| it.shared_routing.as_ref());
        if let Some(name) = joined.map(|it| it.name.clone()).or_else(|| traffic::shared(rollout))
            && matches!(
                blocked,
                Some(
                    Reason::TrafficTargetNotFound
                        | Reason::CannotRoute
                        | Reason::TrafficForbidden
                        | Reason::ProgressDeadlineExceeded
                )
            )
        {
            self.kubectl("see its TrafficRouting", &["describe", "trafficrouting", &name]);
        }
        // The webhook refuses that during a release.
        if all.state == RolloutState::Healthy
            && entries(rollout).is_some()
            && matches!(blocked, Some(Reason::TrafficTargetNotFound | Reason::CannotRoute))
        {
            self.kubectl("correct trafficRoutings, if the mistake is there", &["edit", object]);
        }
    }

    /// Where to read more about a divergence and each warning.
    pub(super) fn traffic_warnings(&mut self, rollout: &Rollout, all: &Summary) {
        let Some(entries) = entries(rollout) else { return };
        for reason in all.warnings.iter().filter_map(|it| Reason::of(&it.reason)) {
            self.look_into(reason, &entries);
        }
    }

    /// The jump to the next step that needs no stable Pods, if they cannot take their share.
    pub(super) fn leave_routing(&mut self, rollout: &Rollout, all: &Summary) {
        let blocked = all.blocked.as_ref().and_then(Blocked::known_reason);
        if self.operator_down
            || !matches!(blocked, Some(Reason::StableDown | Reason::TooFewStablePods))
        {
            return;
        }
        let mut steps = (1..).zip(Share::of_steps(rollout));
        let next = steps.find(|(step, share)| {
            *step > all.step && share.as_ref().is_none_or(|it| it.weight == Some(100))
        });
        if let Some((step, share)) = next {
            let pods = if share.is_some() { "new" } else { "ready" };
            let why = format!("go on to step {step}, where every {pods} Pod gets requests");
            // Checks never start without the share.
            let approve = match all.check.as_ref().is_some_and(CheckView::holds_step) {
                true => self.found.skip_command(),
                false => self.found.command("approve"),
            };
            self.push(&why, format!("{approve} --step {step}"));
        }
    }

    fn look_into(&mut self, reason: Reason, entries: &[Targets]) {
        let objects = view::traffic::objects(entries);
        let objects = Vec::from_iter(objects.iter().map(String::as_str));
        let get = |more: &[&str]| self.found.kubectl(&[&["get"][..], &objects[..], more].concat());
        let (why, command) = match reason {
            Reason::TrafficForbidden | Reason::LookupForbidden => {
                let (why, values) = match switch(entries) {
                    Some(it) => {
                        ("give the operator its permissions for routing", format!("--set {it}"))
                    }
                    None => (
                        "add the missing value to your file, and upgrade",
                        "-f VALUES.yaml".to_owned(),
                    ),
                };
                let upgrade = format!(
                    "helm upgrade RELEASE CHART -n OPERATOR_NAMESPACE --reset-then-reuse-values {values}"
                );
                (why, self.found.commands.on_cluster(&upgrade))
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
            Reason::SharedService => {
                let mut describe = vec!["describe", "service"];
                describe.extend(objects.iter().filter_map(|it| it.strip_prefix("service/")));
                ("see what the Service selects", self.found.kubectl(&describe))
            }
            Reason::SharedBudget => {
                ("see what the budgets allow", self.found.kubectl(&["get", "pdb"]))
            }
            _ => return,
        };
        self.push(why, command);
    }
}

/// The one `--set` that allows all of these entries, if there is one.
fn switch(entries: &[Targets]) -> Option<&'static str> {
    let mut named = entries.iter().flat_map(|it| &it.references);
    let widest = named.try_fold(Grant::Routing, |widest, it| {
        let kind = kinds::custom(&it.api_version, &it.kind)?;
        Some(widest.max(Grant::of(kind.group(), kind.plural)))
    });
    widest?.switch()
}

/// The objects that the release has changed, or else those of the spec.
fn entries(rollout: &Rollout) -> Option<Vec<Targets>> {
    let recorded = rollout.status.as_ref().and_then(|it| it.traffic.as_ref());
    let entries = recorded.map(|it| TrafficStatus::from(it).entries);
    entries.or_else(|| Some(traffic::read(rollout).ok()??.entries))
}
