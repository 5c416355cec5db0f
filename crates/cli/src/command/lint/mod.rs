//! `sluice lint`: checks manifests offline and reports findings with line and column.

#[cfg(test)]
mod tests;

use std::path::PathBuf;

use manifests::lint::LocatedFinding;

use crate::exit::{CommandResult, Exit, Failure};
use crate::input::lint;
use crate::out::{Out, PlainFormat};
use crate::show::counted;
use crate::show::lint::words;

/// Check manifests or a bedrock.yaml offline
///
/// It checks Rollouts, StatefulsetRollouts, BatchReleases and RolloutChecks.
/// Their workloads, PodDisruptionBudgets, Services and routes are checked too, if they are in the files.
#[derive(clap::Args, Debug)]
pub(crate) struct LintArgs {
    /// Manifests in YAML or JSON, or folders of them; - is standard input
    #[arg(short, long = "filename", value_name = "FILE", required = true, num_args = 1..)]
    filename: Vec<PathBuf>,

    /// Also read the subfolders of -f
    #[arg(short = 'R', long)]
    recursive: bool,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,
}

/// Runs the command.
pub(crate) fn run(flags: &LintArgs, out: &mut Out) -> CommandResult {
    let report = lint(&crate::input::read_all(&flags.filename, flags.recursive)?);
    let errors = report.remarks.iter().any(LocatedFinding::is_error);
    if report.rollouts + report.checks == 0
        && report.services.or(report.traffic_routings).is_none()
        && !errors
    {
        let others = counted(report.others, "object");
        return Err(Failure::Failed(format!(
            "nothing to check in {others}: no StatefulsetRollout or RolloutCheck, and no Rollout or BatchRelease of \
             rollouts.kruise.io"
        )));
    }
    out.document(flags.output.into(), &report, |paint| words(&report, paint))?;
    Ok(if errors { Exit::Failed } else { Exit::Done })
}
