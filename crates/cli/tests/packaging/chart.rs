//! What the chart renders.

use crate::shell::{Shell, items, text};
use clap::{CommandFactory, Parser};
use operator::manifests::{IMAGE, Install};
use serde_json::{Value, json};

const TEMPLATE: &str = "helm template sluice deploy/chart/sluice -n ops";
const API: &str = "--set api.enabled=true,api.url=https://releases.example.org,clusterName=eu \
                   --set api.settings.access.contact=oncall";

#[derive(Parser)]
struct Operator {
    #[command(flatten)]
    flags: operator::Flags,
}

fn render(shell: &Shell, flags: &str) -> Vec<Value> {
    let yaml = shell.run(&format!("{TEMPLATE} {flags}"));
    yaml.split("\n---\n").map(|document| serde_saphyr::from_str(document).unwrap()).collect()
}

fn find<'a>(objects: &'a [Value], kind: &str, name: &str) -> &'a Value {
    let found = objects.iter().find(|it| it["kind"] == kind && it["metadata"]["name"] == name);
    found.unwrap_or_else(|| panic!("no {kind} {name}"))
}

fn container(objects: &[Value]) -> &Value {
    &find(objects, "Deployment", "sluice")["spec"]["template"]["spec"]["containers"][0]
}

fn parse(args: &Value) -> operator::Flags {
    let args = std::iter::once("operator").chain(items(args).iter().map(text));
    Operator::try_parse_from(args).unwrap().flags
}

#[test]
#[ignore = "needs helm"]
fn the_chart_installs_what_sluice_install_does() {
    let shell = Shell::new();
    shell.run("helm lint --strict deploy/chart/sluice");
    let chart = render(&shell, "--set crds.keep=false,priorityClassName=");
    let install = Install {
        namespace: "ops".into(),
        only: None,
        image: IMAGE.into(),
        crds: true,
        traffic_routing: false,
        istio: false,
        check_jobs: false,
        check_secrets: false,
        custom_kinds: Vec::new(),
    };
    let mut manifests = install.manifests();
    manifests.retain(|object| object["kind"] != "Namespace");
    assert_eq!(chart.len(), manifests.len());
    for mut expected in manifests {
        let found = find(&chart, text(&expected["kind"]), text(&expected["metadata"]["name"]));
        let mut found = found.clone();
        if let Some(expected) = expected.pointer_mut("/spec/template/spec/containers/0") {
            for field in ["command", "args", "env", "imagePullPolicy"] {
                expected[field] = container(&chart)[field].clone();
            }
        }
        if found["kind"] == "ClusterRole" {
            let rules = found["rules"].as_array_mut().unwrap();
            rules.truncate(rules.len() - operator::permissions::OWNERSHIP.len());
        }
        assert_eq!(resources::to_yaml(&found), resources::to_yaml(&expected));
    }
}

