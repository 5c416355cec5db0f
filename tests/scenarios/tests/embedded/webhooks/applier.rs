//! The commands beside a server-side apply that never forces, and what a rollback leaves behind.

use std::time::Duration;

use engine::quantity::Percent;
use futures::{FutureExt, StreamExt, TryStreamExt};
use scenarios::applier::{self, apply, borrowers, is_template_of, workload};
use scenarios::env::{DEPLOYMENTS, Kind, RELEASED, ROLLOUTS, SETS};
use scenarios::{Env, Outcome, kinds};
use serde_json::{Value, json};
use simulation::{Harness, Operator, in_virtual_time, send};
use tokio::time::sleep;
use verbs::change::RolloutVerb;
use view::wait::Goal;

use super::abort::annotations_beside_rejection;
use super::stage::NAMESPACE;
use super::user::User;

const IN_BATCHES: &str = "rollouts.kruise.io/rollback-in-batch";

struct Cluster {
    harness: Harness,
    operator: Operator,
    env: Env,
    user: User,
}

#[derive(Clone, Copy, PartialEq)]
enum Setup {
    Default,
    MinReady,
    NoWebhook,
}

fn check(setup: Setup, scenario: impl AsyncFnOnce(Cluster) -> Outcome) {
    in_virtual_time(async {
        let harness = Harness::with_kruise(1).await;
        let mut settings = controller::ControllerSettings::default();
        settings.gates.min_ready_seconds_strategy = setup == Setup::MinReady;
        settings.rollout.webhook = setup != Setup::NoWebhook;
        let operator = harness.operator(harness.router(), "operator", settings);
        if setup != Setup::NoWebhook {
            harness.admit_by(operator.admission.clone()).await;
        }
        let (client, namespace) = (harness.client(), NAMESPACE.to_owned());
        send(&client, "POST", "/api/v1/namespaces", &json!({"metadata": {"name": namespace}}))
            .await
            .unwrap();
        let look = Duration::from_millis(500);
        let env = Env { client, namespace, look, services: Default::default(), patience: 1 };
        let user = User::of(&harness);
        if let Err(failure) = scenario(Cluster { harness, operator, env, user }).await {
            panic!("{}", failure.words());
        }
    });
}

/// Every kind, and a Deployment under its second strategy.
fn every_kind() -> impl Iterator<Item = (Setup, Kind)> {
    kinds::all().map(|kind| (Setup::Default, kind)).chain([(Setup::MinReady, DEPLOYMENTS)])
}

async fn settle() {
    sleep(Duration::from_secs(90)).await;
}

impl Cluster {
    async fn install(&self, kind: Kind) -> Outcome {
        apply(&self.env, kind, &workload(kind, "app:v1")).await?;
        apply(&self.env, RELEASED, &applier::rollout(kind, &json!([1, "100%"]))).await?;
        settle().await;
        Ok(())
    }

    /// Applies a version, which has to be stored as it is in the manifest, and to wait at the first step.
    async fn upgrade(&self, kind: Kind, image: &str) -> Outcome {
        let stored = apply(&self.env, kind, &workload(kind, image)).await?;
        settle().await;
        self.user.wait(Goal::Paused).await;
        is_template_of(&stored["spec"]["template"], image)
    }

    /// The same for a StatefulsetRollout, which then has so many Pods of it.
    async fn upgrade_by_percent(&self, image: &str, pods: usize) -> Outcome {
        let stored = apply(&self.env, ROLLOUTS, &applier::statefulset_rollout(image)).await?;
        settle().await;
        self.user.pods(image, pods).await;
        is_template_of(&stored["spec"]["statefulset"]["spec"]["template"], image)
    }

    async fn run(&self, verb: RolloutVerb) {
        assert!(self.user.apply(verb.clone()).await.unwrap().changed, "{verb:?}");
    }
}

#[test]
fn an_apply_after_abort_or_undo_gives_its_own_template() {
    for (setup, kind) in every_kind() {
        check(setup, async |it| {
            it.install(kind).await?;
            it.upgrade(kind, "app:v2").await?;
            it.run(RolloutVerb::Abort).await;
            it.user.wait(Goal::Done).await;
            it.upgrade(kind, "app:v2").await?;
            it.upgrade(kind, "app:v3").await?;
            it.user.finish().await;
            it.user.undo().await.unwrap();
            it.user.finish().await;
            assert_eq!(borrowers(&it.user.workload(kind).await), [""; 0], "{kind:?}");
            it.upgrade(kind, "app:v4").await
        });
    }
}

