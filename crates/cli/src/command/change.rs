//! ChangeArgs and output shared by the commands that change a rollout.
//!
//! The changes themselves are made by [`verbs::change`].

use verbs::Session;
use verbs::change::RolloutVerb;
use verbs::name::RolloutName;

use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit};
use crate::out::{Out, PlainFormat};
use crate::show;

/// The flags of a command that changes a rollout.
#[derive(clap::Args, Debug)]
pub(crate) struct ChangeArgs {
    /// The rollout, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    pub(crate) name: RolloutName,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    pub(crate) output: PlainFormat,

    #[command(flatten)]
    pub(crate) connection: ConnectionArgs,
}

/// Applies the verb and prints the result.
pub(crate) async fn run(
    session: &Session,
    flags: &ChangeArgs,
    verb: RolloutVerb,
    out: &mut Out,
) -> CommandResult {
    let done = verbs::change::apply(session, &flags.name, verb).await?;
    out.document(flags.output.into(), &done, |_| {
        let kind = done.kind.to_ascii_lowercase();
        let message = format!("{kind} {}/{} {}", done.namespace, done.name, done.message);
        let mut text = show::lines(message.lines());
        for warning in &done.warnings {
            text.push_str(&format!("warning: {}\n", show::warning(warning, session.now())));
        }
        text
    })?;
    Ok(Exit::Done)
}

#[cfg(test)]
mod tests {

    use fakeapi::{FakeApi, rollout};
    use objects::Front;
    use serde_json::{Value, json};
    use verbs::resource;

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    #[derive(clap::Args)]
    struct Outer {
        #[command(flatten)]
        flags: ChangeArgs,
    }

    async fn made(api: &FakeApi, arguments: &[&str], verb: RolloutVerb) -> (CommandResult, String) {
        let (buffer, flags) = (OutputBuffer::default(), flags::<Outer>(arguments).flags);
        let out = &mut Out::to(buffer.clone());
        let outcome = run(&api.session(), &flags, verb, out).await;
        (outcome, buffer.text())
    }

    #[tokio::test(start_paused = true)]
    async fn a_change_is_one_merge_patch_of_the_spec() {
        let api = FakeApi::rolling_out();
        let (_, text) = made(&api, &["tester"], RolloutVerb::Pause).await;
        assert_eq!(
            text,
            "statefulsetrollout default/tester is pausing. To continue:\n  sluice resume \
             statefulsetrollout/tester -n default\n"
        );
        assert_eq!(api.patches(), [json!({"spec": {"pauseRequested": true}})]);
    }

    #[tokio::test(start_paused = true)]
    async fn what_is_so_already_is_not_written_again() {
        let api = FakeApi::rolling_out();
        let (_, text) = made(&api, &["tester", "-o", "json"], RolloutVerb::Resume).await;
        let done: Value = serde_json::from_str(&text).unwrap();
        assert_eq!((&done["changed"], &done["generation"]), (&json!(false), &json!(3)));
        assert_eq!(api.patches().len(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_conflict_is_answered_with_another_look_and_in_the_end_with_its_words() {
        let conflict = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure",
            "code": 409, "reason": "Conflict", "message": "modified", "details": {"name": "tester"}});
        let path = resource::collection(Front::StatefulsetRollout, Some("default")) + "/tester";
        // Looked at, refused, looked at, taken.
        let answers = [rollout(), conflict.clone(), rollout()];
        let api = FakeApi::default().with_each(&path, &answers);
        made(&api, &["ssr/tester"], RolloutVerb::Pause).await.0.unwrap();
        assert_eq!(api.patches().len(), 2);
        let answers: Vec<Value> = (0..10).flat_map(|_| [rollout(), conflict.clone()]).collect();
        let api = FakeApi::default().with_each(&path, &answers);
        let failure = made(&api, &["ssr/tester"], RolloutVerb::Pause).await.0.unwrap_err();
        assert!(failure.to_string().contains("somebody else"), "{failure}");
        assert_eq!(api.patches().len(), 5);
    }
}
