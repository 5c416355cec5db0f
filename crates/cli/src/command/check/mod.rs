//! `sluice check`: judges a step as the operator does, live or from files. It changes nothing.

mod files;
mod live;
mod offline;
mod pods;
mod queries;
mod save;
mod spelling;
#[cfg(test)]
mod tests;

use std::io;
use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use engine::analysis::Verdict;
use operator::flags::CheckFlags;
use outbound::ExtraRoots;
use resources::checks::{LookReport, preset_names};
use verbs::name::RolloutName;

use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::show::checks::{is_plain, table, tone};
use crate::show::paint::Paint;

const WITHOUT_CLUSTER: [&str; 6] =
    ["pods", "answer", "denominator", "unlabelled", "queries", "preset"];
/// The flags that ask for a verdict.
const JUDGING: [&str; 5] = ["pods", "answer", "denominator", "unlabelled", "save"];

const AFTER_HELP: &str = "\
Live, and offline:
  sluice check NAME [-f FILE] --prometheus-url URL [--save DIR]
  sluice check -f FILE --pods FILE --answer CHECK=FILE...

Only the queries:
  sluice check -f FILE --queries
  sluice check --preset NAME

Exit codes:
  0  Passed or Skipped
  1  Failed
  2  invalid flags or files, or no look in the period
  3  Inconclusive, or the cluster cannot be read
  4  Watching
  5  not found or forbidden";

/// Judge a rollout's metrics now, or replay saved answers offline
///
/// With NAME, it takes one look with the operator's own code. If no release is running, it pretends
/// that the last Pod was updated, which reveals typos and noisy metrics. With --pods, it replays every
/// look of a step from files. It changes nothing, and runs no Job.
#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct CheckArgs {
    /// The rollout, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    #[arg(required_unless_present_any = WITHOUT_CLUSTER, conflicts_with_all = WITHOUT_CLUSTER)]
    name: Option<RolloutName>,

    /// One RolloutCheck in YAML or JSON, instead of the one that the rollout names; - is standard input
    #[arg(short, long, value_name = "FILE")]
    filename: Option<PathBuf>,

    /// Write check.yaml, pods.json and answers/CHECK.json here, for a replay
    #[arg(long, value_name = "DIR", conflicts_with = "pods")]
    save: Option<PathBuf>,

    /// Also call the hooks whose method is not GET, which may change something
    #[arg(long, conflicts_with_all = WITHOUT_CLUSTER)]
    call_hooks: bool,

    /// Offline: the step's times and Pods, in JSON
    #[arg(long, value_name = "FILE", requires = "filename")]
    pods: Option<PathBuf>,

    /// Offline: the body of a query_range response; one for each check with a query
    #[arg(long, value_name = "CHECK=FILE", value_parser = offline::answer, num_args = 1..)]
    #[arg(requires = "pods")]
    answer: Vec<(String, PathBuf)>,

    /// Offline: the same for a check's dividedBy alone, which shows Pods that serve next to nothing
    #[arg(long, value_name = "CHECK=FILE", value_parser = offline::answer, num_args = 1..)]
    #[arg(requires = "pods")]
    denominator: Vec<(String, PathBuf)>,

    /// Offline: the same for its numerator over the series that lack the label by which it selects
    #[arg(long, value_name = "CHECK=FILE", value_parser = offline::answer, num_args = 1..)]
    #[arg(requires = "pods")]
    unlabelled: Vec<(String, PathBuf)>,

    /// Print the queries of -f, with its presets written out, and judge nothing
    #[arg(long, requires = "filename", conflicts_with_all = JUDGING)]
    queries: bool,

    /// Print the queries behind a preset, and judge nothing
    #[arg(long, value_name = "NAME", conflicts_with = "filename", conflicts_with_all = JUDGING)]
    #[arg(value_parser = PossibleValuesParser::new(preset_names()))]
    preset: Option<String>,

    /// The operator's --cluster-name, for $cluster; by default the rollout's annotation sluice.dev/cluster
    #[arg(long, env = "SLUICE_CLUSTER_NAME", value_name = "NAME")]
    cluster_name: Option<String>,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten, next_help_heading = "Metric providers and URLs")]
    sources: CheckFlags,

    #[command(flatten)]
    connection: ConnectionArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &CheckArgs, out: &mut Out) -> CommandResult {
    if let Some(preset) = &flags.preset {
        return queries::print(&queries::of_preset(preset)?, flags.output, out);
    }
    let file = flags.filename.as_deref().map(files::rollout_check).transpose()?;
    match (&flags.name, file, &flags.pods) {
        (Some(name), file, _) => {
            let cluster = flags.cluster_name.as_deref().unwrap_or_default();
            let sources = flags.sources.sources(cluster, &ExtraRoots::default());
            let sources = sources.map_err(|error| Failure::Usage(error.to_string()))?;
            let session = flags.connection.open().await.map_err(as_usage)?;
            live::run(&session, &sources, name, file, flags, out).await
        }
        (None, Some(file), Some(pods)) => {
            let look = offline::run(&file.spec, pods, flags)?;
            let report = LookReport::from(&look);
            let printed = out.document(flags.output.into(), &report, |paint| words(&report, paint));
            exit(look.verdict(), printed)
        }
        (None, Some(file), None) if flags.queries => queries::print(&file, flags.output, out),
        _ => Err(Failure::Usage("name a rollout, or give -f and --pods".to_owned())),
    }
}

/// The code is the verdict, so a closed pipe must not turn it into a pass, nor a full disk into a failure.
fn exit(verdict: Verdict, printed: io::Result<()>) -> CommandResult {
    if let Some(error) = printed.err().filter(|it| it.kind() != io::ErrorKind::BrokenPipe) {
        return Err(Failure::Usage(Failure::Output(error).to_string()));
    }
    Ok(match verdict {
        Verdict::Passed | Verdict::Skipped => Exit::Done,
        Verdict::Failed => Exit::Failed,
        Verdict::Inconclusive => Exit::Blocked,
        Verdict::Watching => Exit::TimedOut,
    })
}

/// Here exit code 1 says that the version is bad, so no mistake in the input may end with it.
fn as_usage(failure: Failure) -> Failure {
    match failure {
        Failure::Failed(message) => Failure::Usage(message),
        other => other,
    }
}

/// The verdict, the table, and every check's message.
fn words(report: &LookReport, paint: Paint) -> String {
    let verdict = paint.text(tone(&report.verdict), &report.verdict);
    let plain = report.checks.iter().filter(|check| is_plain(check));
    let others = crate::show::lines(plain.map(|check| &check.message));
    format!("{verdict} at {}\n\n{}{others}", report.at, table(&report.checks, paint))
}
