mod ratios;

use std::fs;

use fakeapi::FakeApi;
use fakeservices::{Sample, Services};
use serde_json::{Value, json};
use sources::{Hooks, Prometheus, Provider, Sources};
use tempfile::TempDir;

use super::*;
use crate::testing::{OutputBuffer, flags};

const NOON: i64 = 1_795_953_600;
const ROLLOUT: &str =
    "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts/tester";
const CHECK: &str = "/apis/sluice.dev/v1alpha1/namespaces/default/rolloutchecks/web";

fn manifest(checks: &Value) -> Value {
    json!({"apiVersion": "sluice.dev/v1alpha1", "kind": "RolloutCheck", "metadata": {"name": "web"},
        "spec": {"checks": checks}})
}

fn cpu() -> Value {
    json!({"name": "cpu", "query": "rate(cpu{$pods}[2m])"})
}

/// The exit code with the output, or with the error.
fn ending(result: CommandResult, buffer: &OutputBuffer) -> (u8, String) {
    match result {
        Ok(exit) => (exit.code(), buffer.text()),
        Err(failure) => (failure.exit().code(), failure.to_string()),
    }
}

/// Runs a command line in which `@` stands for the directory.
async fn offline(directory: &TempDir, line: &str) -> (u8, String) {
    let root = format!("{}/", directory.path().display());
    let words: Vec<String> = line.split(' ').map(|word| word.replace('@', &root)).collect();
    let flags: CheckArgs = flags(&Vec::from_iter(words.iter().map(String::as_str)));
    let buffer = OutputBuffer::default();
    ending(run(&flags, &mut Out::to(buffer.clone())).await, &buffer)
}

const REPLAY: &str = "-f @check.yaml --pods @pods.json --answer cpu=@cpu.json";

fn pods(end_at: &str) -> Value {
    json!({"startedAt": "2026-11-29T12:00:00Z", "reachedAt": "2026-11-29T12:01:00Z",
        "endAt": format!("2026-11-29T{end_at}Z"),
        "pods": [{"name": "new", "updated": true, "readySince": "2026-11-29T13:01:00+01:00"},
                 {"name": "old", "updated": false, "readySince": "2026-11-28T12:00:00Z"}]})
}

fn body(updated: &str) -> Value {
    let series = |pod, value| {
        let values: Value = (0..30).map(|minute| json!([NOON + 60 * minute, value])).collect();
        json!({"metric": {"pod": pod}, "values": values})
    };
    let result = [series("new", updated), series("old", "1")];
    json!({"status": "success", "data": {"resultType": "matrix", "result": result}})
}

/// A healthy step, with one file replaced.
fn step_files(name: &str, text: &impl ToString) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    let checks = manifest(&json!([cpu(), {"name": "smoke", "url": "http://smoke.invalid"}]));
    for (name, text) in [
        ("check.yaml", resources::to_yaml(&checks)),
        ("pods.json", pods("12:20:00").to_string()),
        ("cpu.json", body("1").to_string()),
        (name, text.to_string()),
    ] {
        fs::write(directory.path().join(name), text).unwrap();
    }
    directory
}

#[tokio::test]
async fn a_replay_prints_a_table_or_every_key() {
    let directory = step_files("cpu.json", &body("1.5"));
    let message =
        "cpu is 1.5 on 1 updated Pod (worst: new) and 1 on 1 stable Pod; the limit is 1.4.";
    let skipped = "smoke is skipped: its URL was not called.";
    let table = format!(
        "Failed at 2026-11-29T12:09:00Z\n\n\
         CHECK  VERDICT                   UPDATED  STABLE  LIMIT\n\
         cpu    Failed (WorseThanStable)  1.5      1       1.4\n\
         smoke  Skipped (NoData)          –        –       –\n{message}\n{skipped}\n"
    );
    assert_eq!(offline(&directory, REPLAY).await, (1, table));
    let (_, text) = offline(&directory, &format!("{REPLAY} -ojson")).await;
    assert_eq!(
        text.parse::<Value>().unwrap(),
        json!({"verdict": "Failed", "at": "2026-11-29T12:09:00Z", "checks": [
            {"name": "cpu", "verdict": "Failed", "reason": "WorseThanStable",
                "updated": 1.5, "stable": 1.0, "limit": 1.4, "message": message},
            {"name": "smoke", "verdict": "Skipped", "reason": "NoData",
                "updated": null, "stable": null, "limit": null, "message": skipped}]})
    );
}

