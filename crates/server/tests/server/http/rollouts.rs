//! Who sees and changes rollouts, and what the audit trail and the stream tell whom.

use outbound::Secret;
use serde_json::{Value, json};
use server::client::{ReleaseClient, StreamItem};

use super::{CLUSTERS, Reply, TestApi, URL, secret};
use crate::harness::{self, TestDatabase, eventually, on_both_databases};
use crate::rollouts::App;

const CART: &str = "/v1/rollouts/playground/shop/rollout/cart";
const VAULT: &str = "/v1/rollouts/playground/bank/rollout/vault";

/// `shop/cart` and `bank/vault` wait for an approval.
async fn start(database: TestDatabase) -> TestApi {
    let api = TestApi::on(database).await;
    let waiting =
        [("shop", "cart", CART), ("bank", "vault", VAULT)].map(async |(namespace, name, path)| {
            let app = App { namespace, name, ..App::web(api.rig.cluster("playground")) };
            app.install().await.deploy("v2").await;
            eventually("the first step", async || {
                (api.get("admin", path).await.body["activity"] == "approval").then_some(())
            })
            .await;
        });
    futures::future::join_all(waiting).await;
    api
}

/// The holder of a new token.
struct Holder<'a>(&'a TestApi, String);

impl<'a> Holder<'a> {
    async fn of(api: &'a TestApi, roles: &Value) -> Self {
        let name = release::ids::sha256_hex(roles.to_string().as_bytes())[..8].to_owned();
        let token = api.post("admin", "/v1/tokens", &json!({"name": name, "roles": roles})).await;
        Self(api, token.text("secret").to_owned())
    }

    async fn get(&self, path: &str) -> Reply {
        self.0.send(&self.1, &format!("GET {path}"), &[], "").await
    }

