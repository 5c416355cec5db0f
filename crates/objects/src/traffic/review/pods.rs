//! Whether the Service selects the workload's Pods, and no others.

use super::{Surroundings, Workload};
use crate::traffic::service::{Selector, selector};
use crate::traffic::{Part, Router};

/// Why one of the user's Services cannot be pinned to the workload's revisions.
pub(super) fn misfit(router: &Router<'_>, around: &Surroundings<'_>) -> Option<String> {
    let workload = around.workload.as_ref()?;
    misfit_of(router, Part::Service, workload)
        .or_else(|| misfit_of(router, Part::PreviewService, workload))
}

fn misfit_of(router: &Router<'_>, part: Part, workload: &Workload<'_>) -> Option<String> {
    let Workload { title, spec, pods, .. } = workload;
    let (object, service) = (router.get(part)?, part.name(router.targets)?);
    let (left_out, patched) = match part {
        Part::PreviewService => ("old", router.owner.canary_labels()),
        _ => ("new", Selector::new()),
    };
    if object["spec"]["clusterIP"] == "None" && spec["serviceName"] == service {
        return Some(format!(
            "Service {service} gives the Pods of {title} their DNS names, which {left_out} Pods would lack \
             during a release; route through a second Service"
        ));
    }
    let mut selector = selector(object);
    selector.retain(|key, value| patched.get(key) != Some(&*value));
    if let Some(key) = selector.keys().find(|key| patched.contains_key(*key)) {
        return Some(format!(
            "Service {service} would select no new Pod, because patchPodTemplateMetadata changes the label \
             {key}; correct its selector"
        ));
    }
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
