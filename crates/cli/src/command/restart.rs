//! `sluice restart`: recreates every Pod, paced like a release.

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Recreate every Pod, paced like a release
#[derive(clap::Args, Debug)]
pub(crate) struct RestartArgs {
    #[command(flatten)]
    change: change::ChangeArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &RestartArgs, out: &mut Out) -> CommandResult {
    restart(&flags.change.connection.open().await?, flags, out).await
}

async fn restart(session: &Session, flags: &RestartArgs, out: &mut Out) -> CommandResult {
    change::run(session, &flags.change, RolloutVerb::Restart, out).await
}

#[cfg(test)]
mod tests {

    use fakeapi::FakeApi;
    use fakeapi::web::{deployment, deployment_done, healthy, rollout, rollout_at};
    use jiff::Timestamp;
    use serde_json::{Value, json};

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    async fn restarted(api: &FakeApi, name: &str) -> String {
        let buffer = OutputBuffer::default();
        let out = &mut Out::to(buffer.clone());
        match restart(&api.session(), &flags(&[name]), out).await {
            Ok(_) => buffer.text(),
            Err(failure) => format!("{:?}: {failure}", failure.exit()),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_template_of_the_workload_is_marked_as_kubectl_marks_it() {
        let api = FakeApi::in_steps_with(&healthy("True"), &deployment_done());
        let text = restarted(&api, "web").await;
        assert!(
            text.contains("restarts the Pods of deployment default/web, through its steps"),
            "{text}"
        );
        assert_eq!(api.patched(), ["/apis/apps/v1/namespaces/default/deployments/web"]);
        let patch = api.patches().remove(0);
        let at = &patch["spec"]["template"]["metadata"]["annotations"]["kubectl.kubernetes.io/restartedAt"];
        assert!(at.as_str().is_some_and(|at| at.parse::<Timestamp>().is_ok()), "{patch}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_release_under_way_is_not_begun_again() {
        async fn check(rollout: &Value, deployment: &Value, says: &str) {
            let api = FakeApi::in_steps_with(rollout, deployment);
            let text = restarted(&api, "web").await;
            assert!(text.contains(says), "{text}");
            assert_eq!(api.patches().len(), usize::from(!text.starts_with("Failed")));
        }
        check(&rollout(), &deployment("v2"), "would begin its release again at step 1").await;
        check(&rollout(), &deployment("v2"), "cancel it:\n  sluice get rollout/web -n default")
            .await;
        let disabled = rollout_at(&json!({"phase": "Disabled"}), &json!({}));
        check(&disabled, &deployment_done(), "it is disabled, so not through its steps").await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_rollout_by_percent_restarts_as_far_as_its_percentage() {
        let api = FakeApi::rolling_out();
        let text = restarted(&api, "tester").await;
        assert!(text.contains("as a rollout to 50%; raise spec.percent for the others"), "{text}");
        let never = json!({"items": [{
            "metadata": {"name": "tester", "namespace": "default", "generation": 1},
            "spec": {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "tester"}}},
            "status": {"observedGeneration": 1, "disruptionsAllowed": 0, "currentHealthy": 4,
                "desiredHealthy": 4, "expectedPods": 4},
        }]});
        let path = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
        let text = restarted(&FakeApi::rolling_out().with(path, &never), "tester").await;
        assert!(text.contains("wants all 4 Pods healthy, so none can be evicted"), "{text}");
    }
}
