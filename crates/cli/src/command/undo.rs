//! `sluice undo`: the template of an earlier revision becomes the one that is asked for.

use verbs::Session;
use verbs::change::undo::UndoOptions;
use verbs::name::RolloutName;

use crate::connection::Connection;
use crate::exit::{Exit, Outcome};
use crate::out::{Out, PlainFormat};

/// Roll back to an earlier revision
///
/// By percent: its Pod template in the rollout, at 100 percent. By steps: its Pod template in the
/// workload; in the midst of a release the stable revision comes back at once, afterwards an earlier
/// revision is released like any other change.
#[derive(clap::Args, Debug)]
pub(crate) struct Flags {
    /// The rollout, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    name: RolloutName,

    /// Number of the revision, as `sluice history` shows it; without it the one before this rollout
    #[arg(long, value_name = "NUMBER")]
    to_revision: Option<i64>,

    /// Say what would be done, and do nothing
    #[arg(long)]
    dry_run: bool,

    /// How the result is written
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    connection: Connection,
}

/// Runs it.
pub(crate) async fn run(flags: &Flags, out: &mut Out) -> Outcome {
    undo(&flags.connection.open().await?, flags, out).await
}

async fn undo(session: &Session, flags: &Flags, out: &mut Out) -> Outcome {
    let options = UndoOptions { to_revision: flags.to_revision, dry_run: flags.dry_run };
    let done = verbs::change::undo::undo(session, &flags.name, options).await?;
    out.document(flags.output.into(), &done, |_| match &done.warning {
        Some(warning) => format!("{}\nwarning: {warning}\n", done.message),
        None => format!("{}\n", done.message),
    })?;
    Ok(Exit::Done)
}

#[cfg(test)]
mod tests;
