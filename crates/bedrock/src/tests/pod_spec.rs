//! `pod_spec`, `cluster_overrides` and the keys of the workload.

use super::*;

/// A file whose lines 9, 14 and 17 have keys of the service, the stage `prod` and its cluster `eu-1`.
fn file(service: &str, stage: &str, cluster: &str) -> String {
    format!(
        "images: {{web: {{}}, migrate: {{}}}}
services:
  web:
    kind: Deployment
    volumes: [{{name: data, emptyDir: {{}}}}]
    containers:
      - {{image: web, env: [{{name: A, value: a}}], resources: {{limits: {{memory: 1Gi}}}},
         readiness_probe: {{tcpSocket: {{port: 80}}}}, volume_mounts: [{{name: data, mountPath: /data}}]}}
    {service}
    stages:
      dev: {{clusters: [lab]}}
      prod:
        clusters: [us-1, eu-1]
        {stage}
        cluster_overrides:
          eu-1:
            {{{cluster}}}
"
    )
}

fn pod(text: &str, cluster: &str) -> Value {
    all_objects(text)[format!("web prod {cluster}")]["deployment"]["spec"]["template"]["spec"]
        .take()
}

fn names_in(list: &Value) -> Vec<&str> {
    list.as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap()).collect()
}

#[track_caller]
fn one(found: &[BedrockError], line: usize, message: &str, remedy: &str) {
    let [it] = found else { panic!("{message}: {found:#?}") };
    assert!(
        it.line == line && it.message.contains(message) && it.remedy.contains(remedy),
        "{message}: {it:?}"
    );
}

#[track_caller]
fn refused(text: &str, line: usize, message: &str, remedy: &str) {
    one(&parse(text).expect_err(message), line, message, remedy);
}

#[test]
fn the_production_example_gives_each_cluster_its_own_values() {
    assert_eq!(warnings(&parse(PRODUCTION).unwrap(), PRODUCTION), []);
    let all = all_objects(PRODUCTION);
    let cache = |place: &str| {
        let rollout = &all[format!("cache {place}")]["rollout"];
        assert!(!denies(&validate(rollout, &Capabilities::default())));
        &rollout["spec"]["statefulset"]["spec"]
    };
    for (place, replicas, memory, pool, tolerates) in [
        ("dev playground", 1, "512Mi", None, false),
        ("prod us-1", 6, "8Gi", Some("memory"), true),
        ("prod eu-1", 3, "8Gi", Some("general"), false),
    ] {
        let (set, pod) = (cache(place), &cache(place)["template"]["spec"]);
        assert_eq!((&set["replicas"], &set["minReadySeconds"]), (&json!(replicas), &json!(10)));
        assert_eq!(set["serviceName"], "cache");
        assert_eq!(set["template"]["metadata"]["labels"]["team"], "storage");
        assert_eq!(set["selector"]["matchLabels"].as_object().unwrap().len(), 1);
        assert_eq!(names_in(&pod["containers"]), ["cache", "redis-exporter"]);
        assert_eq!(pod["containers"][0]["resources"]["requests"]["memory"], memory);
        assert_eq!(pod["initContainers"][0]["image"], "example.com/cache-setup:v1");
        assert_eq!(
            (pod["nodeSelector"]["pool"].as_str(), pod.get("tolerations").is_some()),
            (pool, tolerates)
        );
    }
    let orders = &all["orders prod eu-1"]["deployment"]["spec"];
    assert_eq!((&orders["replicas"], &orders["minReadySeconds"]), (&json!(8), &json!(20)));
    assert_eq!(orders["strategy"]["rollingUpdate"], json!({"maxSurge": 2}));
    let env = &orders["template"]["spec"]["containers"][0]["env"];
    assert_eq!(env[0], json!({"name": "DATABASE_HOST", "value": "orders-db.eu"}));
    assert_eq!(names_in(env).len(), 3);
}

#[test]
fn an_added_container_comes_after_the_first_and_needs_its_image_from_the_launch() {
    let text = file("", "", "pod_spec: {containers: [{name: side, image: migrate}]}");
    assert_eq!(names_in(&pod(&text, "us-1")["containers"]), ["web"]);
    let containers = &pod(&text, "eu-1")["containers"];
    assert_eq!(containers[1], json!({"name": "side", "image": "example.com/migrate:v1"}));
    let only_web = BTreeMap::from([("web".to_owned(), "web:1".to_owned())]);
    let error = parse(&text).unwrap().check_images("web", &only_web).unwrap_err();
    assert!(error.message.contains("\"migrate\""), "{error}");

    let named = text.replace("migrate}]", "migrate}, {name: web}]");
    assert_eq!(names_in(&pod(&named, "eu-1")["containers"]), ["side", "web"]);
}

