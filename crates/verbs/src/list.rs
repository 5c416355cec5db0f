//! Lists rollouts, with a fixed number of requests however many there are.

use std::collections::BTreeMap;

use cluster::{Front, Kind};
use futures::join;
use jiff::Timestamp;
use resources::rollout::names::{ABORTED, CONTROL_INFO, IN_PROGRESSING};
use resources::rollout::{BatchRelease, Rollout, WorkloadRef};
use resources::statefulset_rollout::{StatefulsetRollout, pod_version};
use serde::Serialize;
use serde_json::{Map, Value, json};
use view::warning::Warning;
use view::{Activity, Summary, kind};

use crate::find::{all, owning_rollout};
use crate::operator::OperatorLeases;
use crate::read::{self, decoded};
use crate::session::escaped;
use crate::{Session, VerbError, resource};

/// A rollout with what it is doing.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ListedRollout {
    #[serde(flatten)]
    pub summary: RolloutSummary,
    pub activity: Activity,
    /// Since when it has been stuck, or waiting for an approval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
}

impl ListedRollout {
    /// `silence` is the warning about its operator.
    pub fn of_percent(rollout: &StatefulsetRollout, silence: Option<Warning>) -> Self {
        let mut summary = PercentSummary::of(rollout);
        summary.warnings.extend(silence);
        let (activity, since) = Activity::of_percent(&summary, rollout);
        Self { summary: RolloutSummary::StatefulsetRollout(summary), activity, since }
    }

    /// The same for a Rollout, given its workload and BatchRelease.
    pub fn of_steps(
        rollout: &Rollout,
        workload: Option<&Value>,
        release: Option<&Value>,
        silence: Option<Warning>,
    ) -> Self {
        let mut summary = StepsSummary::of(rollout, workload, release);
        summary.warnings.extend(silence);
        let (activity, since) = Activity::of_steps(&summary, rollout);
        Self { summary: RolloutSummary::Rollout(summary), activity, since }
    }
}

/// The rollouts of a namespace, or of all, by namespace and name. BatchReleases of Rollouts are left out.
pub async fn list(
    session: &Session,
    namespace: Option<&str>,
) -> Result<Vec<RolloutSummary>, VerbError> {
    let listed = list_matching(session, namespace, "").await?;
    Ok(listed.into_iter().map(|it| it.summary).collect())
}

/// Like [`list`], for the rollouts that match a label selector. An empty selector matches all.
pub async fn list_matching(
    session: &Session,
    namespace: Option<&str>,
    selector: &str,
) -> Result<Vec<ListedRollout>, VerbError> {
    let (percent, steps, releases) = join!(
        matching(session, Front::StatefulsetRollout, namespace, selector),
        matching(session, Front::Rollout, namespace, selector),
        // A BatchRelease does not have the labels of its Rollout.
        all(session, Front::BatchRelease, namespace),
    );
    // One of the two resources is enough.
    let (percent, steps) = match (percent, steps) {
        (Err(VerbError::NotServed(_)), Ok(steps)) => (Vec::new(), steps),
        (percent, Err(VerbError::NotServed(_) | VerbError::NotFound(_))) => (percent?, Vec::new()),
        (percent, steps) => (percent?, steps?),
    };
    let (owned, mut releases): (Vec<_>, Vec<_>) =
        releases?.into_iter().partition(|release| owning_rollout(release).is_some());
    if !selector.is_empty() && !releases.is_empty() {
        releases = matching(session, Front::BatchRelease, namespace, selector).await?;
        releases.retain(|release| owning_rollout(release).is_none());
    }
    let managers: Vec<&Value> = steps.iter().chain(&releases).collect();
    let workloads = workloads(session, &managers, namespace).await?;
    let leases = OperatorLeases::read(session).await;
    let mut rows = BTreeMap::new();
    let silence = |raw| leases.silence(&key_of(raw).namespace);
    let mut add = |front, raw: &Value, row| {
        rows.insert((key_of(raw), resource::word(front)), row);
    };
    for raw in &percent {
        let rollout = decoded(raw, "statefulsetrollout")?;
        add(Front::StatefulsetRollout, raw, ListedRollout::of_percent(&rollout, silence(raw)));
    }
    let owned: BTreeMap<_, _> = owned.iter().map(|raw| (key_of(raw), raw)).collect();
    for raw in &steps {
        let rollout: Rollout = decoded(raw, "rollout")?;
        let workload = workloads.get(&key(raw, &rollout.spec.workload_ref));
        let release = owned.get(&key_of(raw)).copied();
        add(
            Front::Rollout,
            raw,
            ListedRollout::of_steps(&rollout, workload, release, silence(raw)),
        );
    }
    for raw in &releases {
        let release: BatchRelease = decoded(raw, "batchrelease")?;
        let reference = release.spec.workload_ref.clone().unwrap_or_default();
        let mut summary = BatchSummary::of(&release, workloads.get(&key(raw, &reference)));
        summary.warnings.extend(silence(raw));
        let (activity, since) = Activity::of_batch(&summary, &release);
        let summary = RolloutSummary::BatchRelease(summary);
        add(Front::BatchRelease, raw, ListedRollout { summary, activity, since });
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

fn key_of(raw: &Value) -> cluster::Key {
    let text = |field: &str| raw["metadata"][field].as_str().unwrap_or_default();
    cluster::Key::new(text("namespace"), text("name"))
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
