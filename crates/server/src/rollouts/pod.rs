//! A Pod's Events and logs, read when somebody asks, and only for a Pod of the given workload.

use futures::future::{join, join_all};
use objects::Kind;
use objects::cached::event::one_line;
use release::limits::POD_EVENTS;
use release::links::LinkSubject;
use release::model::{ContainerSummary, Moment, PodEvent, PodQuery, PodReport, RolloutKey};
use release::{Caller, ErrorCode, LogScope, Refusal};
use serde::Deserialize;
use serde_json::Value;
use verbs::name::RolloutName;
use verbs::session::escaped;
use verbs::{Session, VerbError, read};

use super::detail::link_subject;
use super::{Located, Rollouts, log, refusal};

/// How many of a Pod's Events are read. A cluster lists them by name, so it can't be asked for the latest.
const READ_EVENTS: usize = 500;

/// A Pod, and the workload that must own it.
#[derive(Clone, Copy)]
pub(crate) struct PodAddress<'a> {
    pub kind: Kind,
    pub workload: LinkSubject<'a>,
    pub pod: &'a str,
}

impl Rollouts {
    /// The Events and the last log lines of one of a rollout's Pods.
    pub async fn pod(
        &self,
        caller: &Caller,
        key: &RolloutKey,
        pod: &str,
        query: &PodQuery,
    ) -> Result<PodReport, Refusal> {
        let Located { entry, row, .. } = self.locate(caller, key)?;
        caller.permissions.may_read_logs(LogScope::Namespace(&key.namespace))?;
        self.session(&row)?;
        let workload = link_subject(&row, &entry.rollout.workload);
        let kind = entry.rollout.kind.ok_or_else(|| missing(pod, workload))?;
        self.report(PodAddress { kind, workload, pod }, query).await
    }

    /// The caller's role must have been checked.
    pub(crate) async fn report(
        &self,
        at: PodAddress<'_>,
        query: &PodQuery,
    ) -> Result<PodReport, Refusal> {
        let LinkSubject { cluster, namespace, .. } = at.workload;
        let session = self.fleet.command_session(cluster, namespace);
        let session = session.ok_or_else(|| refusal::silent(cluster))?;
        let found = async { find(&session, at).await.map_err(|it| refusal::of(&it)) };
        let pod =
            refusal::within(cluster, found).await?.ok_or_else(|| missing(at.pod, at.workload))?;
        let containers = containers(&pod);
        let (chosen, status) = choose(&containers, at.pod, query)?;
        // While a container waits, the kubelet gives its last run for both.
        let runs = [(false, &status["state"]), (true, &status["lastState"])].into_iter();
        let runs = runs.filter(|(_, it)| it["running"].is_object() || it["terminated"].is_object());
        let remedy = self.remedy("api.readLogs");
        let logs =
            runs.map(|(previous, _)| log::read(&session, at.pod, &chosen.name, previous, &remedy));
        let (logs, events) = join(join_all(logs), events(&session, cluster, &pod)).await;

        let mut lacks: Vec<_> = logs.iter().filter_map(|it| it.clone().err()).collect();
        lacks.dedup();
        let (events, lack) = events.unwrap_or_else(|lack| (Vec::new(), Some(lack)));
        lacks.extend(lack);
        let mut command = vec!["logs", at.pod, "-c", &chosen.name];
        command.extend((chosen.restarts > 0).then_some("--previous"));
        Ok(PodReport {
            cluster: cluster.to_owned(),
            namespace: namespace.to_owned(),
            name: at.pod.to_owned(),
            node: pod["spec"]["nodeName"].as_str().map(str::to_owned),
            read_at: self.now(),
            container: chosen.name.clone(),
            logs: logs.into_iter().flatten().collect(),
            events,
            command: session.commands.kubectl(namespace, &command),
            links: self.links(LinkSubject { pod: Some(at.pod), ..at.workload }),
            containers: containers.iter().map(|it| it.0.clone()).collect(),
            lacks,
        })
    }
}

