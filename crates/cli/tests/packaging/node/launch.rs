//! etcd from a `bedrock.yaml`, through the release server, while a client writes to it.

use super::load::stored_keys;
use super::{FIXTURES, Postmortem, await_tags, connect, prepare};
use crate::kubelet::Process;
use crate::shell::{Shell, free_address, text};
use std::time::Instant;

const NAMESPACE: &str = "sluice-launch";
const WAIT: &str = "--wait --timeout 5m --blocked-after 3m";
/// The loops in `writer.yaml`. Each has one write under way.
const WRITERS: u64 = 2;

fn launch(shell: &Shell, tag: u32) {
    shell.run(&format!(
        "sluice launch -f {FIXTURES}/etcd.bedrock.yaml --stage prod --version v{tag} \
            --image local.test/etcd:{tag} --yes {WAIT}"
    ));
}

/// The Raft term, which each election raises.
fn term(shell: &Shell) -> u64 {
    let path =
        format!("/api/v1/namespaces/{NAMESPACE}/services/etcd:2379/proxy/v3/maintenance/status");
    let status = shell.json(&format!("kubectl create --raw {path} -f - <<<'{{}}'"));
    text(&status["raftTerm"]).parse().unwrap()
}

/// Raft drops what is proposed while the lead changes hands, whoever replaces the Pods. etcd then answers
/// itself, and the client sends it again. Any other error is a write that the release has failed.
fn check_writes(shell: &Shell, elections: u64) {
    let log = shell.run("kubectl logs clients");
    let stored = stored_keys(shell);
    let (mut written, mut dropped, mut failed) = (0, 0, Vec::new());
    for line in log.lines() {
        match line.split_once(' ') {
            Some((key, "ok")) if stored.contains(key) => written += 1,
            Some((key, "dropped")) if stored.contains(key) => dropped += 1,
            _ => failed.push(line),
        }
    }
    println!(
        "writes to etcd: {written} stored, {} failed or lost, {dropped} sent again in {elections} elections",
        failed.len()
    );
    assert!(failed.is_empty() && written > 100, "{failed:#?}");
    let errors = Vec::from_iter(log.lines().filter(|line| !line.ends_with(" ok")));
    assert!(dropped <= elections * WRITERS, "{errors:#?}");
}

#[test]
#[ignore = "needs helm and a node"]
fn etcd_is_launched_from_a_bedrock_yaml_through_two_versions_without_a_failed_write() {
    let (mut shell, address) = (connect(NAMESPACE), free_address());
    shell.env.insert("SLUICE_SERVER", format!("http://{address}"));
    let shell = &shell;
    let _postmortem = Postmortem(shell);
    let started = Instant::now();
    let done = |what: &str| println!("{what} ({} s)", started.elapsed().as_secs());
    prepare(shell, NAMESPACE);
    shell.run(&format!("kubectl apply -f {FIXTURES}/etcd-services.yaml"));
    let server = format!(
        r#"exec sluice server --cluster "node=$(kubectl config current-context)" --log-level warn \
            --database $WORK/sluice.db --bind-address {address} >/dev/null"#
    );
    let server = Process(shell.command(&server).spawn().unwrap());
    shell.eventually("sluice releases");
    launch(shell, 1);
    // The Service may not lead to etcd yet.
    shell.run(&format!("kubectl apply -f {FIXTURES}/writer.yaml"));
    shell.eventually("kubectl logs clients | grep ' ok$'");
    let first_term = term(shell);
    done("etcd runs");

    for (tag, canary, all) in [(2, "1 1 2", "2 2 2"), (3, "2 2 3", "3 3 3")] {
        launch(shell, tag);
        await_tags(shell, "etcd-prod", canary);
        shell.run(&format!("sluice releases promote etcd/prod --from-phase 1 {WAIT}"));
        await_tags(shell, "etcd-prod", all);
        let release = shell.json("sluice releases show etcd/prod -o json");
        assert_eq!([&release["version"], &release["outcome"]], [&format!("v{tag}"), "succeeded"]);
        done(&format!("v{tag} is released"));
    }
    check_writes(shell, term(shell) - first_term);

    drop(server);
    shell.run(&format!("kubectl delete namespace {NAMESPACE} --wait=false"));
}
