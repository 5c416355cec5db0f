mod check;
mod like_kubectl;
mod pod_spec;
mod same_objects;

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use resources::statefulset_rollout::{Capabilities, GIT_ORIGIN, denies, validate};
use serde_json::{Value, json};

use super::*;

const SERVICE: &str = "bedrock-tester-sts";
const MANUAL: &str = include_str!("../../../../docs/releases/bedrock-yaml.md");

const PRODUCTION: &str = include_str!("../../../../examples/production.bedrock.yaml");

/// The objects of a file, by `SERVICE STAGE CLUSTER`.
fn all_objects(text: &str) -> Value {
    let file = parse(text).unwrap();
    let mut all = json!({});
    for (service, spec) in &file.services {
        let built = file.built_images(spec).into_iter();
        let images = built.map(|it| (it.to_owned(), format!("example.com/{it}:v1"))).collect();
        for (stage, stage_spec) in &spec.stages {
            for cluster in &stage_spec.clusters {
                let input = RenderInput {
                    service,
                    stage,
                    cluster,
                    version: "v1",
                    images: &images,
                    branch: Some("main"),
                    commit: Some("0123abc"),
                    origin: Some("https://example.com/shop.git"),
                    phases: &stage_spec.orchestration.phases,
                    namespace: "default",
                    dc: Some("east"),
                    live_pod_management_policy: None,
                };
                all[format!("{service} {stage} {cluster}")] = json!(render(&file, &input).unwrap());
            }
        }
    }
    all
}

fn objects(text: &str, change: impl FnOnce(&mut RenderInput<'_>)) -> Result<Objects, RenderError> {
    let image = "account-id.dkr.ecr.us-east-1.amazonaws.com/bedrock-tester@sha256:SHA";
    let images = BTreeMap::from([("bedrock-tester".to_owned(), image.to_owned())]);
    let mut input = RenderInput {
        service: SERVICE,
        stage: "dev",
        cluster: "playground",
        version: "v1.custom-1709074522",
        images: &images,
        branch: Some("master"),
        commit: None,
        origin: Some("git@example.com:slack/bedrock-tester.git"),
        phases: &[1, 50, 100],
        namespace: "default",
        dc: Some("cloud1"),
        live_pod_management_policy: None,
    };
    change(&mut input);
    let mut objects = render(&parse(text).unwrap(), &input)?;
    objects.stamp(&Stamp {
        attempt: "2dD2a0GTleDCxkfFXD3n0q9msql",
        identity: "GbTdWjQYgiiToKdoWDLN",
        percent: 25,
        paused: false,
        bapi_url: Some("http://bedrock-api.internal.url"),
        release_url: "http://localhost/releases/1",
        launched_by: "ci",
    });
    Ok(objects)
}

#[test]
fn the_published_file_becomes_the_published_resource() {
    let published = include_str!("../../../resources/tests/manifests/published.yaml");
    let mut expected = resources::parse(published).unwrap().remove(0);
    // The published resource has two slips: 4 replicas for the file's 2, and a map for a list.
    let set = &mut expected["spec"]["statefulset"]["spec"];
    set["replicas"] = json!(2);
    set["template"]["spec"]["containers"] = json!([set["template"]["spec"]["containers"]]);
    // What Sluice adds.
    set["podManagementPolicy"] = json!("Parallel");
    expected["spec"]["notifyLevel"] = json!("debug");
    let identity = expected["spec"]["rolloutIdentity"].clone();
    expected["metadata"]["labels"][crate::SERVICE_LABEL] = SERVICE.into();
    let annotations = &mut expected["metadata"]["annotations"];
    annotations["sluice.dev/attempt"] = json!("2dD2a0GTleDCxkfFXD3n0q9msql");
    annotations["sluice.dev/release-url"] = json!("http://localhost/releases/1");
    annotations["sluice.dev/launched-by"] = json!("ci");
    annotations["sluice.dev/release-identity"] = identity;

    let objects = objects(SAMPLE, |_| {}).unwrap();
    assert_eq!(objects.rollout, expected);
    assert_eq!(validate(&objects.rollout, &Capabilities::default()), []);
    assert_eq!(objects.budget["spec"]["maxUnavailable"], "50%");
    assert_eq!(
        objects.budget["spec"]["selector"],
        expected["spec"]["statefulset"]["spec"]["selector"]
    );
}

#[test]
fn the_cluster_decides_discovery_and_pod_management() {
    let change = |input: &mut RenderInput<'_>| {
        input.dc = None;
        input.live_pod_management_policy = Some("OrderedReady");
    };
    let spec = &objects(SAMPLE, change).unwrap().rollout["spec"];
    assert_eq!(spec.get("serviceDiscovery"), None);
    assert_eq!(spec["statefulset"]["spec"]["podManagementPolicy"], "OrderedReady");
}

