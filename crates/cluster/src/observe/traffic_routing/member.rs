//! The Rollouts of a TrafficRouting, and their new Pods.

use std::sync::Arc;

use engine::front::rollout::ConditionKind;
use engine::front::traffic_routing::{Member, NewPods, Status};
use engine::reason::Reason;
use engine::traffic::CanaryService;
use kube::ResourceExt;
use objects::cached::CachedPod;
use objects::traffic::{Owner, Router};
use resources::rollout::Rollout;
use resources::traffic_routing::{TrafficRouting, finalizer_of};
use serde_json::Value;

use crate::cache::Stores;
use crate::cache::resource::Resource;

pub(super) struct SeenMember<'a> {
    pub(super) member: Member,
    pub(super) rollout: &'a Arc<Rollout>,
    /// The labels of its workload's template.
    labels: Option<&'a Value>,
    /// The ready Pods of the revision that it offers.
    pods: Vec<&'a CachedPod>,
}

impl<'a> SeenMember<'a> {
    /// `None` if the Rollout neither asks for the routes nor is held by them.
    pub(super) fn of(
        stores: &'a Stores,
        seen: &'a Resource<Rollout>,
        routing: &TrafficRouting,
        status: &Status,
    ) -> Option<Self> {
        let (rollout, name) = (seen.object.as_ref().ok()?, &seen.meta.name);
        let asked =
            stores.membership(seen).filter(|it| it.name == routing.name_any() && !it.leaving);
        let finalizer = routing.finalizers().contains(&finalizer_of(name));
        if asked.is_none() && !finalizer && !status.rollouts.contains_key(name) {
            return None;
        }
        let (revision, label) =
            (asked.and_then(|it| it.revision.as_deref()), Owner::Rollout(rollout).label());
        let is_new = |pod: &&CachedPod| {
            revision.is_some_and(|it| pod.labels.get(label) == Some(it))
                && pod.is_serving()
                && stores.workload_of(pod) == seen.workload
        };
        let pods: Vec<_> = stores.pods.in_namespace(&seen.meta.namespace).filter(is_new).collect();
        let mut conditions = stores.rollout_status(seen).into_iter().flat_map(|it| &it.conditions);
        let is_refused = conditions.any(|it| {
            it.type_ == ConditionKind::Blocked.name()
                && matches!(
                    Reason::of(&it.reason),
                    Some(Reason::NotServed | Reason::HeldAfterUpgrade)
                )
        });
        let is_ending =
            seen.meta.deletion_timestamp.is_some() || rollout.spec.disabled == Some(true);
        let member = Member {
            name: name.clone(),
            asks: asked.is_some(),
            finalizer,
            withheld: is_refused && !is_ending,
            revision: revision.filter(|_| !pods.is_empty()).map(str::to_owned),
        };
        let labels = seen.workload.as_ref().and_then(|it| stores.template_labels(it));
        Some(Self { member, rollout, labels, pods })
    }

    /// How requests get to its new Pods; `None` if the Service is not that of its workload.
    pub(super) fn behind(&self, router: &Router<'_>) -> Option<NewPods> {
        let router = Router { owner: Owner::Rollout(self.rollout), ..*router };
        let (stable, canary) = (router.selector()?, router.canary_selector()?);
        self.labels.filter(|all| stable.iter().all(|(key, value)| all[key] == *value))?;
        let selects = |selector| self.pods.iter().any(|pod| pod.labels.include(selector));
        Some(if selects(&stable) {
            NewPods::AlsoByService
        } else if selects(&canary) && router.targets.canary != CanaryService::Disabled {
            NewPods::ByRoute
        } else {
            NewPods::Unreachable
        })
    }
}
