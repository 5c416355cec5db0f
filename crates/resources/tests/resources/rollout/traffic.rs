//! Traffic routing and the styles: what is read, what is refused, and what the status keeps.

use engine::front::Style;
use engine::front::rollout::{RolloutInput, Status};
use engine::traffic::{
    CanaryPods, CanaryService, GatewayRoute, IngressClass, IngressTarget, Routing, Split, Targets,
    TrafficStatus,
};
use resources::rollout::engine::rollout::{engine_rollout, engine_rollout_status, rollout_status};
use resources::rollout::{
    Rollout, RolloutStatus, StepPlan, ValidationContext, Version, convert, release_field,
    to_stored, traffic, validate,
};
use resources::{Finding, Severity};
use serde_json::{Value, json};

fn rollout(strategy: &Value) -> Value {
    json!({
        "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout",
        "metadata": {"name": "web", "namespace": "shop"},
        "spec": {
            "workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            "strategy": strategy,
        },
    })
}

fn routed(entry: &Value, steps: &Value) -> Value {
    rollout(&json!({"canary": {"trafficRoutings": [entry], "steps": steps}}))
}

fn gateway() -> Value {
    json!({"service": "web", "gateway": {"httpRouteName": "shop"}})
}

fn ingress(class: &str) -> Value {
    json!({"service": "web", "ingress": {"name": "shop", "classType": class}})
}

fn typed(object: &Value) -> Rollout {
    serde_json::from_value(to_stored(object).unwrap()).unwrap()
}

fn errors(object: &Value, workload: Option<&Value>) -> Vec<Finding> {
    let found = validate(object, &ValidationContext { workload, ..ValidationContext::default() });
    found.into_iter().filter(|it| it.severity == Severity::Error).collect()
}

/// What the engine gets of a Rollout that is valid in both versions.
#[track_caller]
fn accept(object: &Value) -> RolloutInput {
    for version in [Version::V1alpha1, Version::V1beta1] {
        assert_eq!(errors(&convert(object, version).unwrap(), None), []);
    }
    let read = engine_rollout(&typed(object), None);
    assert_eq!((read.steps.as_ref().err(), &read.not_served), (None, &None));
    read
}

/// Validation has one error, at a path that ends so, and the engine is told the same. Returns whether it
/// is told as a feature that is not served.
#[track_caller]
fn refuse(object: &Value, path: &str, words: &str) -> bool {
    let found = errors(object, None);
    let [error] = &found[..] else { panic!("{found:?}") };
    assert!(error.path.ends_with(path) && error.message.contains(words), "{error}");
    let read = engine_rollout(&typed(object), None);
    let told = read.not_served.clone().or(read.steps.err());
    assert_eq!(told, Some(format!("{}: {}", error.path, error.message)));
    assert_eq!(read.traffic, None);
    read.not_served.is_some()
}

#[test]
fn each_step_gets_its_split() {
    let beta = json!([{"headers": [{"name": "user", "value": "beta"}]}]);
    let mark = json!({"set": [{"name": "x-canary", "value": "1"}]});
    let object = routed(
        &gateway(),
        &json!([
            {"replicas": 1, "matches": beta},
            {"replicas": 2, "traffic": "5%", "requestHeaderModifier": mark},
            {"replicas": 3, "traffic": "20%", "matches": [], "requestHeaderModifier": {}},
            {"replicas": "100%"},
        ]),
    );
    let spec = accept(&object).traffic.unwrap();
    let split = |weight, rules_of| Some(Split { weight, rules_of });
    let expect = [split(None, Some(1)), split(Some(5), Some(2)), split(Some(20), None), None];
    assert_eq!(spec.steps, expect);
    assert_eq!((spec.grace.as_secs(), spec.entries[0].http_route.as_deref()), (3, Some("shop")));
    let rules = |step| traffic::rules(&typed(&object), step);
    let filled = json!([{"headers": [{"name": "user", "value": "beta", "type": "Exact"}]}]);
    assert_eq!((json!(rules(1).matches), json!(rules(2).header_changes)), (filled, mark));
    assert!([0, 3, 4, 5].into_iter().all(|step| rules(step).is_empty()));
}

