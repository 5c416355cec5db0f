//! `sluice pause`: no further Pod is moved until it is resumed.

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Pause a rollout
#[derive(clap::Args, Debug)]
pub(crate) struct PauseArgs {
    #[command(flatten)]
    change: change::ChangeArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &PauseArgs, out: &mut Out) -> CommandResult {
    pause(&flags.change.connection.open().await?, flags, out).await
}

async fn pause(session: &Session, flags: &PauseArgs, out: &mut Out) -> CommandResult {
    change::run(session, &flags.change, RolloutVerb::Pause, out).await
}

#[cfg(test)]
mod tests {

    use fakeapi::FakeApi;
    use fakeapi::web::{rollout, standalone_release};
    use serde_json::json;

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    #[tokio::test(start_paused = true)]
    async fn each_resource_is_paused_in_its_own_field() {
        async fn check(api: FakeApi, name: &str, write: serde_json::Value) {
            let buffer = OutputBuffer::default();
            let out = &mut Out::to(buffer.clone());
            pause(&api.session(), &flags(&[name]), out).await.unwrap();
            let says = format!("is pausing. To continue:\n  sluice resume {name} -n default\n");
            assert!(buffer.text().contains(&says), "{}", buffer.text());
            assert_eq!(api.patches(), [write]);
        }
        let percent = json!({"spec": {"pauseRequested": true}});
        check(FakeApi::rolling_out(), "statefulsetrollout/tester", percent).await;
        let steps = json!({"spec": {"strategy": {"paused": true}}});
        check(FakeApi::in_steps(), "rollout/web", steps).await;
        let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/batchreleases/own";
        let own = FakeApi::default().with(path, &standalone_release());
        let held = json!({"metadata": {"annotations": {"sluice.dev/paused": "true"}}});
        check(own, "batchrelease/own", held).await;
        let mut paused = rollout();
        paused["spec"]["strategy"]["paused"] = json!(true);
        let api = FakeApi::in_steps_with(&paused, &fakeapi::web::deployment("v2"));
        pause(&api.session(), &flags(&["web"]), &mut Out::nowhere()).await.unwrap();
        assert_eq!(api.patches().len(), 0);
    }
}
