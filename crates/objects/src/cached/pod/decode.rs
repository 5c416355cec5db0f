//! Reads readiness, restarts and failures from a Pod's JSON.

use std::collections::BTreeMap;

use engine::front::batch_release::PodMarks;
use engine::world::{NodeState, Pod, PodFields, PodPhase, Restart, Trouble, Uid};
use jiff::Timestamp;
use resources::version::image_version;
use serde::Deserialize;

use super::CachedPod;
use crate::cached::event::one_line;
use crate::cached::meta::Owner;
use crate::json::null_is_empty;
use crate::key::Key;
use crate::labels::Labels;

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Raw {
    metadata: RawMeta,
    spec: RawSpec,
    status: RawStatus,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawMeta {
    namespace: String,
    name: String,
    uid: String,
    resource_version: String,
    creation_timestamp: Option<Timestamp>,
    deletion_timestamp: Option<Timestamp>,
    #[serde(deserialize_with = "null_is_empty")]
    finalizers: Vec<String>,
    labels: Labels,
    #[serde(deserialize_with = "null_is_empty")]
    annotations: RawAnnotations,
    #[serde(deserialize_with = "null_is_empty")]
    owner_references: Vec<Owner>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RawAnnotations {
    #[serde(rename = "controller.kubernetes.io/pod-deletion-cost")]
    cost: String,
    #[serde(rename = "apps.kruise.io/inplace-update-state")]
    in_place: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct RawInPlace {
    update_timestamp: Timestamp,
    /// The containers that the update replaces, as they were before it.
    #[serde(default, deserialize_with = "null_is_empty")]
    last_container_statuses: BTreeMap<String, RawContainerStatus>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawSpec {
    node_name: Option<String>,
    containers: Vec<RawContainer>,
    #[serde(deserialize_with = "null_is_empty")]
    init_containers: Vec<RawContainer>,
    #[serde(deserialize_with = "null_is_empty")]
    readiness_gates: Vec<RawGate>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawGate {
    condition_type: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawContainer {
    name: String,
    image: String,
    restart_policy: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawStatus {
    phase: String,
    #[serde(rename = "podIP")]
    pod_ip: Option<String>,
    #[serde(rename = "podIPs", deserialize_with = "null_is_empty")]
    pod_ips: Vec<RawIp>,
    #[serde(rename = "hostIP")]
    host_ip: Option<Box<str>>,
    reason: String,
    message: String,
    #[serde(deserialize_with = "null_is_empty")]
    conditions: Vec<RawCondition>,
    #[serde(deserialize_with = "null_is_empty")]
    init_container_statuses: Vec<RawContainerStatus>,
    #[serde(deserialize_with = "null_is_empty")]
    container_statuses: Vec<RawContainerStatus>,
}

#[derive(Deserialize)]
struct RawIp {
    ip: Option<Box<str>>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawCondition {
    #[serde(rename = "type")]
    kind: String,
    status: String,
    reason: String,
    message: String,
    last_transition_time: Option<Timestamp>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawContainerStatus {
    name: String,
    image: String,
    #[serde(rename = "imageID")]
    image_id: String,
    ready: bool,
    started: Option<bool>,
    restart_count: u32,
    state: RawState,
    last_state: RawState,
}

impl RawContainerStatus {
    /// Whether it reports this image. Runtimes add the default registry and tag to the name.
    fn runs(&self, image: &str) -> bool {
        if let Some((_, digest)) = image.split_once('@') {
            return self.image_id.ends_with(digest);
        }
        let reported = self.image.trim_end_matches(":latest");
        let registry = reported.strip_suffix(image.trim_end_matches(":latest"));
        registry.is_some_and(|it| it.is_empty() || it.ends_with('/'))
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RawState {
    waiting: Option<RawWhy>,
    running: Option<RawWhy>,
    terminated: Option<RawWhy>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RawWhy {
    reason: String,
    message: String,
    exit_code: i32,
    started_at: Option<Timestamp>,
    finished_at: Option<Timestamp>,
}

impl From<Raw> for CachedPod {
    fn from(raw: Raw) -> Self {
        let ready_since = raw.ready_since();
        let trouble = if ready_since.is_some() { None } else { raw.trouble() };
        let (restart, init_container) = (raw.restart(), raw.init_container());
        let unready = raw.condition("Ready").filter(|it| it.status != "True");
        let unready_since = unready.and_then(|it| it.last_transition_time);
        let (node_state, readiness_gate) = (raw.node_state(), raw.readiness_gate());
        let Raw { metadata, spec, status } = raw;
        let containers = status.init_container_statuses.iter().chain(&status.container_statuses);
        let started = containers.filter_map(|it| it.state.running.as_ref()?.started_at).max();
        let owner = metadata.owner_references.into_iter().find(|owner| owner.controller);
        let of_deployment = owner.as_ref().is_some_and(|owner| owner.kind == "ReplicaSet");
        let labels = metadata.labels;
        let label = |key| labels.get(key).unwrap_or_default().to_owned();
        let (revision, aliases) = match of_deployment {
            true => (label("pod-template-hash"), label("controller-revision-hash")),
            false => (label("controller-revision-hash"), String::new()),
        };
        let image = spec.containers.first().map_or("", |container| container.image.as_str());
        let version = labels.get("app.kubernetes.io/version").filter(|it| !it.is_empty());
        let version = version.unwrap_or_else(|| image_version(image)).to_owned();
        let marks = PodMarks {
            rollout_id: label("rollouts.kruise.io/rollout-id"),
            batch: label("rollouts.kruise.io/rollout-batch-id").parse().ok(),
            no_need_update: label("rollouts.kruise.io/no-need-update"),
        };
        let pod = Pod::from(PodFields {
            ordinal: ordinal(&metadata.name),
            name: metadata.name.clone(),
            uid: Uid(metadata.uid),
            resource_version: metadata.resource_version,
            node: spec.node_name.filter(|node| !node.is_empty()),
            ip: status.pod_ip.filter(|ip| !ip.is_empty()),
            revision,
            version,
            phase: match status.phase.as_str() {
                "Running" => PodPhase::Running,
                "Succeeded" | "Failed" => PodPhase::Finished,
                // `Unknown` has not been set since Kubernetes 1.13; a Pod without one is new.
                _ => PodPhase::Pending,
            },
            ready_since,
            created: metadata.creation_timestamp.unwrap_or_default(),
            deletion: metadata.deletion_timestamp,
            finalizers: metadata.finalizers,
            unready_since,
            // The condition of a Pod that was never ready is older than its containers.
            was_ready: status.phase == "Running"
                && unready_since > started.or(metadata.creation_timestamp),
            node_state,
            trouble,
            warning: None,
            restart,
            init_container,
            readiness_gate,
        });
        Self {
            key: Key::new(metadata.namespace, metadata.name),
            owner,
            pod,
            labels,
            marks,
            cost: metadata.annotations.cost.parse().ok(),
            aliases,
            second_ip: status.pod_ips.into_iter().nth(1).and_then(|it| it.ip),
            host_ip: status.host_ip,
            started,
        }
    }
}

/// The number at the end of a name; 0 where there is none.
fn ordinal(name: &str) -> u32 {
    name.rsplit_once('-').and_then(|(_, number)| number.parse().ok()).unwrap_or(0)
}

impl Raw {
    fn ready_since(&self) -> Option<Timestamp> {
        let is_true = |condition: &&RawCondition| condition.status == "True";
        let ready = self.condition("Ready").filter(is_true)?;
        let since = ready.last_transition_time.or(self.metadata.creation_timestamp);
        // During Kruise's in-place update, Ready may still describe the old containers.
        let in_place = match self.condition("InPlaceUpdateReady") {
            Some(condition) => is_true(&condition).then_some(condition.last_transition_time)?,
            None => match self.in_place() {
                Some(update) => Some(self.new_images_since(&update)?),
                None => None,
            },
        };
        Some(since.max(in_place).unwrap_or_default())
    }

    /// What the Pod itself shows of its Node.
    fn node_state(&self) -> NodeState {
        let is = |kind, status: &str| self.condition(kind).filter(|it| it.status == status);
        // The node lifecycle controller changes nothing else. A kubelet would give a reason.
        let marked = is("Ready", "False").is_some_and(|it| it.reason.is_empty())
            && is("ContainersReady", "True").is_some();
        let due = match self.metadata.deletion_timestamp {
            Some(_) => {
                self.metadata.finalizers.is_empty()
                    && !matches!(self.status.phase.as_str(), "Succeeded" | "Failed")
            }
            None => self.condition("Ready").is_none() && self.status.container_statuses.is_empty(),
        };
        match self.spec.node_name.as_deref() {
            None | Some("") => NodeState::Healthy,
            _ if marked || self.status.reason == "NodeLost" => NodeState::Unreachable,
            _ if due && self.status.phase != "Failed" => NodeState::Unconfirmed,
            _ => NodeState::Healthy,
        }
    }

    /// Kruise's record of its last in-place update.
    fn in_place(&self) -> Option<RawInPlace> {
        serde_json::from_str(&self.metadata.annotations.in_place).ok()
    }

    /// When the last container of an in-place update started; `None` while the kubelet has yet to restart one.
    /// A Pod without the readiness gate stays Ready until then, although it already has the new revision.
    fn new_images_since(&self, update: &RawInPlace) -> Option<Timestamp> {
        let mut latest = None;
        for status in &self.status.container_statuses {
            let Some(before) = update.last_container_statuses.get(&status.name) else { continue };
            let spec = self.spec.containers.iter().find(|it| it.name == status.name);
            let started = status.state.running.as_ref().and_then(|it| it.started_at);
            // The ID alone is not enough: two tags can name one image.
            if before.image_id == status.image_id
                && spec.is_some_and(|it| !status.runs(&it.image))
                && started < Some(update.update_timestamp)
            {
                return None;
            }
            latest = latest.max(started);
        }
        Some(latest.unwrap_or_default())
    }

    fn is_sidecar(&self, container: &RawContainerStatus) -> bool {
        let spec = self.spec.init_containers.iter().find(|it| it.name == container.name);
        spec.is_some_and(|it| it.restart_policy.as_deref() == Some("Always"))
    }

    /// The init container that runs and has yet to complete, or the sidecar that has yet to pass its startup
    /// probe.
    fn init_container(&self) -> Option<String> {
        let holds = |it: &&RawContainerStatus| {
            it.state.running.is_some() && !(self.is_sidecar(it) && it.started == Some(true))
        };
        let container = self.status.init_container_statuses.iter().find(holds)?;
        (self.status.phase == "Pending").then(|| container.name.clone())
    }

    /// The gate that alone keeps the Pod from being ready. Kruise's own pass by themselves.
    fn readiness_gate(&self) -> Option<String> {
        let holds = |kind: &str| self.condition(kind).is_some_and(|it| it.status == "True");
        let mut gates = self.spec.readiness_gates.iter().map(|it| it.condition_type.as_str());
        let gate = gates
            .find(|it| !holds(it) && !matches!(*it, "InPlaceUpdateReady" | "KruisePodReady"))?;
        holds("ContainersReady").then(|| gate.to_owned())
    }

    /// A container's latest exit, except for the one that the Pod's deletion asked for.
    fn exit<'a>(&self, container: &'a RawContainerStatus) -> Option<&'a RawWhy> {
        let current = container.state.terminated.as_ref();
        let current = current.filter(|_| self.metadata.deletion_timestamp.is_none());
        current.or(container.last_state.terminated.as_ref())
    }

    /// The latest exit of a container that should keep running.
    fn restart(&self) -> Option<Restart> {
        // An init container that has completed may have needed several tries. Sidecars never complete.
        let init = self.status.init_container_statuses.iter().filter(|container| {
            container.state.terminated.as_ref().is_none_or(|exit| exit.exit_code != 0)
                || self.is_sidecar(container)
        });
        let restarts = init.chain(&self.status.container_statuses).filter_map(|container| {
            let RawContainerStatus { name, state, restart_count: count, .. } = container;
            let exit = self.exit(container);
            // The kubelet drops lastState when it removes the dead container.
            let rerun = state.running.as_ref().filter(|_| *count > 0).and_then(|it| it.started_at);
            let at = exit.and_then(|exit| exit.finished_at).or(rerun)?;
            let planned = self.replaced_in_place(exit.and_then(|exit| exit.started_at), Some(at));
            (!planned).then(|| Restart {
                container: name.clone(),
                at,
                count: *count,
                exit_code: exit.map(|it| it.exit_code),
                warning: None,
            })
        });
        restarts.max_by_key(|restart| restart.at)
    }

    /// Whether a container that ran between these times predates Kruise's last in-place update. Such an
    /// update kills the container and raises `restartCount`, just as a crash does.
    fn replaced_in_place(&self, started: Option<Timestamp>, finished: Option<Timestamp>) -> bool {
        let Some(RawInPlace { update_timestamp, .. }) = self.in_place() else { return false };
        if let Some(started) = started {
            return started < update_timestamp;
        }
        // Without a start time: did it exit before the update was complete?
        let gate = self.condition("InPlaceUpdateReady");
        finished <= Some(update_timestamp)
            || gate
                .is_some_and(|gate| gate.status != "True" || finished <= gate.last_transition_time)
    }

    fn condition(&self, kind: &str) -> Option<&RawCondition> {
        self.status.conditions.iter().find(|condition| condition.kind == kind)
    }

    /// The most informative reason why the Pod is not coming up. A normal startup has none.
    fn trouble(&self) -> Option<Trouble> {
        let containers =
            || self.status.init_container_statuses.iter().chain(&self.status.container_statuses);
        let waiting = containers().find_map(|container| {
            let why = container.state.waiting.as_ref()?;
            let on_its_way =
                matches!(why.reason.as_str(), "" | "ContainerCreating" | "PodInitializing");
            // The kubelet's own message only gives the length of the back-off.
            let exit = container
                .last_state
                .terminated
                .as_ref()
                .filter(|_| why.reason == "CrashLoopBackOff");
            let message = exit.map_or_else(|| why.message.clone(), |exit| container.describe(exit));
            (!on_its_way).then(|| trouble(&why.reason, &message))
        });
        let scheduled = self.condition("PodScheduled");
        let unscheduled = || {
            let condition = scheduled.filter(|condition| condition.status == "False")?;
            Some(trouble(&condition.reason, &condition.message))
        };
        let failed = || {
            (self.status.phase == "Failed" && !self.status.reason.is_empty())
                .then(|| trouble(&self.status.reason, &self.status.message))
        };
        // Between two crashes a container runs: without this, a crash loop would look like a start.
        let ended = || {
            containers().filter(|container| !container.ready).find_map(|container| {
                let why = self.exit(container)?;
                let (code, reason) = (why.exit_code, why.reason.as_str());
                (code != 0 && !self.replaced_in_place(why.started_at, why.finished_at)).then(|| {
                    let message = container.describe(why);
                    trouble(if reason.is_empty() { "Error" } else { reason }, &message)
                })
            })
        };
        waiting.or_else(unscheduled).or_else(failed).or_else(ended)
    }
}

impl RawContainerStatus {
    fn describe(&self, exit: &RawWhy) -> String {
        let Self { name, restart_count, .. } = self;
        let reason = match exit.reason.as_str() {
            "" | "Error" => String::new(),
            reason => format!(" ({reason})"),
        };
        let at = exit.finished_at.map(|at| format!(" at {at:.0}")).unwrap_or_default();
        let restarts = match restart_count {
            0 => String::new(),
            1 => " and was restarted once".to_owned(),
            times => format!(" and was restarted {times} times"),
        };
        // Only the runtime's own message is quoted. Any other is the container's, and may be its log.
        let error = match exit.reason.as_str() {
            "StartError" | "ContainerCannotRun" if !exit.message.is_empty() => {
                format!(": {}", one_line(&exit.message))
            }
            _ => String::new(),
        };
        format!(
            "container {name} ended with exit code {}{reason}{at}{restarts}{error}",
            exit.exit_code
        )
    }
}

fn trouble(reason: &str, message: &str) -> Trouble {
    Trouble { reason: reason.to_owned(), message: message.to_owned() }
}
