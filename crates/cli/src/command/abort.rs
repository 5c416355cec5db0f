//! `sluice abort`: back to the stable revision at once, also while paused.

use verbs::Session;
use verbs::change::RolloutVerb;

use super::change;
use crate::exit::Outcome;
use crate::out::Out;

/// Give up what is being released: back to the stable revision at once, also while paused
#[derive(clap::Args, Debug)]
#[group(skip)]
pub(crate) struct Flags {
    #[command(flatten)]
    change: change::Flags,
}

/// Runs it.
pub(crate) async fn run(flags: &Flags, out: &mut Out) -> Outcome {
    abort(&flags.change.connection.open().await?, flags, out).await
}

async fn abort(session: &Session, flags: &Flags, out: &mut Out) -> Outcome {
    change::run(session, &flags.change, RolloutVerb::Abort, out).await
}

#[cfg(test)]
mod tests;
