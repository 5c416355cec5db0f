//! The client against a real agent.

use consul::{HealthWatch, PodHealth, ServiceHealth};
use serde_json::json;

use crate::agent::{Agent, SERVER_NAME};
use crate::{POD, watch};

/// Registers a Pod in the catalog, where Consul itself runs no check.
async fn register(agent: &Agent, node: &str, uid: &str, status: &str) {
    let entry = json!({
        "Node": node, "Address": "127.0.0.1",
        "Service": {"ID": "web-0", "Service": "web", "Meta": {"pod-name": "web-0", "pod-uid": uid}},
        "Check": {"Name": "ready", "ServiceID": "web-0", "Status": status},
    });
    agent.put("catalog/register", entry).await;
}

async fn expect(watch: &mut HealthWatch, expect: &str) {
    let seen = match watch.next().await {
        Ok(ServiceHealth::Registered(instances)) => match instances.health(&POD) {
            PodHealth::Passing => "passes: true".to_owned(),
            PodHealth::Failing(check) => format!("passes: false, {check}"),
            PodHealth::NotRegistered => format!("not registered, unlike {}", instances.example()),
        },
        Ok(ServiceHealth::Missing { similar }) => format!("missing, similar: {similar:?}"),
        Err(error) => error.to_string(),
    };
    assert!(seen.contains(expect), "expected {expect:?}, got {seen:?}");
}

#[tokio::test]
#[ignore = "needs consul"]
async fn a_watch_follows_a_pod_to_another_node() {
    let mut agent = Agent::start(false).await;
    let consul = agent.client(&[]);
    expect(&mut watch(&consul, "dc1", "web"), "missing").await;
    expect(&mut watch(&consul, "DC1", "web"), "datacenter \"DC1\" (it knows dc1)").await;

    register(&agent, "one", "old", "passing").await;
    register(&agent, "two", "new", "critical").await;
    let mut web = watch(&consul, "dc1", "web");
    expect(&mut web, "passes: false").await;
    tokio::join!(expect(&mut web, "passes: true"), async {
        // A query that did not block would have returned by now.
        tokio::time::sleep(std::time::Duration::from_millis(1500)).await;
        register(&agent, "two", "new", "passing").await;
    });
    for node in ["one", "two"] {
        agent.put("catalog/deregister", json!({"Node": node})).await;
    }
    expect(&mut web, "missing").await;
    agent.process.kill().await.unwrap();
    expect(&mut watch(&consul, "dc1", "web"), "connect").await;
}

/// The instances have the shape that consul-k8s's catalog sync gives them.
#[tokio::test]
#[ignore = "needs consul"]
async fn a_gate_that_cannot_work_is_explained() {
    let agent = Agent::start(false).await;
    let consul = agent.client(&[]);
    let sync = async |address: &str, checks: serde_json::Value| {
        let meta = json!({"external-k8s-ref-name": "web-0", "external-k8s-ns": "shop"});
        let entry = json!({
            "Node": "k8s-sync", "Address": "127.0.0.1", "Checks": checks,
            "Service": {"ID": "web-1f", "Service": "web-shop", "Address": address, "Meta": meta},
        });
        agent.put("catalog/register", entry).await;
        watch(&consul, "dc1", "web-shop")
    };
    let check = |status| json!([{"Name": "Readiness", "ServiceID": "web-1f", "Status": status}]);

    let mut node_port = sync("203.0.113.9", check("passing")).await;
    expect(&mut node_port, r#"not registered, unlike "web-1f" at 203.0.113.9"#).await;
    expect(&mut watch(&consul, "dc1", "web"), r#"missing, similar: ["web-shop"]"#).await;
    expect(&mut watch(&consul, "dc1", "orders"), "missing, similar: []").await;
    expect(&mut sync("10.0.0.1", check("passing")).await, "passes: true").await;
    let mut failing = sync("10.1.0.7", check("critical")).await;
    expect(&mut failing, r#"false, check "Readiness" is critical"#).await;
    sync("10.1.0.7", check("passing")).await;
    let mut full = sync("10.1.0.7", json!([{"Name": "disk", "Status": "warning"}])).await;
    expect(&mut full, r#"false, node check "disk" is warning"#).await;
}

#[tokio::test]
#[ignore = "needs consul"]
async fn a_missing_permission_never_looks_like_a_missing_service() {
    let agent = Agent::start(true).await;
    register(&agent, "one", "new", "passing").await;
    expect(&mut watch(&agent.client(&[]), "dc1", "web"), "lacks service:read").await;
    std::fs::write(agent.path("token"), "revoked").unwrap();
    let consul = agent.client(&[("CONSUL_HTTP_TOKEN_FILE", agent.path("token"))]);
    expect(&mut watch(&consul, "dc1", "web"), "403 \"ACL not found\"").await;

    let cases = [
        ("service_prefix ''", "lacks node:read", "missing"),
        ("service_prefix '', node 'agent'", "lacks node:read", "missing"),
        ("service 'consul', node_prefix ''", "lacks service:read", "lacks service:read"),
        ("service 'web', node_prefix ''", "passes: true", "lacks service:read"),
        ("service 'web', service 'absent', node_prefix ''", "passes: true", "missing"),
        ("service_prefix '', node_prefix ''", "passes: true", "missing"),
    ];
    for (number, (readable, web, absent)) in cases.into_iter().enumerate() {
        let rules =
            format!("{readable},").replace(',', " { policy = 'read' }\n").replace('\'', "\"");
        let name = format!("policy-{number}");
        agent.put("acl/policy", json!({"Name": name, "Rules": rules})).await;
        let token = agent.put("acl/token", json!({"Policies": [{"Name": name}]})).await;
        std::fs::write(agent.path("token"), token["SecretID"].as_str().unwrap()).unwrap();
        expect(&mut watch(&consul, "dc1", "web"), web).await;
        expect(&mut watch(&consul, "dc1", "absent"), absent).await;
    }
}

#[tokio::test]
#[ignore = "needs consul"]
async fn tls_needs_the_authority_the_server_name_and_a_client_certificate() {
    let agent = Agent::start(false).await;
    let variables = [
        ("CONSUL_HTTP_ADDR", format!("https://127.0.0.1:{}", agent.https_port)),
        ("CONSUL_CACERT", agent.path("cert")),
        ("CONSUL_TLS_SERVER_NAME", SERVER_NAME.to_owned()),
        ("CONSUL_CLIENT_CERT", agent.path("cert")),
        ("CONSUL_CLIENT_KEY", agent.path("key")),
    ];
    expect(&mut watch(&agent.client(&variables), "dc1", "web"), "missing").await;
    for without in ["CACERT", "SERVER_NAME", "CLIENT"] {
        let rest: Vec<_> = variables.iter().filter(|it| !it.0.contains(without)).cloned().collect();
        assert!(watch(&agent.client(&rest), "dc1", "web").next().await.is_err(), "{without}");
    }
}
