//! `cargo xtask bench`: Sluice beside Kubernetes' own controllers, with the same Pods and bounds on one
//! real control plane.
//!
//! `play` runs the cases of `rows`. `watch` and `audit` record what happened, `phases` and `requests`
//! work out the figures, and `report` prints them.

mod audit;
mod case;
mod clock;
mod manifests;
mod namespace;
mod options;
mod phases;
mod play;
mod rehearsed;
mod report;
mod requests;
mod rows;
mod run;
mod timeline;
mod usage;
mod watch;

use crate::guard::{self, Guarded};
use crate::processes::Paths;
use crate::{controlplane, package};
use anyhow::{Context, bail, ensure};
use options::Options;
use std::ffi::OsString;
use std::process::{Command, Stdio};

/// The hidden task that measures. It runs under a guard, which cleans up however it ends.
pub(crate) const TASK: &str = "bench-on-a-real-control-plane";

/// Builds what the flags do not name, and runs the task.
pub(crate) fn run(flags: &[&str]) -> anyhow::Result<()> {
    let options = Options::parse(flags)?;
    let program = options.control_plane.map_or_else(controlplane::build, Ok)?;
    let sluice = options.binary.map_or_else(|| package::build(&package::this_target()), Ok)?;
    crate::run::with_directory("bench", |directory| {
        let mut task = Command::new(guard::this_program()?);
        task.arg(TASK).arg(program).arg(directory).arg(sluice).args(flags);
        let status = Guarded::start(&task, Stdio::inherit(), Stdio::inherit())?.wait()?;
        ensure!(status.success(), "the benchmark failed; see {}", directory.display());
        Ok(())
    })
}

/// The task itself.
pub(crate) fn task(words: &[OsString]) -> anyhow::Result<()> {
    let [program, directory, sluice, flags @ ..] = words else {
        bail!("{TASK} takes a control plane's program, a directory, `sluice` and the flags");
    };
    let paths =
        Paths { program: program.into(), directory: directory.into(), sluice: sluice.into() };
    let flags: Option<Vec<&str>> = flags.iter().map(|flag| flag.to_str()).collect();
    let options = Options::parse(&flags.context("arguments have to be text")?)?;

    let stand = play::Stand::up(&paths)?;
    let mut results = report::Results::new();
    let outcome = rows::schedule(&options.rows, options.runs)
        .iter()
        .enumerate()
        .try_for_each(|(number, session)| stand.play(number, session).map(|it| results.extend(it)));
    // After a failure too: what was measured until then has taken minutes.
    println!("\n{}", report::tables(&options.rows, &results));
    if options.verbose {
        println!("{}", report::details(&options.rows, &results));
    }
    outcome
}
