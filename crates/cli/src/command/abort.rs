//! `sluice abort`: back to the stable revision at once, also while paused.

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Cancel a release and roll back to the stable revision at once
///
/// It works while paused, and for a Rollout without the operator.
#[derive(clap::Args, Debug)]
pub(crate) struct AbortArgs {
    #[command(flatten)]
    change: change::ChangeArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &AbortArgs, out: &mut Out) -> CommandResult {
    abort(&flags.change.connection.open().await?, flags, out).await
}

async fn abort(session: &Session, flags: &AbortArgs, out: &mut Out) -> CommandResult {
    change::run(session, &flags.change, RolloutVerb::Abort, out).await
}

#[cfg(test)]
mod tests;
