//! `sluice version`: the version of this binary.

use serde_json::json;

use crate::exit::{CommandResult, Exit};
use crate::out::{Out, PlainFormat};

/// Print the version
#[derive(clap::Args, Debug)]
pub(crate) struct VersionArgs {
    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,
}

/// Runs the command.
pub(crate) fn run(flags: &VersionArgs, out: &mut Out) -> CommandResult {
    let version = env!("CARGO_PKG_VERSION");
    out.document(flags.output.into(), &json!({"version": version}), |_| {
        format!("sluice {version}\n")
    })?;
    Ok(Exit::Done)
}