    /// With a token that is stale, so that a 409 means that the role was enough.
    async fn press(&self, path: &str) -> Reply {
        self.0.send(&self.1, &format!("POST {path}/pause"), &[], r#"{"seen": "old"}"#).await
    }
}

async fn pod_of(api: &TestApi, path: &str) -> String {
    let pods = api.get("admin", path).await.body["pods"].take();
    let new = pods["pods"].as_str().unwrap().find('n').unwrap();
    format!(
        "{path}/pods/{}-{}",
        pods["name"].as_str().unwrap(),
        pods["suffixes"][new].as_str().unwrap()
    )
}

on_both_databases!(a_role_reaches_the_rollouts_that_the_manual_says);

async fn a_role_reaches_the_rollouts_that_the_manual_says(database: TestDatabase) {
    let api = start(database).await;
    let id = api.rig.install(harness::request("search", "v1", CLUSTERS)).await.id;
    let (cart_pod, vault_pod) = (pod_of(&api, CART).await, pod_of(&api, VAULT).await);
    let release_pod = format!("/v1/releases/{id}/targets/playground/pods/search-dev-0");
    for path in [CART, VAULT] {
        api.post("admin", &format!("{path}/pause"), &json!({"seen": "old"})).await;
    }
    // For each of the two: it may see it, press its buttons, read its logs. Then the same for the release.
    for (roles, expect) in [
        (json!([{"role": "admin"}]), "SPL SPL SL"),
        (json!([{"role": "view"}]), "S-- S-- S-"),
        (json!([{"role": "release"}]), "S-- S-- S-"),
        (json!([{"role": "view", "logs": true}]), "S-L S-L SL"),
        (json!([{"role": "release", "services": ["cart"], "logs": true}]), "--- --- --"),
        (json!([{"role": "release", "stages": ["dev"]}]), "--- --- S-"),
        (json!([{"role": "admin", "services": ["search"]}]), "--- --- SL"),
        (json!([{"role": "view", "namespaces": ["shop"]}]), "S-- --- --"),
        (json!([{"role": "release", "namespaces": ["sh*"]}]), "SP- --- --"),
        (json!([{"role": "admin", "namespaces": ["shop"]}]), "SPL --- --"),
        (json!([{"role": "view", "namespaces": ["default"]}]), "--- --- --"),
        (
            json!([{"role": "release", "stages": ["dev"], "namespaces": ["shop"], "logs": true}]),
            "SPL --- SL",
        ),
        (
            json!([{"role": "release"}, {"role": "view", "namespaces": ["bank"], "logs": true}]),
            "S-- S-L S-",
        ),
    ] {
        let holder = Holder::of(&api, &roles).await;
        let (list, audit) = (holder.get("/v1/rollouts").await, holder.get("/v1/audit").await);
        let mark =
            |reply: &Reply, status, letter| if reply.status == status { letter } else { '-' };
        let mut found = String::new();
        for (path, pod, names) in
            [(CART, &cart_pod, ["shop", "cart"]), (VAULT, &vault_pod, ["bank", "vault"])]
        {
            let (detail, pressed, log) =
                (holder.get(path).await, holder.press(path).await, holder.get(pod).await);
            found.extend([
                mark(&detail, 200, 'S'),
                mark(&pressed, 409, 'P'),
                mark(&log, 200, 'L'),
                ' ',
            ]);
            for (reply, name) in
                [&list, &audit].into_iter().flat_map(|it| names.map(|name| (it, name)))
            {
                assert_eq!(
                    reply.body.to_string().contains(name),
                    detail.status == 200,
                    "{roles}: {reply:?}"
                );
            }
            if detail.status == 200 {
                assert_eq!(
                    detail.body["offers"][0]["refused"].is_null(),
                    pressed.status == 409,
                    "{roles}"
                );
                assert_eq!(detail.body["mayReadLogs"], log.status == 200, "{roles}");
                continue;
            }
            // What it may not see answers like what does not exist.
            let none = holder.get(&format!("{path}x")).await;
            for reply in [&detail, &pressed, &log] {
                assert_eq!(
                    reply.text("detail"),
                    none.text("detail").replace("x in", " in"),
                    "{roles}"
                );
                assert!(reply.body["remedy"].is_null() && reply.status == 404, "{reply:?}");
            }
        }
        let release = holder.get(&format!("/v1/releases/{id}")).await;
        found.extend([mark(&release, 200, 'S'), mark(&holder.get(&release_pod).await, 200, 'L')]);
        assert_eq!(found, expect, "{roles}");

        let counts = &list.body["counts"];
        assert_eq!(counts["all"], list.items().len(), "{roles}");
        assert_eq!(counts["needsYou"], expect[..7].matches('S').count(), "{roles}");
        let filtered = holder.get("/v1/rollouts?q=nothing").await;
        assert_eq!(filtered.body["counts"]["needsYouHidden"], counts["needsYou"], "{roles}");
        let launched =
            holder.get("/v1/rollouts/playground/default/statefulsetrollout/search-dev").await;
        let told = format!("{list:?} {audit:?} {launched:?}");
        assert_eq!(told.contains(&id), release.status == 200, "{roles}: {told}");
        assert_eq!(
            holder.get("/v1/tokens").await.status == 200,
            roles == json!([{"role": "admin"}])
        );
    }
}

#[tokio::test]
async fn the_page_turns_off_the_buttons_that_a_role_does_not_allow() {
    let api = start(TestDatabase::sqlite()).await;
    let path = CART.strip_prefix("/v1").unwrap();
    for (who, off) in [("admin", 0), ("viewer", 3)] {
        let page = api.get(who, path).await;
        let html = page.body.as_str().unwrap();
        assert_eq!(html.matches(r#"aria-disabled="true""#).count(), off, "{html}");
        assert_eq!(html.matches("release for the rollouts in shop").count(), off.min(1), "{html}");
        assert_eq!(html.contains(r#"name="seen" value="""#), off > 0, "{html}");
        let question = api.get(who, &format!("{path}/rollback")).await;
        assert_eq!(question.status, if off > 0 { 403 } else { 200 });
    }
}

#[tokio::test]
async fn a_button_is_audited_once_and_so_is_its_refusal() {
    let api = start(TestDatabase::sqlite()).await;
    let offers = api.get("admin", CART).await.body["offers"].take();
    let offer = offers.as_array().unwrap().iter().find(|it| it["action"] == "rollback").unwrap();
    let body = json!({"seen": offer["seen"], "note": "slow"}).to_string();
    let line = format!("POST {CART}/rollback");
    let press =
        async |token: &str, key| api.send(token, &line, &[("idempotency-key", key)], &body).await;
    let entry = async |reply: &Reply| {
        let fields =
            ["by", "verb", "cluster", "namespace", "rollout", "before", "after", "note", "outcome"];
        let line = |it: &Value| fields.map(|field| it[field].as_str().unwrap_or("-")).join(" ");
        api.audited(reply).await.iter().map(line).collect::<Vec<_>>()
    };

    let done = press(&secret("admin"), "1").await;
    assert_eq!(entry(&done).await, ["admin rollback playground shop rollout/cart v2 v1 slow done"]);
    let repeat = press(&secret("admin"), "1").await;
    assert_eq!((&repeat.body, entry(&repeat).await), (&done.body, Vec::new()));
    let stale = press(&secret("admin"), "2").await;
    assert_eq!(stale.text("code"), "RolloutChanged");
    assert_eq!(
        entry(&stale).await,
        ["admin rollback playground shop rollout/cart - - slow refused"]
    );
    let stranger = entry(&press("", "3").await).await;
    assert!(
        stranger[0].ends_with("rollback playground shop rollout/cart - - - refused"),
        "{stranger:?}"
    );
}

#[tokio::test]
async fn the_stream_tells_only_of_rollouts_that_the_caller_may_see() {
    let api = start(TestDatabase::sqlite()).await;
    let follow = async |namespace| {
        let holder = Holder::of(&api, &json!([{"role": "view", "namespaces": [namespace]}])).await;
        let client = ReleaseClient::new(api.client.clone(), URL, Some(Secret::value(&holder.1)));
        client.follow(&[]).await.unwrap()
    };
    let (mut bank, mut elsewhere) = (follow("bank").await, follow("elsewhere").await);
    let vault = App { namespace: "bank", name: "vault", ..App::web(api.rig.cluster("playground")) };
    let told = async {
        // Each round gives the other stream a whole interval in which to tell too much.
        for version in ["v3", "v4", "v5"] {
            vault.deploy(version).await;
            while !matches!(bank.next().await.unwrap(), StreamItem::Progress) {}
        }
    };
    let leaked =
        async { while !matches!(elsewhere.next().await.unwrap(), StreamItem::Progress) {} };
    tokio::select! { biased;
        () = leaked => panic!("a stream told of another namespace"),
        told = tokio::time::timeout(super::PATIENCE, told) => told.unwrap(),
    }
}
