//! A rollout's checks, and the buttons that answer their failure.

use release::ErrorCode::{NoteRequired, RolloutChanged};
use release::model::{CheckVerdict, RolloutDetail, RolloutRequest};
use resources::checks::CHECK_ANNOTATION;
use resources::step_check::NOTE_ANNOTATION;
use serde_json::json;
use server::Rollouts;
use view::RolloutAction::{Retry, SkipChecks};

use super::{App, actions, offer};
use crate::harness::{Rig, call, caller, eventually};

impl App<'_> {
    /// From now on, `errors` must stay under 5 for ten seconds in each step.
    pub(crate) async fn add_check(self) {
        let checks = json!([{"name": "errors", "query": "sum(errors)", "max": 5}]);
        let check = json!({"apiVersion": resources::checks::API_VERSION, "kind": resources::checks::KIND,
            "metadata": {"name": self.name},
            "spec": {"durationSeconds": 10, "warmUpSeconds": 0, "checks": checks}});
        self.cluster.send("POST", "rolloutchecks", check).await;
        self.patch(json!({"metadata": {"annotations": {CHECK_ANNOTATION: self.name}}})).await;
    }

    async fn until_it(
        self,
        rollouts: &Rollouts,
        what: &str,
        is_there: impl Fn(&RolloutDetail) -> bool,
    ) -> RolloutDetail {
        eventually(what, async || {
            let detail = rollouts.detail(&caller(), &self.key()).await.ok()?;
            (!detail.steps.is_empty() && is_there(&detail)).then_some(detail)
        })
        .await
    }
}

#[tokio::test]
async fn a_failed_step_is_retried_and_skipped_only_as_it_was_seen() {
    futures::future::join_all([false, true].map(async |is_statefulset_rollout| {
        let rig = Rig::start(&["a"]).await;
        let (cluster, rollouts) = (rig.cluster("a"), rig.releases.rollouts().await.unwrap());
        let app = if is_statefulset_rollout { App::db(cluster) } else { App::web(cluster) };
        let since = |it: &RolloutDetail| it.check.as_ref().map(|it| it.since);
        let has_failed = |it: &RolloutDetail| json!(it.steps[0].state) == "failed its checks";

        cluster.services.prometheus.set("errors", |_| Some(1.0));
        app.install().await.add_check().await;
        app.deploy("v2").await;
        let watched = app
            .until_it(&rollouts, "the watch", |it| {
                json!(it.steps[0].state) == "waits for checks"
                    && it.check.as_ref().is_some_and(|it| it.verdict == CheckVerdict::Watching)
            })
            .await;
        assert!(!watched.row.needs_you && !actions(&watched).contains(&"retry"), "{watched:?}");

        cluster.services.prometheus.set("errors", |_| Some(9.0));
        let failed = app.until_it(&rollouts, "the failure", has_failed).await;
        assert!(failed.row.needs_you && !actions(&failed).contains(&"approve"), "{failed:?}");
        assert!(actions(&failed).ends_with(&["retry", "skipChecks", "rollback"]), "{failed:?}");
        assert_eq!(failed.check.as_ref().unwrap().checks[0].limit, Some(5.0));

        let generation = app.rollout().await["metadata"]["generation"].clone();
        app.press(&rollouts, &offer(&failed, Retry)).await.unwrap();
        let again = app
            .until_it(&rollouts, "the second failure", |it| {
                has_failed(it) && since(it) > since(&failed)
            })
            .await;
        assert_eq!(app.rollout().await["metadata"]["generation"], generation);
        assert_eq!(app.refusal(&rollouts, &offer(&failed, Retry)).await, RolloutChanged);

        let skip = async |detail: &RolloutDetail, note: &str| {
            let (seen, note) = (offer(detail, SkipChecks).seen, Some(note.to_owned()));
            let request = RolloutRequest { seen, note, percent: None };
            let outcome =
                rig.releases.rollout_action(&call(), &app.key(), SkipChecks, &request).await;
            outcome.map(drop).map_err(|it| it.code())
        };
        assert_eq!(skip(&watched, "known").await, Err(RolloutChanged));
        assert_eq!(skip(&failed, "known").await, Err(RolloutChanged));
        assert_eq!(skip(&again, " ").await, Err(NoteRequired));
        assert_eq!(skip(&again, "known").await, Ok(()));
        let end = if is_statefulset_rollout { "waits for approval" } else { "done" };
        app.until_it(&rollouts, "the end of the step", |it| json!(it.steps[0].state) == end).await;
        assert_eq!(
            app.rollout().await["metadata"]["annotations"][NOTE_ANNOTATION],
            "oncall: known"
        );
        let sql =
            "SELECT actor || '|' || note FROM audit WHERE verb = 'skipChecks' AND outcome = 'done'";
        assert_eq!(rig.database.sql(sql).await.unwrap(), ["oncall|known"]);
    }))
    .await;
}