#[test]
fn a_weight_is_the_share_and_sizes_a_step_without_replicas() {
    let mut object = convert(&routed(&ingress(""), &json!([])), Version::V1alpha1).unwrap();
    object["metadata"]["annotations"] = json!({});
    object["spec"]["strategy"]["canary"]["steps"] =
        json!([{"weight": 5, "replicas": 1}, {"weight": 80}]);
    let read = accept(&object);
    assert_eq!(read.style, Style::Canary);
    assert_eq!(StepPlan::of_rollout(&typed(&object).spec).unwrap().targets(10), [1, 8]);
    let spec = read.traffic.unwrap();
    assert_eq!(spec.steps, [Some(Split::share(5)), Some(Split::share(80))]);
    assert_eq!(spec.entries[0].ingress.as_ref().unwrap().class(), Some(IngressClass::Nginx));
    object["spec"]["strategy"]["canary"]["steps"] = json!([{"weight": 0, "replicas": 1}]);
    assert_eq!(accept(&object).traffic.unwrap().steps, [Some(Split::CLOSED)]);
    for weight in [-1, 101] {
        object["spec"]["strategy"]["canary"]["steps"] = json!([{"weight": weight, "replicas": 1}]);
        assert_eq!(errors(&object, None)[0].path, "spec.strategy.canary.steps[0].weight");
    }
}

#[test]
fn a_wrong_entry_is_refused() {
    let with = |key: &str, value: Value| {
        let mut entry = gateway();
        entry[key] = value;
        routed(&entry, &json!([{"replicas": 1, "traffic": "5%"}]))
    };
    accept(&with("service", json!("s".repeat(56))));
    for (key, value, path, words) in [
        ("service", json!(""), ".service", "TrafficRouting.Service cannot be empty"),
        ("service", json!("a/b"), ".service", "is not the name of a Service"),
        ("service", json!("s".repeat(57)), ".service", "more than 63 characters"),
        ("gracePeriodSeconds", json!(-1), "Seconds", "GracePeriodSeconds cannot be negative"),
        ("gateway", json!({}), ".httpRouteName", "must set the name of HTTPRoute"),
        ("gateway", json!("shop"), ".gateway", "must be a map"),
        ("ingress", json!({}), ".ingress.name", "TrafficRouting.Ingress.Ingress cannot be empty"),
        ("ingres", json!({}), ".ingres", "did you mean \"ingress\""),
    ] {
        assert!(!refuse(&with(key, value), path, words));
    }
    let two = json!({"trafficRoutings": [gateway(), gateway()], "steps": [{"replicas": 1}]});
    refuse(&rollout(&json!({"canary": two})), "trafficRoutings[1]", "name that only once");
}

#[test]
fn a_traffic_routing_is_named_in_the_rollouts_own_namespace() {
    let named = |field: &str, annotation: &str| {
        let mut object =
            rollout(&json!({"canary": {"steps": [{"replicas": 1}], "trafficRoutingRef": field}}));
        object["metadata"]["annotations"] =
            json!({"rollouts.kruise.io/trafficrouting": annotation});
        object
    };
    accept(&named("lane", ""));
    accept(&named("", "lane"));
    refuse(&named("shop/lane", ""), ".trafficRoutingRef", "in this namespace");
    refuse(&named("", "shop/lane"), "/trafficrouting", "in this namespace");
}

#[test]
fn only_custom_references_route_without_a_canary_service() {
    let without = |entry: &Value| {
        let mut object = routed(entry, &json!([{"replicas": 1, "traffic": "5%"}]));
        object["spec"]["strategy"]["canary"]["disableGenerateCanaryService"] = json!(true);
        object
    };
    accept(&without(&json!({"service": "web", "customNetworkRefs": [
        {"apiVersion": "networking.istio.io/v1", "kind": "VirtualService", "name": "web"},
    ]})));
    for entry in [gateway(), ingress("nginx")] {
        refuse(&without(&entry), ".disableGenerateCanaryService", "no way to the new Pods");
    }
}