#[test]
fn a_later_layer_completes_replaces_and_deletes() {
    let text = file(
        "pod_spec: {topologySpreadConstraints: [{topologyKey: zone, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]}",
        "pod_spec: {topologySpreadConstraints: [{topologyKey: zone, maxSkew: 2}], volumes: [{name: data, secret: {secretName: s}}]}",
        "pod_spec: {containers: [{name: web, env: [{name: A, $patch: delete}], \
         ports: [{$patch: replace}, {containerPort: 53}, {containerPort: 53, protocol: UDP}]}]}",
    );
    let merged = pod(&text, "eu-1");
    let spread =
        json!([{"topologyKey": "zone", "maxSkew": 2, "whenUnsatisfiable": "DoNotSchedule"}]);
    assert_eq!(merged["topologySpreadConstraints"], spread);
    assert_eq!(merged["volumes"], json!([{"name": "data", "secret": {"secretName": "s"}}]));
    assert_eq!(merged["containers"][0]["env"], json!([]));
    assert_eq!(merged["containers"][0]["ports"].as_array().unwrap().len(), 2);

    let file = parse(&text).unwrap();
    let (service, stage) = file.stage("web", "prod").unwrap();
    let PodSpecs { base, merged } = service.pod_specs(stage, "eu-1");
    assert_eq!(base["volumes"], json!([{"name": "data", "emptyDir": {}}]));
    assert_eq!(merged["containers"][0]["image"], "web");
}

#[test]
fn a_mistake_in_a_pod_spec_is_reported_once_at_its_layer() {
    let web = |fields: &str| format!("containers: [{{name: web, {fields}}}]");
    let cases: Vec<(String, &str, &str)> = vec![
        ("nodeSelecter: {a: b}".into(), "unknown key", "\"nodeSelector\""),
        ("node_selector: {a: b}".into(), "unknown key", "\"nodeSelector\""),
        ("env: []".into(), "unknown key", "in a container"),
        ("hostNetwork: 1".into(), "must be true or false, but", "true or false"),
        (
            "containers: [{name: wbe, args: [a]}]".into(),
            "unknown container \"wbe\"",
            "Write \"web\".",
        ),
        ("initContainers: [{name: web}]".into(), "unknown container", "\"image\""),
        ("containers: [{image: web}]".into(), "missing key \"name\"", "Add"),
        ("containers: [{name: null}]".into(), "must be a string", "value"),
        ("initContainers: [{name: a, image: migrat}]".into(), "unknown image", "\"migrate\""),
        ("initContainers: [{name: web, image: web}]".into(), "two containers", "own name"),
        ("initContainers: [{name: A_b, image: web}]".into(), "not a valid name", "lower-case"),
        ("initContainers: [{name: a, image: web, lifecycle: {}}]".into(), "can't have", "sidecar"),
        ("containers: [{name: web, $patch: delete}]".into(), "no container is left", "Keep"),
        ("containers: [{name: wbe, $patch: delete}]".into(), "no entry \"wbe\"", "\"web\""),
        ("containers: [{name: web}, {name: web}]".into(), "several have \"web\"", "once"),
        (web("$patch: replace"), "the whole list", "of its own"),
        (web("$patch: remove"), "unknown $patch", "delete, replace"),
        ("tolerations: [{$patch: replace}]".into(), "unknown key", "as a whole"),
        ("affinity: {$patch: delete}".into(), "unknown $patch", "null"),
        ("$setElementOrder/containers: []".into(), "unknown key", "$patch: delete"),
        ("restartPolicy: Never".into(), "restartPolicy \"Never\"", "Remove"),
        ("activeDeadlineSeconds: 5".into(), "activeDeadlineSeconds", "Remove"),
        ("ephemeralContainers: [{name: a}]".into(), "ephemeralContainers", "kubectl debug"),
        ("volumes: [{name: b, hostPath: {type: File}}]".into(), "missing key \"path\"", "Add"),
        ("volumes: [{name: data, emptyDir: {}, secret: {}}]".into(), "emptyDir and secret", "one"),
        (web("image: null"), "web has no image", "Give"),
        (web("volumeMounts: [{name: dta, mountPath: /b}]"), "unknown volume \"dta\"", "\"data\""),
        (
            web("volumeMounts: [{name: data, mountPath: /b}, {name: data, mountPath: /b}]"),
            "two volumeMounts of web have the mountPath \"/b\"",
            "Keep one",
        ),
        (web("env: [{name: A, valueFrom: {}}]"), "both value and valueFrom", "value: null"),
        (web("readinessProbe: {exec: {}}"), "exec and tcpSocket", "null"),
        (web("livenessProbe: {periodSeconds: 1}"), "does nothing", "httpGet"),
        (web("lifecycle: {preStop: {}}"), "does nothing", "sleep"),
        (
            web("resources: {requests: {memory: 8Gi}}"),
            "8Gi of memory, over its limit of 1Gi",
            "Raise",
        ),
        (web("resources: {requests: {memory: 8GB}}"), "no amount of memory", "8Gi"),
    ];
    for (fields, message, remedy) in cases {
        let patch = format!("pod_spec: {{{fields}}}");
        refused(&file(&patch, "pod_spec: {hostname: a}", ""), 9, message, remedy);
        refused(&file("pod_spec: {hostname: a}", &patch, "pod_spec: {}"), 14, message, remedy);
        refused(&file("", "", &patch), 17, message, remedy);
    }
}

