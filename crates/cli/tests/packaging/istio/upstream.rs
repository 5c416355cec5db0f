//! Istio's own code, in `tests/istio`, validates the objects and must agree with the evaluator.

use super::site::{NAMESPACE, Site};
use crate::shell::Shell;
use fakeservices::istio::{Flow, Mesh, Request};
use serde_json::{Value, json};

#[test]
#[ignore = "very slow"]
fn istio_accepts_the_objects_and_routes_as_the_evaluator_says() {
    let (mut cases, mut count) = (Vec::new(), 0);
    for mut site in (0..60).map(Site::new) {
        for objects in [vec![site.own.clone()], site.stages()].concat() {
            let mesh = Mesh::new(&objects);
            let by_sidecar = site.requests.iter().filter(|it| it.gateway == "mesh");
            let calls = Vec::from_iter(by_sidecar.map(|it| call(&mesh, it)));
            count += calls.len();
            cases.push(json!({"name": site.name, "namespace": NAMESPACE, "objects": objects, "calls": calls}));
        }
    }
    let shell = Shell::new();
    std::fs::write(shell.path("cases.json"), Value::from(cases).to_string()).unwrap();
    // Optimising Istio would take far longer than it saves.
    let said = shell.run(
        "SLUICE_ISTIO_CASES=$WORK/cases.json go test -C tests/istio -mod=readonly -v -count=1 \
            -vet=off -gcflags='all=-N -l -dwarf=false'",
    );
    assert!(said.contains(&format!("Istio agrees on {count} calls")), "{said}");
}

fn call(mesh: &Mesh<'_>, request: &Request) -> Value {
    let Request { protocol, host, port, method, path, headers, query, .. } = request;
    json!({
        "protocol": protocol.list(), "host": host, "port": port,
        "method": method, "path": path, "headers": headers, "query": query,
        "flows": Vec::from_iter(mesh.send(request).flows().iter().map(flow)),
    })
}

fn flow(flow: &Flow<'_>) -> Value {
    json!({
        "cluster": flow.cluster,
        "percent": flow.percent,
        "path": flow.request.path,
        "pods": Vec::from_iter(flow.pods.iter().map(|it| &it["metadata"]["name"])),
        "maxConnections": flow.policy["connectionPool"]["tcp"]["maxConnections"],
    })
}
