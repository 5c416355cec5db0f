//! `sluice approve`: approves the waiting step, or jumps to another one.

use engine::quantity::Percent;
use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::CommandResult;
use crate::out::Out;

/// Approve the waiting step, another step, or a percentage
///
/// If the step has checks, the approval takes effect when they pass.
#[derive(clap::Args, Debug)]
pub(crate) struct ApproveArgs {
    /// Jump to this step, forwards or backwards; Pods of approved steps stay updated
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    step: Option<u32>,

    /// Let a StatefulsetRollout update this percentage of its Pods
    #[arg(long, value_name = "NUMBER", value_parser = view::wait::percent, conflicts_with = "step")]
    percent: Option<Percent>,

    /// Succeed if there is nothing to release, as in a pipeline that runs again
    #[arg(long, conflicts_with_all = ["step", "percent"])]
    allow_idle: bool,

    /// Also waive the checks of the current step, even if they failed; later steps keep theirs
    #[arg(long, requires = "note", conflicts_with = "allow_idle")]
    skip_checks: bool,

    /// Why the checks are waived; an Event records it
    #[arg(long, value_name = "TEXT", value_parser = note, requires = "skip_checks")]
    note: Option<String>,

    #[command(flatten)]
    change: change::ChangeArgs,
}

/// An Event has room for 1 kB.
const NOTE_BYTES: usize = 500;

fn note(text: &str) -> Result<String, String> {
    match text.trim() {
        "" => Err("say why the checks are waived".to_owned()),
        long if long.len() > NOTE_BYTES => Err(format!("a note has at most {NOTE_BYTES} bytes")),
        note => Ok(note.to_owned()),
    }
}

/// Runs the command.
pub(crate) async fn run(flags: &ApproveArgs, out: &mut Out) -> CommandResult {
    approve(&flags.change.connection.open().await?, flags, out).await
}

async fn approve(session: &Session, flags: &ApproveArgs, out: &mut Out) -> CommandResult {
    let step = flags.step;
    let verb = match (flags.note.clone().filter(|_| flags.skip_checks), flags.percent) {
        (Some(note), percent) => RolloutVerb::SkipChecks { note, step, percent },
        (None, Some(percent)) => RolloutVerb::SetPercent(percent),
        (None, None) if flags.allow_idle => RolloutVerb::ApproveUnlessIdle,
        (None, None) => RolloutVerb::Approve { step },
    };
    change::run(session, &flags.change, verb, out).await
}

#[cfg(test)]
mod tests;