#[test]
fn a_stage_may_name_its_consul_services() {
    let naming = |names: &str| {
        let line = SAMPLE.lines().find(|line| line.contains("replicas:")).unwrap();
        let indent = &line[..line.len() - line.trim_start().len()];
        SAMPLE.replace(line, &format!("{line}\n{indent}consul_services: {names}"))
    };
    let discovery = |names: &str, dc: Option<&'static str>| {
        let objects = objects(&naming(names), |input| input.dc = dc).unwrap();
        objects.rollout["spec"]["serviceDiscovery"].clone()
    };
    let both = json!({"dc": "east", "serviceNames": ["admin", "web-shop"]});
    assert_eq!(discovery("[web-shop, admin]", Some("east")), both);
    assert_eq!(discovery("[web-shop]", None), json!({"serviceNames": ["web-shop"]}));
    assert_eq!(discovery("[]", Some("east")), json!(null));
    for wrong in [naming("['']"), naming("[web]").replace("StatefulSet", "Deployment")] {
        assert!(format!("{:?}", parse(&wrong).unwrap_err()).contains("consul_services"));
    }
}

#[test]
fn the_order_of_a_stage_becomes_annotations_where_sluice_chooses_the_pods() {
    let with = |keys: &[&str]| {
        SAMPLE.replace("phases:", &[keys, &["phases:"]].concat().join("\n         "))
    };
    let text = with(&["update_by: topology.kubernetes.io/zone", "update_last: role in (a, b)"]);
    let rollout = objects(&text, |_| {}).unwrap().rollout;
    let values = ORDER_ANNOTATIONS.map(|name| rollout["metadata"]["annotations"][name].as_str());
    assert_eq!(values, [Some("topology.kubernetes.io/zone"), Some("role in (a, b)")]);
    assert_eq!(validate(&rollout, &Capabilities::default()), []);

    let deployment = with(&["update_by: rack"])
        .replace("StatefulSet", "Deployment")
        .replace("OnDelete", "RollingUpdate")
        .replace("min_pod_eviction_interval_seconds: 10", "");
    let prevents = with(&["update_last: leader", "version_leak: Prevent"]);
    for (text, message, remedy) in [
        (with(&["update_by: a b"]), "update_by: \"a b\" is no label key", "Write the key"),
        (with(&["update_last: ''"]), "update_last: the value is empty", "role=primary"),
        (with(&["update_last: ! follower"]), "put quotes around it", "quotes"),
        (with(&["update_last: !follower"]), "put quotes around it", "quotes"),
        (deployment, "only applies to a StatefulSet", "Remove it"),
        (prevents.replace("strategy: OnDelete", ""), "by ordinal", "\"version_leak: Prevent\" or"),
        (text.replace("OnDelete", "RollingUpdate"), "by ordinal", "\"strategy: RollingUpdate\" or"),
    ] {
        let found = parse(&text).unwrap_err().remove(0);
        assert!(found.message.contains(message) && found.remedy.contains(remedy), "{found:?}");
        assert_eq!(found.line, 21, "{found:?}");
    }
}

#[test]
fn a_deployment_gets_a_rollout_whose_steps_are_the_phases() {
    let text = SAMPLE
        .replace("StatefulSet", "Deployment")
        .replace("OnDelete", "RollingUpdate")
        .replace("min_pod_eviction_interval_seconds: 10", "");
    let Objects { rollout, deployment, .. } = objects(&text, |_| {}).unwrap();
    assert_eq!(
        rollout["spec"]["strategy"]["canary"]["steps"],
        json!([{"replicas": "1%"}, {"replicas": "50%"}, {"replicas": "100%"}])
    );
    assert_eq!(resources::rollout::validate(&rollout, &Default::default()), []);
    assert_eq!(deployment.unwrap()["metadata"]["name"], rollout["spec"]["workloadRef"]["name"]);
}

