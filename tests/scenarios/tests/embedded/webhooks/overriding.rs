//! What a user and a Slack channel see of checks on both resources, and how the user gets past them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use engine::quantity::Percent;
use fakeservices::Services;
use scenarios::env::SETS;
use serde_json::{Value, json};
use simulation::services::integrations;
use simulation::{Harness, Operator, in_virtual_time, send, wait_for};
use verbs::change::RolloutVerb;
use view::wait::{Goal, WaitState};

use super::stage::{image, rollout};
use super::user::User;

const CHANNEL: &str = "#rollouts";
const PERCENT: &str = "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts";
const ROLLOUTS: &str = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/rollouts";

/// Four Pods, of which `web-3` is the first step. The checks look every ten seconds.
struct Release {
    harness: Harness,
    services: Services,
    operator: Option<Operator>,
    user: User,
    /// Whether `web-3` needs three times the CPU once it is updated.
    is_slow: Arc<AtomicBool>,
}

impl Release {
    async fn of(collection: &str, on_failure: &str, query: &str) -> Self {
        let (harness, services) = (Harness::start(1).await, Services::default());
        let user = User::in_namespace(&harness, "default");
        let is_slow = Arc::new(AtomicBool::new(true));
        let mut it = Self { harness, services, operator: None, user, is_slow };
        it.restart().await;
        let check = json!({
            "apiVersion": "sluice.dev/v1alpha1", "kind": "RolloutCheck", "metadata": {"name": "web"},
            "spec": {"durationSeconds": 100, "warmUpSeconds": 0, "checks": [{"name": "cpu", "query": query}]},
        });
        it.send("POST", &verbs::resource::rollout_checks("default"), &check).await;
        let mut set = SETS.manifest("web", 4);
        let (mut object, path, change) = if collection == PERCENT {
            let object = json!({
                "apiVersion": "bedrock.operator.slack.com/v1", "kind": "StatefulsetRollout",
                "metadata": {"name": "web"},
                "spec": {"percent": 100, "statefulset": set},
            });
            let spec = json!({"percent": 25, "channel": CHANNEL, "statefulset": image("app:v2")});
            (object, PERCENT.to_owned(), json!({"spec": spec}))
        } else {
            set["spec"]["updateStrategy"] = json!({"type": "OnDelete"});
            it.send("POST", &SETS.path("default"), &set).await;
            (rollout(SETS), SETS.path("default"), image("app:v2"))
        };
        object["spec"]["onFailure"] = json!(on_failure);
        object["metadata"]["annotations"] =
            json!({"sluice.dev/check": "web", "notify.sluice.dev/slack-channel": CHANNEL});
        it.send("POST", collection, &object).await;
        it.user.wait(Goal::Done).await;
        tokio::time::sleep(Duration::from_secs(600)).await;
        let (is_slow, changed) = (Arc::clone(&it.is_slow), it.harness.clock.now().as_second());
        it.services.prometheus.set("cpu", move |sample| {
            let is_updated = sample.pod == "web-3" && sample.at > changed;
            Some(if is_updated && is_slow.load(Ordering::Relaxed) { 3.0 } else { 1.0 })
        });
        it.send("PATCH", &format!("{path}/web"), &change).await;
        it
    }

    async fn send(&self, method: &str, path: &str, body: &Value) {
        send(&self.harness.client(), method, path, body).await.expect("the API server takes it");
    }

    /// Starts an operator in place of the one that runs.
    async fn restart(&mut self) {
        if let Some(operator) = self.operator.take() {
            operator.kill().await;
        }
        let (router, settings) = (self.harness.router(), controller::ControllerSettings::default());
        let services = integrations(&self.services);
        self.operator = Some(self.harness.operator_integrated(router, "one", settings, services));
    }

    /// Waits until `sluice status` would say this.
    async fn until(&self, says: &str) {
        let state = async || format!("{:?}", self.user.observe(Goal::Paused).await.verdict);
        let is_said = || async { state().await.contains(says) };
        let waited = wait_for(Duration::from_secs(300), is_said).await;
        assert!(waited.is_ok(), "never {says}: {}", state().await);
    }

