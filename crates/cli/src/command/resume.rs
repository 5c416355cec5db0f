//! `sluice resume`: continues a paused rollout.

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Resume a paused rollout
#[derive(clap::Args, Debug)]
pub(crate) struct ResumeArgs {
    #[command(flatten)]
    change: change::ChangeArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &ResumeArgs, out: &mut Out) -> CommandResult {
    resume(&flags.change.connection.open().await?, flags, out).await
}

async fn resume(session: &Session, flags: &ResumeArgs, out: &mut Out) -> CommandResult {
    change::run(session, &flags.change, RolloutVerb::Resume, out).await
}

#[cfg(test)]
mod tests {

    use fakeapi::FakeApi;
    use fakeapi::web::{deployment, rollout};
    use serde_json::{Value, json};

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    async fn check(rollout: &Value, says: &str, writes: &[Value]) {
        let api = FakeApi::in_steps_with(rollout, &deployment("v2"));
        let buffer = OutputBuffer::default();
        let out = &mut Out::to(buffer.clone());
        resume(&api.session(), &flags(&["web"]), out).await.unwrap();
        assert!(buffer.text().contains(says), "{}", buffer.text());
        assert_eq!(api.patches(), writes);
    }

    #[tokio::test(start_paused = true)]
    async fn a_paused_rollout_goes_on_and_a_step_that_waits_is_told_apart() {
        let mut paused = rollout();
        paused["spec"]["strategy"]["paused"] = json!(true);
        check(&paused, "is resumed", &[json!({"spec": {"strategy": {"paused": false}}})]).await;
        let says = "not paused, but step 2 is waiting. To continue:\n  sluice approve rollout/web -n default";
        check(&rollout(), says, &[]).await;
    }
}
