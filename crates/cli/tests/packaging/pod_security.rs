//! Sluice's reading of the Pod Security Standards, compared with an API server's admission.

use bedrock::pod_security::{Level, violations};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, PostParams};
use serde_json::{Value, json};

use crate::cluster::Cluster;

const CASES: &str = include_str!("fixtures/pod-security.yaml");
const LEVELS: [Level; 2] = [Level::Baseline, Level::Restricted];
const CONTAINERS: [&str; 3] =
    ["/spec/initContainers/0", "/spec/containers/1", "/spec/containers/0"];

/// A Pod that meets `restricted`.
fn plain_pod() -> Value {
    let context = json!({"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}});
    let container = |name| json!({"name": name, "image": "app:1", "securityContext": context});
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "app"},
        "spec": {
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "initContainers": [container("init")],
            "containers": [container("first"), container("app")],
        },
    })
}

/// A JSON merge patch.
fn merge(into: &mut Value, patch: &Value) {
    let Value::Object(fields) = patch else { return into.clone_from(patch) };
    for (key, value) in fields {
        merge(&mut into[key], value);
        into.as_object_mut().unwrap().retain(|_, it| !it.is_null());
    }
}

/// The Pods of a case. Its `container` is tried in both lists, and its `context` on the Pod too.
fn pods(case: &Value) -> Vec<Value> {
    let mut pod = plain_pod();
    // As a sidecar it may have probes and hooks.
    pod["spec"]["initContainers"][0]["restartPolicy"] = json!("Always");
    for key in ["metadata", "spec"].into_iter().filter(|key| case.get(key).is_some()) {
        merge(&mut pod[key], &case[key]);
    }
    if let Some(patch) = case.get("every") {
        CONTAINERS.iter().for_each(|it| merge(pod.pointer_mut(it).unwrap(), patch));
    }
    let (patch, pointers) = match (case.get("container"), case.get("context")) {
        (Some(patch), _) => (patch.clone(), CONTAINERS[..2].to_vec()),
        (_, Some(it)) => (json!({"securityContext": it}), [&CONTAINERS[..2], &["/spec"]].concat()),
        _ => return vec![pod],
    };
    let patched = |pointer: &str| {
        let mut pod = pod.clone();
        merge(pod.pointer_mut(pointer).unwrap(), &patch);
        pod
    };
    pointers.into_iter().map(patched).collect()
}

/// Each Pod, with the strictest level that the fixture says it meets.
fn cases() -> Vec<(Value, Level)> {
    let mut all = Vec::new();
    for (level, cases) in resources::parse(CASES).unwrap()[0].as_object().unwrap() {
        let level: Level = serde_json::from_value(json!(level)).unwrap();
        all.extend(cases.as_array().unwrap().iter().flat_map(pods).map(|pod| (pod, level)));
    }
    assert!(all.len() > 100);
    all
}

#[test]
fn each_pod_meets_the_level_that_it_is_listed_under() {
    for (pod, meets) in cases() {
        for level in LEVELS {
            let found = violations(&pod, level);
            assert_eq!(found.is_empty(), level <= meets, "{level}: {pod}\n{found:?}");
        }
    }
}

#[test]
#[ignore = "needs a control plane"]
fn the_api_server_admits_the_same_pods() {
    let cluster = Cluster::start();
    for level in LEVELS {
        let labels = json!({
            "pod-security.kubernetes.io/enforce": level,
            "pod-security.kubernetes.io/enforce-version": "v1.34",
        });
        let metadata = json!({"name": level, "labels": labels});
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata});
        cluster.shell.run(&format!("kubectl create -f - <<<'{namespace}'"));
    }
    compare(&cluster);
}

#[tokio::main(flavor = "current_thread")]
async fn compare(cluster: &Cluster) {
    let kubeconfig = kube::config::Kubeconfig::read_from(cluster.shell.path("run/kubeconfig"));
    let client = kube::Client::try_from(kubeconfig.unwrap()).unwrap();
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    let admits = async |level: Level, pod: &Value| {
        let pods: Api<Pod> = Api::namespaced(client.clone(), &level.to_string());
        match pods.create(&dry_run, &serde_json::from_value(pod.clone()).unwrap()).await {
            Ok(_) => true,
            Err(error) if error.to_string().contains("violates PodSecurity") => false,
            Err(error) => panic!("{pod}\n{error}"),
        }
    };
    for (pod, _) in cases() {
        for level in LEVELS {
            let found = violations(&pod, level);
            assert_eq!(found.is_empty(), admits(level, &pod).await, "{level}: {pod}\n{found:?}");
        }
    }
}
