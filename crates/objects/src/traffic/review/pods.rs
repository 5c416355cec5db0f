//! Whether the Service selects the workload's Pods, and no others.

use super::{Surroundings, Workload};
use crate::traffic::{Part, Router};

/// Why the Service cannot be pinned to the workload's revisions.
pub(super) fn misfit(router: &Router<'_>, around: &Surroundings<'_>) -> Option<String> {
    let Workload { title, spec, pods, .. } = around.workload.as_ref()?;
    let service = &router.targets.service;
    let is_headless = router.get(Part::Service)?["spec"]["clusterIP"] == "None";
    if is_headless && spec["serviceName"] == **service {
        return Some(format!(
            "Service {service} gives the Pods of {title} their DNS names, which new Pods would lack \
             during a release; route through a second Service"
        ));
    }
    let selector = router.selector()?;
    let fits = pods.is_empty() || pods.iter().any(|pod| pod.include(&selector));
    (!fits).then(|| format!("Service {service} selects no Pod of {title}; correct its selector"))
}

/// Warns of the first other workload that the pin would take out of the Service.
pub(super) fn shared(router: &Router<'_>, around: &Surroundings<'_>) -> Option<String> {
    let (own, selector) = (&around.workload.as_ref()?.title, router.selector()?);
    let selected = around.other_pods.iter().filter(|(_, pod)| pod.include(&selector));
    let other = selected.map(|(title, _)| title).min()?;
    Some(format!(
        "Service {} also selects the Pods of {other}, whose requests go to {own} during a routed \
         step; give each workload a Service that selects only its Pods",
        router.targets.service
    ))
}
