use manifests::ManifestSet;
use manifests::lint::LintReport;
use resources::update_rules::{GROUP, UPDATE_BY, UPDATE_LAST};
use serde_json::json;

use super::*;
use crate::input::require_valid;
use crate::show::paint::Paint;

fn lint_all(files: &[(String, String)]) -> LintReport {
    lint(&ManifestSet::parse(files.to_vec()))
}

fn report(text: &str) -> String {
    let report = lint_all(&[("a.yaml".to_owned(), text.to_owned())]);
    words(&report, Paint { on: false })
}

fn check(text: &str, expect: &[&str]) {
    let said = report(text);
    for expect in expect {
        assert!(said.contains(expect), "{text}\nsays\n{said}");
    }
}

const HEAD: &str = "apiVersion: bedrock.operator.slack.com/v1\nkind: StatefulsetRollout\n";

#[test]
fn a_malformed_file_is_told_with_line_and_column() {
    check("a:\n  b: 1\n c: 2\n", &["a.yaml:3:"]);
    check("- a\n", &["a.yaml:1:1: error: document 1 is a list"]);
}

#[test]
fn a_wrong_type_and_an_unknown_field_are_told_at_their_keys() {
    let text = format!(
        "{HEAD}metadata: {{name: tester}}\nspec:\n  percent: \"25\"\n  pauzeRequested: true\n  statefulset: {{}}\n"
    );
    check(
        &text,
        &[
            "a.yaml:5:3: error: spec.percent: must be a whole number",
            "leave out the quotes",
            "a.yaml:6:3: error: spec.pauzeRequested: is not a field",
            "did you mean \"pauseRequested\"?",
        ],
    );
}

#[test]
fn containers_as_a_map_are_told_at_their_line() {
    let text = format!(
        "{HEAD}metadata:\n  name: tester\nspec:\n  statefulset:\n    spec:\n      template:\n        spec:\n          containers:\n            image: a\n            name: b\n"
    );
    check(
        &text,
        &["a.yaml:10:11: error: spec.statefulset.spec.template.spec.containers: must be a list"],
    );
}

#[test]
fn a_wrong_kind_or_version_is_no_reason_to_pass() {
    check(
        "apiVersion: v1\nkind: StatefulsetRollout\n",
        &["a.yaml:1:1: error: apiVersion: is \"v1\""],
    );
    check(
        "apiVersion: bedrock.operator.slack.com/v1\nkind: StatefulSetRollout\n",
        &["a.yaml:2:1: error: kind: is \"StatefulSetRollout\""],
    );
    check("apiVersion: v1\nkind: Service\n", &["0 rollouts checked: 0 errors"]);
}

const ROLLOUT: &str = "\
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata: {name: web, namespace: shop}
spec:
  workloadRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  strategy:
    canary:
      failureThreshold: 100%
      steps:
      - replicas: 1
      - replicas: 20%
      - replicas: 20
      - replicas: 100%
        pause: {duration: 60}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {replicas: 5}
";

#[test]
fn a_rollout_is_checked_beside_its_workload() {
    check(
        ROLLOUT,
        &[
            "a.yaml:8:7: warning: spec.strategy.canary.failureThreshold: tolerates all 5 Pods of \
             step 3",
            "a.yaml:11:9: warning: spec.strategy.canary.steps[1].replicas: is 1 Pod of 5, as many \
             as at step 1: step 2 updates none",
            "a.yaml:12:9: warning: spec.strategy.canary.steps[2].replicas: asks for 20 Pods, and \
             there are 5",
            "steps[3].replicas: is 5 Pods of 5, as many as at step 3",
            "a.yaml:14:9: warning: spec.strategy.canary.steps[3].pause: has no effect",
            "1 rollout checked: 0 errors",
        ],
    );
    let alone = ROLLOUT.split("---").next().unwrap();
    assert!(!report(alone).contains("updates none"), "{}", report(alone));
}

#[test]
fn a_workload_with_a_wrong_type_is_not_taken_for_its_default() {
    let text = ROLLOUT.replace("replicas: 5}", "replicas: '5'}");
    check(&text, &["a.yaml:19:8: error: spec.replicas: must be", "1 error, 0 warnings"]);
}

