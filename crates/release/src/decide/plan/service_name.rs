//! Kubernetes lets nobody change the `serviceName` of a StatefulSet.

use bedrock::{Objects, ServiceKind};
use serde_json::Value;

use super::Planner;
use crate::Refusal;
use crate::live::{NamespaceCache, WorkloadObjects};
use crate::record::TargetRecord;

impl Planner<'_> {
    /// A file without the key may adopt a StatefulSet that has a name, but a launched service
    /// can't drop the key.
    pub(super) fn check_service_name(
        &self,
        cluster: &str,
        cache: &NamespaceCache,
        live: WorkloadObjects<'_>,
        previous: Option<&TargetRecord>,
    ) -> Result<(), Refusal> {
        let wanted = self.service.service_name.as_deref();
        let launched = previous.map(|it| it.setup.service_name.clone());
        let current = match (live.kind, live.source(), &launched) {
            (ServiceKind::Deployment, ..) => return Ok(()),
            (_, _, Some(launched)) if !cache.is_listed() => launched.clone(),
            (_, None, _) => return Ok(()),
            (_, Some(_), _) => match live.workload {
                Some(set) => service_name(&set.metadata.manifest()),
                None => of_rollout(live),
            },
        };
        let was_named = launched.map_or_else(
            || {
                live.source().is_some_and(|it| it.metadata.owner().is_some())
                    && of_rollout(live).is_some()
            },
            |name| name.is_some(),
        );
        if wanted == current.as_deref() || (wanted.is_none() && !was_named) {
            return Ok(());
        }
        let (has, undo) = match &current {
            Some(name) => {
                (format!("the service_name {name}"), format!("Keep service_name: {name}"))
            }
            None => ("no service_name".to_owned(), "Leave service_name out".to_owned()),
        };
        let detail =
            format!("{} has {has} in {cluster}, and a StatefulSet can't change that.", self.name);
        Err(Refusal::invalid("/bedrock", detail).with_remedy(format!(
            "{undo}. To change it, first delete the StatefulsetRollout and the StatefulSet in the \
             namespace {}, which stops the Pods.",
            cache.namespace
        )))
    }
}

/// Keeps the name of an adopted StatefulsetRollout. The operator owns that field of the
/// StatefulSet, and would try to remove it.
pub(super) fn keep_adopted(live: WorkloadObjects<'_>, objects: &mut Objects) {
    if let Some(name) = of_rollout(live)
        && let Some(Value::Object(spec)) = objects.rollout.pointer_mut("/spec/statefulset/spec")
    {
        spec.entry("serviceName").or_insert(name.into());
    }
}

fn of_rollout(live: WorkloadObjects<'_>) -> Option<String> {
    service_name(&live.rollout?.common().metadata.manifest()["spec"]["statefulset"])
}

fn service_name(set: &Value) -> Option<String> {
    set["spec"]["serviceName"].as_str().filter(|it| !it.is_empty()).map(str::to_owned)
}
