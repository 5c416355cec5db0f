//! `sluice operator`: the controller manager for a real cluster.

use crate::exit::{CommandResult, Exit, Failure};

/// Run the operator against a cluster
#[derive(clap::Args, Debug)]
pub(crate) struct OperatorArgs {
    #[command(flatten)]
    flags: operator::Flags,
}

/// Runs it until SIGTERM or SIGINT.
pub(crate) async fn run(flags: OperatorArgs) -> CommandResult {
    process::logs::start(flags.flags.log_format, &flags.flags.log_level);
    process::proxy::warn_of_mistakes();
    process::open_files::raise_limit();
    let shutdown = process::signals::shutdown()?;
    match operator::run(flags.flags, shutdown).await {
        Ok(()) => Ok(Exit::Done),
        Err(error) => Err(Failure::Failed(error.to_string())),
    }
}
