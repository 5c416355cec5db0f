//! Reads a workload with the objects that belong to it.

use std::collections::BTreeMap;

use engine::rejection::Rejection;
use engine::world::Pod;
use futures::try_join;
use jiff::Timestamp;
use objects::cached::meta::Meta;
use objects::cached::{CachedBudget, CachedPod, CachedReplicaSet};
use objects::kind::RevisionSource;
use objects::rollback::{clean, rejected};
use objects::template::{fingerprint, template_fingerprint};
use objects::workload::canary::{self, copy};
use objects::{Key, Kind};
use serde_json::{Value, json};
use view::kind;
use view::workload::replicas;

use super::revision::Revision;
use crate::read::{self, decoded};
use crate::session::escaped;
use crate::{Session, VerbError};

/// A workload with its Pods, revisions and budgets.
pub struct WorkloadFacts {
    pub kind: Kind,
    pub namespace: String,
    pub name: String,
    pub uid: String,
    /// The object as the API server returned it.
    pub raw: Value,
    /// Its Pods, by ordinal and name.
    pub pods: Vec<Pod>,
    /// By name: when the warm-up of each ready Pod began, for checks.
    pub serving_since: BTreeMap<String, Timestamp>,
    /// The labels of each Pod, in no particular order.
    pub labels: Vec<BTreeMap<String, String>>,
    /// Its revisions, newest first.
    pub revisions: Vec<Revision>,
    /// A Deployment's ReplicaSets, and those of its canaries.
    pub sets: Vec<CachedReplicaSet>,
    /// The budgets that select its Pods.
    pub budgets: Vec<CachedBudget>,
    /// By UID: the batch that a Pod of the template's revision was updated in, from 1. The others bear that of
    /// an earlier release.
    pub batches: BTreeMap<String, u32>,
    /// The hash of the update revision; empty until that revision exists.
    pub update: String,
    /// When all this was read.
    pub read_at: Timestamp,
}

impl WorkloadFacts {
    /// Reads a workload; `None` if it does not exist.
    pub async fn read(
        session: &Session,
        kind: Kind,
        namespace: &str,
        name: &str,
    ) -> Result<Option<Self>, VerbError> {
        let found = read::workload(session, kind, namespace, name).await?;
        let Some(raw) = found else { return Ok(None) };
        let selector = escaped(&resources::statefulset_rollout::convert::selector(
            raw.pointer("/spec/selector"),
        ));
        let keeps = match kind.facts().owns {
            RevisionSource::ReplicaSets => "replicasets",
            RevisionSource::Pods | RevisionSource::Revisions => "controllerrevisions",
        };
        let pods = format!("/api/v1/namespaces/{namespace}/pods?labelSelector={selector}");
        let revisions =
            format!("/apis/apps/v1/namespaces/{namespace}/{keeps}?labelSelector={selector}");
        let budgets = format!("/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets");
        let of = |kind: &str| format!("{kind} of {namespace}/{name}");
        let (words_pods, words_revisions, words_budgets) =
            (of("pods"), of(keeps), of("poddisruptionbudgets"));
        let (pods, mut revisions, budgets) = try_join!(
            session.list(&pods, &words_pods),
            session.list(&revisions, &words_revisions),
            session.list(&budgets, &words_budgets),
        )?;
        let mut canaries = Vec::new();
        if canary::applies(&raw) {
            let path = |plural| copy::list_path(&Key::new(namespace, name), plural);
            canaries = session.list(&path("deployments"), &of("canary deployments")).await?;
            // Their ReplicaSets leave the Deployment's selector soon after they are created.
            let mut hidden = session.list(&path(keeps), &words_revisions).await?;
            hidden.retain(|set| {
                revisions.iter().all(|it| it["metadata"]["uid"] != set["metadata"]["uid"])
            });
            revisions.extend(hidden);
        }
        Self::of(kind, raw, &pods, &revisions, &canaries, &budgets, session.now()).map(Some)
    }

