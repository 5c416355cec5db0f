//! Reviews a Rollout's routing with what the caches show around it.

use engine::front::rollout as inner;
use objects::labels::Labels;
use objects::subject::WorkloadKey;
use objects::traffic::Router;
use objects::traffic::review::{Review, Surroundings, Workload};
use resources::rollout::Rollout;

use crate::cache::Stores;
use crate::cache::resource::Resource;
use crate::observe::network::looked_up;

pub(super) fn read(
    stores: &Stores,
    seen: &Resource<Rollout>,
    router: &Router<'_>,
    world: &inner::World,
) -> Review {
    let namespace = seen.meta.namespace.as_str();
    let own = seen.workload.as_ref().and_then(|key| Some((key, stores.snapshot(key)?)));
    let releases = world.status.phase == Some(inner::Phase::Progressing);
    let around = Surroundings {
        workload: own.as_ref().map(|(key, snapshot)| Workload {
            title: title(key),
            spec: snapshot.spec(),
            replicas: world.workload.as_ref().map_or(0, |it| it.replicas),
            pods: snapshot.pods.iter().map(|pod| &pod.labels).collect(),
        }),
        other_pods: other_pods(stores, seen, router),
        budgets: stores.budgets.in_namespace(namespace).collect(),
        step: world.status.canary.as_ref().filter(|_| releases).map_or(0, |it| it.current_step),
        ..looked_up(stores, namespace, router)
    };
    let steps = world.rollout.traffic.as_ref().map_or(&[][..], |it| &it.steps);
    let mut review = Review::of(router, steps, &around);
    review.misfit = review.misfit.or_else(|| unlabelled(router, around.workload.as_ref()?));
    review
}

/// The Service's Pods that are another workload's, ready or not, so that the warning does not come and go.
fn other_pods<'a>(
    stores: &'a Stores,
    seen: &'a Resource<Rollout>,
    router: &Router<'_>,
) -> Vec<(String, &'a Labels)> {
    let Some(selector) = router.selector() else { return Vec::new() };
    // The Pods of a deleted canary Deployment are nobody's.
    let is_other =
        |it: &WorkloadKey| Some(it) != seen.workload.as_ref() && stores.workload(it).is_some();
    let pods = stores.pods.in_namespace(&seen.meta.namespace);
    pods.filter(|pod| pod.labels.include(&selector))
        .filter_map(|pod| Some((title(&stores.workload_of(pod).filter(is_other)?), &pod.labels)))
        .collect()
}

/// Only real Pods show whether their controller labels them.
fn unlabelled(router: &Router<'_>, workload: &Workload<'_>) -> Option<String> {
    let (service, label, selector) = (&router.targets.service, router.label(), router.selector()?);
    let Workload { title, pods, .. } = workload;
    let fits =
        pods.is_empty() || pods.iter().any(|it| it.include(&selector) && it.get(label).is_some());
    (!fits).then(|| {
        format!(
            "the Pods of {title} lack the label {label}, by which Service {service} would tell \
             revisions apart; upgrade their controller, or remove trafficRoutings"
        )
    })
}

fn title(workload: &WorkloadKey) -> String {
    format!("{} {}", workload.kind.word(), workload.key.name)
}
