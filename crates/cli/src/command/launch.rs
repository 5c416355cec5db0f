//! `sluice launch`: shows the plan of a release, asks, and launches exactly that plan.

use std::io::{self, IsTerminal, Write};

use release::model::{LaunchPlan, LaunchRequest, VersionRequest};

use super::build::{BuildFlags, VersionName};
use super::releases::goal::Goal;
use super::releases::wait::WaitFlags;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::release_server::ReleaseServer;
use crate::show::{freezes, releases as show};
use crate::stderr::print_error;

const EXAMPLES: &str = "\
Examples:
  sluice launch -f bedrock.yaml --service search --stage dev --image registry.example.com/search:7
  sluice launch search v7 --stage prod --yes --wait";

/// Launch a version of a service in a stage, through the release API
#[derive(clap::Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct LaunchArgs {
    #[command(flatten)]
    name: VersionName,

    /// The stage, such as dev or prod
    #[arg(long, value_name = "NAME")]
    stage: String,

    /// Only these clusters of the stage
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    cluster: Vec<String>,

    /// Percentages to stop at, in place of those in bedrock.yaml, such as 1,50,100
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    phases: Vec<u8>,

    /// End unfinished releases that are in the way
    #[arg(long)]
    supersede: bool,

    /// Start the first phase in spite of the freezes in the plan; needs --note
    #[arg(long, requires = "note")]
    pass_freeze: bool,

    /// Why, for the audit trail
    #[arg(long, value_name = "TEXT")]
    note: Option<String>,

    /// Only show the plan
    #[arg(long)]
    dry_run: bool,

    /// Launch without asking
    #[arg(short, long)]
    yes: bool,

    /// Output format; JSON and YAML print only the result
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    wait: WaitFlags,

    #[command(flatten)]
    build: BuildFlags,

    #[command(flatten)]
    server: ReleaseServer,
}

/// Runs the command.
pub(crate) async fn run(flags: &LaunchArgs, out: &mut Out) -> CommandResult {
    let request = flags.request()?;
    let client = flags.server.client()?;
    let trial = LaunchRequest { validate_only: true, ..request.clone() };
    let plan: LaunchPlan = client.post("/v1/releases", &trial).await?;
    let describe = |paint| show::plan(paint, &plan) + &freezes::of_plan(&plan, flags.pass_freeze);
    if flags.dry_run || flags.output == PlainFormat::Text {
        out.document(flags.output.into(), &plan, describe)?;
    } else if !flags.yes {
        print_error(&describe(Default::default()));
    } else {
        show::warnings(&plan).for_each(|line| print_error(&format!("warning: {line}")));
    }
    if flags.dry_run {
        return Ok(Exit::Done);
    }
    // A repeat changes nothing. If it is none any more, its plan's hash refuses the launch.
    if !flags.yes && plan.repeat.is_none() {
        confirm(&plan, flags.supersede)?;
    }
    let request = LaunchRequest { plan: Some(plan.hash), ..request };
    let release = client.post("/v1/releases", &request).await?;
    flags.wait.finish(&flags.server, release, &Goal::default(), flags.output, out).await
}

fn confirm(plan: &LaunchPlan, supersede: bool) -> Result<(), Failure> {
    if !plan.in_the_way.is_empty() && !supersede {
        let message = "another release is in the way; finish it first, or add --supersede";
        return Err(Failure::Failed(message.to_owned()));
    }
    if !io::stdin().is_terminal() {
        return Err(Failure::Usage("nothing was launched: without a terminal, give --yes".into()));
    }
    write!(io::stderr(), "Launch {} in {}? [y/N] ", plan.version, plan.stage)?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    match answer.trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(Failure::Failed("nothing was launched".to_owned())),
    }
}

impl LaunchArgs {
    fn request(&self) -> Result<LaunchRequest, Failure> {
        let request = LaunchRequest {
            stage: self.stage.clone(),
            clusters: self.cluster.clone(),
            phases: self.phases.clone(),
            supersede: self.supersede,
            pass_freeze: self.pass_freeze,
            note: self.note.clone(),
            ..LaunchRequest::default()
        };
        if let Some(new) = self.build.describe(&self.name)? {
            let VersionRequest { service, version, bedrock, images, git, title } = new;
            let bedrock = Some(bedrock);
            return Ok(LaunchRequest { service, version, bedrock, images, git, title, ..request });
        }
        let Some((service, version)) = self.name.service().zip(self.name.version()) else {
            return Err(Failure::Usage("give SERVICE and VERSION, or -f and --image".to_owned()));
        };
        let (service, version) = (service.to_owned(), Some(version.to_owned()));
        Ok(LaunchRequest { service, version, ..request })
    }
}