#[test]
#[ignore = "needs helm"]
fn jobs_secrets_providers_and_notifications_are_off_until_a_value_asks_for_them() {
    let shell = Shell::new();
    let values = "--set checks.jobs=true,checks.secrets=true,notifications.existingSecret=notify \
        --set metricProviders.eu.datadog.apiKeyFile=/etc/sluice/providers/api-key,metricProvidersSecret=keys";
    let (plain, chart) = (render(&shell, ""), render(&shell, values));
    let rules = |chart: &[Value]| items(&find(chart, "ClusterRole", "sluice")["rules"]).to_vec();
    let names = |rules: &[Value]| {
        Vec::from_iter(rules.iter().map(|it| text(&it["resources"][0]).to_owned()))
    };
    assert_eq!(
        names(&rules(&chart)[rules(&plain).len()..]),
        ["cronjobs", "jobs", "services", "secrets"]
    );
    assert!(names(&rules(&plain)).iter().all(|it| !["jobs", "secrets"].contains(&it.as_str())));

    let pod = &find(&chart, "Deployment", "sluice")["spec"]["template"];
    let settings = text(&pod["metadata"]["annotations"]["sluice.dev/metric-providers"]);
    assert_eq!(settings, r#"{"eu":{"datadog":{"apiKeyFile":"/etc/sluice/providers/api-key"}}}"#);
    let variable =
        |name: &str| items(&container(&chart)["env"]).iter().find(|it| it["name"] == name).unwrap();
    assert_eq!(variable("SLUICE_METRIC_PROVIDERS")["value"], "/etc/sluice/settings/providers.yaml");
    assert_eq!(variable("SLUICE_NOTIFY_SECRET_FILE")["value"], "/etc/sluice/secrets/notify-secret");
    assert_eq!(variable("SLUICE_NOTIFY_URL")["valueFrom"]["secretKeyRef"]["name"], "notify");
    assert_eq!(items(&pod["spec"]["volumes"]).len(), 3);
}

#[test]
#[ignore = "needs helm"]
fn traffic_routing_adds_the_rules_that_sluice_install_adds() {
    let install = |traffic_routing, istio, kind: Option<&str>| {
        Install {
            namespace: "ops".into(),
            only: None,
            image: IMAGE.into(),
            crds: false,
            traffic_routing,
            istio,
            check_jobs: false,
            check_secrets: false,
            custom_kinds: Vec::from_iter(kind.map(|it| it.parse().unwrap())),
        }
        .manifests()
    };
    let added = |without: &[Value], with: &[Value]| {
        let [without, with] =
            [without, with].map(|it| items(&find(it, "ClusterRole", "sluice")["rules"]));
        with.iter().filter(|rule| !without.contains(rule)).cloned().collect::<Vec<_>>()
    };
    let shell = Shell::new();
    let plain = render(&shell, "");
    for (values, with) in [
        ("--set trafficRouting.enabled=true", install(true, false, None)),
        ("--set trafficRouting.istio=true", install(false, true, None)),
        (&custom_kind("mesh.example", "forks"), install(false, false, Some("forks.mesh.example"))),
    ] {
        let by_chart = added(&plain, &render(&shell, values));
        assert_eq!(by_chart, added(&install(false, false, None), &with), "{values}");
        assert!(by_chart.iter().any(|rule| rule["resources"][0] == "services"));
    }
}

fn custom_kind(group: &str, plural: &str) -> String {
    let item = "trafficRouting.customKinds[0]";
    format!("--set {item}.apiGroup={group},{item}.resource={plural}")
}

#[test]
#[ignore = "needs helm"]
fn gates_survive_the_comma_in_set() {
    let shell = Shell::new();
    let both = "AdvancedDeployment=true,MinReadySecondsStrategy=true";
    for (set, gates) in [
        (both, both),
        (r"AdvancedDeployment=true\,MinReadySecondsStrategy=true", both),
        // The second is what --reuse-values keeps of an earlier --set.
        ("RolloutHistory=false,RolloutHistory=true", "RolloutHistory=false"),
    ] {
        let chart = render(&shell, &format!("--set rollout.featureGates='{set}'"));
        assert_eq!(container(&chart)["args"][1], format!("--feature-gates={gates}"));
    }
}

#[test]
#[ignore = "needs helm"]
fn replacing_any_argument_with_gates_changes_only_the_gates() {
    let shell = Shell::new();
    let args = container(&render(&shell, ""))["args"].clone();
    let rest = |mut flags: operator::Flags| {
        flags.feature_gates.clear();
        format!("{flags:?}")
    };
    for index in 0..5 {
        let mut patched = args.clone();
        patched[index] = json!("--feature-gates=MinReadySecondsStrategy=true");
        assert!(parse(&patched).gates().min_ready_seconds_strategy);
        assert_eq!(rest(parse(&patched)), rest(parse(&args)));
    }
}

#[test]
#[ignore = "needs helm"]
fn every_option_renders_and_sets_variables_that_the_operator_reads() {
    let shell = Shell::new();
    let flags = "--set slack.existingSecret=a,callback.existingSecret=b,networkPolicy.enabled=true \
        --set consul.address=consul:8500,consul.existingSecret=c,consul.caSecret=d,caSecret=g \
        --set prometheus.url=p,prometheus.tokenSecret=h,prometheus.caSecret=i,checks.allow[0]=j \
        --set prometheus.clientCertSecret=k,prometheus.headers.l=m,prometheus.clusterLabel=n \
        --set serviceMonitor.enabled=true,serviceMonitor.additionalLabels.release=prometheus \
        --set prometheusRule.enabled=true,dashboard.enabled=true --kube-version 1.33.1-gke.1 \
        --set api.postgres.existingSecret=e,api.replicaCount=2,api.kubeconfigSecret=f";
    let chart = render(&shell, &format!("{API} {flags}"));
    let command = Operator::command();
    let known: Vec<_> = command.get_arguments().filter_map(|it| it.get_env()?.to_str()).collect();
    for variable in items(&container(&chart)["env"]) {
        assert!(known.contains(&text(&variable["name"])), "{variable}");
    }
    let monitor = find(&chart, "ServiceMonitor", "sluice");
    assert_eq!(monitor["metadata"]["labels"]["release"], "prometheus");
    assert!(find(&chart, "PrometheusRule", "sluice")["spec"]["groups"].is_array());
    find(&chart, "ResourceQuota", "sluice-critical-pods");
    find(&chart, "NetworkPolicy", "sluice-api");
    assert!(chart.iter().all(|object| object["kind"] != "PersistentVolumeClaim"));
}

#[test]
#[ignore = "needs helm"]
fn the_manuals_values_give_the_server_a_plugin_and_a_cloud_identity() {
    let manual = include_str!("../../../../docs/releases/clusters.md");
    let mut blocks = manual.split("```").filter_map(|block| block.strip_prefix("yaml\n"));
    let values = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&values, blocks.find(|block| block.starts_with("api:")).unwrap()).unwrap();
    let flags = format!("{API} -f {} --set api.podLabels.a=b", values.path().display());
    let chart = render(&Shell::new(), &flags);

    let account = &find(&chart, "ServiceAccount", "sluice-api")["metadata"];
    assert!(account["annotations"]["eks.amazonaws.com/role-arn"].is_string());
    let template = |name| &find(&chart, "Deployment", name)["spec"]["template"];
    let labels =
        ["sluice-api", "sluice"].map(|it| template(it)["metadata"]["labels"]["a"].as_str());
    assert_eq!(labels, [Some("b"), None]);
    let pod = &template("sluice-api")["spec"];
    let (init, server) = (&pod["initContainers"][0], &pod["containers"][0]);
    assert_eq!(init["securityContext"], server["securityContext"]);
    assert!(items(&pod["volumes"]).contains(&json!({"name": "plugins", "emptyDir": {}})));
    assert!(items(&server["volumeMounts"]).contains(&init["volumeMounts"][0]));
    assert!(items(&server["env"]).contains(&json!({"name": "HOME", "value": "/plugins"})));
}