#[test]
fn no_stored_version_of_a_held_workload_has_borrowed_fields() {
    for (setup, kind) in every_kind() {
        check(setup, async |it| {
            it.install(kind).await?;
            let path = format!("{}?watch=true", it.env.path(kind, ""));
            let request = http::Request::get(path).body(Vec::new()).unwrap();
            let events = it.env.client.request_events::<Value>(request).await.unwrap();
            it.upgrade(kind, "app:v2").await?;
            it.user.finish().await;
            it.upgrade(kind, "app:v3").await?;
            it.run(RolloutVerb::Abort).await;
            it.user.wait(Goal::Done).await;
            let events: Vec<_> = events.take_until(settle()).try_collect().await.unwrap();
            assert!(events.len() > 10, "{kind:?}");
            for event in events {
                if let kube::core::WatchEvent::Modified(object) = event {
                    assert!(borrowers(&object).is_empty(), "{kind:?}: {object:#}");
                }
            }
            Ok(())
        });
    }
}

#[test]
fn without_the_webhook_the_next_reconcile_gives_fields_back() {
    for kind in kinds::all() {
        check(Setup::NoWebhook, async |it| {
            it.install(kind).await?;
            it.upgrade(kind, "app:v2").await?;
            assert_eq!(borrowers(&it.user.workload(kind).await), [""; 0], "{kind:?}");
            it.run(RolloutVerb::Abort).await;
            settle().await;
            assert_eq!(borrowers(&it.user.workload(kind).await), [""; 0], "{kind:?}");
            it.upgrade(kind, "app:v3").await
        });
    }
}

#[test]
fn an_abort_without_the_operator_gives_its_fields_back_itself() {
    for (setup, kind) in every_kind() {
        check(setup, async |it| {
            it.install(kind).await?;
            it.upgrade(kind, "app:v2").await?;
            let gone = |_| async { Err("connection refused".to_owned()) }.boxed();
            it.harness.cluster.register_webhook_service(std::sync::Arc::new(gone));
            it.operator.kill().await;
            it.user.apply(RolloutVerb::Abort).await.unwrap();
            // The way to deploy without the operator.
            let unlabel =
                json!({"metadata": {"labels": {"rollouts.kruise.io/workload-type": null}}});
            it.env.patch(kind, "web", &unlabel).await?;
            let stored = apply(&it.env, kind, &workload(kind, "app:v3")).await?;
            is_template_of(&stored["spec"]["template"], "app:v3")
        });
    }
}

#[test]
fn a_pause_conflicts_with_no_apply_and_a_restart_survives_one() {
    check(Setup::Default, async |it| {
        it.install(DEPLOYMENTS).await?;
        it.run(RolloutVerb::Pause).await;
        apply(&it.env, RELEASED, &applier::rollout(DEPLOYMENTS, &json!([1, "100%"]))).await?;
        settle().await;
        it.run(RolloutVerb::Restart).await;
        it.user.finish().await;
        let restarted = it.user.workload(DEPLOYMENTS).await;
        let stored = apply(&it.env, DEPLOYMENTS, &workload(DEPLOYMENTS, "app:v1")).await?;
        assert_eq!(stored["spec"], restarted["spec"]);
        Ok(())
    });
}

#[test]
fn abort_skips_the_steps_once_and_leaves_rollback_in_batch() {
    for kind in kinds::that(|facts| facts.back_in_batches) {
        check(Setup::Default, async |it| {
            it.install(kind).await?;
            it.env
                .patch(RELEASED, "web", &json!({"metadata": {"annotations": {IN_BATCHES: "true"}}}))
                .await?;
            it.upgrade(kind, "app:v2").await?;
            it.run(RolloutVerb::Abort).await;
            it.user.wait(Goal::Done).await;
            let annotations = annotations_beside_rejection(&it.user.workload(kind).await);
            assert!(!annotations.contains("sluice.dev"), "{annotations}");
            it.upgrade(kind, "app:v3").await?;
            it.user.undo().await.unwrap();
            settle().await;
            assert_eq!(
                it.env.get(RELEASED, "web").await?["status"]["phase"],
                "Progressing",
                "{kind:?}"
            );
            Ok(())
        });
    }
}