#[test]
fn the_example_in_the_manual_passes_kubernetes_values_on() {
    let text = MANUAL.split("```yaml\n").nth(1).unwrap().split("```").next().unwrap();
    let rollout = objects(text, |input| input.stage = "prod").unwrap().rollout;
    assert!(!denies(&validate(&rollout, &Capabilities::default())));
    assert_eq!(rollout["spec"]["versionLeak"], "Prevent");
    let containers = &rollout["spec"]["statefulset"]["spec"]["template"]["spec"]["containers"];
    assert_eq!(containers[0]["readinessProbe"]["httpGet"]["port"], 8080);
    assert_eq!(containers[1], json!({"name": "proxy", "image": "registry.example.com/proxy:1.4"}));
}

#[test]
fn the_manual_names_every_key() {
    let service = &schema()["properties"]["services"]["additionalProperties"]["properties"];
    let stage = &service["stages"]["additionalProperties"]["properties"];
    let container = &service["containers"]["items"]["properties"];
    let cluster = &stage["cluster_overrides"]["additionalProperties"]["properties"];
    for properties in [service, stage, cluster, container, &stage["orchestration"]["properties"]] {
        for key in properties.as_object().unwrap().keys() {
            assert!(MANUAL.contains(&format!("`{key}")), "{key}");
        }
    }
}

#[test]
fn a_mistake_has_its_place_and_a_remedy() {
    let channel = "\"#devel-rollout-operator-notifications\"";
    for (from, to, error, remedy) in [
        ("phases:", "phase:", "Line 21, column 10: unknown key \"phase\".", "Write \"phases\"."),
        ("clusters:", "cluster:", "Line 25, column 8: unknown key", "\"clusters\""),
        ("max_unavailable", "maxUnavailable", "Line 13, column 6", "\"max_unavailable\""),
        ("StatefulSet", "Statefulset", "Line 11, column 4: unknown kind", "\"StatefulSet\""),
        ("kind: StatefulSet", "", "Line 6, column 2: missing key \"kind\"", "Deployment"),
        ("\"debug\"", "loud", "Line 9, column 8: unknown level", "info, debug, none"),
        (channel, "#devel", "Line 10, column 8: channel must be a string", "quotes"),
        ("- 50", "- 50%", "Line 23, column 14: phases[1] must be a whole", "digits only"),
        ("- 50", "- 500", "Line 23, column 14", "at most 100"),
        ("- 50", "- 1", "Line 21, column 10: phases must rise", "rising"),
        ("- 100", "- 99", "Line 21, column 10: the last phase must be 100", "rising"),
        ("replicas: 2", "replicas: -2", "Line 27, column 8", "at least 0"),
        ("50%", "150%", "Line 13, column 6", "up to 100%"),
        ("50%", "1\n     min_available: 1", "Line 12, column 4", "either"),
        ("- image:", "  image:", "Line 14, column 4: containers must be a list", "dash"),
        ("image: bedrock-tester", "image: bedrock-testr", "Line 15", "\"bedrock-tester\""),
        ("- image:", "- env: [{name: A, valeu: b}]\n       image:", "Line 15", "\"value\""),
        ("dev:", "Dev:", "Line 17, column 6: \"Dev\" is not a valid name", "lower-case"),
        ("dev:", "development-of-the-next-generation:", "Line 17", "Shorten"),
        ("phases:", "first_clusters: [a]\n         phases:", "Line 21", "\"playground\""),
        ("phases:", "version_leak: Prevent\n         phases:", "Line 18", "Remove"),
        ("   kind", "  kind", "Line 11", "indentation"),
        ("services:", "---\nservices:", "Line 6, column 1: a second document", "\"---\""),
        ("max_unavailable: ", "max_unavailable:\u{a0}", "Line 12", "(U+00A0) in line 13"),
        ("replicas: ", "replicas: \u{a0}", "Line 27", "(U+00A0) in line 27"),
        (SAMPLE, "", "Line 1, column 1", "one YAML document"),
    ] {
        let errors = parse(&SAMPLE.replace(from, to)).expect_err(to);
        let [found] = errors.as_slice() else { panic!("{to}: {errors:?}") };
        assert!(found.to_string().starts_with(error) && found.remedy.contains(remedy), "{found:?}");
    }
}

