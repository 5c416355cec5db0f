//! `sluice approve`: approves the waiting step, or jumps to another one.

use engine::quantity::Percent;
use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Approve the waiting step, another step, or a percentage
#[derive(clap::Args, Debug)]
pub(crate) struct ApproveArgs {
    /// Jump to this step, forwards or backwards; Pods of approved steps stay updated
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    step: Option<u32>,

    /// Let a StatefulsetRollout update this percentage of its Pods
    #[arg(long, value_name = "NUMBER", value_parser = verbs::wait::percent, conflicts_with = "step")]
    percent: Option<Percent>,

    /// Succeed if there is nothing to release, as in a pipeline that runs again
    #[arg(long, conflicts_with_all = ["step", "percent"])]
    allow_idle: bool,

    #[command(flatten)]
    change: change::ChangeArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &ApproveArgs, out: &mut Out) -> CommandResult {
    approve(&flags.change.connection.open().await?, flags, out).await
}

async fn approve(session: &Session, flags: &ApproveArgs, out: &mut Out) -> CommandResult {
    let verb = match flags.percent {
        Some(percent) => RolloutVerb::SetPercent(percent),
        None if flags.allow_idle => RolloutVerb::ApproveUnlessIdle,
        None => RolloutVerb::Approve { step: flags.step },
    };
    change::run(session, &flags.change, verb, out).await
}

#[cfg(test)]
mod tests;