#[test]
#[ignore = "needs helm"]
fn the_server_is_told_of_the_operators_lease_and_may_get_only_that() {
    let chart = render(&Shell::new(), API);
    let settings = text(&find(&chart, "ConfigMap", "sluice-api")["data"]["settings.yaml"]);
    assert!(settings.contains("operatorNamespace: ops"), "{settings}");
    let role = find(&chart, "Role", "sluice-api-lease");
    assert_eq!(role["metadata"]["namespace"], "ops");
    assert_eq!(role["rules"][0]["resourceNames"], json!([cluster::lease::elector::NAME]));
}

#[test]
#[ignore = "needs helm"]
fn each_flag_for_checks_has_a_value_and_credentials_are_files() {
    let shell = Shell::new();
    // The values of 0.4.0, as --reuse-values keeps them.
    render(&shell, "--set prometheus=null,checks=null");
    let common = "--set prometheus.url=https://mimir.example,prometheus.caSecret=ca \
        --set prometheus.clusterLabel=site \
        --set prometheus.clientCertSecret=client,'checks.allow={a.example,b.example:81}' \
        --set-json 'prometheus.headers={\"A\": \"$namespace\", \"B\": 12345678}'";
    for (value, flag, key) in
        [("tokenSecret", "TOKEN_FILE", "token"), ("basicAuthSecret", "BASIC_AUTH_FILE", "auth")]
    {
        let chart = render(&shell, &format!("{common} --set prometheus.{value}=login"));
        let variable = |name: &str| {
            let mut all = items(&container(&chart)["env"]).iter();
            text(&all.find(|it| it["name"] == format!("SLUICE_{name}")).unwrap()["value"])
        };
        assert_eq!(variable("PROMETHEUS_URL"), "https://mimir.example");
        assert_eq!(variable("PROMETHEUS_HEADER"), "A=$namespace\nB=12345678");
        assert_eq!(variable("PROMETHEUS_CLUSTER_LABEL"), "site");
        assert_eq!(variable("CHECK_ALLOW"), "a.example,b.example:81");
        let pod = &find(&chart, "Deployment", "sluice")["spec"]["template"]["spec"];
        for (flag, name, key) in [
            (flag, "login", key),
            ("CA_FILE", "ca", "ca.crt"),
            ("CLIENT_CERT", "client", "tls.crt"),
            ("CLIENT_KEY", "client", "tls.key"),
        ] {
            let path = variable(&format!("PROMETHEUS_{flag}")).strip_prefix("/etc/sluice/secrets/");
            let source = json!({"secret": {"name": name, "items": [{"key": key, "path": path}]}});
            assert!(items(&pod["volumes"][0]["projected"]["sources"]).contains(&source), "{flag}");
        }
    }
}

