//! `sluice retry`: watches a failed step again, or starts a rollout again under a new identity.

use std::hash::{BuildHasher, Hasher};

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Retry after failed checks, a rollback or lost Nodes
///
/// It also starts a StatefulsetRollout again after a failure or leak.
///
/// A step whose checks failed is watched for a whole duration again. Otherwise a StatefulsetRollout gets a
/// new rolloutIdentity. A Rollout that is blocked by NodesLost accepts the loss for this revision. A member of a
/// group that was rolled back automatically gives up its turn.
///
/// After a rollback, the rejected revision is forgotten. If it is held, its release starts again. If the template
/// is the stable one, the next sync by Argo CD or Flux releases it.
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

    #[tokio::test(start_paused = true)]
    async fn only_checks_that_failed_are_retried() {
        use fakeapi::checks::{SINCE, by_steps};
        let patch =
            serde_json::json!({"metadata": {"annotations": {"sluice.dev/retry-check": SINCE}}});
        for (verdict, patches) in [("Failed", vec![patch]), ("Inconclusive", Vec::new())] {
            let deployment = fakeapi::web::deployment("v2");
            let api = fakeapi::FakeApi::in_steps_with(&by_steps(verdict), &deployment);
            let flags = crate::testing::flags(&["web"]);
            let outcome = super::retry(&api.session(), &flags, &mut Out::nowhere()).await;
            assert_eq!((outcome.is_ok(), api.patches()), (verdict == "Failed", patches));
        }
    }
}
