//! `sluice completion`: the completion script for a shell.

use clap::CommandFactory;
use clap_complete::Shell;

use super::CommandLine;
use crate::exit::{CommandResult, Exit};
use crate::out::Out;

/// Print a shell completion script
///
/// Load it with `source <(sluice completion bash)`. To complete `kubectl sluice`, put a link to this
/// binary named kubectl_complete-sluice on your PATH instead.
#[derive(clap::Args, Debug)]
pub(crate) struct CompletionArgs {
    /// The shell
    #[arg(value_enum)]
    shell: Shell,
}

/// Runs the command.
pub(crate) fn run(flags: &CompletionArgs, out: &mut Out) -> CommandResult {
    let mut script = Vec::new();
    clap_complete::generate(flags.shell, &mut CommandLine::command(), "sluice", &mut script);
    out.text(&String::from_utf8_lossy(&script))?;
    Ok(Exit::Done)
}
