//! The routes for freezes, and who may use them.

use serde_json::{Value, json};

use super::{Reply, TestApi, build, secret};

fn freeze(stage: &str, services: &[&str]) -> Value {
    let mut body = json!({"stage": stage, "reason": "Audit", "end": "2h"});
    if !services.is_empty() {
        body["services"] = json!(services);
    }
    body
}

fn column(reply: &Reply, field: &str) -> Value {
    reply.items().iter().map(|it| it[field].clone()).collect()
}

#[tokio::test]
async fn a_freeze_is_created_and_lifted_once_and_leaves_a_trail() {
    let (api, admin) = (TestApi::start().await, secret("admin"));
    let (body, once) = (freeze("dev", &[]).to_string(), [("idempotency-key", "once")]);
    let created = api.send(&admin, "POST /v1/freezes", &once, &body).await;
    assert_eq!((created.status, created.text("state")), (201, "active"));
    assert_eq!(api.send(&admin, "POST /v1/freezes", &once, &body).await.body, created.body);
    assert_eq!(api.get("viewer", "/v1/freezes").await.items(), std::slice::from_ref(&created.body));
    assert_eq!(api.audited(&created).await[0]["note"], "Audit");

    let path = created.header("location");
    let read = api.get("viewer", path).await;
    let known = [("if-none-match", read.header("etag"))];
    assert_eq!(api.send(&admin, &format!("GET {path}"), &known, "").await.status, 304);
    let lift = format!("POST {path}/lift");
    assert_eq!(api.send(&admin, &lift, &[("if-match", "\"other\"")], "{}").await.status, 412);
    let refused = api.send(&secret("billing"), &lift, &[], "{}").await;
    assert_eq!(refused.status, 403);
    assert_eq!(api.audited(&refused).await[0]["verb"], "liftFreeze");
    let headers = [("if-match", read.header("etag")), once[0]];
    for _ in 0..2 {
        let lifted = api.send(&admin, &lift, &headers, r#"{"note": "Done"}"#).await;
        assert_eq!((lifted.status, &lifted.body["lifted"]["note"]), (200, &json!("Done")));
    }
    assert_eq!(api.send(&admin, &lift, &[], "{}").await.text("code"), "FreezeOver");

    assert_eq!(column(&api.get("viewer", "/v1/freezes").await, "state"), json!([]));
    let past = api.get("viewer", "/v1/freezes?since=2020-01-01T00:00:00Z").await;
    assert_eq!(column(&past, "state"), json!(["lifted"]));
    let events = api.get("viewer", "/v1/events?stage=dev").await;
    assert_eq!(column(&events, "type"), json!(["freeze.lifted", "freeze.created"]));
}

#[tokio::test]
async fn a_confined_administrator_freezes_and_sees_only_what_is_theirs() {
    let api = TestApi::start().await;
    for service in ["billing", "search"] {
        api.post("admin", "/v1/versions", &build(service, "v1")).await;
    }
    let token = async |name: &str, role: Value| {
        let created =
            api.post("admin", "/v1/tokens", &json!({"name": name, "roles": [role]})).await;
        created.text("secret").to_owned()
    };
    let of_dev = token("of-dev", json!({"role": "admin", "stages": ["dev"]})).await;
    let of_billing = token("of-billing", json!({"role": "admin", "services": ["bill*"]})).await;
    let mut paths = Vec::new();
    for (who, stage, services, status) in [
        (&secret("billing"), "dev", &["billing"][..], 403),
        (&of_dev, "prod", &[], 403),
        (&of_billing, "dev", &[], 403),
        (&of_billing, "dev", &["billing", "search"], 403),
        (&of_billing, "dev", &["no-such"], 403),
        (&secret("admin"), "prod", &[], 201),
        (&of_dev, "dev", &["search"], 201),
        (&of_dev, "dev", &["billing", "search"], 201),
        (&of_dev, "dev", &[], 201),
        (&of_billing, "dev", &["billing"], 201),
    ] {
        let body = freeze(stage, services).to_string();
        let reply = api.send(who, "POST /v1/freezes", &[], &body).await;
        assert_eq!(reply.status, status, "{body}: {reply:?}");
        paths.extend((status == 201).then(|| reply.header("location").to_owned()));
    }

    // This reader has `bill*` in dev.
    let listed = api.get("billing", "/v1/freezes").await;
    assert_eq!(column(&listed, "services"), json!([["billing"], null, ["billing"]]));
    for list in ["freezes", "events", "audit"] {
        let text = api.get("billing", &format!("/v1/{list}")).await.body.to_string();
        assert!(
            text.contains("Audit") && !text.contains("search") && !text.contains("prod"),
            "{text}"
        );
    }
    assert_eq!(api.get("admin", "/v1/freezes?service=search&stage=dev").await.items().len(), 3);
    for (path, status) in paths.iter().zip([403, 404, 403, 403, 200]) {
        let page = format!("{}/lift", path.strip_prefix("/v1").unwrap());
        let list = api.send(&of_billing, "GET /freezes", &[], "").await.body.to_string();
        assert_eq!(list.contains(&page), status == 200, "the list offers {page}");
        assert_eq!(api.send(&of_billing, &format!("GET {page}"), &[], "").await.status, status);
        let reply = api.send(&of_billing, &format!("POST {path}/lift"), &[], "{}").await;
        assert!(reply.status == status && !reply.body.to_string().contains("search"), "{reply:?}");
    }

    for who in [&of_dev, &of_billing] {
        for line in ["GET /v1/tokens", "POST /v1/services/billing/retire"] {
            assert_eq!(api.send(who, line, &[], "{}").await.status, 403, "{line}");
        }
        let audit = api.send(who, "GET /v1/audit?limit=200", &[], "").await;
        assert!(!audit.body.to_string().contains("createToken"));
    }
}
