//! Columns and rows of the kinds around a workload that are only stored. The rest show name and age.

mod words;

use jiff::Timestamp;

use self::words::{
    addresses, balancers, completions, duration, hosts, job_state, quota, slice_addresses,
    slice_ports, targets, text, truth,
};
use super::age::since;
use super::rows::{each, labels, selector};
use crate::json::{Value, json};
use crate::kind::Kind;

/// The columns of a kind, as [`super::known`] writes them.
pub(super) fn known(kind: &Kind) -> Option<&'static str> {
    Some(match kind.kind.as_str() {
        "Endpoints" => "Name, Endpoints, Age",
        "LimitRange" => "Name, Created At",
        "ReplicationController" => {
            "Name, #Desired, #Current, #Ready, Age, +Containers, +Images, +Selector"
        }
        "ResourceQuota" => "Name, Request, Limit, Age",
        "HorizontalPodAutoscaler" => "Name, Reference, Targets, MinPods, MaxPods, Replicas, Age",
        "CronJob" => {
            "Name, Schedule, Timezone, ?Suspend, #Active, Last Schedule, Age, +Containers, \
             +Images, +Selector"
        }
        "Job" => "Name, Status, Completions, Duration, Age, +Containers, +Images, +Selector",
        "Ingress" => "Name, Class, Hosts, Address, Ports, Age",
        "EndpointSlice" => "Name, AddressType, Ports, Endpoints, Age",
        _ => return None,
    })
}

/// The row of one object of such a kind.
pub(super) fn cells(kind: &Kind, object: &Value, now: Timestamp) -> Option<Vec<Value>> {
    let name = object["metadata"]["name"].clone();
    let age = json!(since(&object["metadata"]["creationTimestamp"], now));
    let (spec, status) = (&object["spec"], &object["status"]);
    let count = |value: &Value| json!(value.as_i64().unwrap_or_default());
    let or = |value: &Value, absent: &str| json!(value.as_str().unwrap_or(absent));
    Some(match kind.kind.as_str() {
        "Endpoints" => vec![name, json!(addresses(&object["subsets"])), age],
        "LimitRange" => {
            vec![name, object["metadata"]["creationTimestamp"].clone()]
        }
        "ReplicationController" => {
            let pod = &spec["template"]["spec"];
            vec![
                name,
                count(&spec["replicas"]),
                count(&status["replicas"]),
                count(&status["readyReplicas"]),
                age,
                each(pod, "name"),
                each(pod, "image"),
                labels(&spec["selector"]),
            ]
        }
        "ResourceQuota" => {
            let (requests, limits) = quota(status);
            vec![name, json!(requests), json!(limits), age]
        }
        "HorizontalPodAutoscaler" => {
            let of = &spec["scaleTargetRef"];
            let reference = format!("{}/{}", text(&of["kind"]), text(&of["name"]));
            let least = spec["minReplicas"]
                .as_i64()
                .map_or("<unset>".to_owned(), |least| least.to_string());
            vec![
                name,
                json!(reference),
                json!(targets(spec, status)),
                json!(least),
                count(&spec["maxReplicas"]),
                count(&status["currentReplicas"]),
                age,
            ]
        }
        "CronJob" => {
            let pod = &spec["jobTemplate"]["spec"]["template"]["spec"];
            let last = &status["lastScheduleTime"];
            vec![
                name,
                or(&spec["schedule"], ""),
                or(&spec["timeZone"], "<none>"),
                json!(truth(&spec["suspend"])),
                json!(status["active"].as_array().map_or(0, Vec::len)),
                json!(if last.is_null() { "<none>".to_owned() } else { since(last, now) }),
                age,
                each(pod, "name"),
                each(pod, "image"),
                selector(&spec["jobTemplate"]["spec"]),
            ]
        }
        "Job" => {
            let pod = &spec["template"]["spec"];
            vec![
                name,
                json!(job_state(object)),
                json!(completions(spec, status)),
                json!(duration(status, now)),
                age,
                each(pod, "name"),
                each(pod, "image"),
                selector(spec),
            ]
        }
        "Ingress" => {
            let secure = spec["tls"].as_array().is_some_and(|tls| !tls.is_empty());
            let ports = if secure { "80, 443" } else { "80" };
            vec![
                name,
                or(&spec["ingressClassName"], "<none>"),
                json!(hosts(&spec["rules"])),
                json!(balancers(&status["loadBalancer"]["ingress"])),
                json!(ports),
                age,
            ]
        }
        "EndpointSlice" => vec![
            name,
            or(&object["addressType"], ""),
            json!(slice_ports(&object["ports"])),
            json!(slice_addresses(&object["endpoints"])),
            age,
        ],
        _ => return None,
    })
}
