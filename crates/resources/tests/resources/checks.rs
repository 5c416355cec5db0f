//! A RolloutCheck's validation and defaults, and the annotation that names it.

use engine::analysis::{
    CheckResult, CheckSource, Number, OnNoData, Reason, Rule, Tolerance, Verdict, Worse,
};
use resources::checks::{CheckReport, RolloutCheckSpec, preset_names, validate};
use resources::{Severity, parse, rollout};
use serde_json::{Value, json};

fn manifest(spec: &str) -> Value {
    let head = "apiVersion: sluice.dev/v1alpha1\nkind: RolloutCheck\nmetadata: {name: web}";
    parse(&format!("{head}\nspec: {spec}")).expect("YAML").remove(0)
}

fn findings(object: &Value) -> Vec<String> {
    validate(object).iter().map(ToString::to_string).collect()
}

fn typed(spec: &str) -> RolloutCheckSpec {
    serde_json::from_value(manifest(spec)["spec"].take()).expect("a spec")
}

#[track_caller]
fn only(spec: &str, expect: &str) {
    let found = findings(&manifest(spec));
    assert!(matches!(&found[..], [one] if one.starts_with(expect)), "{spec}: {found:#?}");
}

const SOUND: &str = "{checks: [
    {name: cpu, query: 'cpu{$pods}'},
    {name: errors, query: 'e{$pods}', dividedBy: 'r{$pods}', tolerance: 0.005, onNoData: Skip},
    {name: served, query: 'label_replace(r{$pods,a=~\"b$\"}, \"$1\")', worse: Lower, tolerancePercent: 0},
    {name: backlog, query: 'sum(q{namespace=\"$namespace\"})', max: 10000, worse: Higher},
    {name: up, query: 'up{$pods}', min: -1},
    {name: smoke, url: 'https://$name.example:8443/$revision?to=a@b', onNoData: Hold}]}";

#[test]
fn a_sound_spec_has_no_findings_and_gets_its_defaults() {
    assert_eq!(findings(&manifest(SOUND)), [""; 0]);
    let spec = typed(SOUND).to_engine().unwrap();
    assert_eq!((spec.duration_seconds, spec.warm_up_seconds), (600, 60));
    assert_eq!((spec.pod_label.as_str(), spec.namespace_label.as_str()), ("pod", "namespace"));
    let number = |value| Number::new(value).unwrap();
    let compare = |worse, tolerance| Some(Rule::Compare { worse, tolerance });
    assert_eq!(
        Vec::from_iter(spec.checks.iter().map(|it| it.query().map(|query| query.rule))),
        [
            compare(Worse::Higher, Tolerance::Percent(number(20.0))),
            compare(Worse::Higher, Tolerance::Amount(number(0.005))),
            compare(Worse::Lower, Tolerance::Percent(number(0.0))),
            Some(Rule::Max(number(10000.0))),
            Some(Rule::Min(number(-1.0))),
            None,
        ]
    );
    assert_eq!([0, 1].map(|it| spec.checks[it].on_no_data), [OnNoData::Hold, OnNoData::Skip]);
}

#[test]
fn hooks_jobs_approvals_and_datadog_get_their_defaults() {
    let spec = "{checks: [
        {name: go, approval: true},
        {name: migrate, when: BeforeRelease, job: {cronJob: migrate}},
        {name: calm, when: BeforeRelease, query: 'sum(incidents)', max: 0, onBreach: Hold, provider: thanos},
        {name: smoke, when: BeforeTraffic, url: 'http://a', body: {v: $version, cmd: $HOME}, timeoutSeconds: 90,
            headers: [{name: A, valueFrom: {secretKeyRef: {name: a, key: b}}}], expect: {field: 'a[0]', min: 1}},
        {name: load, url: 'http://a', flaggerMetadata: {}},
        {name: slow, datadog: {query: 'avg:a{$pods} by {k8s.pod}'}, podLabel: k8s.pod},
        {name: errors, when: AfterRelease, datadog: {query: 'sum:a{*} by {v}', dividedBy: 'sum:b{*} by {v}', versionTag: v}}]}";
    assert_eq!(findings(&manifest(spec)), [""; 0]);
    let spec = typed(spec).to_engine().unwrap();
    let places = spec.checks.iter().map(|it| format!("{} {}", it.when.name(), it.runs_once()));
    assert_eq!(
        Vec::from_iter(places).join(", "),
        "BeforeRelease true, BeforeRelease true, BeforeRelease true, BeforeTraffic true, DuringStep false, \
         DuringStep false, AfterRelease false"
    );
    let CheckSource::Hook(hook) = &spec.checks[4].source else { panic!("{spec:?}") };
    assert_eq!((hook.method.as_str(), hook.timeout_seconds), ("POST", 15));
    assert_eq!(spec.time_per_step().as_secs(), 600 + 60 + 120);
}

