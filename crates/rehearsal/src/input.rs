//! What is rehearsed, checked as far as that needs no cluster.

use engine::analysis::Spec;
use manifests::object::workload_kind;
use manifests::{Manifest, ManifestSet};
use objects::Front;
use resources::checks::{CHECK_ANNOTATION, RolloutCheck};
use serde_json::Value;
use verbs::find::find;
use verbs::name::{NamedKind, RolloutName};
use verbs::watched::rollout_check;
use verbs::{Session, VerbError, read};
use view::workload;

use crate::files::{Files, Subject, as_workload};
use crate::pods::StartUp;
use crate::snapshot::Snapshot;
use crate::{Error, MAX_PODS, Options};

/// The Nodes of a DaemonSet that is in no cluster.
const ASSUMED_NODES: u32 = 10;

/// One rollout, ready to be played.
pub struct Rehearsal {
    pub(crate) subject: Subject,
    /// The rollout as it is after the change.
    pub(crate) rollout: Value,
    pub(crate) files: Files,
    pub(crate) live: Option<Snapshot>,
    /// How many Pods the workload asks for after the change.
    pub(crate) replicas: u32,
    pub(crate) start_up: StartUp,
    pub(crate) options: Options,
    /// The other members of its group, which are played beside it.
    pub(crate) peers: Vec<Rehearsal>,
    /// Its RolloutCheck, if that was found. It is only listed.
    pub(crate) checks: Option<Spec>,
}

/// The valid RolloutCheck of the rollout, from the files or else from the cluster.
fn checks(rollout: &Value, all: &ManifestSet, live: Option<&Value>) -> Option<Spec> {
    let name = &rollout["metadata"]["annotations"][CHECK_ANNOTATION];
    let in_files =
        all.checks().map(|it| &it.object).filter(|it| it["metadata"]["name"] == *name).last();
    let check: RolloutCheck = serde_json::from_value(in_files.or(live)?.clone()).ok()?;
    check.spec.to_engine().ok()
}

impl Rehearsal {
    /// [`Self::of_files`] without its group.
    pub(crate) fn alone_of_files(
        rollout: &Manifest,
        all: &ManifestSet,
        options: Options,
    ) -> Result<Self, Error> {
        let front = rollout.front().ok_or_else(|| Error::at(rollout, "it is no rollout"))?;
        let subject = Subject::of(front, &rollout.object).map_err(|why| Error::at(rollout, why))?;
        let files = Files::sort(&subject, all, None);
        let Some(owner) = files.template_owner(&subject) else {
            let why = all.misnamed_workload(&rollout.object).unwrap_or_else(|| {
                format!("its workload {} is not in the files; add it", subject.workload_title())
            });
            let words = format!("{why}, or use the cluster's with `sluice rehearse NAME -f FILE`");
            return Err(Error::at(rollout, words));
        };
        let replicas = options.replicas.unwrap_or_else(|| size(&as_workload(&owner.object)));
        let neighbours = files.neighbours.iter().map(|it| u64::from(size(&it.object))).sum();
        check_size(&subject, replicas, neighbours, &options).map_err(|error| match error {
            Error::TooManyPods { .. } if size(&as_workload(&owner.object)) > MAX_PODS => {
                Error::at(owner, error.to_string())
            }
            other => other,
        })?;
        let (rollout, start_up) = (rollout.object.clone(), StartUp::new(&options, None));
        Ok(Self {
            checks: checks(&rollout, all, None),
            subject,
            rollout,
            files,
            live: None,
            replicas,
            start_up,
            options,
            peers: Vec::new(),
        })
    }

