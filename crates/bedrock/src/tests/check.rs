//! `check`, `on_failure` and `promote`.

use resources::checks::CHECK_ANNOTATION;

use super::*;

const GUIDE: &str = include_str!("../../../../docs/releases/checks.md");

const CHECKED: &str = "\
services:
  web:
    kind: Deployment
    containers: [{image: web:1, readiness_probe: {tcpSocket: {port: 80}}}]
    stages:
      prod:
        clusters: [east]
        orchestration:
          promote: Automatic
          on_failure: RollBack
          check:
            duration_seconds: 300
            checks:
              - name: errors
                query: sum by (pod) (rate(errors_total{$pods}[2m]))
                divided_by: sum by (pod) (rate(requests_total{$pods}[2m]))
                tolerance: 0.005
              - name: backlog
                query: sum(queue_length)
                max: 100
                on_no_data: Skip
";

#[test]
fn a_check_becomes_a_resource_that_the_rollout_names() {
    for kind in ["Deployment", "StatefulSet"] {
        let objects = all_objects(&CHECKED.replace("Deployment", kind))["web prod east"].take();
        assert_eq!(objects["rollout"]["metadata"]["annotations"][CHECK_ANNOTATION], "web-prod");
        let check = &objects["check"];
        assert_eq!(resources::checks::validate(check), []);
        assert_eq!(check["metadata"]["name"], "web-prod");
        assert_eq!(check["metadata"]["labels"][SERVICE_LABEL], "web");
        assert_eq!(check["spec"]["durationSeconds"], 300);
        assert!(check["spec"]["checks"][0]["dividedBy"].is_string());
        assert_eq!(
            check["spec"]["checks"][1],
            json!({"name": "backlog", "query": "sum(queue_length)", "max": 100, "onNoData": "Skip"})
        );
    }
}

#[test]
fn jobs_hooks_approvals_and_datadog_get_the_resource_s_keys_and_a_body_keeps_its_own() {
    let more = [
        "{name: go, approval: true}",
        "{name: migrate, when: BeforeRelease, job: {cron_job: migrate, release_image: true}}",
        "{name: smoke, url: 'http://a', body: {dry_run: [{maxAge: 1}]}, expect: {field: a, equals: {is_ok: true}}, \
         headers: [{name: A, value_from: {secret_key_ref: {name: a, key: b}}}]}",
        "{name: cpu, datadog: {query: 'avg:a{*} by {v}', version_tag: v}}",
    ];
    let file = CHECKED.to_owned() + &more.map(|it| format!("              - {it}\n")).concat();
    let check = all_objects(&file)["web prod east"]["check"].take();
    let header = json!({"name": "A", "valueFrom": {"secretKeyRef": {"name": "a", "key": "b"}}});
    assert_eq!(
        check["spec"]["checks"].as_array().unwrap()[2..],
        [
            json!({"name": "go", "approval": true}),
            json!({"name": "migrate", "when": "BeforeRelease", "job": {"cronJob": "migrate", "releaseImage": true}}),
            json!({"name": "smoke", "url": "http://a", "body": {"dry_run": [{"maxAge": 1}]},
                "expect": {"field": "a", "equals": {"is_ok": true}}, "headers": [header]}),
            json!({"name": "cpu", "datadog": {"query": "avg:a{*} by {v}", "versionTag": "v"}}),
        ]
    );
    let errors = parse(&file.replace("cron_job", "cronJob")).unwrap_err();
    assert_eq!((errors[0].line, &*errors[0].remedy), (23, "Write \"cron_job\"."));
}

#[test]
fn a_file_has_every_field_of_the_resource() {
    let keys = |schema: &Value| {
        let keys =
            |it: &Value| Vec::from_iter(it["properties"].as_object().unwrap().keys().cloned());
        let all = [keys(schema), keys(&schema["properties"]["checks"]["items"])].concat();
        std::collections::BTreeSet::from_iter(all.iter().map(|it| suggest::fold(it)))
    };
    let stage = &schema()["properties"]["services"]["additionalProperties"]["properties"]["stages"];
    let ours = &stage["additionalProperties"]["properties"]["orchestration"]["properties"]["check"];
    let inline =
        schemars::generate::SchemaSettings::draft07().with(|it| it.inline_subschemas = true);
    let theirs =
        inline.into_generator().into_root_schema_for::<resources::checks::RolloutCheckSpec>();
    assert_eq!(keys(ours), keys(&theirs.to_value()));
}

