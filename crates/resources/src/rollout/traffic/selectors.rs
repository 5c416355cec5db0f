//! The steps of a Rollout with an entry that has no route, and so only the selector of its Service.

use engine::traffic::{CanaryService, Split, Targets};

use crate::finding::Finding;
use crate::rollout::spec::{BLUE_GREEN, CanaryStrategy};

/// Refuses what a selector cannot express in the strategy at `path`. In blue-green, a step without a share gets that
/// of the step before, because it would otherwise put both versions behind the live Service.
pub(super) fn fit(
    settings: &CanaryStrategy,
    entries: &[Targets],
    steps: &mut [Option<Split>],
    path: &str,
    out: &mut Vec<Finding>,
) {
    let mut without_route = entries.iter().filter(|it| !it.has_routes());
    if let Some(entry) = without_route.clone().find(|it| it.canary == CanaryService::Disabled) {
        let words = format!(
            "leaves Service {} with neither a route nor a canary Service; remove it, or name a previewService",
            entry.service
        );
        out.push(Finding::error(format!("{path}.disableGenerateCanaryService"), words));
    }
    let Some(Targets { service, .. }) = without_route.next() else { return };
    let mut before = Split::CLOSED;
    for (index, (step, written)) in
        steps.iter_mut().zip(settings.steps.iter().flatten()).enumerate()
    {
        if path == BLUE_GREEN {
            before = *step.get_or_insert(before);
        }
        // In v1alpha1 the share is a `weight`.
        let weight =
            step.map(|it| it.percent().into()).or_else(|| written.rest.get("weight")?.as_u64());
        let (why, remedy) = match weight {
            _ if step.is_some_and(|it| it.rules_of.is_some()) => {
                ("can neither match nor change requests".to_owned(), "call the preview Service")
            }
            Some(weight @ 1..100) => {
                (format!("cannot give the new Pods {weight}%"), "use 0% or 100%")
            }
            _ => continue,
        };
        let words = format!(
            "Service {service} has no route, and its selector {why}; {remedy}, or add gateway, ingress \
             or customNetworkRefs to its entry"
        );
        out.push(Finding::error(format!("{path}.steps[{index}]"), words));
        before = Split::CLOSED;
    }
}
