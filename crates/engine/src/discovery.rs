//! The gate of service discovery: which Pods it keeps from counting, and when it holds the whole rollout.

use std::collections::BTreeMap;

use crate::explain::{Cause, Explain, Hold, NotPassing};
use crate::inputs::Inputs;
use crate::world::{Discovery, Listing, Pod, PodRow, ServiceCheck};

/// Whether every service that gates the rollout lists the Pod as passing; `None` if none gates it.
///
/// Without a reading, a Pod keeps its recorded health, and an outage lets no new Pod count as updated.
pub(crate) fn passes(inputs: &Inputs<'_>, pod: &Pod, row: Option<&PodRow>) -> Option<bool> {
    let recorded = row.filter(|row| row.uid == pod.uid).and_then(|row| row.discovery_ready);
    match inputs.facts.discovery {
        Discovery::NotAsked | Discovery::NotConfigured => None,
        Discovery::Unread => recorded,
        Discovery::Unreachable { .. } => {
            recorded.or((pod.revision == inputs.facts.workload.update_revision).then_some(false))
        }
        Discovery::Read { .. } => gates(inputs).next().map(|_| not_passing(inputs, pod).is_none()),
    }
}

/// The first service that does not list the Pod as passing.
pub(crate) fn not_passing(inputs: &Inputs<'_>, pod: &Pod) -> Option<NotPassing> {
    gates(inputs).find_map(|(service, listing)| {
        let check = match listing {
            Listing::Pods(pods) => match pods.get(&pod.name) {
                Some(ServiceCheck::Passing) => return None,
                Some(ServiceCheck::Failing(check)) => Some(check.clone()),
                None => None,
            },
            Listing::Missing { .. } | Listing::Unmatched { .. } => None,
        };
        Some(NotPassing { service: service.clone(), check })
    })
}

/// The services in which Pods have to pass. A rollback does not wait for one that cannot pass them.
fn gates<'a>(inputs: &Inputs<'a>) -> impl Iterator<Item = (&'a String, &'a Listing)> {
    let rolling_back = inputs.recorded.rolling_back;
    let services = match inputs.facts.discovery {
        Discovery::Read { services, .. } => Some(services),
        _ => None,
    };
    services.into_iter().flatten().filter(move |(_, listing)| match listing {
        Listing::Missing { .. } => false,
        Listing::Unmatched { .. } => !rolling_back,
        Listing::Pods(_) => true,
    })
}

/// Why service discovery cannot say which Pods are good, if the rollout asks it.
pub(crate) fn hold(inputs: &Inputs<'_>) -> Option<Hold> {
    let about = |cause: Cause| cause.about(inputs.facts.object());
    match inputs.facts.discovery {
        Discovery::Unreachable { message, since } => Some(
            about(Cause::DiscoveryUnreachable { error: message.clone() })
                .since(*since)
                .with_remedy(),
        ),
        Discovery::Unread => Some(about(Cause::DiscoveryUnread)),
        Discovery::Read { services, .. } => {
            let gone = vanished(inputs, services).map(|it| about(it).with_remedy());
            gone.or_else(|| unmatched(inputs).map(|it| about(it).with_remedy()))
        }
        Discovery::NotAsked | Discovery::NotConfigured => None,
    }
}

fn vanished(inputs: &Inputs<'_>, services: &BTreeMap<String, Listing>) -> Option<Cause> {
    let gone = |name: &&String| {
        !services.get(*name).is_some_and(Listing::exists)
            && inputs.recorded.services_seen.contains(name)
    };
    Some(Cause::ServiceVanished { service: inputs.limits.services.iter().find(gone)?.clone() })
}

/// A service that will not list the new Pods, because it does not list the ready Pods that they replace.
/// Without such Pods nothing is proven: new ones take time to register.
fn unmatched(inputs: &Inputs<'_>) -> Option<Cause> {
    let update = &inputs.facts.workload.update_revision;
    let serves =
        |pod: &Pod| pod.revision != *update && pod.ready_since.is_some() && pod.deletion.is_none();
    gates(inputs).find_map(|(service, listing)| match listing {
        Listing::Unmatched { example } if inputs.facts.pods.iter().any(serves) => {
            Some(Cause::ServiceUnmatched { service: service.clone(), example: example.clone() })
        }
        _ => None,
    })
}
