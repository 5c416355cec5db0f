//! `sluice resume`: a paused rollout goes on.

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::Outcome;
use crate::out::Out;

/// Let a paused rollout go on
#[derive(clap::Args, Debug)]
#[group(skip)]
pub(crate) struct Flags {
    #[command(flatten)]
    change: change::Flags,
}

/// Runs it.
pub(crate) async fn run(flags: &Flags, out: &mut Out) -> Outcome {
    resume(&flags.change.connection.open().await?, flags, out).await
}

async fn resume(session: &Session, flags: &Flags, out: &mut Out) -> Outcome {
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
        check(&paused, "goes on", &[json!({"spec": {"strategy": {"paused": false}}})]).await;
        let says = "not paused as a whole: it is step 2 that waits; go on with `sluice approve rollout/web`";
        check(&rollout(), says, &[]).await;
    }
}