    /// Checks the alerts so far, after time enough for one too many.
    async fn assert_alerts(&self, expect: &[&str]) {
        tokio::time::sleep(Duration::from_secs(200)).await;
        let slack = &self.services.slack;
        let replies =
            slack.messages(CHANNEL).into_iter().flat_map(|it| slack.replies(CHANNEL, &it));
        let alerts = replies.map(|it| it["text"].to_string()).filter(|it| it.contains("web in "));
        let alerts = Vec::from_iter(alerts);
        let same = alerts.iter().zip(expect).all(|(text, part)| text.contains(part));
        assert!(same && alerts.len() == expect.len(), "expected {expect:?} in {alerts:#?}");
    }

    fn message(&self) -> String {
        self.services.slack.messages(CHANNEL).pop().expect("a message")["blocks"].to_string()
    }
}

#[test]
fn a_failure_alerts_once_for_each_attempt_and_is_retried_or_waived() {
    for (collection, percent) in [(ROLLOUTS, None), (PERCENT, Some(Percent::ALL))] {
        in_virtual_time(async {
            let mut it = Release::of(collection, "Hold", "cpu{$pods}").await;
            it.until("Failed(\"CheckFailed").await;
            it.restart().await;
            it.assert_alerts(&["Checks: cpu Failed"]).await;
            let line = "`cpu` *Failed* · WorseThanStable: updated 3, stable 1, limit";
            assert!(it.message().contains(line), "{}", it.message());
            let approve =
                percent.map_or(RolloutVerb::Approve { step: None }, RolloutVerb::SetPercent);
            assert!(it.user.apply(approve).await.is_err());

            it.user.apply(RolloutVerb::Retry { seed: 1 }).await.unwrap();
            let state = it.user.observe(Goal::Done).await.verdict;
            assert!(
                !matches!(state, WaitState::Failed(_)),
                "the failure before the retry: {state:?}"
            );
            it.until("Failed(\"CheckFailed").await;
            it.assert_alerts(&["Checks: cpu Failed"; 2]).await;

            it.is_slow.store(false, Ordering::Relaxed);
            let note = "known".to_owned();
            it.user.apply(RolloutVerb::SkipChecks { note, step: None, percent }).await.unwrap();
            it.user.wait(Goal::Done).await;
            it.user.pods("app:v2", 4).await;
            it.assert_alerts(&["Checks: cpu Failed"; 2]).await;
        });
    }
}

#[test]
fn an_automatic_rollback_alerts_once_and_shows_the_check() {
    for collection in [ROLLOUTS, PERCENT] {
        in_virtual_time(async {
            let it = Release::of(collection, "RollBack", "cpu{$pods}").await;
            it.assert_alerts(&["rolled back"]).await;
            it.user.pods("app:v1", 4).await;
            assert!(it.message().contains("`cpu` *Failed*"), "{}", it.message());
        });
    }
}

#[test]
fn three_inconclusive_looks_alert_once_and_a_step_asks_for_approval_after_its_pass() {
    for (collection, then) in [(ROLLOUTS, &["waiting for approval"][..]), (PERCENT, &[])] {
        in_virtual_time(async {
            let mut it = Release::of(collection, "RollBack", "(cpu{$pods}").await;
            it.is_slow.store(false, Ordering::Relaxed);
            it.until("Blocked { message: \"CheckInconclusive").await;
            tokio::time::sleep(Duration::from_secs(9)).await;
            let calls = it.services.slack.calls();
            assert!(
                !calls.iter().any(|it| it.arguments.to_string().contains("checks inconclusive"))
            );
            it.assert_alerts(&["checks inconclusive"]).await;
            it.restart().await;
            it.assert_alerts(&["checks inconclusive"]).await;

            let fix = json!({"spec": {"checks": [{"name": "cpu", "query": "cpu{$pods}"}]}});
            it.send("PATCH", &format!("{}/web", verbs::resource::rollout_checks("default")), &fix)
                .await;
            it.until("Reached").await;
            it.assert_alerts(&[&["checks inconclusive"], then].concat()).await;
            assert!(it.message().contains("`cpu` *Passed*"), "{}", it.message());
        });
    }
}
