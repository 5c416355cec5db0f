//! Runs commands under a guard and prints their progress.

use crate::clock::now;
use crate::guard::{self, Guarded};
use crate::tally::Tally;
use crate::workspace::cargo;
use anyhow::{Context, ensure};
use std::io::{BufRead, BufReader};
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

/// How often a long command shows its progress.
pub(crate) const PROGRESS_INTERVAL: Duration = Duration::from_secs(20);

/// How much of a command's output is printed while it runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Output {
    /// One line per [`PROGRESS_INTERVAL`].
    Captured,
    /// Everything but libtest's totals.
    Shown,
}

/// A finished command.
#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) success: bool,
    /// Standard output and standard error, interleaved.
    pub(crate) output: String,
}

impl Outcome {
    /// Returns the output, as an error if the command failed.
    pub(crate) fn check(self) -> anyhow::Result<String> {
        ensure!(self.success, "\n{}", self.output.trim_end());
        Ok(self.output)
    }
}

/// Elapsed time for a progress line: `0.4 s`, `75.1 s`.
pub(crate) fn elapsed(since: Instant) -> String {
    format!("{:.1} s", since.elapsed().as_secs_f64())
}

/// Prints a line, labelled with the stage that this thread runs, if any.
pub(crate) fn print(line: &str) {
    match std::thread::current().name().filter(|name| *name != "main") {
        Some(stage) => println!("{:11}{stage}: {line}", ""),
        None => println!("{line}"),
    }
}

/// Prints a line with the elapsed time.
pub(crate) fn progress(since: Instant, line: &str) {
    print(&format!("{line} ({})", elapsed(since)));
}

/// A cargo command that compiles. All use the profile of xtask itself, so that nothing is built twice.
pub(crate) fn compile(subcommand: &str) -> Command {
    let mut command = cargo();
    command.args([subcommand, "--profile", "sim"]);
    #[cfg(unix)]
    command.env("RUSTC_WORKSPACE_WRAPPER", crate::workspace::root().join("xtask/rustc-wrapper.sh"));
    command
}

/// At the lowest priority, a command gets the CPU time that the other stages leave.
pub(crate) fn nice(command: &Command) -> Command {
    guard::wrap("nice", &["-n", "19"], command)
}

/// Runs a command to its end.
pub(crate) fn run(command: &Command, shown: Output) -> anyhow::Result<Outcome> {
    let named = || format!("{command:?}");
    let (reader, writer) = std::io::pipe().context("pipe for the output of a command")?;
    // One pipe for both, so that the lines keep their order.
    let both = writer.try_clone().context("pipe for the output of a command")?;
    // This drops our write ends, without which the reader would never see EOF.
    let child = Guarded::start(command, both, writer)?;

    let started = now();
    let mut printed = started;
    let mut output = String::new();
    for line in BufReader::new(reader).split(b'\n') {
        let line = line.with_context(named)?;
        let line = String::from_utf8_lossy(&line);
        output.extend([&line, "\n"]);
        if line.trim().is_empty() || Tally::of(&line).is_some() {
            continue;
        }
        if shown == Output::Shown {
            print(line.trim_end());
        } else if printed.elapsed() > PROGRESS_INTERVAL {
            progress(started, line.trim());
            printed = now();
        }
    }
    let success = child.wait().with_context(named)?.success();
    Ok(Outcome { success, output })
}

/// Runs another program of the workspace and returns its exit code. `program` is its package and target flags.
pub(crate) fn forward(program: &[&str], arguments: &[&str]) -> anyhow::Result<ExitCode> {
    let status = compile("run")
        .args(["--quiet", "--package"])
        .args(program)
        .arg("--")
        .args(arguments)
        .status()
        .with_context(|| format!("cargo run --package {}", program.join(" ")))?;
    let code = status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1);
    Ok(ExitCode::from(code))
}
