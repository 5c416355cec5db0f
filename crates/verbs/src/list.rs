//! Lists rollouts, with a fixed number of requests however many there are.

use std::collections::BTreeMap;

use futures::join;
use objects::{Front, Kind};
use resources::rollout::{BatchRelease, Rollout, WorkloadRef};
use serde_json::Value;
use view::{ListedRollout, Summary, kind};

use crate::find::{all, owning_rollout};
use crate::operator::OperatorLeases;
use crate::read::{self, decoded};
use crate::session::escaped;
use crate::{Session, VerbError, resource};

/// The rollouts of a namespace, or of all, by namespace and name. BatchReleases of Rollouts are left out.
pub async fn list(session: &Session, namespace: Option<&str>) -> Result<Vec<Summary>, VerbError> {
    let listed = list_matching(session, namespace, "").await?;
    Ok(listed.into_iter().map(|it| it.summary).collect())
}

/// Like [`list`], for the rollouts that match a label selector. An empty selector matches all.
pub async fn list_matching(
    session: &Session,
    namespace: Option<&str>,
    selector: &str,
) -> Result<Vec<ListedRollout>, VerbError> {
    let (statefulset_rollouts, rollouts, releases) = join!(
        matching(session, Front::StatefulsetRollout, namespace, selector),
        matching(session, Front::Rollout, namespace, selector),
        // A BatchRelease does not have the labels of its Rollout.
        all(session, Front::BatchRelease, namespace),
    );
    // One of the two resources is enough.
    let (statefulset_rollouts, rollouts) = match (statefulset_rollouts, rollouts) {
        (Err(VerbError::NotServed(_)), Ok(rollouts)) => (Vec::new(), rollouts),
        (statefulset_rollouts, Err(VerbError::NotServed(_) | VerbError::NotFound(_))) => {
            (statefulset_rollouts?, Vec::new())
        }
        (statefulset_rollouts, rollouts) => (statefulset_rollouts?, rollouts?),
    };
    let (owned, mut releases): (Vec<_>, Vec<_>) =
        releases?.into_iter().partition(|release| owning_rollout(release).is_some());
    if !selector.is_empty() && !releases.is_empty() {
        releases = matching(session, Front::BatchRelease, namespace, selector).await?;
        releases.retain(|release| owning_rollout(release).is_none());
    }
    let managers: Vec<&Value> = rollouts.iter().chain(&releases).collect();
    let workloads = workloads(session, &managers, namespace).await?;
    let leases = OperatorLeases::read(session).await;
    let mut rows = BTreeMap::new();
    let mut add = |raw: &Value, mut summary: Summary| {
        summary.warnings.extend(leases.silence(&summary.namespace));
        rows.insert((key_of(raw), resource::word(summary.front)), ListedRollout::from(summary));
    };
    for raw in &statefulset_rollouts {
        let rollout = decoded(raw, "statefulsetrollout")?;
        add(raw, Summary::of_statefulset_rollout(&rollout));
    }
    let owned: BTreeMap<_, _> = owned.iter().map(|raw| (key_of(raw), raw)).collect();
    for raw in &rollouts {
        let rollout: Rollout = decoded(raw, "rollout")?;
        let workload = workloads.get(&key(raw, &rollout.spec.workload_ref));
        let release = owned.get(&key_of(raw)).copied();
        add(raw, Summary::of_rollout(&rollout, workload, release));
    }
    for raw in &releases {
        let release: BatchRelease = decoded(raw, "batchrelease")?;
        let reference = release.spec.workload_ref.clone().unwrap_or_default();
        add(raw, Summary::of_batch_release(&release, workloads.get(&key(raw, &reference))));
    }
    Ok(rows.into_values().collect())
}

async fn matching(
    session: &Session,
    front: Front,
    namespace: Option<&str>,
    selector: &str,
) -> Result<Vec<Value>, VerbError> {
    let path =
        format!("{}?labelSelector={}", resource::collection(front, namespace), escaped(selector));
    session.list(&path, front.plural()).await
}

fn key_of(raw: &Value) -> objects::Key {
    let text = |field: &str| raw["metadata"][field].as_str().unwrap_or_default();
    objects::Key::new(text("namespace"), text("name"))
}

/// Namespace, kind and name of a workload.
type LookupKey = (String, Option<Kind>, String);

fn key(raw: &Value, reference: &WorkloadRef) -> LookupKey {
    let namespace = raw["metadata"]["namespace"].as_str().unwrap_or_default().to_owned();
    (namespace, kind::of(reference), reference.name.clone())
}

/// The workloads of some Rollouts and BatchReleases, a list for each kind. Who may not see them sees the rest.
async fn workloads(
    session: &Session,
    rollouts: &[&Value],
    namespace: Option<&str>,
) -> Result<BTreeMap<LookupKey, Value>, VerbError> {
    let mut found = BTreeMap::new();
    for kind in Kind::ALL {
        let manages_kind = |raw: &&Value| {
            let reference = raw["spec"]["workloadRef"].clone();
            serde_json::from_value(reference).is_ok_and(|it| kind::of(&it) == Some(kind))
        };
        if !rollouts.iter().any(manages_kind) {
            continue;
        }
        let items = match read::workloads(session, kind, namespace).await {
            Err(VerbError::Forbidden(_)) => Vec::new(),
            other => other?,
        };
        for item in items {
            let text =
                |field: &str| item["metadata"][field].as_str().unwrap_or_default().to_owned();
            found.insert((text("namespace"), Some(kind), text("name")), item);
        }
    }
    Ok(found)
}
