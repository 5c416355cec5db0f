//! The embedded cluster of one run, brought to the moment before the change.

use std::sync::Arc;
use std::time::Duration;

use cluster::Leadership;
use controller::ControllerSettings;
use jiff::{SignedDuration, Timestamp};
use kube::Client;
use manifests::object::has_scripts;
use manifests::object::workload_kind;
use objects::Front;
use objects::traffic::script;
use resources::checks::CHECK_ANNOTATION;
use serde_json::{Value, json};
use simcluster::behaviour::View;
use simcluster::driver::Thrift;
use simcluster::object::pod;
use simcluster::object::{self, Collection, Object, PODS};
use simcluster::server::Server;
use tokio::sync::watch;

use crate::harness::{EPOCH, Harness, Operator, message, send, wait_for};
use crate::pods::{self, Fates};
use crate::record::Recorder;
use crate::report::Time;
use crate::snapshot::Snapshot;
use crate::status::ObservedStatus;
use crate::{Error, Rehearsal, kinds, nodes};

/// Changes that come this soon after one another are looked at together, unless they are the rollout's.
pub(crate) const GATHER: Duration = Duration::from_millis(100);
const REST_FOR_EACH_POD: SignedDuration = SignedDuration::from_millis(1);
const LONGEST_REST: SignedDuration = SignedDuration::from_secs(2);
/// How long the cluster rests before the change, so that nothing of the set-up paces the rollout.
pub(crate) const REST: SignedDuration = SignedDuration::from_mins(1);

pub(crate) struct Stage<'a> {
    /// The rollout that the methods act on. It is a peer only while that is set up, changed or read.
    pub(crate) rehearsal: &'a Rehearsal,
    pub(crate) harness: Harness,
    pub(crate) client: Client,
    pub(crate) fates: Arc<Fates>,
    /// From the change on, with its time.
    pub(crate) recording: Option<(Timestamp, Recorder)>,
    operator: Option<Operator>,
    leadership: watch::Sender<Leadership>,
    /// The log of Pods has been read up to this revision.
    cursor: u64,
    /// The revision and the rollout at the end of the last wait for a change.
    looked: (u64, Option<Object>),
}

impl<'a> Stage<'a> {
    pub(crate) async fn set_up(rehearsal: &'a Rehearsal, seed: u64) -> Result<Self, Error> {
        let Rehearsal { subject, options, live, .. } = rehearsal;
        let fates = Fates::new(seed, rehearsal.start_up.clone(), options, rehearsal.replicas);
        let fates = Arc::new(fates);
        let scripts = Arc::clone(&fates);
        let start = live.as_ref().map_or_else(|| EPOCH.parse().unwrap_or_default(), |it| it.taken);
        let members = rehearsal.members();
        let objects = members.iter().flat_map(|it| &it.files.neighbours).map(|it| &it.object);
        let mut kinds =
            objects.chain(live.iter().flat_map(|it| &it.objects)).filter_map(workload_kind);
        let is_kruise = |kind: objects::Kind| kind.facts().source.definition.is_some();
        let thrift = thrift(rehearsal);
        // The live cluster may be an embedded one of the same seed, whose UIDs would come again.
        let own_seed = if live.is_some() { !seed } else { seed };
        let harness = Harness::starting_at(start, own_seed, |it| {
            it.scripts = Some(Arc::new(move |pod| scripts.script(pod)));
            it.kruise = members.iter().any(|it| is_kruise(it.subject.kind)) || kinds.any(is_kruise);
            (it.nodes, it.publisher) = (0, false);
            it.thrift = thrift;
            // All Pods may change at one instant, and nobody is to miss that.
            it.window += 4 * rehearsal.most_pods();
        })
        .await;
        let client = harness.client();
        let companions = members.iter().flat_map(|it| &it.files.companions).map(|it| &it.object);
        let has_scripts = companions.chain(live.iter().flat_map(|it| &it.objects)).any(has_scripts);
        for name in
            [subject.namespace.as_str()].into_iter().chain(has_scripts.then_some(script::NAMESPACE))
        {
            match send(&client, "POST", "/api/v1/namespaces", &json!({"metadata": {"name": name}}))
                .await
            {
                Err(error) if !has_code(&error, 409) => return Err(Error::Option(message(&error))),
                _ => {}
            }
        }
        kinds::serve(&client, rehearsal).await?;
        let mut stage = Self {
            rehearsal,
            harness,
            client,
            fates,
            recording: None,
            operator: None,
            leadership: watch::Sender::new(Leadership::NOT),
            cursor: 0,
            looked: (0, None),
        };
        stage.restore(nodes::of(rehearsal).into_iter().map(Into::into).collect())?;
        stage.restore(members.iter().copied().flat_map(classes).collect())?;
        if let Some(live) = live {
            stage.copy(live)?;
        } else {
            stage.install_workloads().await?;
        }
        stage.start_operator(seed).await?;
        stage.install_rollouts().await?;
        Ok(stage)
    }

