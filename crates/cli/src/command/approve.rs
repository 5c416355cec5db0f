//! `sluice approve`: approves the waiting step, or jumps to another one.

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Approve the waiting step, or jump to another step
#[derive(clap::Args, Debug)]
pub(crate) struct ApproveArgs {
    /// Jump to this step, forwards or backwards; Pods of approved steps stay updated
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    step: Option<u32>,

    #[command(flatten)]
    change: change::ChangeArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &ApproveArgs, out: &mut Out) -> CommandResult {
    approve(&flags.change.connection.open().await?, flags, out).await
}

async fn approve(session: &Session, flags: &ApproveArgs, out: &mut Out) -> CommandResult {
    change::run(session, &flags.change, RolloutVerb::Approve { step: flags.step }, out).await
}

#[cfg(test)]
mod tests;