#[test]
fn a_mistake_in_a_check_has_its_line_and_the_keys_of_the_file() {
    for (from, to, line, words) in [
        ("divided_by", "dividedBy", 16, "Write \"divided_by\"."),
        ("Automatic", "automatic", 9, "Write \"Automatic\"."),
        ("RollBack", "Rollback", 10, "Write \"RollBack\"."),
        ("Skip", "Pass", 21, "Hold"),
        ("query: sum(queue_length)", "preset: restart", 19, "restarts"),
        ("300", "305", 12, "duration_seconds"),
        ("0.005", "0.5%", 17, "must be a number"),
        ("errors_total{$pods}", "errors_total{$pods,$pod}", 15, "$pod"),
        ("max: 100", "max: 5%", 20, "For a share of 5%, write 0.05."),
        ("tolerance: 0.005", "tolerance_percent: 5%", 17, "Write 5."),
        ("query: sum(queue_length)", "query: ' '", 19, "Fill it in."),
        ("name: backlog", "name: errors", 18, "errors"),
        (
            "tolerance: 0.005",
            "tolerance: 1\n                tolerance_percent: 5",
            17,
            "tolerance_percent",
        ),
    ] {
        let errors = parse(&CHECKED.replace(from, to)).unwrap_err();
        let text = format!("{} {}", errors[0], errors[0].remedy);
        assert!((line..=line + 1).contains(&errors[0].line), "{to}: {text}");
        assert!(text.contains(words) && text.ends_with('.'), "{to}: {text}");
        assert_ne!(errors[0].remedy, "Correct it.", "{to}: {text}");
    }
}

#[test]
fn automatic_promotion_needs_a_check_and_a_rollback_does_not() {
    let (unchecked, _) = CHECKED.split_once("          check:").unwrap();
    let errors = parse(unchecked).unwrap_err();
    assert_eq!((errors.len(), errors[0].line), (1, 9));
    let objects = all_objects(&unchecked.replace("Automatic", "Manual"));
    let (plain, _) = CHECKED.split_once("        orchestration:").unwrap();
    assert_eq!(objects, all_objects(plain));
}

#[test]
fn comparisons_alone_are_a_warning() {
    let (compared, _) = CHECKED.split_once("              - name: backlog").unwrap();
    for (text, lines) in [(CHECKED, 0), (compared, 1)] {
        let warnings = warnings(&parse(text).unwrap(), text);
        assert_eq!(warnings.iter().filter(|it| it.path.contains(".check")).count(), lines);
    }
}

#[test]
fn the_file_in_the_guide_is_valid() {
    let text = GUIDE.split("```yaml\n").nth(1).unwrap().split("```").next().unwrap();
    assert_eq!(warnings(&parse(text).unwrap(), text), []);
}

#[test]
fn steps_are_phases_whatever_the_kind_and_none_is_lost() {
    let check = json!({"checks": [{"name": "cpu", "preset": "cpu", "steps": [25, 100]}]});
    let check: crate::StageCheck = serde_json::from_value(check).unwrap();
    for (kind, phases, steps) in [
        (crate::ServiceKind::StatefulSet, [10, 25, 100], [25, 100]),
        (crate::ServiceKind::Deployment, [10, 25, 100], [2, 3]),
        (crate::ServiceKind::StatefulSet, [10, 50, 100], [50, 100]),
    ] {
        assert_eq!(check.in_phases(kind, &phases).manifest()["checks"][0]["steps"], json!(steps));
        let lone = check.forecast(kind, &phases, 1);
        assert_eq!(Vec::from_iter(lone.iter().map(|it| it.time.as_secs())), [0, 780, 0]);
        assert!(lone[1].exceptions[0].to_string().contains("the time before the release"));
        assert_eq!(check.forecast(kind, &phases, 4)[1].exceptions, []);
    }
    let text = CHECKED.replace("on_no_data: Skip", "steps: [2]");
    let found = warnings(&parse(&text).unwrap(), &text);
    assert!(
        found.iter().any(|it| it.to_string().contains("has 2, which is no phase")),
        "{found:?}"
    );
    assert_eq!(
        all_objects(&text)["web prod east"]["check"]["spec"]["checks"][1]["steps"],
        json!([1])
    );
}
