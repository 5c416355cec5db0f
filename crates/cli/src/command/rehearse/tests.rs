use serde_json::Value;

use crate::command::plan;
use crate::out::Out;
use crate::testing::{OutputBuffer, flags};

const DEPLOYMENT: &str = include_str!("../../../../../examples/rollout-deployment.yaml");
const STATEFULSET: &str = include_str!("../../../../../examples/rollout-statefulset.yaml");
const EXACT: &str = "--start-up 60s --jitter 0";

/// Runs a command on a file. Returns the exit code, and the output or the error.
async fn sluice(arguments: &str, file: &str) -> (u8, String) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("web.yaml");
    std::fs::write(&path, file).unwrap();
    let words: Vec<&str> = arguments.split(' ').chain(["-f", path.to_str().unwrap()]).collect();
    let buffer = OutputBuffer::default();
    let out = &mut Out::to(buffer.clone());
    let result = match words[0] {
        "plan" => Box::pin(plan::run(&flags(&words[1..]), out)).await,
        _ => Box::pin(super::run(&flags(&words[1..]), out)).await,
    };
    match result {
        Ok(exit) => (exit.code(), buffer.text()),
        Err(failure) => (failure.exit().code(), failure.to_string()),
    }
}

async fn json(arguments: &str, file: &str) -> Value {
    let (code, text) = sluice(&format!("{arguments} -o json"), file).await;
    assert_eq!(code, 0, "{text}");
    text.parse().unwrap()
}

#[tokio::test]
async fn the_exit_code_and_the_first_line_give_the_answer() {
    let rolls_back = format!("{DEPLOYMENT}  onFailure: RollBack\n");
    for (arguments, file, code, answer) in [
        ("rehearse --min-available 8", DEPLOYMENT, 0, "finishes"),
        ("rehearse --min-available 9", DEPLOYMENT, 1, "finishes, with too few ready Pods"),
        ("rehearse --fail all", &rolls_back, 1, "is rolled back"),
        ("rehearse --fail all --runs 2", DEPLOYMENT, 3, "never finishes in 2 of 2 runs"),
    ] {
        let (exit, text) = sluice(arguments, file).await;
        let first = format!("Result:        rollout default/web {answer}");
        assert_eq!((exit, text.lines().next()), (code, Some(first.as_str())), "{text}");
    }
}

#[tokio::test]
async fn bad_input_exits_with_2_and_names_its_line() {
    let two = format!("{DEPLOYMENT}---\n{}", DEPLOYMENT.replace("web", "api"));
    let rollout_alone = DEPLOYMENT.split("---\n").last().unwrap();
    for (arguments, file, words) in [
        ("rehearse", DEPLOYMENT.replace("replicas: 10", "replicas: [").as_str(), "web.yaml:"),
        ("rehearse", &DEPLOYMENT.replace("replicas: 50%", "replicas: half"), "web.yaml:38:"),
        ("rehearse", rollout_alone, "web.yaml:2: Rollout web: its workload deployment/web is not"),
        ("rehearse", "", "nothing to rehearse"),
        ("rehearse --replicas 20001", DEPLOYMENT, "would have 20001 Pods"),
        (
            "rehearse",
            &DEPLOYMENT.replace("replicas: 10\n", "replicas: 20001\n"),
            "Deployment web: rollout",
        ),
        (
            "rehearse",
            &STATEFULSET.replace("PodDisruptionBudget\n", "PodDisruptionbudgets\n"),
            "did you mean PodDisruptionBudget?",
        ),
        (
            "rehearse",
            &STATEFULSET.replace("apiVersion: policy/v1\n", ""),
            "apiVersion: is missing; write policy/v1",
        ),
        (
            "rehearse",
            &STATEFULSET.replace("kind: PodDisruptionBudget", "kind: PDB"),
            "did you mean",
        ),
        ("rehearse", &STATEFULSET.replace("policy/v1", "policy/v1beta1"), "write policy/v1"),
        (
            "rehearse",
            &two.replacen("apiVersion: rollouts.kruise.io/v1beta1\n", "", 1),
            "apiVersion: is missing",
        ),
        ("rehearse --scale 5@1m", &two, "give --rollout with one of: web, api"),
    ] {
        let (exit, text) = sluice(arguments, file).await;
        assert!(exit == 2 && text.contains(words), "{exit}: {text}");
    }
}

#[tokio::test]
async fn every_format_says_what_it_assumes_and_leaves_out_and_keeps_names_as_text() {
    let file =
        format!("{DEPLOYMENT}---\n{{apiVersion: a/v1, kind: '<b>|', metadata: {{name: a}}}}");
    let folder = tempfile::tempdir().unwrap();
    let page = folder.path().join("page.html");
    let (_, text) = sluice(&format!("rehearse --html {}", page.display()), &file).await;
    let (_, markdown) = sluice("rehearse -o markdown", &file).await;
    let html = std::fs::read_to_string(page).unwrap();
    let json = json("rehearse", &file).await.to_string();
    for (report, kind) in
        [(text, "<b>|"), (json, "<b>|"), (markdown, r"\<b\>\|"), (html, "&#60;b&#62;|")]
    {
        for words in ["Approvals come at once", "capacity", "Consul", "step 2 of 3", kind] {
            assert!(report.contains(words), "{words} in {report}");
        }
    }
}