#[tokio::test]
async fn each_verdict_and_each_bad_file_has_its_exit_code() {
    let error = json!({"status": "error", "errorType": "bad_data", "error": "parse error"});
    let changed = |from, to| pods("12:20:00").to_string().replace(from, to);
    let with = |key: &str| pods("12:20:00").to_string().replacen('{', &format!("{{{key},"), 1);
    let one = resources::to_yaml(&manifest(&json!([cpu()])));
    for (name, text, code, expect) in [
        ("cpu.json", format!("\u{feff}{}", body("1")), 0, "Passed at 2026-11-29T12:13:00Z"),
        ("cpu.json", body("NaN").to_string(), 3, "Inconclusive (NoData)"),
        ("cpu.json", error.to_string(), 3, "cpu has a bad query: parse error."),
        ("cpu.json", "<html>".to_owned(), 2, "cpu.json: this is no answer"),
        ("pods.json", pods("12:12:59").to_string(), 4, "It can pass from 2026-11-29T12:13:00Z."),
        ("pods.json", pods("11:59:59").to_string(), 2, "there is no look"),
        ("pods.json", changed("readySince", "ready"), 2, "unknown field `ready`"),
        ("pods.json", changed("old", "new"), 2, "new is listed twice"),
        ("pods.json", changed("old", "<b>old</b>"), 2, "is no Pod's name"),
        ("pods.json", changed("\"pods", "\"pauseSeconds\":840.0,\"pods"), 0, "T12:15:00Z"),
        ("pods.json", changed("\"pods", "\"pauseSeconds\":-1,\"pods"), 2, "a whole number"),
        ("pods.json", with(r#""traffic":{"weight":101}"#), 2, "from 0 to 100"),
        ("pods.json", with(r#""traffic":{"weight":5,"matched":true}"#), 2, "keep one"),
        ("pods.json", with(r#""baseline":{"pods":["a b"]}"#), 2, "baseline.pods[0]"),
        ("pods.json", changed("00Z", "00"), 2, "at line 1 column"),
        (
            "check.yaml",
            one.replace("$pods", "$pod"),
            2,
            "error: spec.checks[0].query: has the unknown",
        ),
        ("check.yaml", format!("{one}---\n{one}"), 2, "holds 2 RolloutChecks"),
        ("check.yaml", String::new(), 2, "holds 0 RolloutChecks"),
        ("check.yaml", "a: [".to_owned(), 2, "check.yaml:1:"),
    ] {
        let (found, said) = offline(&step_files(name, &text), REPLAY).await;
        assert!(found == code && said.contains(expect), "{text}: {found} {said}");
    }
}

#[test]
fn output_that_cannot_be_written_never_looks_like_another_verdict() {
    let closed = exit(Verdict::Failed, Err(io::ErrorKind::BrokenPipe.into()));
    assert_eq!(closed.unwrap(), Exit::Failed);
    let full = exit(Verdict::Passed, Err(io::ErrorKind::StorageFull.into()));
    assert_eq!(full.unwrap_err().exit(), Exit::Usage);
}

#[tokio::test]
async fn each_query_needs_exactly_one_answer() {
    let directory = step_files("other", &"");
    for (answers, code, expect) in [
        ("", 2, "add --answer cpu=FILE"),
        (" --answer cpu=@cpu.json cpu=@cpu.json", 2, "names cpu twice"),
        (" --answer cpu=@cpu.json --answer smoke=@cpu.json", 2, "smoke is no check with a query"),
        (" --denominator cpu=@cpu.json", 2, "cpu is no check with $pods and dividedBy"),
        (" --answer cpu=@absent", 5, "cannot read"),
    ] {
        let line = format!("-f @check.yaml --pods @pods.json{answers}");
        let (found, said) = offline(&directory, &line).await;
        assert!(found == code && said.contains(expect), "{answers}: {found} {said}");
    }
}

/// `tester` with these checks and this `status.check`. Pod N has the Nth revision, and is ready since 11:40. It
/// terminates if the revision ends with `-`.
fn cluster(checks: &Value, revisions: &[&str], status: Value) -> FakeApi {
    let mut rollout = fakeapi::rollout();
    rollout["metadata"]["annotations"] =
        json!({"sluice.dev/check": "web", "sluice.dev/cluster": "eu"});
    rollout["status"]["check"] = status;
    let pod = |(ordinal, revision): (usize, &&str)| {
        json!({
            "metadata": {"name": format!("tester-{ordinal}"), "namespace": "default", "uid": "u",
                "resourceVersion": "5", "creationTimestamp": "2026-11-29T11:39:00Z",
                "labels": {"controller-revision-hash": format!("tester-{}", revision.trim_end_matches('-'))},
                "deletionTimestamp": revision.ends_with('-').then_some("2026-11-29T11:59:00Z"),
                "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "tester",
                    "uid": "u-set", "controller": true}]},
            "spec": {"containers": [{"name": "a", "image": "tester:v1"}]},
            "status": {"phase": "Running", "conditions": [
                {"type": "Ready", "status": "True", "lastTransitionTime": "2026-11-29T11:40:00Z"}]},
        })
    };
    let pods: Value = revisions.iter().enumerate().map(pod).collect();
    FakeApi::rolling_out()
        .with(ROLLOUT, &rollout)
        .with("/api/v1/namespaces/default/pods", &json!({"items": pods}))
        .with(CHECK, &manifest(checks))
}

/// Looks at `tester` at noon, where `cpu` is as given and every URL is good.
async fn live(api: &FakeApi, cpu: fn(Sample<'_>) -> f64, more: &[&str]) -> (u8, String) {
    let services = Services::default();
    services.prometheus.set("cpu", move |sample| Some(cpu(sample)));
    live_with(api, services.router(), more).await
}

async fn live_with(api: &FakeApi, prometheus: axum::Router, more: &[&str]) -> (u8, String) {
    let url = "http://prometheus.invalid".parse().unwrap();
    let smoke = outbound::Client::over(axum::Router::new().fallback(async || "ok"));
    let sources = Sources {
        hooks: Some(Hooks::new(smoke, vec!["smoke.invalid".parse().unwrap()])),
        ..Sources::of_prometheus(Provider::new(Prometheus::new(
            outbound::Client::over(prometheus),
            url,
        )))
    };
    let flags: CheckArgs = flags(&[&["ssr/tester"], more].concat());
    let (buffer, name) = (OutputBuffer::default(), flags.name.as_ref().unwrap());
    let mut out = Out::to(buffer.clone());
    ending(live::run(&api.session(), &sources, name, None, &flags, &mut out).await, &buffer)
}

#[tokio::test(start_paused = true)]
async fn without_a_release_the_last_pod_is_taken_as_updated() {
    let checks = json!([cpu(),
        {"name": "errors", "query": "typo{$pods}", "dividedBy": "cpu{$pods}", "tolerance": 0.01},
        {"name": "smoke", "url": "http://smoke.invalid/$name/$revision"}]);
    let (code, text) = live(&cluster(&checks, &["bbb"; 3], Value::Null), |_| 1.0, &[]).await;
    assert_eq!(code, 0, "{text}");
    insta::assert_snapshot!(text);
}

#[tokio::test(start_paused = true)]
async fn a_release_without_checks_is_judged_by_its_pods_revisions() {
    let api = cluster(&json!([cpu()]), &["bbb", "aaa", "superseded"], Value::Null);
    let doubled =
        |it: Sample<'_>| if it.pod == "tester-0" && it.at > NOON - 1200 { 2.0 } else { 1.0 };
    let (code, text) = live(&api, doubled, &[]).await;
    assert!(code == 1 && text.contains("(worst: tester-0) and 1 on 1 stable Pod "), "{text}");
    assert!(text.contains("The operator does not check this release"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn pods_that_are_too_new_for_samples_suggest_no_typo() {
    // The Pods have been ready for 20 minutes.
    for (range, is_new) in [("30m", true), ("2m", false)] {
        let [bad, all] = ["bad", "all"].map(|it| format!("rate({it}{{$pods}}[{range}])"));
        let checks = json!([{"name": "errors", "query": bad, "dividedBy": all, "max": 0.1}]);
        let (code, text) = live(&cluster(&checks, &["bbb"; 3], Value::Null), |_| 1.0, &[]).await;
        assert_eq!(
            (code, text.contains("too new"), text.contains("spelt")),
            (3, is_new, !is_new),
            "{text}"
        );
    }
}

/// `status.check` of a step from `aaa` to `bbb`.
fn status(state: &str, verdict: &str) -> Value {
    json!({"name": "web", "step": 50, "state": state, "verdict": verdict, "checks": [],
        "revision": "tester-bbb", "podRevision": "tester-bbb", "stableRevision": "tester-aaa",
        "since": "2026-11-29T11:30:00Z", "startedAt": "2026-11-29T11:30:00Z",
        "reachedAt": "2026-11-29T11:40:00.5Z", "durationSeconds": 600, "inconclusiveLooks": 0})
}

#[tokio::test(start_paused = true)]
async fn a_comparison_is_not_skipped_until_a_terminating_stable_pod_has_a_successor() {
    for (revisions, code, expect) in [
        (&["aaa-", "bbb", "bbb", "bbb"][..], 3, "waits for the Pods that the workload lacks"),
        (&["aaa-", "bbb", "bbb", "bbb", "bbb"], 0, "Skipped (NoStablePods)"),
    ] {
        let api = cluster(&json!([cpu()]), revisions, status("Looking", "Watching"));
        let (found, text) = live(&api, |_| 1.0, &[]).await;
        assert!(found == code && text.contains(expect), "{revisions:?}: {found} {text}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_check_without_data_is_not_skipped_after_missed_looks() {
    let checks = json!([{"name": "idle", "query": "idle{$pods}", "onNoData": "Skip"}]);
    for (status, code) in [(status("Looking", "Watching"), 4), (status("Decided", "Skipped"), 0)] {
        let (found, text) = live(&cluster(&checks, &["aaa", "bbb"], status), |_| 1.0, &[]).await;
        assert_eq!(found, code, "{text}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_good_look_at_a_failed_step_says_that_the_failure_stands() {
    let api = cluster(&json!([cpu()]), &["aaa", "bbb"], status("Decided", "Failed"));
    let (code, text) = live(&api, |_| 1.0, &[]).await;
    assert!(code == 0 && text.contains("The step's verdict stays Failed"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn a_checked_release_is_judged_by_its_status_and_replays_to_the_same_result() {
    let api = cluster(&json!([cpu()]), &["aaa", "bbb", "aaa"], status("Looking", "Watching"));
    // Three high samples, which would fail a replay that had nothing before this look's window.
    let bump = |it: Sample<'_>| {
        if it.pod == "tester-1" && (NOON - 600..NOON - 420).contains(&it.at) { 1.5 } else { 1.0 }
    };
    let directory = tempfile::tempdir().unwrap();
    let (code, text) =
        live(&api, bump, &["-ojson", "--save", directory.path().to_str().unwrap()]).await;
    let mut report: Value = text.parse().unwrap();
    assert_eq!((code, &report["at"]), (0, &json!("2026-11-29T11:59:00Z")), "{text}");
    let [queries, notes, _] = ["queries", "notes", "warnings"]
        .map(|key| report.as_object_mut().unwrap().remove(key).unwrap());
    let sent = r#"rate(cpu{namespace="default",pod=~"tester-0|tester-1|tester-2"}[2m])"#;
    assert_eq!(queries, json!({"cpu": [sent]}));

    let line = notes[0].as_str().unwrap().split_once(" check ").unwrap().1;
    let (code, text) = offline(&directory, &format!("{line} -ojson")).await;
    assert_eq!((code, text.parse::<Value>().unwrap()), (0, report));
}

#[tokio::test(start_paused = true)]
async fn an_annotation_that_is_no_name_is_not_looked_up() {
    for name in ["", "../web"] {
        let mut rollout = fakeapi::rollout();
        rollout["metadata"]["annotations"] = json!({"sluice.dev/check": name});
        let api = cluster(&json!([cpu()]), &["bbb"], Value::Null).with(ROLLOUT, &rollout);
        let (code, text) = live(&api, |_| 1.0, &[]).await;
        assert!(code == 5 && text.contains("no RolloutCheck can be called"), "{code} {text}");
    }
}

#[tokio::test(start_paused = true)]
async fn what_cannot_be_read_never_ends_like_a_failed_check() {
    let status =
        |code| json!({"kind": "Status", "status": "Failure", "code": code, "message": "no"});
    for (path, answer, expect) in [
        (CHECK, Value::Null, 5),
        (CHECK, status(403), 5),
        (CHECK, manifest(&json!([])), 2),
        (ROLLOUT, fakeapi::rollout(), 2),
        (ROLLOUT, status(500), 3),
        ("/api/v1/namespaces/default/pods", json!({"items": []}), 3),
    ] {
        let api = cluster(&json!([cpu()]), &["bbb"], Value::Null).with(path, &answer);
        let (code, text) = live(&api, |_| 1.0, &[]).await;
        assert_eq!(code, expect, "{answer}: {text}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_live_look_prints_presets_and_variables_as_they_are_sent() {
    let checks = json!([{"name": "memory", "preset": "memory"},
        {"name": "all", "query": "cpu{site='$cluster',hash='$podRevision'}", "max": 2}]);
    let (_, text) = live(&cluster(&checks, &["bbb"; 2], Value::Null), |_| 1.0, &[]).await;
    for sent in [r#"working_set_bytes{namespace="default","#, "cpu{site='eu',hash='tester-bbb'}"] {
        assert!(text.contains(sent), "{text}");
    }
}

#[tokio::test]
async fn what_is_printed_of_a_preset_means_the_same() {
    let meaning = |object: &Value| files::ValidCheck::of(object).unwrap().spec;
    for name in preset_names() {
        let written = manifest(&json!([{"name": name, "preset": name}]));
        let directory = step_files("check.yaml", &written);
        let (code, text) = offline(&directory, &format!("--preset {name} -ojson")).await;
        assert!(code == 0 && !text.contains("preset"), "{text}");
        assert_eq!(meaning(&json!({"spec": text.parse::<Value>().unwrap()})), meaning(&written));
        assert_eq!(offline(&directory, "-f @check.yaml --queries -ojson").await, (0, text));
    }
}
