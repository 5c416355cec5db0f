//! Sends every operation and page with generated limited roles. Nothing outside a role may be read
//! or changed: what is stored carries canaries, and the database is compared before and after.

use std::collections::BTreeSet;

use futures::future::join_all;
use outbound::Secret;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::TestRunner;
use release::model::{AccessRole, LaunchRequest, ReleaseVerb, RoleGrant};
use serde_json::{Value, json};
use server::client::{ReleaseClient, StreamItem};
use tokio::time::timeout;

use super::openapi::{operations, sample};
use super::{PATIENCE, TestApi, URL, secret};

/// Each one calls every route.
fn generated_roles() -> usize {
    if std::env::var_os("SLUICE_TEST_ALL").is_some() { 6 } else { 2 }
}
const SERVICES: [&str; 3] = ["web", "web-api", "ledger"];
/// The settings lack the last two. For `web` they name the workloads of others.
const STAGES: [&str; 4] = ["dev", "prod", "gateway", "api-prod"];
const LAUNCHED: [(&str, &str); 4] =
    [("web", "dev"), ("web", "prod"), ("web-api", "prod"), ("ledger", "dev")];
/// In place of a service: what is outside every limited role.
const NOBODY: &str = "-";
/// In place of a stage: what all stages of a service share.
const SHARED: &str = "*";

const LATEST: &str = "SELECT release_id FROM targets WHERE latest = 1 AND stage IN ('dev', 'prod')
    ORDER BY service, stage";

/// Every row that a request can write, after its service and stage.
const ROWS: &str = "
    SELECT service || ' ' || stage || ' ' || id || asked FROM releases
    UNION SELECT service || ' ' || stage || ' ' || workload || cluster FROM claims
    UNION SELECT service || ' * ' || name FROM versions
    UNION SELECT name || ' * ' || stages FROM services
    UNION SELECT '- * ' || id FROM tokens
    UNION SELECT '- * ' || id || revision FROM freezes
    UNION SELECT '- * ' || id FROM releases
      WHERE service = 'web' AND stage IN ('gateway', 'api-prod')";

/// A text that belongs to a service and stage.
struct Fact {
    service: String,
    stage: String,
    text: String,
}

impl Fact {
    fn parse(line: &str) -> Self {
        let mut words = line.splitn(3, ' ').map(str::to_owned);
        let mut next = || words.next().unwrap();
        Self { service: next(), stage: next(), text: next() }
    }

    /// The rules of the manual, written apart from the server's.
    fn is_within(&self, roles: &[RoleGrant], role: AccessRole) -> bool {
        let covers = |limit: &Option<Vec<String>>, name: &str| {
            let fits =
                |it: &String| it.strip_suffix('*').map_or(it == name, |it| name.starts_with(it));
            name == SHARED || limit.as_ref().is_none_or(|limit| limit.iter().any(fits))
        };
        let allows = |it: &RoleGrant| {
            it.role >= role
                && covers(&it.services, &self.service)
                && covers(&it.stages, &self.stage)
        };
        self.service != NOBODY && roles.iter().any(allows)
    }
}

fn canary(service: &str, stage: &str) -> String {
    format!("canary_{service}_{stage}_x")
}

fn version(service: &str, number: usize) -> String {
    canary(service, &format!("v{number}"))
}

fn build(service: &str, number: usize) -> Value {
    let stage =
        json!({"clusters": ["playground"], "replicas": 2, "orchestration": {"phases": [50, 100]}});
    let env = json!([{"name": "KEY", "value": canary(service, "env")}]);
    let file = json!({"images": {"app": {"dockerfile": "Dockerfile"}}, "services": {service: {
        "kind": "Deployment",
        "containers": [{"image": "app", "env": env}],
        "stages": Value::from_iter(STAGES.map(|name| (name, stage.clone()))),
    }}});
    json!({
        "service": service, "version": version(service, number), "bedrock": file.to_string(),
        "images": {"app": format!("app:{number}")},
    })
}

fn launch(service: &str, stage: &str, number: usize) -> LaunchRequest {
    let (service, stage, version) = (service.into(), stage.into(), Some(version(service, number)));
    LaunchRequest { service, stage, version, supersede: true, ..LaunchRequest::default() }
}