#[test]
fn a_misnamed_workload_and_a_quoted_step_have_remedies() {
    let misnamed = ROLLOUT.replace("Deployment, name: web", "Deployment, name: wbe");
    check(&misnamed, &["a.yaml:5:3: warning", r#""wbe" is not in the files, but "shop/web" is"#]);
    check(&ROLLOUT.replace("replicas: 1\n", "replicas: '1'\n"), &["without quotes"]);
}

#[test]
fn the_annotations_for_pace_and_order_are_checked_beside_the_workload() {
    let example = include_str!("../../../../../examples/rollout-zones.yaml");
    check(example, &["update-by: excludes leak prevention", "0 errors, 1 warning"]);
    for (from, to, expect) in [
        (
            "type: OnDelete",
            "type: RollingUpdate",
            ":5: error: metadata.annotations.sluice.dev/update-by: needs",
        ),
        ("Policy: Parallel", "Policy: OrderedReady", "Pods always go one at a time"),
        ("\"25%\"", "3", "put quotes around it"),
        ("role=primary", "! follower", "put quotes around it"),
        ("role=primary", "null", "the value is empty (in YAML, put quotes"),
        ("role=primary", "", "the value is empty"),
        ("  annotations:", "  labels:", "has no effect as a label"),
        ("dev/update-last", "dev/update-lats", "did you mean"),
        ("  labels:", "  annotations: {sluice.dev/update-by: a}\n  labels:", "has no effect here"),
    ] {
        check(&example.replacen(from, to, 1), &[expect]);
    }
    for value in ["2.5", "true"] {
        let said = report(&example.replacen("\"25%\"", value, 1));
        assert!(said.contains("is no whole number") && !said.contains("quotes"), "{said}");
    }
}

#[test]
fn a_saved_status_does_not_matter() {
    let saved = ROLLOUT.replace("---", "status: {canaryStatus: {canaryReplicas: many}}\n---");
    assert_eq!(report(&saved), report(ROLLOUT));
}

#[test]
fn findings_are_located_in_json_streams_and_typed_lists() {
    let objects = resources::parse(ROLLOUT).unwrap();
    let list = r#"{"apiVersion": "apps/v1", "kind": "DeploymentList", "items": [{},
            {"metadata": {"name": "web", "namespace": "shop"}, "spec": {"replica": 5}}]}"#;
    check(&format!("{}\n{list}", objects[0]), &["a.yaml:3:73: error: spec.replica:"]);
}

#[test]
fn a_statefulset_rollout_is_checked_with_its_pod_spec_and_budget() {
    let rollout = include_str!("../../../../../examples/bedrock-tester.yaml")
        .replace("- image:", "- env: [{name: PORT, value: 8080}]\n            image:");
    let budget =
        include_str!("../../../../../examples/bedrock-tester-pdb.yaml").replace("50%", "0");
    check(
        &format!("{rollout}---\n{budget}"),
        &["env[0].value: must be a string", "never allows a disruption"],
    );
}