#[test]
fn a_line_that_a_later_layer_breaks_is_named_with_the_cluster() {
    let text = file("", "", "pod_spec: {volumes: null}");
    refused(&text, 8, "unknown volume \"data\" in eu-1 of prod", "Add it");
    assert_eq!(
        parse(&text).unwrap_err()[0].path,
        "services.web.containers[0].volume_mounts[0].name"
    );
}

#[test]
fn a_port_with_another_number_is_a_second_port() {
    let port = |it| format!("pod_spec: {{containers: [{{name: web, ports: [{it}]}}]}}");
    let (own, moved) = ("{name: http, containerPort: 80}", "{name: http, containerPort: 81}");
    let text = file(&port(own), &port(moved), "");
    refused(&text, 14, "two ports of web have the name \"http\"", "merge by containerPort");
    let both = format!("{moved}, {{containerPort: 80, $patch: delete}}");
    let ports = pod(&text.replace(moved, &both), "us-1")["containers"][0]["ports"].take();
    assert_eq!(ports, json!([{"name": "http", "containerPort": 81}]));
}

#[test]
fn a_mistake_in_the_keys_of_the_workload_has_a_remedy() {
    for (keys, message, remedy) in [
        ("namespace: Data", "not a valid name", "lower-case"),
        ("service_name: web", "only applies to a StatefulSet", "Remove"),
        ("consul_services: [web]", "only applies to a StatefulSet", "Remove"),
        ("max_surge: lots", "max_surge is \"lots\"", "25%"),
        ("max_surge: -1", "max_surge is -1", "25%"),
        ("max_surge: 0%\n    disruption_policy: {min_available: 100%}", "lets none go", "Raise"),
        ("pod_labels: {app: web}", "selector", "Remove"),
        ("pod_labels: {app.kubernetes.io/version: a}", "sets the label", "Remove"),
        ("pod_labels: {sluice.dev/service: a}", "sets the label", "Remove"),
        ("pod_labels: {a b: c}", "label key", "prefix"),
        ("pod_labels: {team: a/b}", "label value", "63"),
        ("pod_labels: {team: 'a '}", "label value", "63"),
        ("node_selector: {a: b}", "unknown key", "under \"pod_spec\", as \"nodeSelector\""),
        ("init_containers: []", "unknown key", "\"initContainers\""),
        ("security_context: {}", "unknown key", "as \"securityContext\""),
        ("serviceAccount: a", "unknown key", "Write \"service_account\"."),
    ] {
        refused(&file(keys, "", ""), 9, message, remedy);
    }
    let plain = file("", "", "");
    let stateful = |keys| file(keys, "", "").replace("Deployment", "StatefulSet");
    let slow = file("min_ready_seconds: 60", "orchestration: {progress_deadline_seconds: 60}", "");
    for (text, line, message, remedy) in [
        (stateful("max_surge: 1"), 9, "only applies to a Deployment", "Remove"),
        (stateful("service_name: a.b"), 9, "not a valid name", "lower-case"),
        (slow, 9, "in prod fails after 60 s", "progress_deadline_seconds"),
        (file("", "resources: {}", ""), 14, "unknown key", "[{name: NAME, resources: …}]"),
        (file("", "replicas: {us-1: 4}", ""), 14, "a whole number", "cluster_overrides"),
        (file("", "", "env: []"), 17, "unknown key", "\"pod_spec\""),
        (
            plain.replace("{image: web,", "{image: web, lifecycle: {},"),
            7,
            "unknown key",
            "pod_spec",
        ),
        (plain.replace("eu-1:", "eu1:"), 16, "\"eu1\" is not a cluster", "Write \"eu-1\"."),
        (plain.replace("image: web,", "image: '_web:1',"), 7, "named after its image", "\"name\""),
    ] {
        refused(&text, line, message, remedy);
    }
    parse(&file("max_surge: 0\n    pod_labels: {example.com/a: '', b: C_1.x}", "", "")).unwrap();
}

