//! `sluice approve`: a step that waits goes on, or another one than the next comes.

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::Outcome;
use crate::out::Out;

/// Go on from a step that waits, or to a step of your choice
#[derive(clap::Args, Debug)]
#[group(skip)]
pub(crate) struct Flags {
    /// Go on with this step instead of the next, forwards or backwards; Pods that are updated stay so
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    step: Option<u32>,

    #[command(flatten)]
    change: change::Flags,
}

/// Runs it.
pub(crate) async fn run(flags: &Flags, out: &mut Out) -> Outcome {
    approve(&flags.change.connection.open().await?, flags, out).await
}

async fn approve(session: &Session, flags: &Flags, out: &mut Out) -> Outcome {
    change::run(session, &flags.change, RolloutVerb::Approve { step: flags.step }, out).await
}

#[cfg(test)]
mod tests;
