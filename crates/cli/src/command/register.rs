//! `sluice register`: makes a version known to the release server, and launches nothing.

use release::model::VersionView;

use super::build::{BuildFlags, VersionName};
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::release_server::ReleaseServer;
use crate::show::releases as show;

const EXAMPLES: &str = "\
Examples:
  sluice register search v7 -f bedrock.yaml --image registry.example.com/search:7
  sluice launch search v7 --stage dev";

/// Make a version known to the release server, without launching it
#[derive(clap::Args, Debug)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("file", |flag| flag.required(true)))]
#[command(mut_arg("version_name", |flag| flag.help("Its name; by default custom- and a hash")))]
pub(crate) struct RegisterArgs {
    #[command(flatten)]
    name: VersionName,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    build: BuildFlags,

    #[command(flatten)]
    server: ReleaseServer,
}

/// Runs the command.
pub(crate) async fn run(flags: &RegisterArgs, out: &mut Out) -> CommandResult {
    let request = flags.build.describe(&flags.name)?;
    let request = request.ok_or_else(|| Failure::Usage("give -f FILE".to_owned()))?;
    let version: VersionView = flags.server.client()?.post("/v1/versions", &request).await?;
    out.document(flags.output.into(), &version, |_| show::registered(&version))?;
    Ok(Exit::Done)
}