/// The same for a Pod that is somebody else's, so that nobody learns which names exist.
fn missing(
    pod: &str,
    LinkSubject { cluster, namespace, workload, .. }: LinkSubject<'_>,
) -> Refusal {
    let detail = format!("{namespace}/{workload} in {cluster} has no Pod {pod}.");
    Refusal::new(ErrorCode::NotFound, detail)
        .with_remedy("It may have been replaced. Choose another.")
}

/// The Pod, if the chain of its controllers ends at the workload. Names and labels prove nothing.
async fn find(session: &Session, at: PodAddress<'_>) -> Result<Option<Value>, VerbError> {
    let is_name = |it: &str| matches!(verbs::name::object(it), Ok(RolloutName { kind: None, .. }));
    let (namespace, name) = (at.workload.namespace, at.workload.workload);
    if !is_name(at.pod) || !is_name(name) {
        return Ok(None);
    }
    let Some(workload) = read::workload(session, at.kind, namespace, name).await? else {
        return Ok(None);
    };
    // A list needs no permission beyond that of the watches.
    let path =
        format!("/api/v1/namespaces/{namespace}/pods?fieldSelector=metadata.name%3D{}", at.pod);
    let Some(pod) = session.list(&path, "pods").await?.pop() else { return Ok(None) };
    let mut owner = controller(&pod).clone();
    if at.kind == Kind::Deployment {
        let Some(set) = owner["name"].as_str().filter(|it| is_name(it)) else { return Ok(None) };
        let path = format!("/apis/apps/v1/namespaces/{namespace}/replicasets/{set}");
        let set = session.find(&path, "the Pod's replicaset").await?;
        let set = set.filter(|it| it["metadata"]["uid"] == owner["uid"]);
        owner = set.map(|it| controller(&it).clone()).unwrap_or_default();
    }
    Ok((owner["uid"].is_string() && owner["uid"] == workload["metadata"]["uid"]).then_some(pod))
}

fn controller(object: &Value) -> &Value {
    let mut owners = items(&object["metadata"]["ownerReferences"]);
    owners.find(|it| it["controller"] == true).unwrap_or(&Value::Null)
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn number(value: &Value) -> Option<u32> {
    value.as_u64()?.try_into().ok()
}

/// Each with its status, which is null until the kubelet has written one.
fn containers(pod: &Value) -> Vec<(ContainerSummary, &Value)> {
    let statuses = || {
        items(&pod["status"]["initContainerStatuses"])
            .chain(items(&pod["status"]["containerStatuses"]))
    };
    let specs = items(&pod["spec"]["initContainers"]).chain(items(&pod["spec"]["containers"]));
    let container = |spec: &Value| {
        let status = statuses().find(|it| it["name"] == spec["name"]).unwrap_or(&Value::Null);
        let state = &status["state"];
        let reason = state["waiting"]["reason"].as_str().or(state["terminated"]["reason"].as_str());
        let state =
            reason.unwrap_or(match (state["running"].is_object(), status["ready"] == true) {
                (true, true) => "Ready",
                (true, false) => "Running",
                (false, _) => "Waiting",
            });
        let summary = ContainerSummary {
            name: text(&spec["name"]).to_owned(),
            image: text(&spec["image"]).to_owned(),
            state: state.to_owned(),
            restarts: number(&status["restartCount"]).unwrap_or(0),
        };
        (summary, status)
    };
    specs.map(container).collect()
}

/// The container that was asked for, or else the first in trouble.
fn choose<'a>(
    containers: &'a [(ContainerSummary, &'a Value)],
    pod: &str,
    query: &PodQuery,
) -> Result<&'a (ContainerSummary, &'a Value), Refusal> {
    let calm = |it: &ContainerSummary| match it.state.as_str() {
        "Completed" => 4,
        "Ready" if it.restarts == 0 => 3,
        "Waiting" | "PodInitializing" | "ContainerCreating" => 2,
        "Ready" => 1,
        _ => 0,
    };
    let chosen = match &query.container {
        Some(name) => containers.iter().find(|it| it.0.name == *name),
        None => containers.iter().min_by_key(|it| calm(&it.0)),
    };
    chosen.ok_or_else(|| {
        let names: Vec<_> = containers.iter().map(|it| it.0.name.as_str()).collect();
        Refusal::invalid("/container", format!("The Pod {pod} has no such container."))
            .with_remedy(format!("Use one of: {}.", names.join(", ")))
    })
}

