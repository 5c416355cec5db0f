//! The HTTP server. Every response in these tests is checked against the OpenAPI document.

mod access;
mod callbacks;
mod contract;
mod freezes;
mod limits;
mod openapi;
mod provider;
mod real_provider;
mod requests;
mod roles;
mod rollouts;
mod sign_in;
mod streams;

use std::time::Duration;

use http::{HeaderMap, Request};
use release::model::Moment;
use serde_json::{Value, json};
use server::Releases;
use server::http::{Server, ServerSettings};
use tempfile::TempDir;

use crate::harness::{self, Rig, TestDatabase};
use provider::Provider;

const URL: &str = "https://sluice.invalid";
const PATIENCE: Duration = Duration::from_secs(120);
const CLUSTERS: &[&str] = &["playground"];

/// A server with sign-in, called without a socket.
struct TestApi {
    rig: Rig,
    settings: ServerSettings,
    client: outbound::Client,
    provider: Provider,
    document: Value,
    _secrets: TempDir,
}

#[derive(Debug)]
struct Reply {
    status: u16,
    headers: HeaderMap,
    /// A string unless the body is JSON.
    body: Value,
}

impl Reply {
    fn header(&self, name: &str) -> &str {
        self.headers[name].to_str().unwrap()
    }

    fn text(&self, field: &str) -> &str {
        self.body[field].as_str().unwrap_or_else(|| panic!("no {field} in {self:?}"))
    }

    fn items(&self) -> &[Value] {
        self.body["items"].as_array().unwrap_or_else(|| panic!("no items in {self:?}"))
    }
}

fn secret(name: &str) -> String {
    format!("{name}-secret-for-tests")
}

fn build(service: &str, version: &str) -> Value {
    let launch = harness::request(service, version, CLUSTERS);
    json!({"service": service, "version": version, "bedrock": launch.bedrock, "images": launch.images})
}

impl TestApi {
    async fn start() -> Self {
        Self::on(TestDatabase::sqlite()).await
    }

    async fn on(database: TestDatabase) -> Self {
        let rig = Rig::on(database, CLUSTERS, |settings| {
            settings.public_url = URL.into();
            settings.watch_namespaces = vec!["shop".into(), "bank".into()];
        })
        .await;
        let secrets = TempDir::new().unwrap();
        let file = |name| {
            let path = secrets.path().join(name);
            std::fs::write(&path, secret(name)).unwrap();
            path
        };
        let token = |name, role| json!({"name": name, "file": file(name), "roles": [role]});
        let access = json!({
            "contact": "#sluice-help",
            "behindProxy": true,
            "operators": {"secretFile": file("operator")},
            "tokens": [
                token("admin", json!({"role": "admin"})),
                token("viewer", json!({"role": "view"})),
                token("billing", json!({"role": "release", "services": ["bill*"], "stages": ["dev"]})),
            ],
            "issuers": [{
                "url": provider::URL, "audience": "sluice", "runClaim": "run_id",
                "signIn": {"label": "Example", "clientSecretFile": file("client")},
                "bindings": [
                    {"claims": {"groups": "oncall"}, "roles": [{"role": "release"}]},
                    {"claims": {"email": "admin@example.com"}, "roles": [{"role": "admin"}]},
                    {"claims": {"repository": "shop/*", "ref": "main"}, "roles": [{"role": "release"}]},
                ],
            }],
        });
        let access = serde_json::from_value(access).unwrap();
        let provider = Provider::new(rig.releases.now());
        let hosts = ["name.example", "port.example:8443", " https://url.example/"];
        let settings = ServerSettings { access, allowed_hosts: hosts.map(String::from).into() };
        let server =
            Server::with(rig.releases.clone(), settings.clone(), &provider.client()).unwrap();
        let client = outbound::Client::over(server.router());
        let mut api = Self {
            rig,
            settings,
            client,
            provider,
            document: json!({"paths": {}}),
            _secrets: secrets,
        };
        api.document = api.send("", "GET /openapi.json", &[], "").await.body;
        api
    }

    /// Switches to a server on the same database whose clock shows `time`.
    async fn answer_at(&mut self, time: Moment) {
        let (old, clock) = (&self.rig.releases, cluster::Clock::starting_at(time.timestamp()));
        let releases = Releases::new(
            old.settings().clone(),
            old.database().clone(),
            old.fleet().clone(),
            clock,
        );
        let server =
            Server::with(releases.await.unwrap(), self.settings.clone(), &self.provider.client());
        self.client = outbound::Client::over(server.unwrap().router());
    }

    /// Sends `line`, such as `GET /v1/me`, with a bearer token unless that is empty.
    async fn send(&self, token: &str, line: &str, headers: &[(&str, &str)], body: &str) -> Reply {
        let (method, path) = line.split_once(' ').unwrap();
        let mut request = Request::builder().method(method).uri(format!("{URL}{path}"));
        if !token.is_empty() {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        for &(name, value) in headers {
            request = request.header(name, value);
        }
        let response = self.client.send(request.body(body.to_owned()).unwrap(), PATIENCE).await;
        let (head, body) = response.unwrap().into_parts();
        let media_type = head.headers.get("content-type").map(|it| it.to_str().unwrap());
        let body = match media_type {
            Some("application/json" | "application/problem+json") if !body.is_empty() => {
                serde_json::from_slice(&body).unwrap()
            }
            _ => json!(str::from_utf8(&body).unwrap()),
        };
        let reply = Reply { status: head.status.as_u16(), headers: head.headers, body };
        contract::check(&self.document, method, path, &reply);
        reply
    }

    async fn get(&self, who: &str, path: &str) -> Reply {
        self.send(&secret(who), &format!("GET {path}"), &[], "").await
    }

    async fn post(&self, who: &str, path: &str, body: &Value) -> Reply {
        self.send(&secret(who), &format!("POST {path}"), &[], &body.to_string()).await
    }

    /// A launch request with the hash of its plan.
    async fn planned(&self, service: &str, version: &str) -> Value {
        let mut request = harness::request(service, version, CLUSTERS);
        request.validate_only = true;
        let plan = self.post("admin", "/v1/releases", &json!(request)).await;
        (request.validate_only, request.plan) = (false, Some(plan.text("hash").to_owned()));
        json!(request)
    }

    /// Brings `search` to its first phase, and returns the release's path.
    async fn waiting_release(&self) -> String {
        self.rig.install(harness::request("search", "v1", CLUSTERS)).await;
        let launched =
            self.post("admin", "/v1/releases", &self.planned("search", "v2").await).await;
        self.rig
            .until(launched.text("id"), |release| {
                let target = &release.targets[0];
                release.state.name() == "waiting" && target.ready_replicas == target.replicas
            })
            .await;
        launched.header("location").to_owned()
    }

    /// The audit entries of the request that got this reply.
    async fn audited(&self, reply: &Reply) -> Vec<Value> {
        let path = format!("/v1/audit?q={}", reply.header("x-request-id"));
        self.get("admin", &path).await.items().to_vec()
    }
}