    /// [`Self::of_cluster`] without its group.
    pub(crate) async fn alone_of_cluster(
        session: &Session,
        name: &RolloutName,
        all: &ManifestSet,
        options: Options,
    ) -> Result<Self, Error> {
        let (front, rollout, is_live) = match find(session, name).await {
            Ok(found) if found.front == Front::BatchRelease => {
                let why = "is a BatchRelease: rehearse the Rollout that is to replace it";
                return Err(Error::Option(format!("{} {why}", found.title())));
            }
            Ok(found) => (found.front, found.raw, true),
            Err(missing @ (VerbError::NotFound(_) | VerbError::NotServed(_))) => {
                let new = all.rollouts().find(|it| is_new_rollout(it, name, &session.namespace));
                (Front::Rollout, new.ok_or(missing)?.object.clone(), false)
            }
            Err(error) => return Err(error.into()),
        };
        let subject = Subject::of(front, &rollout)
            .map_err(|why| Error::NoWorkload(format!("rollout {name}: {why}")))?;
        let found = read::workload(session, subject.kind, &subject.namespace, &subject.workload);
        let workload = found.await?.ok_or_else(|| {
            Error::NoWorkload(format!(
                "{} has no {} yet; rehearse its manifests alone, with -f and without NAME",
                subject.title(),
                subject.workload_title()
            ))
        })?;
        let files = Files::sort(&subject, all, Some([&rollout, &workload]));
        let applied: Vec<&Value> = files.applied().map(|it| &it.object).collect();
        let now = workload::replicas(subject.kind, &workload);
        let asked = files.template_owner(&subject).map(|it| as_workload(&it.object));
        let asked = asked.filter(|it| it["spec"]["replicas"].is_number());
        let replicas = asked.as_ref().map_or(now, size);
        check_size(&subject, replicas.max(now), 0, &options)?;
        let stored = is_live.then_some(&rollout);
        let live = Snapshot::take(session, &subject, stored, workload, &applied).await?;
        let start_up = StartUp::new(&options, Some(&live));
        let rollout = files.rollout.as_ref().map_or(rollout, |it| it.object.clone());
        let check = match rollout["metadata"]["annotations"][CHECK_ANNOTATION].as_str() {
            Some(name) => rollout_check(session, name).await.ok(),
            None => None,
        };
        Ok(Self {
            checks: checks(&rollout, all, check.as_ref()),
            subject,
            rollout,
            files,
            live: Some(live),
            replicas,
            start_up,
            options,
            peers: Vec::new(),
        })
    }

    /// The workload as the files or else the cluster have it.
    pub(crate) fn workload(&self) -> Value {
        let written = self.files.template_owner(&self.subject).map(|it| as_workload(&it.object));
        written.or_else(|| Some(self.live.as_ref()?.workload.clone())).unwrap_or_default()
    }

    /// The most Pods that are asked for at any time.
    pub(crate) fn most_pods(&self) -> usize {
        let own = self.options.scales().fold(self.replicas, u32::max) as usize;
        let neighbours = self.files.neighbours.iter().map(|it| size(&it.object) as usize);
        let peers = self.peers.iter().map(|it| it.replicas as usize);
        (own + neighbours.chain(peers).sum::<usize>())
            .max(self.live.iter().flat_map(Snapshot::pods).count())
    }
}

/// Whether the files are about to add the Rollout that is meant.
fn is_new_rollout(manifest: &Manifest, name: &RolloutName, namespace: &str) -> bool {
    let reference = &manifest.object["spec"]["workloadRef"];
    let is_meant = match name.kind {
        None | Some(NamedKind::Rollout) => manifest.name() == name.name,
        Some(NamedKind::Workload(kind)) => {
            workload_kind(reference) == Some(kind) && reference["name"] == name.name
        }
        Some(NamedKind::StatefulsetRollout | NamedKind::BatchRelease) => false,
    };
    is_meant && manifest.front() == Some(Front::Rollout) && manifest.namespace() == namespace
}

/// The Pods that a workload's manifest asks for.
fn size(manifest: &Value) -> u32 {
    match workload_kind(manifest) {
        Some(kind) if !kind.is_on_nodes() => workload::replicas(kind, manifest),
        _ => ASSUMED_NODES,
    }
}

fn check_size(
    subject: &Subject,
    replicas: u32,
    neighbours: u64,
    options: &Options,
) -> Result<(), Error> {
    if subject.kind.is_on_nodes() && options.scales().next().is_some() {
        let workload = subject.workload_title();
        return Err(Error::Option(format!("{workload} has a Pod on each Node; leave --scale out")));
    }
    let pods = u64::from(options.scales().fold(replicas, u32::max)) + neighbours;
    if pods <= u64::from(MAX_PODS) {
        return Ok(());
    }
    let remedy = if options.scales().any(|it| it > replicas) {
        "give a smaller --scale"
    } else {
        "rehearse its manifests with fewer --replicas"
    };
    Err(Error::TooManyPods { object: subject.title(), pods, remedy })
}