#[test]
fn a_rollback_by_percent_reaches_all_pods_and_leaves_the_percentage() {
    check(Setup::Default, async |it| {
        it.upgrade_by_percent("app:v1", 4).await?;
        it.upgrade_by_percent("app:v2", 1).await?;
        it.run(RolloutVerb::Abort).await;
        it.user.pods("app:v1", 4).await;
        it.upgrade_by_percent("app:v3", 1).await?;

        it.run(RolloutVerb::SetPercent(Percent::new(100).unwrap())).await;
        it.user.wait(Goal::Done).await;
        assert_eq!(it.env.get(ROLLOUTS, "web").await?["spec"]["percent"], 100);
        it.upgrade_by_percent("app:v3", 4).await?;
        it.user.undo().await.unwrap();
        // The manifest of the same revision arrives, as from `helm rollback`, before the Pods are back.
        it.upgrade_by_percent("app:v1", 4).await?;
        it.upgrade_by_percent("app:v4", 1).await?;
        let stored = it.env.get(ROLLOUTS, "web").await?;
        assert_eq!(stored["metadata"]["annotations"]["sluice.dev/rollback"], Value::Null);
        Ok(())
    });
}

#[test]
fn a_rollback_annotation_from_a_saved_file_does_not_lift_the_percentage() {
    check(Setup::Default, async |it| {
        it.upgrade_by_percent("app:v1", 4).await?;
        it.upgrade_by_percent("app:v2", 1).await?;
        it.run(RolloutVerb::Abort).await;
        it.user.pods("app:v1", 4).await;
        let saved = it.env.get(ROLLOUTS, "web").await?;
        let mark = &saved["metadata"]["annotations"]["sluice.dev/rollback"];
        assert!(mark.is_string(), "{saved}");
        it.upgrade_by_percent("app:v3", 1).await?;
        it.run(RolloutVerb::SetPercent(Percent::ALL)).await;
        it.user.wait(Goal::Done).await;

        let metadata = json!({"annotations": {"sluice.dev/rollback": mark}});
        it.env
            .patch(ROLLOUTS, "web", &json!({"metadata": metadata, "spec": saved["spec"]}))
            .await?;
        it.user.wait(Goal::Done).await;
        it.user.pods("app:v1", 1).await;
        Ok(())
    });
}

#[test]
fn an_abort_by_percent_overrides_a_pause_once() {
    check(Setup::Default, async |it| {
        it.upgrade_by_percent("app:v1", 4).await?;
        it.upgrade_by_percent("app:v2", 1).await?;
        it.run(RolloutVerb::SetPercent(Percent::new(75).unwrap())).await;
        it.user.wait(Goal::Done).await;
        it.run(RolloutVerb::Pause).await;
        it.run(RolloutVerb::Abort).await;
        it.user.pods("app:v2", 2).await;
        it.run(RolloutVerb::Pause).await;
        settle().await;
        assert_eq!(it.env.get(ROLLOUTS, "web").await?["status"]["phase"], "RolloutPaused");
        it.run(RolloutVerb::Abort).await;
        it.user.pods("app:v1", 4).await;
        it.upgrade_by_percent("app:v3", 0).await?;
        it.run(RolloutVerb::Resume).await;
        it.user.pods("app:v3", 1).await;
        Ok(())
    });
}

/// Helm without server-side apply adds what is new in its chart, and removes what its last release had.
#[test]
fn a_patch_that_leaves_restored_fields_gets_a_warning_once() {
    check(Setup::Default, async |it| {
        it.env.create(SETS, &workload(SETS, "app:v1")).await?;
        it.env.create(RELEASED, &applier::rollout(SETS, &json!([1, "100%"]))).await?;
        settle().await;
        it.env
            .patch(SETS, "web", &json!({"spec": {"template": applier::template("app:v2")}}))
            .await?;
        it.user.wait(Goal::Paused).await;
        it.run(RolloutVerb::Abort).await;
        it.user.wait(Goal::Done).await;
        let warnings = async |image| {
            let patch = json!({"spec": {"template": applier::template(image)}}).to_string();
            let request = http::Request::patch(it.env.path(SETS, "web"))
                .header("content-type", "application/strategic-merge-patch+json");
            let answer =
                it.env.client.send(request.body(patch.into_bytes().into()).unwrap()).await.unwrap();
            assert!(answer.status().is_success());
            format!("{:?}", answer.headers().get_all("warning").iter().collect::<Vec<_>>())
        };
        let first = warnings("app:v3").await;
        assert!(
            first
                .contains("keeps .spec.containers[main].env[ONLY_v1], .spec.containers[proxy-v1] "),
            "{first}"
        );
        assert_eq!(warnings("app:v4").await, "[]");
        Ok(())
    });
}