#[test]
#[ignore = "needs helm"]
fn consuls_ca_is_mounted_from_the_chosen_key() {
    let shell = Shell::new();
    for (flags, key) in [("", "ca.crt"), ("--set consul.caSecretKey=tls.crt", "tls.crt")] {
        let chart = render(&shell, &format!("--set consul.caSecret=consul-ca-cert {flags}"));
        let pod = &find(&chart, "Deployment", "sluice")["spec"]["template"]["spec"];
        let secret = &pod["volumes"][0]["projected"]["sources"][0]["secret"];
        assert_eq!(secret["items"], json!([{"key": key, "path": "consul-ca.crt"}]));
    }
}

#[test]
#[ignore = "needs helm"]
fn tls_changes_the_port_and_the_callback_and_a_private_ca_reaches_both_components() {
    let shell = Shell::new();
    let tls = "--set api.tlsSecret=certificate";
    let direct = format!("{tls} --set api.callbackUrl=https://sluice-api.ops.svc");
    for (flags, scheme, port, host) in [
        ("", "http", 80, "sluice-api.ops.svc"),
        (tls, "https", 443, "releases.example.org"),
        (&direct, "https", 443, "sluice-api.ops.svc"),
    ] {
        let all = "--set networkPolicy.enabled=true,caSecret=company,caSecretKey=root.pem";
        let chart = render(&shell, &format!("{API} {all} {flags}"));
        let pod = &find(&chart, "Deployment", "sluice-api")["spec"]["template"]["spec"];
        let (server, operator) = (&pod["containers"][0], container(&chart));
        let has = |list: &Value, item: Value| items(list).contains(&item);
        assert!(has(&server["args"], json!(format!("--callback-url={scheme}://{host}"))));
        assert!(has(&operator["env"], json!({"name": "SLUICE_BAPI_ALLOW", "value": host})));
        let served = &find(&chart, "Service", "sluice-api")["spec"]["ports"][0];
        assert_eq!(served["port"], port);
        assert_eq!([&served["targetPort"], &server["ports"][0]["name"]], [scheme; 2]);
        let policy = &find(&chart, "NetworkPolicy", "sluice-api")["spec"];
        assert_eq!(policy["ingress"][2]["ports"][0]["port"], scheme);

        let mounted = |flag: &str| {
            let file = items(&server["args"]).iter().find_map(|it| text(it).strip_prefix(flag))?;
            let directory = file.rsplit_once('/')?.0;
            let mounts = items(&server["volumeMounts"]);
            let mount = mounts.iter().find(|it| it["mountPath"] == directory)?;
            let volume = items(&pod["volumes"]).iter().find(|it| it["name"] == mount["name"])?;
            Some(volume["secret"].clone())
        };
        for flag in ["--tls-cert-file=", "--tls-key-file="] {
            assert_eq!(mounted(flag), (port == 443).then(|| json!({"secretName": "certificate"})));
        }
        let keys = json!([{"key": "root.pem", "path": "ca.crt"}]);
        assert_eq!(mounted("--ca-file="), Some(json!({"secretName": "company", "items": keys})));
        let file = json!({"name": "SLUICE_CA_FILE", "value": "/etc/sluice/secrets/ca.crt"});
        assert!(has(&operator["env"], file));
    }
}

#[test]
#[ignore = "needs helm"]
fn the_server_has_its_role_in_each_namespace_that_it_may_launch_in() {
    let shell = Shell::new();
    let named = "--set-json 'api.settings.stages=[{\"name\": \"dev\"}, \
        {\"name\": \"staging\", \"namespaces\": [\"data\", \"default\"]}, \
        {\"name\": \"prod\", \"namespaces\": [\"data\", \"2024\"]}]' --set api.extraNamespaces[0]=old";
    for (flags, expected) in [
        ("", &["default"][..]),
        (named, &["2024", "data", "default", "old"]),
        (&format!("{named} --set api.kubeconfigSecret=clusters"), &[]),
    ] {
        let chart = render(&shell, &format!("{API} {flags}"));
        for kind in ["Role", "RoleBinding"] {
            let ours = chart
                .iter()
                .filter(|it| it["kind"] == kind && it["metadata"]["name"] == "sluice-api");
            let mut found: Vec<_> = ours.map(|it| text(&it["metadata"]["namespace"])).collect();
            found.sort_unstable();
            assert_eq!(found, expected, "{kind} {flags}");
        }
    }
}