#[test]
fn an_ingress_refuses_what_only_gateway_api_can_say() {
    let pair = |name: &str| json!({"name": name, "value": "1"});
    let (a, b, cookie) = (pair("a"), pair("b"), pair("canary-by-cookie"));
    let step = |key: &str, value: &Value| json!([{"replicas": 1, "traffic": "5%", key: value}]);
    let (matches, changes) = ("matches", "requestHeaderModifier");
    for class in [IngressClass::Nginx, IngressClass::AliyunAlb, IngressClass::Mse] {
        let either = json!([{"headers": [a]}, {"headers": [cookie]}]);
        accept(&routed(&ingress(class.name()), &step(matches, &either)));
    }
    let both = json!([{"headers": [a], "queryParams": [b]}]);
    accept(&routed(&ingress("mse"), &step(matches, &both)));
    accept(&routed(&ingress("mse"), &step(changes, &json!({"set": [a, b]}))));
    let pattern = json!({"name": "canary-by-cookie", "value": "x", "type": "RegularExpression"});
    for (class, key, value, path) in [
        ("nginx", matches, json!([{"headers": [a, b]}]), "matches[0].headers[1]"),
        ("nginx", matches, json!([{"headers": [a]}, {"headers": [b]}]), "matches[1]"),
        ("nginx", matches, json!([{"headers": [pattern]}]), "headers[0].type"),
        ("higress", matches, json!([{"queryParams": [a]}]), "matches[0].queryParams"),
        ("aliyun-alb", changes, json!({"set": [a]}), "steps[0].requestHeaderModifier"),
        ("mse", matches, json!([{"path": {"value": "/a"}}]), "matches[0].path"),
        ("mse", matches, json!([{"queryParams": [a, b]}]), "queryParams[1]"),
        ("mse", matches, json!([{"headers": [a]}, {"queryParams": [b]}]), "matches[1]"),
        ("mse", matches, json!([{"headers": [cookie], "queryParams": [b]}]), ".queryParams"),
        ("mse", changes, json!({"add": [a]}), "requestHeaderModifier.add"),
        ("mse", changes, json!({"remove": ["a"]}), "requestHeaderModifier.remove"),
    ] {
        accept(&routed(&gateway(), &step(key, &value)));
        refuse(&routed(&ingress(class), &step(key, &value)), path, "route through Gateway API");
    }
}

#[test]
fn wrong_rules_are_refused_only_where_they_would_apply() {
    let header = |header: Value| json!({"matches": [{"headers": [header]}]});
    let a = json!({"name": "a", "value": "1"});
    for (mut step, path, words) in [
        (json!({"matches": [{}]}), "matches[0]", "has no condition"),
        (json!({"matches": [{"header": []}]}), ".header", "did you mean \"headers\""),
        (json!({"matches": [{"headers": [a, a]}]}), "headers[1]", "each name once"),
        (json!({"matches": [{"path": {"value": "api"}}]}), "path.value", "is not a path"),
        (header(json!({"name": "a"})), "headers[0].value", "is missing"),
        (header(json!({"name": "a", "value": 1})), "headers[0].value", "put quotes around it"),
        (header(json!({"name": "a b", "value": "1"})), "headers[0]", "is not a valid name"),
        (header(json!({"name": "a", "value": "1\n2"})), "headers[0]", "line break"),
        (header(json!({"name": "a", "value": "1", "type": "Prefix"})), ".type", "is not one of"),
        (json!({"requestHeaderModifier": {"set": [a]}}), "Modifier", "applies to no request"),
    ] {
        step["replicas"] = json!(1);
        refuse(&routed(&gateway(), &json!([step])), path, words);
        assert_eq!(accept(&rollout(&json!({"canary": {"steps": [step]}}))).traffic, None);
    }
}

