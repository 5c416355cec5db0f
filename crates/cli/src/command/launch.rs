//! `sluice launch`: shows the plan of a release, asks, and launches exactly that plan.

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};

use bedrock::Bedrock;
use release::model::{GitSource, LaunchPlan, LaunchRequest};

use super::releases::wait::WaitFlags;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat, print_error};
use crate::release_server::ReleaseServer;
use crate::show::{freezes, releases as show};

const EXAMPLES: &str = "\
Examples:
  sluice launch -f bedrock.yaml --service search --stage dev --image registry.example.com/search:7
  sluice launch search v7 --stage prod --yes --wait";

/// Launch a version of a service in a stage, through the release API
#[derive(clap::Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct LaunchArgs {
    /// The service; optional if the file has only one
    #[arg(value_name = "SERVICE", conflicts_with = "service")]
    service_name: Option<String>,

    /// A version that the server knows, or with -f the name of the new one
    #[arg(value_name = "VERSION", conflicts_with = "version")]
    version_name: Option<String>,

    /// The same as SERVICE
    #[arg(long, value_name = "NAME")]
    service: Option<String>,

    /// The same as VERSION
    #[arg(long, value_name = "NAME")]
    version: Option<String>,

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

#[derive(clap::Args, Debug)]
#[command(next_help_heading = "New version")]
#[group(requires = "file")]
struct BuildFlags {
    /// Its bedrock.yaml
    #[arg(short, long, value_name = "FILE")]
    file: Option<PathBuf>,

    /// What was built for an entry under `images`; NAME is optional if the service uses only one
    #[arg(long, value_name = "[NAME=]IMAGE")]
    image: Vec<String>,

    /// One line about it, such as the commit's subject
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,

    /// Its Git branch
    #[arg(long, value_name = "NAME")]
    branch: Option<String>,

    /// Its Git commit
    #[arg(long, value_name = "HASH")]
    commit: Option<String>,

    /// The output of `git rev-list --count HEAD`
    #[arg(long, value_name = "NUMBER")]
    commit_count: Option<u32>,

    /// Its Git repository
    #[arg(long, value_name = "URL")]
    origin: Option<String>,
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
    }
    if flags.dry_run {
        return Ok(Exit::Done);
    }
    if !flags.yes {
        confirm(&plan, flags.supersede)?;
    }
    let request = LaunchRequest { plan: Some(plan.hash), ..request };
    let release = client.post("/v1/releases", &request).await?;
    flags.wait.finish(&flags.server, release, None, flags.output, out).await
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
            service: self.service_name.clone().or(self.service.clone()).unwrap_or_default(),
            version: self.version_name.clone().or(self.version.clone()),
            stage: self.stage.clone(),
            clusters: self.cluster.clone(),
            phases: self.phases.clone(),
            supersede: self.supersede,
            pass_freeze: self.pass_freeze,
            note: self.note.clone(),
            ..LaunchRequest::default()
        };
        match &self.build.file {
            Some(file) => self.build.add_to(request, file),
            None if request.version.is_some() && !request.service.is_empty() => Ok(request),
            None => Err(Failure::Usage("give SERVICE and VERSION, or -f and --image".to_owned())),
        }
    }
}

impl BuildFlags {
    fn add_to(&self, mut request: LaunchRequest, file: &Path) -> Result<LaunchRequest, Failure> {
        let (text, parsed) = read_bedrock(file)?;
        if request.service.is_empty() {
            request.service = only(parsed.services.keys().map(String::as_str), "--service NAME")?;
        }
        let service = parsed
            .service(&request.service)
            .map_err(|error| Failure::Usage(format!("{} {}", error.message, error.remedy)))?;
        for image in &self.image {
            let (name, image) = match image.split_once('=') {
                Some((name, image)) => (name.to_owned(), image),
                None => (only(parsed.built_images(service), "--image NAME=IMAGE")?, image.as_str()),
            };
            if request.images.insert(name.clone(), image.to_owned()).is_some() {
                return Err(Failure::Usage(format!("--image is given twice for {name}")));
            }
        }
        let git = GitSource {
            branch: self.branch.clone(),
            commit: self.commit.clone(),
            commit_count: self.commit_count,
            origin: self.origin.clone(),
        };
        Ok(LaunchRequest {
            bedrock: Some(text),
            git: Some(git),
            title: self.title.clone(),
            ..request
        })
    }
}

fn read_bedrock(path: &Path) -> Result<(String, Bedrock), Failure> {
    let file = path.display();
    let text = crate::manifests::read(path)?;
    let parsed = bedrock::parse(&text).map_err(|errors| {
        let lines = errors
            .iter()
            .map(|it| format!("{file}:{}:{}: {}. {}", it.line, it.column, it.message, it.remedy));
        Failure::Failed(lines.collect::<Vec<_>>().join("\n"))
    })?;
    Ok((text, parsed))
}

/// The only choice, or an error that asks for `flag`.
fn only<'a>(choices: impl IntoIterator<Item = &'a str>, flag: &str) -> Result<String, Failure> {
    match Vec::from_iter(choices).as_slice() {
        [one] => Ok((*one).to_owned()),
        [] => Err(Failure::Usage(format!("the file has nothing for {flag}; leave it out"))),
        all => Err(Failure::Usage(format!("give {flag}, with one of: {}", all.join(", ")))),
    }
}