#[test]
fn a_stage_without_consul_services_has_those_of_the_service() {
    let text = file("consul_services: [web-shop]", "consul_services: []", "");
    let all = all_objects(&text.replace("Deployment", "StatefulSet"));
    let names = |place: &str| &all[place]["rollout"]["spec"]["serviceDiscovery"]["serviceNames"];
    assert_eq!(
        (names("web dev lab"), names("web prod us-1")),
        (&json!(["web-shop"]), &Value::Null)
    );
}

#[test]
fn what_is_valid_but_unsafe_is_a_warning() {
    let warned = |text: &str| warnings(&parse(text).unwrap(), text);
    let web = |fields: &str| format!("pod_spec: {{containers: [{{name: web, {fields}}}]}}");
    assert_eq!(warned(&file("", "", "")), []);
    one(&warned(SAMPLE), 14, "no readiness probe, so", "readiness_probe");
    let unprobed = file("", "", &web("readinessProbe: null"));
    one(&warned(&unprobed), 6, "no readiness probe in eu-1 of prod", "readiness_probe");

    let late = file("", &web("env: [{name: B, value: $(A)}]"), "");
    one(&warned(&late), 14, "B comes before A", "\"name: A\"");
    assert_eq!(warned(&late.replace("[{name: B", "[{name: A}, {name: B")), []);

    // The service's own keys were valid before Pods were checked.
    let stored = file("pod_spec: {}", "", "").replace("data, mountPath", "dta, mountPath");
    one(&warned(&stored), 8, "unknown volume", "\"data\"");
    let tight = file("disruption_policy: {min_available: 2}", "replicas: 9", "replicas: 2");
    one(&warned(&tight), 9, "no Pod may ever be evicted in prod, which has 2", "Allow");
}

#[test]
fn a_file_whose_pods_multiply_is_refused() {
    let clusters: Vec<String> = (0..limits::CLUSTERS).map(|it| format!("c{it}")).collect();
    let overrides: Value = clusters.iter().map(|it| (it, json!({"pod_spec": {}}))).collect();
    let argument = "a".repeat(limits::MERGED_BYTES / 100);
    let text = json!({"services": {"web": {
        "kind": "Deployment",
        "containers": [{"image": "web:1", "args": [argument]}],
        "stages": {"prod": {"clusters": clusters, "cluster_overrides": overrides}},
    }}});
    refused(&text.to_string(), 1, "over 16 MiB", "ConfigMap");
}

#[test]
fn the_schema_of_a_patch_requires_only_merge_keys() {
    let patch = &schema()["definitions"]["PodSpecPatch"];
    let container = &patch["properties"]["containers"]["items"];
    assert_eq!(container["else"], json!({"required": ["name"]}));
    assert_eq!(container["properties"]["ports"]["items"]["else"]["required"][0], "containerPort");
    let text = patch.to_string();
    assert_eq!(text.matches("\"required\":").count(), text.matches("\"else\":").count());
    assert_eq!(schema().to_string().matches("#/definitions/PodSpecPatch").count(), 3);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), cases: 100, ..ProptestConfig::default() })]

    #[test]
    fn an_edited_example_is_refused_with_a_place_or_renders(
        at in 0..PRODUCTION.len(),
        cut in 0..8_usize,
        typed in "|null|\\$patch: (delete|replace),|[ a-z0-9:\\[\\]{}\n-]{1,3}",
    ) {
        let mut text = PRODUCTION.to_owned();
        text.replace_range(at..PRODUCTION.len().min(at + cut), &typed);
        match parse(&text) {
            Err(errors) => prop_assert!((1..=text.lines().count() + 1).contains(&errors[0].line)),
            Ok(_) => prop_assert!(!all_objects(&text).to_string().contains("\"$patch\"")),
        }
    }
}

#[test]
fn a_malformed_reference_is_not_called_missing() {
    let bedrock = parse(&file("", "", "")).unwrap();
    for (image, words) in [("", "needs"), ("web:1 ", "blank"), ("https://example.com/web:1", "URL")]
    {
        let images = BTreeMap::from([("web".to_owned(), image.to_owned())]);
        let error = bedrock.check_images("web", &images).unwrap_err();
        assert!(error.message.contains(words), "{error}");
    }
}
