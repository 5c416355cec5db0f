//! What only later dumps have: a freeze from schema 5 on, a failed check and zones from schema 6 on.
//!
//! Each has a service of its name, with the versions `NAME-1` and `NAME-2`.

use release::ErrorCode;
use release::model::{LiftRequest, NewFreeze};

use super::record::{launch, to_first_phase};
use super::*;
use crate::freezes::new_freeze;
use crate::harness::{call, edited};

const ZONE: &str = "topology.kubernetes.io/zone";

/// Gives the cluster zones and a healthy metric, which no dump holds.
pub(super) async fn prepare(cluster: &TestCluster) {
    cluster.services.prometheus.set("errors", |_| Some(1.0));
    for index in 0..3 {
        let patch = json!({"metadata": {"labels": {ZONE: format!("zone-{index}")}}});
        let path = format!("/api/v1/nodes/node-{index}");
        simulation::send(&cluster.client, "PATCH", &path, &patch).await.unwrap();
    }
}

pub(super) async fn fill(rig: &Rig) {
    rig.install(launch("frozen", "frozen-1")).await;
    let freeze = NewFreeze { services: Some(vec!["frozen".into()]), ..new_freeze("1h") };
    rig.releases.create_freeze(&call(), &freeze).await.unwrap();
    rig.launch(launch("frozen", "frozen-2")).await;

    prepare(rig.cluster("a")).await;
    rig.install(launch("zoned", "zoned-1")).await;
    let by_zone = format!("update_by: {ZONE}, phases:");
    to_first_phase(rig, edited(launch("zoned", "zoned-2"), "phases:", &by_zone)).await;

    rig.install(launch("checked", "checked-1")).await;
    rig.cluster("a").services.prometheus.set("errors", |_| Some(9.0));
    let check = "check: {duration_seconds: 10, warm_up_seconds: 0, \
                 checks: [{name: errors, query: 'sum(errors)', max: 5}]}, phases:";
    let id = rig.launch(edited(launch("checked", "checked-2"), "phases:", check)).await.id;
    rig.until_all(&id, ReasonCode::CheckFailed).await;
}

/// `releases` are those of these services, newest first.
pub(super) async fn are_read(dump: Dump, api: &OldApi, releases: &[Value]) {
    let mut expected = Vec::new();
    for (since, service, reason, updated) in [
        (6, "checked", "CheckFailed", 1),
        (6, "zoned", "PhaseReached", 1),
        (5, "frozen", "Frozen", 0),
    ] {
        if dump.schema >= since {
            let [first, second] = [1, 2].map(|number| format!("{service}-{number}"));
            expected.push(json!([service, second, first, reason, updated, null]));
            expected.push(json!([service, first, null, "Succeeded", 2, null]));
        }
    }
    assert_eq!(releases, expected);
    if dump.schema >= 5 {
        let freezes = api.send("GET", "/v1/freezes", &[AUDITOR], "").await;
        let read = ["stage", "services", "reason"].map(|field| &freezes["items"][0][field]);
        assert_eq!(json!(read), json!(["dev", ["frozen"], "Year end"]));
    }
}

/// Call it last, so that a release that wrongly goes on by itself has had the time to.
pub(super) async fn go_on(dump: Dump, rig: &Rig) {
    let releases = rig.releases.releases(&caller(), &ListQuery::default()).await.unwrap().items;
    let latest = |service: &str| &releases.iter().find(|it| it.service == service).unwrap().id;
    if dump.schema >= 5 {
        the_freeze_holds_until_it_is_lifted(rig, latest("frozen")).await;
    }
    if dump.schema >= 6 {
        the_zones_outlast_a_promotion(rig, latest("zoned")).await;
        the_failed_check_holds_until_a_retry(rig, latest("checked")).await;
    }
}

async fn finish(rig: &Rig, id: &str) {
    rig.until_all(id, ReasonCode::PhaseReached).await;
    rig.verb(id, ReleaseVerb::Promote).await;
    let done = rig.until_all(id, ReasonCode::Succeeded).await;
    assert_eq!(rig.cluster("a").pods_at(&done.version).await, 2);
}

async fn the_freeze_holds_until_it_is_lifted(rig: &Rig, id: &str) {
    assert_eq!(rig.cluster("a").pods_at("frozen-2").await, 0);
    assert_eq!(rig.try_verb(id, ReleaseVerb::Resume).await.unwrap_err().code(), ErrorCode::Frozen);
    let freezes = rig.database.sql("SELECT id FROM freezes ORDER BY position").await.unwrap();
    rig.releases
        .lift_freeze(&call(), &freezes[0], &LiftRequest::default(), &|_| true)
        .await
        .unwrap();
    rig.until_all(id, ReasonCode::FreezeEnded).await;
    rig.verb(id, ReleaseVerb::Resume).await;
    finish(rig, id).await;
}

async fn the_zones_outlast_a_promotion(rig: &Rig, id: &str) {
    assert_eq!(rig.cluster("a").pods_at("zoned-2").await, 1);
    finish(rig, id).await;
    let rollout = rig.cluster("a").get("statefulsetrollouts/zoned-dev").await;
    assert_eq!(rollout["metadata"]["annotations"]["sluice.dev/update-by"], ZONE);
}

async fn the_failed_check_holds_until_a_retry(rig: &Rig, id: &str) {
    let failed = rig.until_all(id, ReasonCode::CheckFailed).await;
    assert_eq!(failed.targets[0].check.as_ref().unwrap().checks[0].limit, Some(5.0));
    let refused = rig.try_verb(id, ReleaseVerb::Promote).await.unwrap_err();
    assert_eq!(refused.code(), ErrorCode::ClusterFailed);
    assert_eq!(rig.cluster("a").pods_at("checked-2").await, 1);
    rig.verb(id, ReleaseVerb::Retry).await;
    finish(rig, id).await;
}
