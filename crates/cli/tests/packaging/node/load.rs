//! Clients that use the workloads throughout the test, and the checks of what they saw.

use super::{FIXTURES, NAMESPACE};
use crate::kubelet::Process;
use crate::shell::{Shell, items, text};
use k8s_openapi::api::apps::v1::Deployment;
use kube::ResourceExt;
use kube::api::{Api, Patch, PatchParams};
use resources::rollout::names::IN_PROGRESSING;
use serde_json::json;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::mpsc::{self, Receiver, Sender, TryRecvError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// Fewer answers than this would show nothing.
const ENOUGH: usize = 100;

pub(super) struct Load<'a> {
    shell: &'a Shell,
    /// Writes each change of an etcd Pod to `$WORK/members`.
    watch: Process,
    /// Dropping it stops `deploys`.
    running: Sender<()>,
    deploys: JoinHandle<Vec<Result<(), String>>>,
}

impl<'a> Load<'a> {
    pub(super) fn start(shell: &'a Shell) -> Self {
        let watch = r#"exec kubectl get pods -l app=etcd --watch >$WORK/members -o jsonpath=\
'{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}{.metadata.deletionTimestamp}{"\n"}'"#;
        let watch = Process(shell.command(watch).spawn().unwrap());
        shell.run(&format!("kubectl apply -f {FIXTURES}/clients.yaml"));
        shell.eventually("kubectl logs clients -c web | grep -x v1");
        shell.eventually("kubectl logs clients -c etcd | grep -x '[0-9]*'");
        let (running, stopped) = mpsc::channel();
        let kubeconfig = shell.path("run/kubeconfig");
        let deploys = thread::spawn(move || deploy_until(&kubeconfig, &stopped));
        Self { shell, watch, running, deploys }
    }

    pub(super) fn check(self) {
        drop((self.running, self.watch));
        let deploys = self.deploys.join().unwrap();
        let refused: Vec<_> = deploys.iter().filter_map(|it| it.as_ref().err()).collect();
        println!("writes to the Deployment: {}, {} failed", deploys.len(), refused.len());
        check_requests(self.shell);
        check_writes(self.shell);
        check_members(self.shell);
        assert!(refused.is_empty() && deploys.len() > ENOUGH, "{refused:#?}");
    }
}

/// Changes the Deployment's template in dry runs, which the webhook must hold like any change.
#[tokio::main(flavor = "current_thread")]
async fn deploy_until(kubeconfig: &Path, stopped: &Receiver<()>) -> Vec<Result<(), String>> {
    let kubeconfig = kube::config::Kubeconfig::read_from(kubeconfig).unwrap();
    let client = kube::Client::try_from(kubeconfig).unwrap();
    let deployments: Api<Deployment> = Api::namespaced(client, NAMESPACE);
    let change = json!({"spec": {"template": {"metadata": {"annotations": {"changed": "yes"}}}}});
    let (change, dry_run) = (Patch::Merge(change), PatchParams::default().dry_run());
    let deploy = async || match deployments.patch("web", &dry_run, &change).await {
        Ok(stored) if stored.annotations().contains_key(IN_PROGRESSING) => Ok(()),
        Ok(stored) => Err(format!("not held: {:?}", stored.annotations())),
        Err(error) => Err(error.to_string()),
    };
    let mut results = Vec::new();
    while stopped.try_recv() == Err(TryRecvError::Empty) {
        // Two at once, so that the API server keeps several connections to the webhook.
        let (first, second) = tokio::join!(deploy(), deploy());
        results.extend([first, second]);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    results
}

/// Every request to `web` was answered.
fn check_requests(shell: &Shell) {
    let log = shell.run("kubectl logs clients -c web");
    let requests = log.lines().count();
    let answers: BTreeSet<&str> = log.lines().collect();
    println!("requests to web: {requests}, answered by {answers:?}");
    assert_eq!(answers, BTreeSet::from(["v1", "v2", "v3"]));
    assert!(requests > ENOUGH);
}

/// etcd took every write, and still has it.
fn check_writes(shell: &Shell) {
    let log = shell.run("kubectl logs clients -c etcd");
    let stored = stored_keys(shell);
    let lost: Vec<&str> = log.lines().filter(|key| !stored.contains(*key)).collect();
    let writes = log.lines().count();
    println!("writes to etcd: {writes}, {} failed or lost", lost.len());
    assert!(lost.is_empty() && writes > ENOUGH, "{lost:?}");
}

/// The keys that etcd has, as the Pod `clients` reads them.
pub(super) fn stored_keys(shell: &Shell) -> BTreeSet<String> {
    let stored = shell.json(
        r#"kubectl exec clients -c etcd -- sh -c 'wget -q -O - http://$ETCD_SERVICE_HOST:2379/v3/kv/range \
            --post-data "$0"' '{"key": "AA==", "range_end": "AA==", "keys_only": true}'"#,
    );
    items(&stored["kvs"]).iter().map(|it| text(&it["key"]).to_owned()).collect()
}

/// etcd's members were replaced one at a time.
fn check_members(shell: &Shell) {
    let changes = std::fs::read_to_string(shell.path("members")).unwrap();
    let (mut away, mut replaced) = (BTreeSet::new(), BTreeSet::new());
    for (member, state) in changes.lines().filter_map(|line| line.split_once(' ')) {
        if state == "True" {
            replaced.extend(away.take(member));
        } else {
            away.insert(member);
        }
        assert!(away.len() <= 1, "{away:?} were away at once:\n{changes}");
    }
    assert_eq!(replaced.len(), 5, "{changes}");
}