/// Fills the server, and returns the canaries.
async fn populate(api: &TestApi) -> Vec<String> {
    let (labels, mut canaries) =
        (json!({"app": "web-gateway"}), vec!["ledger * ledger".to_owned()]);
    let [tag, password, token] = ["tag", "password", "token"].map(|it| canary("other", it));
    canaries.extend([&tag, &password, &token].map(|text| format!("{NOBODY} {SHARED} {text}")));
    let env = json!([{"name": "DB_PASSWORD", "value": password}]);
    let container = json!({"name": "app", "image": format!("gateway:{tag}"), "env": env});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
    let by_hand = json!({"apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": "web-gateway"},
        "spec": {"selector": {"matchLabels": labels}, "template": template}});
    api.rig.cluster("playground").send("POST", "deployments", by_hand).await;
    api.post("admin", "/v1/tokens", &json!({"name": token, "roles": [{"role": "view"}]})).await;

    for service in SERVICES {
        for number in [1, 2] {
            assert_eq!(
                api.post("admin", "/v1/versions", &build(service, number)).await.status,
                201
            );
        }
        canaries
            .extend(["env", "v1", "v2"].map(|it| format!("{service} * {}", canary(service, it))));
    }
    canaries.extend(
        LAUNCHED.map(|(service, stage)| format!("{service} {stage} {}", canary(service, stage))),
    );
    join_all(LAUNCHED.map(|(service, stage)| async move {
        api.rig.install(launch(service, stage, 1)).await;
        let note = Some(canary(service, stage));
        api.rig.launch(LaunchRequest { note, ..launch(service, stage, 2) }).await;
    }))
    .await;
    for (service, stage) in LAUNCHED {
        let reason = canary(service, &format!("freeze_{stage}"));
        canaries.push(format!("{service} {stage} {reason}"));
        let freeze = json!({
            "stage": stage, "services": [service], "reason": reason, "start": "12h", "end": "1h",
        });
        assert_eq!(api.post("admin", "/v1/freezes", &freeze).await.status, 201);
    }
    canaries
}

fn limited_roles() -> impl Strategy<Value = Vec<RoleGrant>> {
    let limit = |names: [&str; 5]| {
        prop::option::weighted(0.7, subsequence(names.map(str::to_owned).to_vec(), 1..=2))
    };
    let grant = (
        select(vec![AccessRole::View, AccessRole::Release, AccessRole::Release]),
        limit(["web", "web-api", "ledger", "web*", "web-*"]),
        limit(["dev", "prod", "gateway", "api-*", "p*"]),
    )
        .prop_map(|(role, services, stages)| RoleGrant { services, stages, ..RoleGrant::new(role) })
        .prop_filter("limited", |it| it.services.is_some() || it.stages.is_some());
    prop::collection::vec(grant, 1..=2)
}

/// A request line and its body.
type Attempt = (String, String);

/// What the requests of one round are about.
struct Targets {
    round: usize,
    /// Every service in every stage, with an administrator's plan so that a launch would get through.
    launches: Vec<LaunchRequest>,
    releases: Vec<String>,
    attempts: Vec<String>,
    tokens: Vec<String>,
    freezes: Vec<String>,
}

impl Targets {
    async fn find(api: &TestApi, round: usize) -> Self {
        let mut launches = Vec::new();
        for (service, stage) in SERVICES.iter().flat_map(|it| STAGES.map(|stage| (it, stage))) {
            let request = launch(service, stage, 1 + round % 2);
            let plan = api.rig.releases.plan(&crate::harness::caller(), &request).await;
            let plan = Some(plan.map_or_else(|_| "none".to_owned(), |it| it.hash));
            launches.push(LaunchRequest { plan, ..request });
        }
        let column = async |sql| api.rig.database.sql(sql).await.unwrap();
        Self {
            round,
            launches,
            releases: column(LATEST).await,
            attempts: column("SELECT id FROM attempts LIMIT 1").await,
            tokens: column("SELECT id FROM tokens LIMIT 1").await,
            freezes: column("SELECT id FROM freezes").await,
        }
    }

    /// The path with every value of its variables.
    fn paths(&self, path: &str) -> Vec<String> {
        let Some((_, rest)) = path.split_once('{') else { return vec![path.to_owned()] };
        let variable = rest.split_once('}').unwrap().0;
        let values = match (variable, path.split('/').collect::<Vec<_>>().as_slice()) {
            ("id", [_, _, "tokens", ..]) => self.tokens.clone(),
            ("id", _) => self.releases.clone(),
            ("freeze", _) => self.freezes.clone(),
            ("stageId", _) => self.attempts.clone(),
            ("verb", _) => ReleaseVerb::ALL.iter().map(ToString::to_string).collect(),
            ("service", _) => SERVICES.map(str::to_owned).into(),
            ("cluster", _) => vec!["playground".to_owned()],
            ("namespace", _) => vec!["default".to_owned()],
            ("kind", _) => vec!["rollout".to_owned()],
            ("action", _) => vec!["pause".to_owned()],
            ("pod", _) => vec!["web-dev-0".to_owned()],
            ("name", [_, "rollouts", ..] | [_, _, "rollouts", ..]) => {
                LAUNCHED.map(|(service, stage)| format!("{service}-{stage}")).into()
            }
            ("name", [_, _, "versions", service, _]) => vec![version(service, 1)],
            ("name", [_, "assets", _]) => vec!["sluice.js".to_owned()],
            _ => panic!("give the variable {variable} of {path} values here"),
        };
        let filled = values.iter().map(|it| path.replacen(&format!("{{{variable}}}"), it, 1));
        filled.flat_map(|path| self.paths(&path)).collect()
    }

