//! `sluice rehearse`: plays a rollout on the embedded cluster, and reports how it goes.

mod files;
mod flags;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use manifests::Manifest;
use rehearsal::report::Outcome;
use rehearsal::{Error, Rehearsal, Report};
use verbs::Session;
use verbs::name::RolloutName;

use self::files::Input;
use self::flags::Scenario;
use crate::bedrock_flags::BedrockFlags;
use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Format, Out};
use crate::show::rehearsal::{html, markdown, text};

const EXAMPLES: &str = "\
Examples:
  sluice rehearse -f web.yaml --start-up 40s
  helm template shop ./chart | sluice rehearse -f - --fail all -o markdown
  sluice rehearse web -f web.yaml --lose-node any@2m --min-available 75%

Exit codes:
  0  it finishes
  1  it is rolled back, or falls below --min-available
  2  bad input
  3  it never finishes";

/// Play a rollout on a virtual clock: whether it finishes, when, and what if it fails
///
/// With only -f, it needs no cluster. With NAME, it plays a copy of the live rollout, and writes
/// nothing to the cluster.
#[derive(clap::Args, Debug)]
#[command(after_help = EXAMPLES)]
#[command(group(clap::ArgGroup::new("what").required(true).multiple(true).args(["name", "filename"])))]
pub(crate) struct RehearseArgs {
    /// A rollout in the cluster, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    name: Option<RolloutName>,

    /// Manifests as they would be applied, folders of them, or a bedrock.yaml; - is standard input
    #[arg(short, long, value_name = "FILE", num_args = 1..)]
    filename: Vec<PathBuf>,

    /// Also read the subfolders of -f
    #[arg(short = 'R', long)]
    recursive: bool,

    /// Only this rollout of the files; by default each one
    #[arg(long, value_name = "NAME", conflicts_with = "name")]
    rollout: Option<String>,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: ReportFormat,

    /// Also write the report to this file, as one page with charts; - prints only the page
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,

    #[command(flatten)]
    scenario: Scenario,

    #[command(flatten)]
    bedrock: BedrockFlags,

    #[command(flatten)]
    connection: ConnectionArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum ReportFormat {
    /// Human-readable text.
    Text,
    /// A JSON document for each rollout.
    Json,
    /// Markdown, for a pull request.
    Markdown,
}

/// The rehearsals, and the warnings about their files.
type Prepared = (Vec<Rehearsal>, Vec<String>);

/// Runs the command.
pub(crate) async fn run(flags: &RehearseArgs, out: &mut Out) -> CommandResult {
    if let Some(page) = flags.html.as_ref().and_then(|it| it.canonicalize().ok())
        && flags.filename.iter().any(|it| std::fs::canonicalize(it).is_ok_and(|it| it == page))
    {
        let page = page.display();
        return Err(Failure::Usage(format!("--html would overwrite {page}; name another file")));
    }
    let (rehearsals, warnings) = match &flags.name {
        Some(name) => {
            // Exit code 1 speaks of the rollout.
            let session = flags.connection.open().await.map_err(|error| {
                Failure::Usage(format!("{error}; to rehearse a file, give -f FILE without NAME"))
            })?;
            of_cluster(flags, name, &session).await?
        }
        None => of_files(flags)?,
    };
    play(flags, &rehearsals, warnings, out)
}

async fn of_cluster(
    flags: &RehearseArgs,
    name: &RolloutName,
    session: &Session,
) -> Result<Prepared, Failure> {
    let policy = files::live_policy(session, &name.name).await;
    let input = Input::read(flags, &session.namespace, policy.as_deref())?;
    let options = flags.scenario.options(input.phases(&name.name));
    Ok((
        vec![Rehearsal::of_cluster(session, name, &input.manifests, options).await?],
        input.warnings,
    ))
}

fn of_files(flags: &RehearseArgs) -> Result<Prepared, Failure> {
    let input =
        Input::read(flags, flags.connection.namespace.as_deref().unwrap_or("default"), None)?;
    let set = &input.manifests;
    let is_last = |it: &&Manifest| {
        it.front().and_then(|front| set.rollout(front, it.namespace(), it.name())) == Some(*it)
    };
    let mut rollouts = Vec::from_iter(set.rollouts().filter(is_last));
    let names = Vec::from_iter(rollouts.iter().map(|it| it.name())).join(", ");
    rollouts.retain(|it| flags.rollout.as_ref().is_none_or(|name| name == it.name()));
    let why = match (rollouts.len(), &flags.rollout) {
        _ if names.is_empty() => "nothing to rehearse: the files have no StatefulsetRollout, no \
                                  Rollout of rollouts.kruise.io, and no bedrock.yaml"
            .to_owned(),
        (0, Some(name)) => format!("the files have no rollout {name}; give one of: {names}"),
        (2.., _) if flags.scenario.is_of_one_workload() => format!(
            "--replicas, --scale and the name of a Pod are for one rollout; give --rollout with one of: \
             {names}"
        ),
        _ => {
            let rehearsal = |rollout: &&Manifest| {
                let options = flags.scenario.options(input.phases(rollout.name()));
                Rehearsal::of_files(rollout, &input.manifests, options)
            };
            let rehearsals = rollouts.iter().map(rehearsal).collect::<Result<_, _>>()?;
            return Ok((Rehearsal::together(rehearsals, set), input.warnings));
        }
    };
    Err(Failure::Usage(why))
}

/// The exit code is that of the first rollout that does not go well.
fn play(
    flags: &RehearseArgs,
    rehearsals: &[Rehearsal],
    warnings: Vec<String>,
    out: &mut Out,
) -> CommandResult {
    let mut reports: Vec<Report> =
        rehearsals.iter().map(Rehearsal::play).collect::<Result<_, _>>()?;
    if let Some(first) = reports.first_mut() {
        first.warnings = warnings;
    }
    let exit = reports.iter().map(exit).find(|it| *it != Exit::Done).unwrap_or(Exit::Done);
    if let Some(path) = &flags.html {
        if path.as_os_str() == "-" {
            out.text(&html::page(&reports))?;
            return Ok(exit);
        }
        std::fs::write(path, html::page(&reports))
            .map_err(|error| Failure::Usage(format!("cannot write {}: {error}", path.display())))?;
    }
    for (index, report) in reports.iter().enumerate() {
        if index > 0 {
            out.line("")?;
        }
        match flags.output {
            ReportFormat::Text => out.text(&text::render(report, out.paint(), out.room()))?,
            ReportFormat::Json => out.document(Format::Json, report, |_| String::new())?,
            ReportFormat::Markdown => out.text(&markdown::render(report))?,
        }
    }
    Ok(exit)
}

fn exit(report: &Report) -> Exit {
    match report.outcome {
        Outcome::NeverFinishes => Exit::Blocked,
        Outcome::Finishes if !report.has_too_few() => Exit::Done,
        Outcome::Finishes | Outcome::RolledBack => Exit::Failed,
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Read(error) => Self::Verb(error),
            Error::NoWorkload(why) => Self::NotFound(why),
            Error::Embedded(_) => Self::Failed(error.to_string()),
            Error::Manifest { .. } | Error::Option(_) | Error::TooManyPods { .. } => {
                Self::Usage(error.to_string())
            }
        }
    }
}