#[test]
fn each_mistake_in_a_hook_a_job_or_a_datadog_query_is_told_once_at_its_field() {
    let hook = |fields: &str| format!("url: 'http://a', {fields}");
    for (fields, expect) in [
        (hook("method: get"), r#"error: method: "get" is not one of GET"#),
        (hook("method: GET, body: {}"), "error: body: cannot go with the method GET"),
        (hook("body: {}, flaggerMetadata: {}"), "error: body: cannot go with `flaggerMetadata`"),
        (hook("body: {a: $revison}"), r#"warning: body: has "$revison""#),
        (hook("body: '{}'"), "warning: body: is sent as one JSON string"),
        (
            hook("headers: [{name: Host, value: b}]"),
            "error: headers[0].name: is \"Host\", which only",
        ),
        (
            hook("headers: [{name: 'a b', value: b}]"),
            "error: headers[0].name: \"a b\" is no header",
        ),
        (
            hook(r#"headers: [{name: a, value: "b\r\nc: d"}]"#),
            "error: headers[0].value: has a line end",
        ),
        (hook("headers: [{name: a}]"), "error: headers[0]: needs either"),
        (
            hook("headers: [{name: Authorization, value: b}]"),
            "warning: headers[0].value: is visible",
        ),
        (
            hook("headers: [{name: a, valueFrom: {secretKeyRef: {name: ../b, key: c}}}]"),
            "error: headers[0].valueFrom.secretKeyRef.name: is",
        ),
        (hook("expect: {field: '{$.a}', equals: 1}"), "error: expect.field: is"),
        (hook("expect: {field: a}"), "error: expect: needs `equals`"),
        (hook("expect: {field: a, min: 2, max: 1}"), "error: expect.min: is 2"),
        (hook("timeoutSeconds: 16"), "error: timeoutSeconds: is 16"),
        (hook("onBreach: Hold"), "error: onBreach: is only for a check that runs once"),
        (hook("job: {cronJob: a}"), "error: job: cannot go with `url`"),
        (hook("when: BeforeRelease, steps: [1]"), "error: steps: has no meaning"),
        ("job: {cronJob: a}".into(), "warning: job: runs at every step"),
        ("when: DuringStep, job: {cronJob: ../a}".into(), "error: job.cronJob: is"),
        ("when: DuringStep, job: {cronJob: a}, max: 1".into(), "error: max: cannot go with `job`"),
        ("approval: false".into(), "error: : needs a `preset`"),
        ("when: BeforeTraffic, preset: cpu".into(), "error: when: is BeforeTraffic, where only"),
        ("query: up, max: 1, method: GET".into(), "error: method: cannot go with `query`"),
        (
            "datadog: {query: 'avg:a{$pods}'}, max: 1".into(),
            "error: datadog.query: is not grouped by pod_name",
        ),
        ("datadog: {query: 'avg:a{*}'}".into(), "error: datadog.query: has no $pods"),
        (
            "datadog: {query: 'sum:a{*} by {v}', versionTag: v}".into(),
            "error: datadog.query: is a sum",
        ),
        (
            "datadog: {query: 'avg:a{*}'}, max: 1, dividedBy: b".into(),
            "error: dividedBy: cannot go with `datadog`",
        ),
    ] {
        let (severity, rest) = expect.split_once(": ").unwrap();
        let dot = if rest.starts_with(':') { "" } else { "." };
        only(
            &format!("{{checks: [{{name: a, {fields}}}]}}"),
            &format!("{severity}: spec.checks[0]{dot}{rest}"),
        );
    }
}

#[test]
fn each_mistake_in_a_check_is_told_once_at_its_field() {
    for (fields, expect) in [
        ("", ": needs a `preset`, a `query`, `datadog`, a `url`, a `job` or `approval`"),
        ("preset: errors", ".preset: \"errors\" is not one of cpu, memory"),
        ("preset: cpu, query: $pods", ".query: cannot go with `preset`"),
        ("preset: cpu, dividedBy: $pods", ".dividedBy: cannot go with `preset`"),
        ("preset: cpu, url: 'http://a'", ".url: cannot go with `preset`"),
        ("preset: cpu, worse: Lower", ".worse: cannot go with `preset`"),
        ("preset: cpu, max: 1, tolerance: 1", ".tolerance: cannot go with `max`"),
        ("preset: cpu, steps: [1, 0]", ".steps[1]: is 0"),
        ("preset: cpu, steps: [50%]", ".steps[0]: must be a whole number"),
        ("preset: cpu, podLabel: k8s.pod.name", ".podLabel: \"k8s.pod.name\" is no label name"),
        ("preset: cpu, podLabel: namespace", ".podLabel: is the same as"),
        ("url: 'http://a', podLabel: a", ".podLabel: cannot go with `url`"),
        ("url: 'http://a', followsLoad: true", ".followsLoad: cannot go with `url`"),
        ("query: ' '", ".query: is empty"),
        ("query: up", ".query: has no $pods"),
        ("query: 'a{$pod}'", ".query: has the unknown variable \"$pod\""),
        ("query: 'a{$pods}[$__rate_interval]'", ".query: has the unknown variable"),
        ("query: $pods, dividedBy: $pods $x", ".dividedBy: has the unknown variable"),
        ("query: a, dividedBy: $pods, max: 1", ".dividedBy: has $pods, but"),
        ("query: $pods, url: 'http://a'", ".url: cannot go with `query`"),
        ("query: $pods, max: 2, min: 1", ".min: cannot go with `max`"),
        ("query: $pods, max: 2, tolerance: 1", ".tolerance: cannot go with `max`"),
        ("query: $pods, min: 2, tolerancePercent: 1", ".tolerancePercent: cannot go with `min`"),
        ("query: $pods, tolerance: 1, tolerancePercent: 1", ".tolerance: cannot go with"),
        ("query: $pods, max: 2, worse: Lower", ".worse: contradicts `max`"),
        ("query: $pods, min: 2, worse: Higher", ".worse: contradicts `min`"),
        ("query: $pods, tolerance: -1", ".tolerance: is -1, but must be 0 or more"),
        ("query: $pods, tolerancePercent: 20%", ".tolerancePercent: must be a number"),
        ("query: $pods, worse: higher", ".worse: \"higher\" is not one of Higher, Lower"),
        ("query: $pods, max: 1, onNodata: Skip", ".onNodata: is not a field"),
        ("url: 'http://a', max: 1", ".max: cannot go with `url`"),
        ("url: 'http://a', dividedBy: b", ".dividedBy: cannot go with `url`"),
        ("url: 'http://a', worse: Lower", ".worse: cannot go with `url`"),
        ("url: 'ftp://a'", ".url: must begin with"),
        ("url: 'http:///a'", ".url: has no host"),
        ("url: 'http://me:pass@a'", ".url: holds credentials"),
        ("url: 'http://a:99999/'", ".url: has a port above"),
        ("url: 'http://a/b c'", ".url: has a space"),
        ("url: 'http://a/$pods'", ".url: has $pods"),
        ("url: 'http://a/$release'", ".url: has the unknown variable"),
    ] {
        only(
            &format!("{{checks: [{{name: a, {fields}}}]}}"),
            &format!("error: spec.checks[0]{expect}"),
        );
    }
}

#[test]
fn each_mistake_in_the_spec_is_told_once_at_its_field() {
    let check = |name: &str| format!("{{name: '{name}', url: 'http://a'}},");
    let (one, eleven) = (check("a"), String::from_iter((0..11).map(|it| check(&it.to_string()))));
    for (checks, more, expect) in [
        ("", "", "checks: is empty"),
        (&eleven, "", "checks: has 11 entries"),
        (&one.repeat(2), "", "checks[1].name: \"a\" is an earlier check's name"),
        (&check("../a"), "", "checks[0].name: \"../a\" is no DNS label"),
        (&check("a.b"), "", "checks[0].name: \"a.b\" is no DNS label"),
        (&one, "durationSeconds: 0", "durationSeconds: is 0"),
        (&one, "durationSeconds: 605", "durationSeconds: is 605, but must be a multiple of ten"),
        (&one, "rangeSeconds: 0", "rangeSeconds: is 0"),
        (&one, "warmUpSeconds: -1", "warmUpSeconds: is -1"),
        (&one, "podLabel: 'a\"b'", "podLabel: "),
        (&one, "namespaceLabel: ''", "namespaceLabel: "),
        (&one, "podLabel: namespace", "podLabel: is the same as"),
    ] {
        only(&format!("{{checks: [{checks}], {more}}}"), &format!("error: spec.{expect}"));
    }
    only("{checks: [null]}", "error: spec: cannot be read");
    assert!(typed("{checks: [{name: a, query: '${pods}'}]}").to_engine().is_err());
    only("null", "error: spec: is missing");
    assert_eq!(typed("{checks: []}").to_engine().unwrap_err().path, "spec.checks");
}

#[test]
fn what_is_probably_not_meant_is_a_warning() {
    only("{checks: [{name: a, query: $pods}]}", "warning: spec.checks: has only comparisons");
    only("{rangeSeconds: 60, checks: [{name: a, query: a, max: 1}]}", "warning: spec.rangeSeconds");
    only(
        "{checks: [{name: a, query: $pods, dividedBy: b, max: 1}]}",
        "warning: spec.checks[0].dividedBy",
    );
    only(
        "{checks: [{name: a, url: 'http://a/${name}'}]}",
        "warning: spec.checks[0].url: has ${name}",
    );
    only(
        "{checks: [{name: a, query: 'a{pod=~\"$pods\"}', max: 1}]}",
        "warning: spec.checks[0].query: has $pods in quotes",
    );
}

#[test]
fn what_is_carried_over_from_flagger_is_a_warning() {
    for (fields, expect) in [
        ("provider: datadog, query: 'sum:a{*}', max: 1", "provider: is datadog, but `query`"),
        ("provider: datadog, preset: cpu, max: 1", "provider: is datadog, but `preset`"),
        ("datadog: {query: 'sum:a{service:{{ target }}}'}, max: 1", "datadog.query: has {{ … }}"),
        ("query: 'a{b=\"{{args.name}}\"}', max: 1", "query: has {{ … }}"),
        ("datadog: {query: 'sum:a{*} by {host}'}, max: 1", "datadog.query: is grouped"),
        ("url: 'http://a', body: {v: '${version}'}", "body: has ${version}"),
        ("url: 'http://a', body: {a: [{b: null}]}", "body: has a field that is null"),
    ] {
        let spec = format!("{{checks: [{{name: a, {fields}}}]}}");
        only(&spec, &format!("warning: spec.checks[0].{expect}"));
    }
}

#[test]
fn an_annotation_that_cannot_work_is_a_warning() {
    let warnings = |metadata: Value| -> Vec<String> {
        let rollout = json!({"apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout", "metadata": metadata});
        let all = rollout::validate(&rollout, &rollout::ValidationContext::default()).into_iter();
        let all =
            all.filter(|it| it.severity == Severity::Warning && it.path.starts_with("metadata"));
        all.map(|it| it.message).collect()
    };
    assert_eq!(warnings(json!({"annotations": {"sluice.dev/check": "web.eu"}})), [""; 0]);
    assert_eq!(warnings(json!({"annotations": {"sluice.dev/skip-check": "abc/2"}})), [""; 0]);
    for (metadata, expect) in [
        (json!({"annotations": {"sluice.dev/check": "shop/web"}}), "every step will be held"),
        (json!({"annotations": {"sluice.dev/checks": "web"}}), "did you mean \"sluice.dev/check\""),
        (json!({"annotations": {"sluice.dev/skip-check": "true"}}), "skips nothing"),
        (json!({"labels": {"sluice.dev/check": "web"}}), "no effect as a label"),
    ] {
        let found = warnings(metadata);
        assert!(matches!(&found[..], [one] if one.contains(expect)), "{found:?}");
    }
}

#[test]
fn a_report_has_every_key_and_is_read_back() {
    let result =
        CheckResult::without_numbers("cpu", Verdict::Skipped, Reason::NoData, "why".into());
    let result = CheckResult { limit: Number::new(0.5), ..result };
    let report = CheckReport::from(&result);
    assert_eq!(
        json!(report),
        json!({"name": "cpu", "verdict": "Skipped", "reason": "NoData", "updated": null, "stable": null,
            "limit": 0.5, "message": "why"})
    );
    assert_eq!(report.to_engine(), Some(result));
}

#[test]
fn a_preset_is_a_sound_query_by_the_checks_label_and_the_specs_range() {
    for name in preset_names() {
        let mut spec = typed(&format!(
            "{{rangeSeconds: 300, podLabel: outer, checks: [{{name: a, preset: {name}, podLabel: own, max: 1}}]}}"
        ));
        (spec.checks, spec.range_seconds) = (spec.expanded_checks(), None);
        spec.checks[0].preset = None;
        assert_eq!(spec.findings(), [], "{name}");
        let spec = spec.to_engine().unwrap();
        let query = spec.checks[0].query().unwrap();
        let text = format!("{} {:?}", query.query, query.divided_by);
        assert_eq!(text.matches("by (").count(), text.matches("by (own").count(), "{text}");
        assert_eq!(
            spec.settling(&spec.checks[0]).as_secs(),
            if name == "memory" { 60 } else { 360 }
        );
    }
    assert!(typed("{checks: [{name: a, preset: newer}]}").to_engine().is_err());
    let slow = typed("{durationSeconds: 3600, checks: [{name: a, preset: restarts}]}");
    assert!(slow.expanded_checks()[0].query.as_ref().unwrap().contains("[720s]"));
}

#[test]
fn a_checks_own_numbers_replace_the_rule_of_its_preset() {
    let number = |value| Number::new(value).unwrap();
    let amount =
        |it| Rule::Compare { worse: Worse::Higher, tolerance: Tolerance::Amount(number(it)) };
    let drop =
        |it| Rule::Compare { worse: Worse::Lower, tolerance: Tolerance::Percent(number(it)) };
    for (fields, rule, follows_load) in [
        ("cpu", Rule::default(), true),
        ("cpu, followsLoad: false", Rule::default(), false),
        ("otel-errors", amount(0.005), false),
        ("otel-errors, max: 0.1", Rule::Max(number(0.1)), false),
        ("istio-throughput", drop(50.0), true),
        ("istio-throughput, tolerancePercent: 30", drop(30.0), true),
        ("istio-throughput, min: 3", Rule::Min(number(3.0)), true),
        ("restarts", Rule::Max(number(0.05)), false),
        ("restarts, tolerance: 1", amount(1.0), false),
    ] {
        let spec =
            typed(&format!("{{checks: [{{name: a, preset: {fields}}}]}}")).to_engine().unwrap();
        let query = spec.checks[0].query().unwrap();
        assert_eq!((query.rule, query.follows_load), (rule, Some(follows_load)), "{fields}");
    }
}

#[test]
fn a_limit_that_cannot_be_meant_has_its_remedy() {
    for (fields, severity, remedy) in [
        ("otel-errors, max: 5", Severity::Warning, "0.05 for 5%"),
        ("istio-errors, max: 1", Severity::Warning, "0.05 for 5%"),
        ("linkerd-errors, min: 0.99", Severity::Warning, "use `max`"),
        ("otel-throughput, max: 100", Severity::Warning, "use `min`"),
        ("otel-errors, max: 5%", Severity::Error, "write 0.05"),
        ("otel-errors, tolerance: 0.7 %", Severity::Error, "write 0.007, or"),
        ("cpu, tolerancePercent: 20%", Severity::Error, "write 20"),
    ] {
        let found = validate(&manifest(&format!("{{checks: [{{name: a, preset: {fields}}}]}}")));
        let [one] = &found[..] else { panic!("{fields}: {found:?}") };
        assert!(one.severity == severity && one.text().contains(remedy), "{one}");
    }
    for fields in ["otel-errors, max: 0.05", "otel-throughput, min: 5", "otel-latency, max: 5"] {
        assert_eq!(typed(&format!("{{checks: [{{name: a, preset: {fields}}}]}}")).findings(), []);
    }
}
