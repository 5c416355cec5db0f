//! A real API server judges the objects of `examples/production.bedrock.yaml`.

use bedrock::{Objects, RenderInput, Stamp};
use serde_json::{Value, json};

use crate::cluster::Cluster;

const EXAMPLE: &str = include_str!("../../../../examples/production.bedrock.yaml");

fn render(file: &bedrock::Bedrock, service: &str, stage: &str, cluster: &str) -> Objects {
    let images = file.images.keys().map(|it| (it.clone(), format!("{it}:v1"))).collect();
    let (spec, stage_spec) = file.stage(service, stage).unwrap();
    let input = RenderInput {
        service,
        stage,
        cluster,
        version: "v1",
        images: &images,
        branch: None,
        commit: None,
        origin: None,
        phases: &stage_spec.orchestration.phases,
        namespace: spec.namespace.as_deref().unwrap_or("default"),
        dc: None,
        live_pod_management_policy: None,
    };
    let mut objects = bedrock::render(file, &input).unwrap();
    objects.stamp(&Stamp {
        attempt: "1",
        identity: "1",
        percent: 100,
        paused: false,
        bapi_url: None,
        release_url: "http://localhost/releases/1",
        launched_by: "ci",
    });
    objects
}

/// A StatefulSet's template is only checked in full when a Pod is made of it.
fn first_pod(workload: &Value) -> Value {
    let mut pod = workload["spec"]["template"].clone();
    (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
    for field in ["name", "namespace"] {
        pod["metadata"][field] = workload["metadata"][field].clone();
    }
    for claim in workload["spec"]["volumeClaimTemplates"].as_array().into_iter().flatten() {
        let name = &claim["metadata"]["name"];
        let volume = json!({"name": name, "persistentVolumeClaim": {"claimName": name}});
        pod["spec"]["volumes"].as_array_mut().unwrap().push(volume);
    }
    pod
}

#[test]
#[ignore = "needs a control plane"]
fn the_production_example_is_accepted_in_every_cluster() {
    let file = bedrock::parse(EXAMPLE).unwrap();
    let mut all = Vec::new();
    for (service, spec) in &file.services {
        for (stage, stage_spec) in &spec.stages {
            for cluster in &stage_spec.clusters {
                let Objects { budget, rollout, deployment, .. } =
                    render(&file, service, stage, cluster);
                let workload = deployment.unwrap_or_else(|| rollout["spec"]["statefulset"].clone());
                all.extend([budget, rollout, first_pod(&workload), workload]);
            }
        }
    }
    let cluster = Cluster::start();
    let shell = &cluster.shell;
    shell.run(
        "kubectl create -f deploy/crds/statefulsetrollouts.yaml -f deploy/crds/rollouts.yaml
        kubectl create namespace data
        kubectl create serviceaccount cache -n data
        kubectl create priorityclass stateful --value 1000",
    );
    let list = json!({"apiVersion": "v1", "kind": "List", "items": all}).to_string();
    let create = "kubectl create --dry-run=server --validate=strict -o name -f $WORK/objects.json";
    std::fs::write(shell.path("objects.json"), &list).unwrap();
    shell.eventually(
        "kubectl get statefulsetrollouts,rollouts.v1beta1.rollouts.kruise.io,serviceaccounts -A
        kubectl get serviceaccount default",
    );
    assert_eq!(shell.run(create).lines().count(), 24);

    std::fs::write(shell.path("objects.json"), list.replace("fsGroup", "fsGruop")).unwrap();
    assert!(shell.try_run(create).unwrap_err().contains("unknown field"));
}