    /// The queries of a GET, or the bodies of anything else.
    fn inputs(&self, method: &str, path: &str) -> Vec<String> {
        let each = |input: &dyn Fn(&LaunchRequest) -> String| -> Vec<String> {
            self.launches.iter().map(input).collect()
        };
        let form = |LaunchRequest { service, stage, version, plan, .. }: &LaunchRequest| {
            let (version, plan) = (version.as_ref().unwrap(), plan.as_ref().unwrap());
            format!(
                "service={service}&stage={stage}&version={version}&shownService={service}\
                 &shownStage={stage}&clusters=playground&supersede=true&plan={plan}"
            )
        };
        let plan = |it: &LaunchRequest| LaunchRequest { validate_only: true, ..it.clone() };
        match (method, path) {
            ("GET", "/") => each(&|it| format!("service={0}&open={0}.{1}", it.service, it.stage)),
            ("GET" | "POST", "/launch") => each(&form),
            ("GET", "/v1/audit") => vec![String::new(), "export=true".to_owned()],
            ("GET", _) | ("DELETE", "/v1/tokens/{id}") => vec![String::new()],
            ("POST", "/v1/releases") => {
                [each(&|it| json!(plan(it)).to_string()), each(&|it| json!(it).to_string())]
                    .concat()
            }
            ("POST", "/v1/versions") => {
                SERVICES.map(|it| build(it, 3 + self.round).to_string()).into()
            }
            ("POST", "/v1/releases/{id}/{verb}") => vec![json!({"fromPhase": 50}).to_string()],
            ("POST", "/releases/{id}/{verb}") => {
                ["fromPhase=50", "fromPhase=100"].map(str::to_owned).into()
            }
            ("POST", "/v1/rollouts/{cluster}/{namespace}/{kind}/{name}/{action}") => {
                vec![json!({"seen": "any"}).to_string()]
            }
            ("POST", "/rollouts/{cluster}/{namespace}/{kind}/{name}/{action}") => {
                vec!["seen=any".to_owned()]
            }
            ("POST", "/v1/freezes") => {
                vec![json!({"stage": "dev", "reason": "more", "end": "1h"}).to_string()]
            }
            ("POST", "/freezes") => vec!["stage=dev&services=web&reason=more&end=1h".to_owned()],
            ("POST", "/v1/freezes/{freeze}/lift") => vec!["{}".to_owned()],
            ("POST", "/freezes/{freeze}/lift") => vec![String::new()],
            ("POST", "/v1/tokens") => {
                vec![json!({"name": "more", "roles": [{"role": "admin"}]}).to_string()]
            }
            ("POST", "/v1/services/{service}/retire" | "/v1/stages/{stageId}/callback") => {
                vec!["{}".to_owned()]
            }
            _ => panic!("give {method} {path} bodies here"),
        }
    }

    fn requests(&self, method: &str, path: &str) -> Vec<Attempt> {
        let (paths, inputs) = (self.paths(path), self.inputs(method, path));
        let pairs = paths.iter().flat_map(|path| inputs.iter().map(move |input| (path, input)));
        let request = |(path, input): (&String, &String)| match method {
            "GET" => (format!("GET {path}?{input}"), String::new()),
            _ => (format!("{method} {path}"), input.clone()),
        };
        pairs.map(request).collect()
    }
}

/// The method and path of every operation and page.
fn routes(api: &TestApi) -> Vec<(String, &str)> {
    let mut routes: Vec<_> = operations(&api.document).map(|it| (it.0, it.1)).collect();
    // A router can't be asked for its routes.
    let (pages, _) = include_str!("../../../src/page/mod.rs").split_once("fn dashboard").unwrap();
    let rollouts = include_str!("../../../src/page/rollouts/mod.rs");
    for route in [pages, rollouts].into_iter().flat_map(|it| it.split(".route(").skip(1)) {
        let path = route.split('"').nth(1).unwrap();
        let methods = ["get", "post", "put", "patch", "delete"].into_iter();
        let methods = methods.filter(|method| route.contains(&format!("{method}(")));
        // The rollouts' router is handed its POST.
        let methods = methods.chain(route.contains("submit.get(").then_some("post"));
        routes.extend(methods.map(|method| (method.to_uppercase(), path)));
    }
    routes
}