#[test]
fn blue_green_takes_any_share_and_pauses_at_its_last_step() {
    let with = |steps: Value| {
        rollout(&json!({"blueGreen": {"trafficRoutings": [gateway()], "steps": steps}}))
    };
    let all = |traffic: &str| json!({"replicas": "100%", "traffic": traffic});
    let mut object = with(json!([all("0%"), all("100%")]));
    let read = accept(&object);
    assert_eq!(read.style, Style::BlueGreen);
    assert_eq!(read.traffic.unwrap().steps, [Some(Split::CLOSED), Some(Split::share(100))]);
    assert!(!StepPlan::of_rollout(&typed(&object).spec).unwrap().is_end(1));
    object["spec"]["strategy"]["blueGreen"]["steps"][0]["pause"] = json!({"duration": 5});
    assert_eq!(accept(&object).hash, read.hash);

    let over = errors(&with(json!([all("101%")])), None);
    assert_eq!((over.len(), &*over[0].path), (1, "spec.strategy.blueGreen.steps[0].traffic"));
    assert!(over[0].message.ends_with("\"0%\" <= traffic <= \"100%\" in blueGreen strategy"));
    let odd = with(json!("many"));
    assert_eq!(errors(&odd, None)[0].path, "spec.strategy.blueGreen.steps");
    assert!(engine_rollout(&typed(&odd), None).steps.unwrap_err().contains("cannot be read"));
    object["spec"]["workloadRef"]["kind"] = json!("StatefulSet");
    assert!(refuse(&object, "spec.workloadRef", "is not supported for bluegreen style"));
}

#[test]
fn a_canary_deployment_gets_only_labels_that_its_selector_allows() {
    let with = |labels: &Value| {
        rollout(&json!({"canary": {
            "enableExtraWorkloadForCanary": true, "patchPodTemplateMetadata": {"labels": labels},
            "trafficRoutings": [gateway()], "steps": [{"replicas": "80%", "traffic": "80%"}],
        }}))
    };
    let labels = json!({"app": "web", "track": "canary"});
    let mut object = with(&labels);
    assert_eq!(accept(&object).style, Style::Canary);
    assert_eq!(json!(traffic::canary_labels(&typed(&object))), labels);
    let workload = json!({"kind": "Deployment", "spec": {"selector": {
        "matchLabels": {"app": "web"},
        "matchExpressions": [{"key": "track", "operator": "NotIn", "values": ["old"]}],
    }}});
    assert_eq!(errors(&object, Some(&workload)), []);
    for (key, value) in [("app", "x"), ("track", "old"), ("pod-template-hash", "x"), ("a", "b c")] {
        let found = errors(&with(&json!({key: value})), Some(&workload));
        assert!(found[0].path.ends_with(&format!("Metadata.labels.{key}")), "{found:?}");
    }
    // Another kind is released in batches, where a routed step may have at most half of the Pods.
    object["spec"]["workloadRef"]["kind"] = json!("StatefulSet");
    assert!(traffic::canary_labels(&typed(&object)).is_empty());
    assert!(errors(&object, None)[0].message.starts_with("For partition style rollout"));
}