/// The latest, and a sentence if there may be later ones. The error says why there are none.
async fn events(
    session: &Session,
    cluster: &str,
    pod: &Value,
) -> Result<(Vec<PodEvent>, Option<String>), String> {
    let about = escaped(&format!("involvedObject.uid={}", text(&pod["metadata"]["uid"])));
    let path = format!("/api/v1/namespaces/{}/events?fieldSelector={about}", session.namespace);
    let listed = async { Ok(session.list_first(&path, "events", READ_EVENTS).await) };
    let listed = refusal::within(cluster, listed).await;
    let listed = listed.map_err(|late| format!("Its Events are not known. {}", late.detail))?;
    let (listed, has_more) =
        listed.map_err(|it| refusal::lack("Its Events need", "list events", &it))?;
    let event = |it: &Value| {
        let times = [&it["series"]["lastObservedTime"], &it["lastTimestamp"], &it["eventTime"]];
        PodEvent {
            warning: it["type"] == "Warning",
            reason: one_line(text(&it["reason"])),
            message: one_line(text(&it["message"])),
            count: number(&it["series"]["count"]).or(number(&it["count"])).unwrap_or(1),
            last: times.into_iter().find_map(|time| Moment::deserialize(time).ok()),
        }
    };
    let mut events: Vec<_> = listed.iter().map(event).collect();
    events.sort_by_key(|it| std::cmp::Reverse(it.last));
    events.truncate(POD_EVENTS);
    let lack = has_more.then(|| {
        let describe = ["describe", "pod", text(&pod["metadata"]["name"])];
        format!(
            "Only {} of its Events were read, so the latest may be missing. `{}` has all.",
            listed.len(),
            session.commands.kubectl(&session.namespace, &describe)
        )
    });
    Ok((events, lack))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn endless_events_are_read_in_part_and_say_so() {
        let page = json!({"metadata": {"continue": "more"}, "items": vec![json!({}); READ_EVENTS]});
        let server = axum::Router::new().fallback(move || std::future::ready(page.to_string()));
        let client = kube::Client::new(server, "default");
        let session = Session::new(client, "default", "a", cluster::Clock::system());
        let pod = json!({"metadata": {"name": "web-0", "uid": "1"}});
        let (events, lack) = events(&session, "a", &pod).await.unwrap();
        assert_eq!(events.len(), POD_EVENTS);
        assert!(lack.unwrap().starts_with("Only 500 of its Events"));
    }

    #[test]
    fn the_log_is_that_of_the_container_in_trouble() {
        let waits = |reason| json!({"state": {"waiting": {"reason": reason}}});
        let runs = |ready, restarts| json!({"state": {"running": {}}, "ready": ready, "restartCount": restarts});
        let done = || json!({"state": {"terminated": {"reason": "Completed"}}});
        for (mut statuses, expect) in [
            ([done(), runs(true, 0), runs(true, 0)], "app"),
            ([done(), runs(true, 0), waits("CrashLoopBackOff")], "proxy"),
            ([done(), runs(true, 0), runs(true, 3)], "proxy"),
            ([runs(false, 0), waits("PodInitializing"), waits("PodInitializing")], "init"),
        ] {
            for (status, name) in statuses.iter_mut().zip(["init", "app", "proxy"]) {
                status["name"] = json!(name);
            }
            let (init, main) = statuses.split_at(1);
            let pod = json!({"spec": {"initContainers": init, "containers": main},
                "status": {"initContainerStatuses": init, "containerStatuses": main}});
            let all = containers(&pod);
            assert_eq!(choose(&all, "web-0", &PodQuery::default()).unwrap().0.name, expect);
        }
    }
}