#[tokio::test]
async fn every_format_has_the_warnings_of_lint() {
    let file = STATEFULSET.replace("maxUnavailable: 30%", "maxUnavailable: 0");
    for format in ["-o text", "-o json", "-o markdown", "--html -"] {
        let (exit, report) = sluice(&format!("rehearse {format}"), &file).await;
        assert!(exit == 3 && report.contains(": warning: "), "{exit}: {report}");
        assert_eq!(report.contains("</html>"), format == "--html -");
    }
}

#[tokio::test]
async fn a_budgets_figure_is_marked_as_that_before_a_scaling() {
    let (_, text) = sluice("rehearse --scale 4@20s", STATEFULSET).await;
    assert!(text.contains("budget db asks for 7 before the scaling"), "{text}");
}

#[tokio::test]
async fn plan_names_the_pods_that_a_rehearsal_has_updated_at_each_step() {
    for file in [DEPLOYMENT, STATEFULSET] {
        let plan = json("plan", file).await;
        let report = json(&format!("rehearse {EXACT} --approve-after 5m"), file).await;
        // The counts of a step's row are those that the step before it has left.
        let events = report["timeline"].as_array().unwrap().iter();
        let ends = events.filter(|it| it["kind"] == "step" || it["kind"] == "end").skip(1);
        let rehearsed: Vec<&Value> = ends.map(|it| &it["newReady"]).collect();
        let planned: Vec<&Value> =
            plan["steps"].as_array().unwrap().iter().map(|it| &it["pods"]).collect();
        assert_eq!(rehearsed, planned);
        if file == DEPLOYMENT {
            let least = format!("at least {} available", report["fewestReady"]["pods"]);
            assert!(plan["bounds"].as_str().unwrap().contains(&least), "{least}: {plan}");
        } else {
            let pods = report["pods"].as_array().unwrap();
            let first = pods.iter().find(|it| it["new"] == true).unwrap()["name"].as_str().unwrap();
            assert!(
                plan["steps"][0]["which"].as_str().unwrap().starts_with(first),
                "{first}: {plan}"
            );
        }
    }
}

#[tokio::test]
async fn the_release_servers_estimate_is_within_a_tenth_of_a_rehearsal() {
    for (kind, interval) in [("StatefulSet", 0), ("StatefulSet", 90), ("Deployment", 0)] {
        let pace = match interval {
            0 => String::new(),
            _ => format!(", min_pod_eviction_interval_seconds: {interval}"),
        };
        let file = format!(
            "images: {{web: {{dockerfile: Dockerfile}}}}
services:
  web:
    kind: {kind}
    disruption_policy: {{max_unavailable: 25%}}
    containers: [{{image: web}}]
    stages:
      prod: {{clusters: [a], replicas: 12, orchestration: {{phases: [50, 100]{pace}}}}}
"
        );
        let service = &bedrock::parse(&file).unwrap().services["web"];
        let at_once = match kind {
            "Deployment" => service.replaced_at_once(12),
            _ => service.allowed_disruptions(12),
        };
        let estimate = f64::from(release::decide::estimate_seconds(12, at_once, 60, interval));
        let report = json(&format!("rehearse --stage prod {EXACT}"), &file).await;
        let rehearsed = report["seconds"].as_f64().unwrap();
        assert!((estimate / rehearsed - 1.0).abs() < 0.1, "{kind}: {estimate} for {rehearsed}");
        assert_eq!(
            report["waits"]
                .as_array()
                .unwrap()
                .iter()
                .filter(|it| it["kind"] == "approval")
                .count(),
            1
        );
    }
}

#[tokio::test]
async fn an_object_is_refused_or_played_and_never_dropped() {
    let budget = "---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: \
                  {maxUnavailable: 1, selector: {matchExpressions: [{key: app, operator: in, values: [web]}]}}}\n";
    let routed = include_str!("../../../../../examples/traffic-gateway.yaml");
    for (file, code, says) in [
        (format!("{DEPLOYMENT}{budget}"), 2, "\"in\" is not one of In,"),
        (
            routed.replace("gateway.networking.k8s.io/v1", "gateway.networking.k8s.io/v1beta1"),
            0,
            "finishes",
        ),
    ] {
        let (exit, text) = sluice("rehearse", &file).await;
        assert!(exit == code && text.contains(says), "{exit}: {text}");
    }
}

#[tokio::test]
async fn a_plan_and_a_rehearsal_list_jobs_hooks_and_approvals_with_their_time() {
    let named = "kind: Rollout\nmetadata:\n  annotations: {sluice.dev/check: web}\n";
    let file = DEPLOYMENT.replace("kind: Rollout\nmetadata:\n", named)
        + "---\n{apiVersion: sluice.dev/v1alpha1, kind: RolloutCheck, metadata: {name: web}, spec: {checks: [\
           {name: go, approval: true}, {name: migrate, when: BeforeRelease, job: {cronJob: migrate}}, \
           {name: smoke, when: AfterRelease, url: 'http://a', body: {}, timeoutSeconds: 30}]}}\n";
    for (command, label) in [("plan", "check:"), ("rehearse", "Not simulated:")] {
        let (code, text) = sluice(command, &file).await;
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        assert_eq!(code, 0, "{text}");
        for line in [
            "go waits for `sluice approve` before the first Pod",
            "migrate runs a Job from CronJob migrate before the first Pod, for up to 10m",
            "smoke calls POST http://a after the last step, for up to 30s",
        ] {
            assert!(text.contains(&format!("{label} {line}")), "{text}");
        }
    }
}