#[test]
#[ignore = "needs helm"]
fn the_server_may_see_rollouts_wherever_it_watches_them() {
    let shell = Shell::new();
    let named = "--set api.settings.watchNamespaces[0]=shop \
        --set-json 'api.settings.clusters=[{\"watchNamespaces\": [\"data\"]}]'";
    for (flags, expected) in [
        ("", &["RoleBinding default"][..]),
        (named, &["RoleBinding data", "RoleBinding default", "RoleBinding shop"]),
        (
            "--set 'api.settings.watchNamespaces[0]=*'",
            &["ClusterRoleBinding ", "RoleBinding default"],
        ),
        ("--set api.kubeconfigSecret=clusters", &[]),
    ] {
        let chart = render(&shell, &format!("{API} {flags}"));
        let ours = chart.iter().filter(|it| it["roleRef"]["name"] == "sluice-api-rollouts");
        let namespace =
            |it: &Value| it["metadata"]["namespace"].as_str().unwrap_or_default().to_owned();
        let mut found: Vec<_> =
            ours.map(|it| format!("{} {}", text(&it["kind"]), namespace(it))).collect();
        found.sort_unstable();
        assert_eq!(found, expected, "{flags}");
    }
}

#[test]
#[ignore = "needs helm"]
fn the_server_changes_no_rollout_and_reads_no_log_unless_it_is_told_to() {
    let shell = Shell::new();
    for (flags, expected) in [
        ("--set 'api.settings.watchNamespaces[0]=*'", [false, false]),
        ("--set api.changeRollouts=true", [true, false]),
        ("--set api.readLogs=true", [false, true]),
    ] {
        let chart = render(&shell, &format!("{API} {flags}"));
        let rules = find(&chart, "ClusterRole", "sluice-api-rollouts")["rules"].to_string();
        assert_eq!(["patch", "pods/log"].map(|it| rules.contains(it)), expected, "{flags}");
    }
}

#[test]
#[ignore = "needs helm"]
fn the_server_changes_routes_only_with_both_values() {
    let shell = Shell::new();
    for (values, expected) in [
        ("api.changeRollouts=true", false),
        ("trafficRouting.enabled=true", false),
        ("api.changeRollouts=true,trafficRouting.enabled=true", true),
    ] {
        let chart = render(&shell, &format!("{API} --set {values}"));
        let rules = find(&chart, "ClusterRole", "sluice-api-rollouts")["rules"].to_string();
        assert_eq!(rules.contains("services"), expected, "{values}");
    }
    let values = "--set api.changeRollouts=true,trafficRouting.istio=true";
    let chart = render(&shell, &format!("{API} {values} {}", custom_kind("mesh.example", "forks")));
    let rules = find(&chart, "ClusterRole", "sluice-api-rollouts")["rules"].to_string();
    assert!(["grpcroutes", "destinationrules", "forks"].iter().all(|it| rules.contains(it)));
}

#[test]
#[ignore = "needs helm"]
fn bad_values_are_refused_by_name() {
    let shell = Shell::new();
    for (flags, message) in [
        ("--set replicas=3", "replicas"),
        ("--set rollout.webhook.port=9876", "webhook"),
        ("--set replicaCount=two", "replicaCount"),
        ("--set rollout.featureGates=MinReady=true", "MinReadySecondsStrategy"),
        ("--set rollout.featureGates=RolloutHistory=true,Typo=true", "Typo"),
        ("--set prometheus.tokenSecret=a,prometheus.basicAuthSecret=b", "only one"),
        ("--set api.enabled=true", "api.settings.access"),
        (&format!("{API} --set-json api.settings.access.tokens=[]"), "nobody could sign in"),
        (&format!("{API} --set api.replicaCount=2"), "api.postgres.existingSecret"),
        (&format!("{API} --set api.namespace=ops"), "own namespace"),
        (&format!("{API} --set api.settings.stages[0].namespaces[0]=ops"), "own namespace"),
        (&format!("{API} --set api.extraNamespaces[0]=ops"), "own namespace"),
        (
            &format!("{API} --set api.changeRollouts=true,api.settings.watchNamespaces[0]=ops"),
            "own namespace",
        ),
        (&format!("{API} --set api.settings.clusters[0].name=us"), "make them agree"),
        (&format!("{API} --set api.tlsSecret=a,api.url=http://a.example"), "write https://"),
        (&custom_kind("mesh.example", "*"), "customKinds"),
        (&custom_kind("rbac.authorization.k8s.io", "roles"), "customKinds"),
        ("--kube-version 1.25.3", ">=1.29.0"),
    ] {
        let error = shell.try_run(&format!("{TEMPLATE} {flags}")).expect_err(flags);
        assert!(error.contains(message), "{flags}: {error}");
    }
}