#[test]
fn what_is_not_served_is_refused_in_both_versions() {
    let traffic = ROLLOUT.replace(
        "      steps:",
        "      trafficRoutings: [{service: web, ingress: {name: web, classType: own}}]\n      steps:",
    );
    check(&traffic, &["a.yaml:9:", "Ingress web needs a script, which was not tried", " 0 errors"]);
    let kind = ROLLOUT.replace("kind: Deployment, name", "kind: ReplicaSet, name");
    check(&kind, &["a.yaml:5:3: error: spec.workloadRef: WorkloadRef kind is not supported"]);
    let older = "\
apiVersion: rollouts.kruise.io/v1alpha1
kind: Rollout
metadata: {name: web, annotations: {rollouts.kruise.io/rolling-style: partition}}
spec:
  objectRef: {workloadRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
  strategy:
    canary:
      steps: [{weight: 20}, {replicas: 100%}]
";
    check(older, &["1 rollout checked: 0 errors, 0 warnings"]);
    check(&older.replace("partition", "canary"), &["1 rollout checked: 0 errors, 0 warnings"]);
    let shared = older.replace("rolling-style: partition", "trafficrouting: shared");
    check(&shared, &["1 rollout checked: 0 errors, 0 warnings"]);
    check(
        "apiVersion: rollouts.kruise.io/v1beta1\nkind: BatchRelease\nmetadata: {name: a}\nspec:\n  \
         releasePlan: {batches: []}\n",
        &["a.yaml:5:17: error: spec.releasePlan.batches", "at least one batch"],
    );
}

#[test]
fn a_traffic_routing_is_checked_against_its_routes_and_rollouts() {
    let example = include_str!("../../../../../examples/traffic-shared.yaml");
    check(example, &["2 rollouts and 1 TrafficRouting checked: 0 errors, 0 warnings"]);
    let own = "trafficRoutings: [{service: cart, gateway: {httpRouteName: portal}}]";
    for (right, wrong, says) in [
        ("Ref: testers", "Ref: tester", "TrafficRouting \"tester\" is not in the files"),
        ("{name: cart, port", "{name: basket, port", "spec.objectRef[1]: HTTPRoute portal"),
        ("trafficRoutingRef: testers", own, "error: spec.objectRef[1].service: is also in"),
        ("v1alpha1", "v1beta1", "a TrafficRouting is of rollouts.kruise.io/v1alpha1"),
    ] {
        check(&example.replace(right, wrong), &[says]);
    }
}

#[test]
fn two_rollouts_of_one_workload_are_told_whichever_file_they_are_in() {
    let other = ROLLOUT.split("---").next().unwrap().replacen("name: web", "name: other", 1);
    let files = [("a.yaml".to_owned(), ROLLOUT.to_owned()), ("b.yaml".to_owned(), other)];
    let said = words(&lint_all(&files), Paint { on: false });
    assert!(said.contains("conflict with Rollout(shop/other)"), "{said}");
    assert!(said.contains("conflict with Rollout(shop/web)"), "{said}");
}

#[test]
fn a_rollout_of_another_group_is_not_ours_and_a_version_that_is_none_is_told() {
    check("apiVersion: argoproj.io/v1alpha1\nkind: Rollout\n", &["0 rollouts checked"]);
    check(
        "apiVersion: rollouts.kruise.io/v1\nkind: Rollout\n",
        &["a.yaml:1:1: error: apiVersion: is \"rollouts.kruise.io/v1\""],
    );
    check(
        "apiVersion: rollouts.kruise.io/v1beta1\nkind: Rolout\n",
        &["a.yaml:2:1: error: kind: is \"Rolout\""],
    );
}

#[test]
fn the_services_of_a_bedrock_yaml_are_counted_as_such() {
    let example = include_str!("../../../../../examples/production.bedrock.yaml");
    assert_eq!(report(example), "2 services checked: 0 errors, 0 warnings\n");
    check(&example.replace("fsGroup", "fsgroup"), &["2 services checked: 1 error"]);
    let files = [example, ROLLOUT].map(|it| ("a.yaml".to_owned(), it.to_owned()));
    let said = words(&lint_all(&files), Paint { on: false });
    assert!(said.contains("1 rollout and 2 services checked"), "{said}");
}

const CHECK: &str = "\
apiVersion: sluice.dev/v1alpha1
kind: RolloutCheck
metadata: {name: web, namespace: shop}
spec:
  checks:
  - name: up
    query: up{$pods}
    min: 1
";

#[test]
fn a_rollout_check_is_checked_at_its_lines() {
    assert_eq!(report(CHECK), "1 RolloutCheck checked: 0 errors, 0 warnings\n");
    check(&format!("{CHECK}    max: 2\n"), &["a.yaml:8:5: error: spec.checks[0].min: cannot go"]);
    check(&CHECK.replace("min: 1", ""), &["a.yaml:5:3: warning: spec.checks: has only"]);
    check(&CHECK.replace("v1alpha1", "v1"), &["a.yaml:1:1: error: apiVersion"]);
    check(&CHECK.replace("RolloutCheck", "Check"), &["a.yaml:2:1: error: kind"]);
}

#[test]
fn a_cron_job_secret_or_rollout_that_does_not_fit_its_check_is_told() {
    let file = |suspend: bool, label: &str, step: &str| {
        format!(
            "{CHECK}  - {{name: a, job: {{cronJob: a}}}}
  - {{name: b, when: BeforeTraffic, url: 'http://b', headers: [{{name: A, valueFrom: {{secretKeyRef: {{name: b, key: c}}}}}}]}}
---
{{apiVersion: batch/v1, kind: CronJob, metadata: {{name: a, namespace: shop}}, spec: {{suspend: {suspend}}}}}
---
{{apiVersion: v1, kind: Secret, metadata: {{name: b, namespace: shop, labels: {{{label}}}}}}}
---
apiVersion: rollouts.kruise.io/v1beta1
kind: Rollout
metadata: {{name: web, namespace: shop, annotations: {{sluice.dev/check: web}}}}
spec: {{strategy: {{canary: {{steps: [{step}]}}}}}}
"
        )
    };
    let bad = report(&file(false, "", "{replicas: 1}"));
    let good = report(&file(true, "sluice.dev/hook-secret: 'true'", "{replicas: 1, traffic: 5%}"));
    check(&file(true, "", "{}").replace("cronJob: a", "cronJob: b"), &["is not in the files"]);
    for words in ["is not suspended", "hooks may not send", "routes no traffic"] {
        assert!(bad.contains(words) && !good.contains(words), "{bad}{good}");
    }
}

#[test]
fn an_annotation_and_a_rollout_check_that_miss_each_other_are_told() {
    for head in [HEAD, "apiVersion: rollouts.kruise.io/v1beta1\nkind: Rollout\n"] {
        for (namespace, annotations, others, misnamed, unused) in [
            ("shop", "sluice.dev/check: web", CHECK, false, false),
            ("shop", "sluice.dev/check: wbe", "", false, false),
            ("shop", "sluice.dev/check: wbe", CHECK, true, false),
            ("test", "sluice.dev/check: web", CHECK, true, false),
            ("shop", "", CHECK, false, true),
            ("test", "", CHECK, false, false),
        ] {
            let metadata =
                format!("{{name: a, namespace: {namespace}, annotations: {{{annotations}}}}}");
            let said = report(&format!("{head}metadata: {metadata}\n---\n{others}"));
            let found = (said.contains("but \"shop/web\" is"), said.contains("released unchecked"));
            assert_eq!(found, (misnamed, unused), "{said}");
        }
    }
}

#[test]
fn steps_that_only_move_traffic_are_fine_but_a_split_needs_old_pods() {
    let blue_green = include_str!("../../../../../examples/traffic-blue-green.yaml");
    check(blue_green, &["0 errors, 0 warnings"]);
    let same = blue_green.replace("traffic: 100%", "traffic: 0%");
    check(&same, &["spec.strategy.blueGreen.steps[1].replicas: is 10 Pods of 10, as many as"]);
    let batches = include_str!("../../../../../examples/traffic-gateway.yaml");
    check(batches, &["0 errors, 0 warnings"]);
    let two = batches.replace("replicas: 10\n", "replicas: 2\n");
    check(&two, &["steps[1].replicas: leaves no old Pod of 2"]);
}

#[test]
fn services_alone_take_only_what_a_selector_can_say() {
    let example = include_str!("../../../../../examples/traffic-preview.yaml");
    check(example, &["0 errors, 0 warnings"]);
    let entry = "      - service: billing\n        previewService: billing-preview\n";
    let preview = "billing-preview\nspec:\n  selector:\n";
    for (from, to, words) in [
        ("traffic: 0%", "traffic: 20%", "its selector cannot give the new Pods 20%"),
        ("traffic: 0%", "matches: [{headers: [{name: a, value: b}]}]", "can neither match"),
        ("blueGreen:", "canary:\n      enableExtraWorkloadForCanary: true", "0 errors"),
        ("blueGreen:", "canary:", "\"0%\" needs blueGreen"),
        (preview, &format!("{preview}    a: b\n"), "Service billing-preview selects no Pod"),
        (&format!("      trafficRoutings:\n{entry}"), "", "live requests before they are approved"),
    ] {
        check(&example.replace(from, to), &[words]);
    }
    let beside = format!("      - {{service: edge, ingress: {{name: edge}}}}\n{entry}");
    let beside = example.replace(entry, &beside).replace("traffic: 0%", "traffic: 5%");
    check(&beside, &["error: spec.strategy.blueGreen.steps[0]: Service billing has no route"]);
}

#[test]
fn the_service_and_routes_in_the_files_must_carry_the_traffic() {
    let gateway = include_str!("../../../../../examples/traffic-gateway.yaml");
    let ingress = include_str!("../../../../../examples/traffic-canary.yaml");
    check(ingress, &["0 errors, 0 warnings"]);
    for (example, from, to, words) in [
        (gateway, "httpRouteName: shop", "httpRouteName: x", "HTTPRoute \"x\" is not in the files"),
        (
            gateway,
            "- name: shop\n      port",
            "- name: x\n      port",
            "HTTPRoute shop has no backend",
        ),
        (gateway, "  selector:\n    app: shop\n", "", "Service shop has no selector"),
        (ingress, "search\n            port", "x\n            port", "Ingress search has no path"),
    ] {
        let warning = format!("warning: spec.strategy.canary.trafficRoutings[0]: {words}");
        check(&example.replace(from, to), &[&warning]);
    }
    check(gateway.rsplit("---\n").next().unwrap(), &["0 errors, 0 warnings"]);
}

#[test]
fn what_the_operator_looks_up_is_found_in_the_files() {
    let gateway = include_str!("../../../../../examples/traffic-gateway.yaml");
    let ingress = include_str!("../../../../../examples/traffic-canary.yaml");
    let selector = gateway.replace("  selector:\n    app: shop\n", "  selector: {app: x}\n");
    check(&selector, &["Service shop selects no Pod of Deployment shop"]);
    check(
        &ingress.replace("ClassName: nginx", "ClassName: traefik"),
        &["usual controller ignores"],
    );
    let class = "kind: IngressClass, spec: {controller: nginx.org/ingress-controller}";
    let scripts = "kind: ConfigMap, data: {lua.traffic.routing.ingress.nginx: x}";
    let budget = "kind: PodDisruptionBudget, spec: {selector: {}, minAvailable: 1}";
    let policy = "kind: BackendTLSPolicy, spec: {targetRefs: [{kind: Service, name: shop}]}";
    let other = "kind: StatefulSet, spec: {template: {metadata: {labels: {app: shop}}}}";
    for (example, version, name, rest, words) in [
        (ingress, "networking.k8s.io/v1", "nginx", class, "which ignores the canary annotations"),
        (ingress, "v1", "kruise-rollout-configuration", scripts, "fails at line 1"),
        (ingress, "policy/v1", "all", budget, "counts the old and new Pods"),
        (gateway, "gateway.networking.k8s.io/v1", "tls", policy, "but not shop-canary"),
        (gateway, "apps/v1", "spot", other, "also selects the Pods of StatefulSet spot"),
    ] {
        let with = |more: &str| {
            format!(
                "{example}---\n{{apiVersion: {version}, metadata: {{name: {name}{more}}}, {rest}}}"
            )
        };
        let is_refused = [class, scripts, policy].contains(&rest);
        check(
            &with(if rest == scripts { ", namespace: kruise-rollout" } else { "" }),
            &[words, if is_refused { "1 error, 0 warnings" } else { "0 errors, 1 warning" }],
        );
        if rest == scripts {
            check(&with(", namespace: elsewhere"), &["are read only in", "0 errors, 1 warning"]);
        } else if rest != class {
            check(&with(", namespace: elsewhere"), &["0 errors, 0 warnings"]);
        }
    }
}

#[test]
fn an_order_excludes_leak_prevention_and_a_deployment_rolls_back_out_of_turn() {
    for (kind, annotation, first, expected) in [
        ("StatefulSet", UPDATE_BY, "50%", Some("excludes leak prevention")),
        ("StatefulSet", UPDATE_LAST, "50%", Some("excludes leak prevention")),
        ("StatefulSet", UPDATE_BY, "100%", None),
        ("DaemonSet", UPDATE_BY, "50%", None),
        ("StatefulSet", GROUP, "50%", None),
        ("Deployment", GROUP, "50%", Some("does not wait for its group")),
    ] {
        let mut rollout = fakeapi::web::rollout();
        rollout["metadata"]["annotations"] = json!({annotation: "a"});
        rollout["spec"]["workloadRef"]["kind"] = kind.into();
        rollout["spec"]["strategy"]["canary"]["steps"] = json!([{"replicas": first}]);
        let warnings =
            require_valid(&ManifestSet::parse(vec![("a.json".to_owned(), rollout.to_string())]))
                .unwrap();
        let said = warnings.iter().find(|it| it.contains(annotation));
        assert_eq!(said.is_some(), expected.is_some(), "{kind}: {warnings:?}");
        assert!(said.zip(expected).is_none_or(|(said, it)| said.contains(it)), "{said:?}");
    }
}