    pub(crate) fn server(&self) -> &Server {
        self.harness.cluster.server()
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.harness.clock.now()
    }

    async fn start_operator(&mut self, seed: u64) -> Result<(), Error> {
        let gates = self.rehearsal.options.gates;
        let mut settings = ControllerSettings { gates, seed, ..ControllerSettings::default() };
        settings.least_rest = settings.least_rest.max(thrift(self.rehearsal).workload_rest);
        let operator = self.harness.operator_under(self.leadership.subscribe(), settings);
        self.harness.admit_by(operator.admission.clone()).await;
        let caches = &operator.admission.triggers.caches;
        // Lets the watches start and deliver; no controller is that fast.
        tokio::time::sleep(Duration::from_millis(1)).await;
        wait_for(REST.unsigned_abs(), || async { caches.waiting_for().is_empty() })
            .await
            .map_err(|_| Error::Embedded("the operator's caches stay empty".to_owned()))?;
        self.operator = Some(operator);
        Ok(())
    }

    /// Lets the operator act. A copy waits for this until the files are applied.
    pub(crate) fn lead(&self) {
        self.leadership.send_replace(Leadership::ALONE);
    }

    fn restore(&self, objects: Vec<simcluster::json::Value>) -> Result<(), Error> {
        self.server().restore(objects).map_err(|error| Error::Embedded(error.message))
    }

    fn copy(&self, live: &Snapshot) -> Result<(), Error> {
        let mut objects = Vec::new();
        for object in &live.objects {
            let mut object = object.clone();
            remove_check(&mut object);
            let object = simcluster::json::Value::from(object);
            if object["kind"] == "Pod" {
                self.fates.adopt(&object, live.taken);
            }
            objects.push(object);
        }
        self.restore(objects)
    }

    fn find(&self, group: &'static str, plural: &'static str, name: &str) -> Option<Object> {
        let namespace = &self.rehearsal.subject.namespace;
        self.server().view().find(&Collection::known(group, plural), namespace, name).cloned()
    }

    pub(crate) fn rollout(&self) -> Option<Object> {
        let subject = &self.rehearsal.subject;
        let (group, _) = subject.front.api_version().split_once('/')?;
        self.find(group, subject.front.plural(), &subject.name)
    }

    pub(crate) fn workload(&self) -> Option<Object> {
        let subject = &self.rehearsal.subject;
        let kind = subject.kind.facts();
        self.find(kind.group, kind.source.plural, &subject.workload)
    }

    /// The workload's `minReadySeconds`, unless that is the strategy's way to hold it.
    pub(crate) fn min_ready(&self) -> SignedDuration {
        let seconds = self.rehearsal.workload()["spec"]["minReadySeconds"].as_i64().unwrap_or(0);
        SignedDuration::from_secs(seconds.clamp(0, 86_400))
    }

    pub(crate) fn status(&self) -> Result<ObservedStatus, Error> {
        let gone = || Error::Embedded(format!("{} is gone", self.rehearsal.subject.title()));
        let mut rollout = simcluster::json::Value::clone(&*self.rollout().ok_or_else(gone)?);
        let status = if self.rehearsal.subject.front == Front::StatefulsetRollout {
            // Thousands of rows, which the recorder knows better.
            rollout.get_mut("status").and_then(|it| it.as_object_mut()?.remove("Pods"));
            ObservedStatus::of_statefulset_rollout(&(&rollout).into())
        } else {
            ObservedStatus::of_rollout(
                &(&rollout).into(),
                self.workload().map(|it| (&*it).into()).as_ref(),
            )
        };
        status.map_err(|error| Error::Embedded(error.to_string()))
    }

    /// Lets the time pass until something has changed since the last call, or until `limit`. Says
    /// whether something has.
    pub(crate) async fn next_change(&mut self, limit: Timestamp) -> Result<bool, Error> {
        let (revision, rollout) = self.looked.clone();
        self.pass_until(limit, |it| it.server().view().revision() != revision).await?;
        let is_new = |it: &Self| it.rollout() != rollout;
        self.pass_until(limit.min(self.now() + GATHER), is_new).await?;
        let now = self.server().view().revision();
        self.looked = (now, self.rollout());
        Ok(now != revision)
    }

