//! `sluice retry`: a rollout starts again under a new identity.

use std::hash::{BuildHasher, Hasher};

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Retry a StatefulsetRollout after a failure or a leak, with a new rolloutIdentity
#[derive(clap::Args, Debug)]
pub(crate) struct RetryArgs {
    #[command(flatten)]
    change: change::ChangeArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &RetryArgs, out: &mut Out) -> CommandResult {
    retry(&flags.change.connection.open().await?, flags, out).await
}

async fn retry(session: &Session, flags: &RetryArgs, out: &mut Out) -> CommandResult {
    // The one source of randomness that the standard library has, seeded by the system.
    let seed = std::collections::hash_map::RandomState::new().build_hasher().finish();
    change::run(session, &flags.change, RolloutVerb::Retry { seed }, out).await
}

#[cfg(test)]
mod tests {

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_rollout_by_steps_never_gives_up_and_says_what_to_do_instead() {
        let api = fakeapi::FakeApi::in_steps();
        let flags = crate::testing::flags(&["web"]);
        let failure = super::retry(&api.session(), &flags, &mut Out::nowhere()).await.unwrap_err();
        for says in ["never gives up", "\n  sluice get rollout/web -n default"] {
            assert!(failure.to_string().contains(says), "{failure}");
        }
        assert_eq!(api.patches().len(), 0);
    }
}