/// The events that the stream sends before it is as far as the list.
async fn streamed(api: &TestApi, token: &str) -> String {
    let newest = api.send(token, "GET /v1/events?limit=1", &[], "").await;
    let Some(newest) = newest.items().first() else { return String::new() };
    let client = ReleaseClient::new(api.client.clone(), URL, Some(Secret::value(token)));
    let (mut stream, mut text) = (client.follow(&[("after", "0")]).await.unwrap(), String::new());
    loop {
        if let StreamItem::Event(event) = timeout(PATIENCE, stream.next()).await.unwrap().unwrap() {
            text += &json!(event).to_string();
            if Some(event.number) >= newest["number"].as_i64() {
                return text;
            }
        }
    }
}

async fn facts(api: &TestApi, sql: &str) -> Vec<Fact> {
    api.rig.database.sql(sql).await.unwrap().iter().map(|line| Fact::parse(line)).collect()
}

#[tokio::test]
async fn a_limited_role_reads_and_changes_nothing_outside_itself() {
    let api = TestApi::start().await;
    let canaries = populate(&api).await;
    let routes = routes(&api);

    // The same reads find every canary if the role allows it.
    let (targets, mut seen) = (Targets::find(&api, 0).await, String::new());
    for (line, body) in routes.iter().flat_map(|(method, path)| targets.requests(method, path)) {
        if line.starts_with("GET") || body.contains("validateOnly") {
            seen += &api.send(&secret("admin"), &line, &[], &body).await.body.to_string();
        }
    }
    for canary in &canaries {
        assert!(seen.contains(&Fact::parse(canary).text), "nobody can read {canary}");
    }

    let mut runner = TestRunner::deterministic();
    let web = |role| vec![RoleGrant { services: Some(vec!["web".into()]), ..RoleGrant::new(role) }];
    let generated = (0..generated_roles()).map(|_| sample(&mut runner, limited_roles()));
    let all_roles = [AccessRole::View, AccessRole::Release].map(web).into_iter().chain(generated);
    let mut accepted = BTreeSet::new();
    for (round, roles) in all_roles.enumerate() {
        let token = json!({"name": format!("role-{round}"), "roles": roles});
        let token = api.post("admin", "/v1/tokens", &token).await.text("secret").to_owned();
        let mut hidden =
            facts(&api, "SELECT service || ' ' || stage || ' ' || id FROM releases").await;
        hidden.extend(canaries.iter().map(|line| Fact::parse(line)));
        hidden.retain(|it| !it.is_within(&roles, AccessRole::View));
        let check_answer = |request: &str, answer: &str| {
            // A refusal may repeat what it was asked for.
            for Fact { text, .. } in hidden.iter().filter(|it| !request.contains(&it.text)) {
                assert!(!answer.contains(text), "{roles:?} read {text}: {request}\n{answer}");
            }
        };
        let protected = async || {
            let mut rows = facts(&api, ROWS).await;
            rows.retain(|it| !it.is_within(&roles, AccessRole::Release));
            BTreeSet::from_iter(rows.into_iter().map(|it| [it.service, it.stage, it.text]))
        };

        let before = protected().await;
        let mut targets = Targets::find(&api, round).await;
        for (method, path) in &routes {
            // The API's requests have outdated the plans.
            if (method.as_str(), *path) == ("POST", "/launch") {
                targets = Targets::find(&api, round).await;
            }
            for (line, body) in targets.requests(method, path) {
                let reply = api.send(&token, &line, &[], &body).await;
                assert!(reply.status < 500, "{roles:?}: {line} {body}: {reply:?}");
                check_answer(&format!("{line} {body}"), &format!("{reply:?}"));
                if method != "GET" && !matches!(reply.status, 401 | 403 | 404 | 429) {
                    accepted.insert((*path, reply.status));
                }
            }
            if method != "GET" {
                assert_eq!(protected().await, before, "{roles:?}: {method} {path}");
                targets.releases = api.rig.database.sql(LATEST).await.unwrap();
            }
        }
        check_answer("the stream", &streamed(&api, &token).await);
        assert_eq!(protected().await, before, "{roles:?}");
    }

    // Limited roles got through where they should, and past the door nowhere else.
    let open = [
        ("/launch", 303),
        ("/releases/{id}/{verb}", 303),
        ("/v1/releases", 201),
        ("/v1/releases/{id}/{verb}", 200),
        ("/v1/versions", 201),
    ];
    assert!(open.iter().all(|it| accepted.contains(it)), "{accepted:?}");
    assert!(accepted.iter().all(|it| open.iter().any(|open| open.0 == it.0)), "{accepted:?}");
}