#[test]
fn the_release_moves_to_the_status_field_of_the_style() {
    let read = |status: Value| serde_json::from_value::<RolloutStatus>(status).unwrap();
    let canary = read(json!({"canaryStatus": {
        "canaryRevision": "v2", "canaryReplicas": 4, "canaryReadyReplicas": 3,
        "currentStepIndex": 2, "currentStepState": "StepPaused", "later": 1,
    }}));
    let status = engine_rollout_status(&canary);
    let moved = json!(rollout_status(&status, Some(&canary), Style::BlueGreen));
    assert_eq!((release_field(&moved), &moved["canaryStatus"]), ("blueGreenStatus", &Value::Null));
    let own = ["updatedRevision", "updatedReplicas", "updatedReadyReplicas", "canaryRevision"];
    assert_eq!(json!(own.map(|key| &moved["blueGreenStatus"][key])), json!(["v2", 4, 3, null]));
    let moved = read(moved);
    assert_eq!(engine_rollout_status(&moved), status);
    let back = rollout_status(&status, Some(&moved), Style::Canary);
    assert_eq!((back.canary_status, back.blue_green_status), (canary.canary_status, None));
    assert_eq!(read(json!({"blueGreenStatus": {"updatedReplicas": "many"}})).release(), None);
}

#[test]
fn every_routing_comes_back_from_the_status() {
    let ingress = Some(IngressTarget::new("shop", "aliyun-alb"));
    let targets = Targets {
        service: "web".into(),
        ingress,
        http_route: Some("route".into()),
        ..Targets::default()
    };
    let second = Targets {
        service: "admin".into(),
        canary: CanaryService::Preview("next".into()),
        ingress: Some(IngressTarget { is_repeated: true, ..IngressTarget::new("shop", "own") }),
        grpc_route: Some("route".into()),
        ..Targets::default()
    };
    let generations =
        [(GatewayRoute::Http("route".into()), 7), (GatewayRoute::Grpc("route".into()), 2)];
    let entries = vec![Targets { canary: CanaryService::Disabled, ..Targets::default() }];
    let mut all = vec![TrafficStatus { entries, ..TrafficStatus::default() }];
    let splits = [(None, None), (Some(0), None), (None, Some(2)), (Some(100), Some(1))];
    for split in splits.map(|(weight, rules_of)| Some(Split { weight, rules_of })) {
        for canary in [None, Some(CanaryPods::All), Some(CanaryPods::Revision("v2".into()))] {
            let routing = Routing { pin: Some("v1".into()), canary, split };
            let applied = "2026-01-01T00:00:00.123456789Z".parse().ok();
            all.push(TrafficStatus {
                entries: vec![targets.clone(), second.clone()],
                routing,
                applied,
                unconfirmed_since: applied,
                route_generations: generations.clone().into(),
                script_changes: [("Fork shop for web".into(), "{}".into())].into(),
            });
        }
    }
    for traffic in all {
        let status = Status { traffic: Some(traffic), ..Status::default() };
        let stored = json!(rollout_status(&status, None, Style::Partition));
        assert_eq!(engine_rollout_status(&serde_json::from_value(stored).unwrap()), status);
    }
}

#[test]
fn matches_override_the_share_in_an_http_route_but_not_in_an_ingress() {
    let beta = json!([{"headers": [{"name": "user", "value": "beta"}]}]);
    let steps = json!([{"replicas": 1, "traffic": "5%", "matches": beta}, {"replicas": "100%"}]);
    for (routing, weight) in [(gateway(), None), (ingress("nginx"), Some(5))] {
        let spec = traffic::read(&typed(&routed(&routing, &steps))).unwrap().unwrap();
        assert_eq!(spec.steps[0], Some(Split { weight, rules_of: Some(1) }));
    }
}

#[test]
fn entries_may_share_objects_but_not_undo_each_other() {
    let with = |second: Value| {
        let steps = json!([{"replicas": 1, "traffic": "5%"}]);
        rollout(&json!({"canary": {"trafficRoutings": [gateway(), second], "steps": steps}}))
    };
    let route = json!({"grpcRouteName": "shop"});
    let spec = accept(&with(json!({"service": "web", "gateway": route, "gracePeriodSeconds": 9})));
    assert_eq!(spec.traffic.map(|it| (it.entries.len(), it.grace.as_secs())), Some((2, 9)));
    for (service, preview, words) in [
        ("web", "next", "with another previewService"),
        ("web-canary", "", "needs Service web-canary"),
        ("admin", "web", "needs Service web,"),
    ] {
        let second = json!({"service": service, "previewService": preview, "gateway": route});
        refuse(&with(second), "trafficRoutings[1]", words);
    }
}