    /// Keeps the listed objects that belong to the workload.
    fn of(
        kind: Kind,
        raw: Value,
        pods: &[Value],
        revisions: &[Value],
        canaries: &[Value],
        budgets: &[Value],
        read_at: Timestamp,
    ) -> Result<Self, VerbError> {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let uid = text(&raw["metadata"]["uid"]);
        let kept: Vec<&Value> =
            revisions.iter().filter(|one| is_controlled_by(one, &uid)).collect();
        let mut owners = vec![uid.clone()];
        let mut sets: Vec<CachedReplicaSet> = Vec::new();
        let (of_canaries, canary_hash) = canary_sets(&raw, canaries, revisions)?;
        if kind.facts().owns == RevisionSource::ReplicaSets {
            sets = kept.iter().map(|set| decoded(set, "replicaset")).collect::<Result<_, _>>()?;
            sets.extend(of_canaries);
            owners = sets.iter().map(|set| set.meta.uid.clone()).collect();
        }
        let pods: Vec<CachedPod> = all(pods, "pod")?;
        let owned = |pod: &CachedPod| pod.owner.as_ref().is_some_and(|it| owners.contains(&it.uid));
        let pods: Vec<CachedPod> = pods.into_iter().filter(owned).collect();
        let mut revisions: Vec<Revision> =
            kept.iter().map(|one| Revision::read(kind, one)).collect();
        revisions.sort_by(|a, b| b.number.cmp(&a.number).then_with(|| a.name.cmp(&b.name)));
        let mut budgets: Vec<CachedBudget> = all(budgets, "poddisruptionbudget")?;
        budgets.retain(|budget| budget.selects(&raw["spec"]["template"]["metadata"]["labels"]));
        let update = match kind.facts().owns {
            RevisionSource::Pods => text(&raw["status"]["updateRevision"]),
            RevisionSource::Revisions => {
                revisions.first().map(|newest| newest.hash.clone()).unwrap_or_default()
            }
            RevisionSource::ReplicaSets => {
                let mut template = raw["spec"]["template"].clone();
                clean(&mut template);
                let same = revisions.iter().find(|one| one.template == template);
                canary_hash.or(same.map(|one| one.hash.clone())).unwrap_or_default()
            }
        };
        let batches = pods
            .iter()
            .filter(|seen| seen.pod.revision == update && seen.marks.no_need_update.is_empty());
        let batches =
            batches.filter_map(|seen| Some((seen.pod.uid.0.clone(), seen.marks.batch?))).collect();
        let serving = pods.iter().filter_map(|it| Some((it.pod.name.clone(), it.serving_since()?)));
        let serving_since = serving.collect();
        let labels = pods.iter().map(|seen| seen.labels.to_map()).collect();
        let mut pods: Vec<Pod> = pods.into_iter().map(|seen| seen.pod).collect();
        pods.sort_by(|a, b| a.ordinal.cmp(&b.ordinal).then_with(|| a.name.cmp(&b.name)));
        let (namespace, name) =
            (text(&raw["metadata"]["namespace"]), text(&raw["metadata"]["name"]));
        Ok(Self {
            kind,
            namespace,
            name,
            uid,
            raw,
            pods,
            serving_since,
            labels,
            revisions,
            sets,
            budgets,
            batches,
            update,
            read_at,
        })
    }

    /// `deployment shop/web`.
    pub fn title(&self) -> String {
        format!("{} {}/{}", kind::word(self.kind), self.namespace, self.name)
    }

    /// The Pod template.
    pub fn template(&self) -> &Value {
        &self.raw["spec"]["template"]
    }

    /// Pods that there are to be.
    pub fn replicas(&self) -> u32 {
        replicas(self.kind, &self.raw)
    }

    /// The revision of a template. `update` alone lags behind a template that was written a moment ago.
    pub(crate) fn revision_of(&self, template: &Value) -> Option<&Revision> {
        let mut template = template.clone();
        clean(&mut template);
        let wrapped = |template: &Value| json!({"spec": {"template": template}});
        let asked = wrapped(&template);
        let same =
            |one: &&Revision| !objects::template::template_differs(&wrapped(&one.template), &asked);
        // A revision has the API server's defaults; a StatefulsetRollout's template may lack them.
        let defaulted = |one: &&Revision| {
            resources::statefulset_rollout::matches(&wrapped(&one.template), &asked)
        };
        self.revisions.iter().find(same).or_else(|| self.revision(&self.update).filter(defaulted))
    }

    /// The revision that a word of a status means.
    pub fn revision(&self, word: &str) -> Option<&Revision> {
        self.revisions.iter().find(|one| one.is_called(word))
    }
}

/// The ReplicaSets of the canary Deployments of `live`, and the hash of the one that runs its template.
fn canary_sets(
    live: &Value,
    canaries: &[Value],
    sets: &[Value],
) -> Result<(Vec<CachedReplicaSet>, Option<String>), VerbError> {
    let (mut found, mut hash) = (Vec::new(), None);
    for canary in canaries {
        let meta: Meta = decoded(&canary["metadata"], "deployment")?;
        let template = fingerprint(&canary["spec"]["template"]);
        for set in sets.iter().filter(|set| is_controlled_by(set, &meta.uid)) {
            let set: CachedReplicaSet = decoded(set, "replicaset")?;
            if set.template == template && copy::is_current(&meta, live) {
                hash = Some(set.hash().to_owned());
            }
            found.push(set);
        }
    }
    Ok((found, hash))
}

fn is_controlled_by(object: &Value, uid: &str) -> bool {
    let owners = object["metadata"]["ownerReferences"].as_array();
    owners.into_iter().flatten().any(|owner| owner["controller"] == true && owner["uid"] == uid)
}

fn all<T: serde::de::DeserializeOwned>(objects: &[Value], kind: &str) -> Result<Vec<T>, VerbError> {
    objects.iter().map(|object| decoded(object, kind)).collect()
}

/// The rejected one among a workload's revisions. A status does not call a Deployment's by its ReplicaSet's hash.
pub(crate) fn rejected_revision<'a>(
    rejection: &Rejection,
    workload: &'a WorkloadFacts,
) -> Option<&'a Revision> {
    workload.revision(&rejection.revision).or_else(|| {
        let record = rejected::read(&workload.raw)?;
        workload.revisions.iter().find(|it| template_fingerprint(&it.template) == record.template)
    })
}