#[test]
fn a_file_past_a_limit_is_refused() {
    let numbered = |prefix: &'static str, count| (0..count).map(move |n| format!("{prefix}{n}"));
    let file = |[key, stages, containers, clusters]: [usize; 4]| {
        let stage = |clusters| json!({"clusters": Vec::from_iter(numbered("c", clusters))});
        let mut stages: Value = numbered("s", stages).map(|name| (name, stage(1))).collect();
        stages["s0"] = stage(clusters);
        let containers = numbered("app", containers).map(|it| json!({"name": it, "image": "a:1"}));
        let service = json!({
            "kind": "Deployment", "stages": stages, "containers": containers.collect::<Value>(),
            "pod_annotations": {"k".repeat(key): "v"},
        });
        parse(&json!({"services": {"web": service}}).to_string())
    };
    let most = [limits::KEY_BYTES, limits::STAGES, limits::CONTAINERS, limits::CLUSTERS];
    file(most).unwrap();
    for (index, name) in ["a key", "stages", "containers", "clusters"].into_iter().enumerate() {
        let mut counts = [1; 4];
        counts[index] = most[index] + 1;
        let message = file(counts).unwrap_err().remove(0).message;
        assert!(message.starts_with(&format!("{name} has {} ", counts[index])), "{message}");
    }
}

#[test]
fn thousands_of_misspelt_images_give_the_first_mistakes() {
    let images: Value = (0..4000).map(|n| (format!("image-{n}"), json!({}))).collect();
    let containers: Value = (0..4000).map(|n| json!({"image": format!("imgae-{n}")})).collect();
    let service = json!({"kind": "Deployment", "containers": containers, "stages": {}});
    let text = json!({"images": images, "services": {"web": service}}).to_string();
    let errors = parse(&text).unwrap_err();
    assert_eq!(errors.len(), limits::MISTAKES);
    assert!(errors[1].remedy.starts_with("Add it under"), "{:?}", errors[1]);
}

#[test]
fn a_write_cleans_a_stored_origin_but_restarts_no_pod_for_it() {
    let stored = "ssh://ci:TOKEN@example.com/web";
    let rollout = objects(SAMPLE, |input| input.origin = Some(stored)).unwrap().rollout;
    let origin = |object: &Value| object["metadata"]["annotations"][GIT_ORIGIN].clone();
    assert_eq!(origin(&rollout), "ssh://example.com/web");
    assert_eq!(origin(&rollout["spec"]["statefulset"]["spec"]["template"]), stored);
}

#[test]
fn a_launch_must_fit_the_file() {
    static NO_IMAGES: BTreeMap<String, String> = BTreeMap::new();
    let stage = objects(SAMPLE, |input| input.stage = "prod").unwrap_err();
    assert_eq!((stage.pointer, stage.remedy.as_str()), ("/stage", "Write \"dev\"."));
    assert_eq!(objects(SAMPLE, |input| input.service = "web").unwrap_err().pointer, "/service");
    assert_eq!(objects(SAMPLE, |input| input.images = &NO_IMAGES).unwrap_err().pointer, "/images");
}

#[test]
fn a_budget_that_allows_nothing_is_a_warning() {
    for (policy, of_five, warned) in
        [("max_unavailable: 50%", 3, 0), ("min_available: 51%", 2, 1), ("max_unavailable: 0", 0, 1)]
    {
        let text = SAMPLE.replace("max_unavailable: 50%", policy);
        let bedrock = parse(&text).unwrap();
        assert_eq!(bedrock.services[SERVICE].allowed_disruptions(5), of_five, "{policy}");
        let about_budget = |it: &&BedrockError| it.path.ends_with("disruption_policy");
        assert_eq!(
            warnings(&bedrock, &text).iter().filter(about_budget).count(),
            warned,
            "{policy}"
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn an_edited_file_is_refused_with_a_place_or_renders_a_valid_resource(
        at in 0..SAMPLE.len(),
        cut in 0..4_usize,
        typed in "[ a-zA-Z0-9:%#&*\\[\\]{}\"\n-]{0,3}",
    ) {
        let mut text = SAMPLE.to_owned();
        text.replace_range(at..SAMPLE.len().min(at + cut), &typed);
        if let Err(errors) = parse(&text) {
            prop_assert!((1..=text.lines().count() + 1).contains(&errors[0].line));
        } else if let Ok(objects) = objects(&text, |_| {}) {
            prop_assert!(!denies(&validate(&objects.rollout, &Capabilities::default())));
        }
    }
}
