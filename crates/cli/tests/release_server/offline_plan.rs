//! `sluice plan` for a `bedrock.yaml`.

use serde_json::{Value, json};

use super::stack::Stack;

const FILE: &str = "
images: {cache: {}, web: {}}
services:
  cache:
    kind: StatefulSet
    service_name: cache
    containers: [{image: cache}]
    pod_spec:
      initContainers: [{name: warm, image: web}]
    stages:
      dev: {clusters: [playground]}
      prod:
        clusters: [us-1, eu-1]
        replicas: 40
        cluster_overrides:
          eu-1: {replicas: 2, pod_spec: {priorityClassName: small}}
  web:
    kind: Deployment
    disruption_policy: {min_available: 50%}
    containers: [{image: web}]
    stages:
      prod: {clusters: [eu-1], replicas: 2, orchestration: {phases: [50, 100]}}
";

const PLAN: &str = "plan -f bedrock.yaml --stage prod --cluster eu-1";

/// The standard output and error of a command that succeeds.
async fn streams(stack: &Stack, arguments: &str) -> (String, String) {
    let output = stack.sluice(arguments).output().await.unwrap();
    let [out, errors] = [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
    assert!(output.status.success(), "{errors}");
    (out, errors)
}

#[tokio::test]
async fn it_needs_no_cluster_and_says_what_it_assumes() {
    let stack = Stack::new();
    stack.write("bedrock.yaml", FILE);
    let (yaml, notes) = streams(&stack, &format!("{PLAN} -o yaml")).await;
    for flag in ["--version", "--image cache=IMAGE", "--image web=IMAGE", "-n"] {
        assert!(notes.contains(&format!("; give {flag}\n")), "{notes}");
    }
    let list: Value = streams(&stack, &format!("{PLAN} -o json")).await.0.parse().unwrap();
    assert_eq!(list["items"], json!(resources::parse(&yaml).unwrap()));
    stack.write("objects.yaml", &yaml);
    stack.check("lint -f objects.yaml", 0, "").await;

    let summary = "\
A launch in prod writes to eu-1:

KIND                 NAMESPACE  NAME        DETAILS
PodDisruptionBudget  shop       cache-prod  at most 1 unavailable
StatefulsetRollout   shop       cache-prod  2 Pods with warm, cache; phases 100%
PodDisruptionBudget  shop       web-prod    at least 50% available
Rollout              shop       web-prod    phases 50%, 100%
Deployment           shop       web-prod    2 Pods with web
";
    stack.check(&format!("{PLAN} -n shop"), 0, summary).await;
}

#[tokio::test]
async fn what_is_unambiguous_may_be_left_out_and_errors_list_the_choices() {
    let stack = Stack::new();
    stack.write("bedrock.yaml", FILE);
    stack.write("other.yaml", FILE);
    stack.write("broken.yaml", &FILE.replace("service_name", "servicename"));
    stack.write("host.yaml", &FILE.replace("priorityClassName: small", "hostPID: true"));
    let check = "check: {checks: [{name: cpu, query: 'rate(cpu{$pods}[2m])'}]}, phases";
    stack.write("checked.yaml", &FILE.replace("phases", check));
    stack.write("map.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}");
    for (arguments, code, says) in [
        ("-f bedrock.yaml --service web --image web:1", 0, "in prod writes to eu-1"),
        ("-f bedrock.yaml map.yaml --stage dev", 0, "autoscaled Pods"),
        (
            "-f checked.yaml --service web",
            0,
            "web-prod (cpu) holds a phase for up to about 13m after",
        ),
        ("-f checked.yaml --service web", 0, "Phase 100% is not checked: cpu cannot run"),
        ("-f bedrock.yaml", 2, "give --stage NAME, with one of: dev, prod"),
        ("-f bedrock.yaml --stage prod", 2, "give --cluster NAME, with one of: eu-1, us-1"),
        ("-f bedrock.yaml --stage qa", 2, "no stage \"qa\"; give --stage with one of: dev, prod"),
        ("-f bedrock.yaml --service web --cluster us-1", 2, "prod of web has no cluster \"us-1\""),
        ("-f bedrock.yaml --service wep", 2, "Write \"web\""),
        ("-f bedrock.yaml --stage dev --image a:1", 2, "--image NAME=IMAGE, with one of: cache"),
        ("-f bedrock.yaml --stage dev --image wep=a:1", 2, "no image \"wep\""),
        ("-f bedrock.yaml --stage dev --version a/b", 2, "not a valid label value"),
        ("-f bedrock.yaml --replicas 1", 2, "--replicas is for a Rollout"),
        ("-f bedrock.yaml other.yaml", 2, "one bedrock.yaml at a time"),
        ("-f map.yaml --stage dev", 2, "have no bedrock.yaml"),
        ("web --stage dev", 2, "cannot be used with"),
        ("-f broken.yaml", 1, "broken.yaml:6:5: unknown key"),
        ("-f host.yaml --stage prod --cluster eu-1", 0, "warning: host.yaml:16:42: hostPID"),
    ] {
        stack.check(&format!("plan {arguments}"), code, says).await;
    }
}

/// Takes from a stored object what the launch's attempt and Kubernetes have added.
fn unstamped(stored: &Value) -> Value {
    let metadata = &stored["metadata"];
    let mut annotations = metadata["annotations"].as_object().cloned().unwrap_or_default();
    for key in [
        bedrock::ATTEMPT_ANNOTATION,
        bedrock::IDENTITY_ANNOTATION,
        resources::slack::LAUNCHED_BY,
        resources::slack::RELEASE_URL,
        release::live::TEMPLATE_ANNOTATION,
        "deployment.kubernetes.io/revision",
    ] {
        annotations.remove(key);
    }
    let mut spec = stored["spec"].clone();
    for key in ["percent", "pauseRequested", "rolloutIdentity", "bapi"] {
        spec.as_object_mut().unwrap().remove(key);
    }
    spec.get_mut("strategy").and_then(|it| it.as_object_mut()?.remove("paused"));
    json!([metadata["namespace"], metadata["labels"], annotations, spec])
}

#[tokio::test]
async fn it_prints_what_a_launch_writes_but_for_the_stamp() {
    let mut stack = Stack::new();
    stack.write("bedrock.yaml", FILE);
    stack.write("settings.yaml", "clusters: [{name: eu-1, context: sluice, dc: eu}]");
    // Without an operator, the objects stay as the server wrote them.
    stack.start_cluster().await;
    let _api = stack.api("--settings settings.yaml").await;
    let flags = "--version v1 --image cache=cache:1 --image web=web:1 --branch main --commit abc1 \
                 --origin https://ci:TOKEN@Example.com/shop";
    for service in ["cache", "web"] {
        let launch = PLAN.replace("plan", "launch");
        stack.check(&format!("{launch} --service {service} {flags} --yes"), 0, "").await;
    }
    let (list, notes) =
        streams(&stack, &format!("{PLAN} {flags} -n default --dc eu -o json")).await;
    let list: Value = list.parse().unwrap();
    let planned = list["items"].as_array().unwrap();
    assert_eq!((planned.len(), notes.as_str()), (5, ""));

    let kubeconfig = kube::config::Kubeconfig::read_from(stack.path("sluice.kubeconfig"));
    let cluster = kube::Client::try_from(kubeconfig.unwrap()).unwrap();
    for object in planned {
        let text = |pointer| object.pointer(pointer).and_then(Value::as_str).unwrap();
        let (name, kind) = (text("/metadata/name"), text("/kind").to_lowercase());
        let path = format!("/apis/{}/namespaces/default/{kind}s", text("/apiVersion"));
        let get = || {
            let request = http::Request::get(format!("{path}/{name}"));
            cluster.request::<Value>(request.body(Vec::new()).unwrap())
        };
        super::eventually(&path, async || get().await.is_ok()).await;
        // A dry run under another name gives the printed object the same defaults.
        let mut twin = object.clone();
        twin["metadata"]["name"] = json!("twin");
        let request = http::Request::post(format!("{path}?dryRun=All"))
            .header("content-type", "application/json");
        let twin = cluster.request(request.body(twin.to_string().into()).unwrap()).await.unwrap();
        assert_eq!(unstamped(&get().await.unwrap()), unstamped(&twin), "{kind} {name}");
    }
}