    /// Lets the time pass until `end` or until it `is_over`, and follows the Pods meanwhile.
    pub(crate) async fn pass_until(
        &mut self,
        end: Timestamp,
        is_over: impl Fn(&Self) -> bool,
    ) -> Result<(), Error> {
        let changed = self.server().changed();
        let left = end.duration_since(self.now()).max(SignedDuration::ZERO);
        let mut end = std::pin::pin!(tokio::time::sleep(left.unsigned_abs()));
        self.read_log()?;
        while !is_over(self) && !end.is_elapsed() {
            tokio::select! {
                biased;
                () = &mut end => {}
                () = changed.notified() => {}
            }
            self.read_log()?;
        }
        if self.operator.as_ref().is_some_and(Operator::has_ended) || self.harness.has_ended() {
            return Err(Error::Embedded("the operator or a controller has crashed".to_owned()));
        }
        Ok(())
    }

    pub(crate) fn read_log(&mut self) -> Result<(), Error> {
        let log = self.server().view().log_of(&PODS, self.cursor);
        let log = log.ok_or_else(|| Error::Embedded("changes of Pods were missed".to_owned()))?;
        let now = self.now();
        for logged in log {
            self.cursor = logged.revision;
            let (change, shown) = (&logged.change, &*logged.shown);
            if let Some((began, recorder)) = &mut self.recording {
                recorder.see(shown, change.after.is_some(), Time::between(*began, now));
            }
            if change.before.is_none() {
                let current = self.server().view().get(&change.key).cloned();
                let plain = current.and_then(|it| pods::simplified(&it));
                plain.map_or(Ok(()), |pod| self.restore(vec![pod]))?;
            }
        }
        Ok(())
    }

    /// The workload's ready Pods.
    pub(crate) fn ready_pods(&self) -> Vec<Object> {
        let Some(workload) = self.workload() else { return Vec::new() };
        let view = self.server().view();
        let pods =
            view.selected(&PODS, object::namespace(&workload), &workload["spec"]["selector"]);
        pods.filter(|it| pod::is_active(it) && pod::is_ready(it)).cloned().collect()
    }
}

/// Each look of a controller reads all Pods, and takes no virtual time. Without a rest that grows with the
/// Pods, as it does on a real clock, a rehearsal's work would grow with their square.
fn thrift(rehearsal: &Rehearsal) -> Thrift {
    let pods = i32::try_from(rehearsal.most_pods()).unwrap_or(i32::MAX);
    let rest = (REST_FOR_EACH_POD * pods).min(rehearsal.start_up.longest() / 10).min(LONGEST_REST);
    let grace =
        rehearsal.workload()["spec"]["template"]["spec"]["terminationGracePeriodSeconds"].as_i64();
    let stop = pods::signed(rehearsal.options.shut_down)
        .min(SignedDuration::from_secs(grace.unwrap_or(30).max(0)));
    // A budget that misses an evicted Pod counts its successor as disrupted for two minutes.
    Thrift { workload_rest: rest, budget_rest: rest.min(stop / 2), brief: true }
}

/// The PriorityClasses and RuntimeClasses that any Pod template names. No Pod is admitted without them.
fn classes(rehearsal: &Rehearsal) -> Vec<simcluster::json::Value> {
    let workload = rehearsal.workload();
    let neighbours = rehearsal.files.neighbours.iter().map(|it| &it.object);
    let live = rehearsal.live.iter().flat_map(|it| &it.objects);
    let mut classes = Vec::new();
    for object in neighbours.chain(live).chain([&workload]) {
        // A ControllerRevision has its template under `data`.
        let spec = &object.get("data").unwrap_or(object)["spec"]["template"]["spec"];
        for (field, version, kind) in [
            ("priorityClassName", "scheduling.k8s.io/v1", "PriorityClass"),
            ("runtimeClassName", "node.k8s.io/v1", "RuntimeClass"),
        ] {
            classes.extend(spec[field].as_str().map(|name| {
                let metadata = json!({"name": name, "uid": format!("{kind}-{name}")});
                json!({"apiVersion": version, "kind": kind, "metadata": metadata, "value": 0})
                    .into()
            }));
        }
    }
    classes
}

/// No Prometheus knows these Pods.
pub(crate) fn remove_check(object: &mut Value) {
    let annotations = object.pointer_mut("/metadata/annotations").and_then(Value::as_object_mut);
    annotations.map(|it| it.remove(CHECK_ANNOTATION));
}

pub(crate) fn has_code(error: &kube::Error, code: u16) -> bool {
    matches!(error, kube::Error::Api(status) if status.code == code)
}