#[test]
fn a_grpc_route_takes_only_paths_that_name_a_service_or_a_method() {
    let entry = json!({"service": "web", "gateway": {"grpcRouteName": "shop"}});
    let with = |found: Value| routed(&entry, &json!([{"replicas": 1, "matches": [found]}]));
    let path = |kind: &str, value: &str| with(json!({"path": {"type": kind, "value": value}}));
    for value in ["/a.v1.B", "/a.B/", "/B/Get_2"] {
        accept(&path("PathPrefix", value));
    }
    let prefixes = ["/a/b/c", "/a.", "//Get", "/a-b", "/1a", "/a/b.c"].map(|it| ("PathPrefix", it));
    let others = [("Exact", "/a.B"), ("Exact", "/a.B/"), ("RegularExpression", "/a/B")];
    for (kind, value) in prefixes.into_iter().chain(others) {
        refuse(&path(kind, value), "matches[0].path", "matches a service or a method");
    }
    refuse(
        &with(json!({"queryParams": [{"name": "a", "value": "b"}]})),
        "queryParams",
        "GRPCRoute",
    );
}

fn refuses_update(before: &Value, after: &Value) -> bool {
    let context = ValidationContext { before: Some(before), ..ValidationContext::default() };
    validate(after, &context).iter().any(|it| it.severity == Severity::Error)
}

#[test]
fn what_a_class_drops_is_refused_only_when_it_is_written() {
    let exact = |name: &str, value: &str| json!({"headers": [{"name": name, "value": value}]});
    let pattern = |value: &str| json!({"headers": [{"name": "a", "value": value, "type": "RegularExpression"}]});
    let with = |class: &str, matches: &[Value]| {
        routed(&ingress(class), &json!([{"replicas": 1, "traffic": "5%", "matches": matches}]))
    };
    accept(&with("nginx", &[exact("a", "A b-._~/:1")]));
    accept(&with("nginx", &[pattern(r"^ann\x40shop\.test$")]));
    accept(&routed(&ingress("higress"), &json!([{"replicas": 1, "matches": [exact("a", "@")]}])));
    for (class, matches, words) in [
        ("", vec![exact("a", "ann@shop.test")], r"RegularExpression and write it as \x40"),
        ("nginx", vec![exact("a", "é")], "another value"),
        ("nginx", vec![exact("a+b", "1")], "another header"),
        ("nginx", vec![exact("canary-by-cookie", "a=b")], "another cookie"),
        ("nginx", vec![pattern("x{2,4}")], "aa?a?"),
        ("nginx", vec![pattern("a b")], r"\x20"),
        ("higress", vec![exact("a", "1"), exact("canary-by-cookie", "b")], "ignores a cookie"),
        ("higress", vec![exact("a", "1")], "ignores a share"),
    ] {
        accept(&with("mse", &matches));
        for version in [Version::V1alpha1, Version::V1beta1] {
            let object = convert(&with(class, &matches), version).unwrap();
            let found = errors(&object, None);
            assert!(found.len() == 1 && found[0].message.contains(words), "{found:?}");
            assert!(traffic::read(&typed(&object)).is_ok() && !refuses_update(&object, &object));
        }
    }
}

#[test]
fn the_default_class_can_be_named_in_mid_release() {
    let steps = json!([{"replicas": 1, "traffic": "5%"}]);
    let mut before = routed(&json!({"service": "web", "ingress": {"name": "shop"}}), &steps);
    assert!(!traffic::names_class(&typed(&convert(&before, Version::V1alpha1).unwrap()), "shop"));
    before["status"] = json!({"phase": "Progressing"});
    assert!(!refuses_update(&before, &routed(&ingress("nginx"), &steps)));
    assert!(refuses_update(&before, &routed(&ingress("mse"), &steps)));
}
