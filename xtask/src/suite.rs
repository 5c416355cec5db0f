//! The stages that run Rust test binaries.

use crate::binaries::TestBinary;
use crate::command::{self, Output};
use crate::ignored::{Group, REAL_CLUSTER};
use crate::run::{self, Run};
use crate::skip::{self, Skipped};
use crate::tally::Tally;
use crate::{clock, guard};
use anyhow::{Context, bail, ensure};
use std::path::Path;
use std::process::Command;

/// Directories whose tests are CPU-bound and never wait for a real clock, so a lack of CPU cannot fail them.
const VIRTUAL_TIME: [&str; 8] = [
    "crates/engine",
    "crates/rehearsal",
    "crates/release",
    "crates/server/tests/simulation",
    "crates/simcluster",
    "tests/differential",
    "tests/scenarios",
    "tests/simulation",
];

/// The default faults: those whose timing depends least on the machine's load.
const SOME_FAULTS: &str = "killed,cut";

/// The stage 'tests in real time'.
pub(crate) fn real_time(run: &Run) -> anyhow::Result<()> {
    waiting_tests(run, |test| !is_of_commands(test))
}

/// The stage 'tests of the commands', which are in real time too.
pub(crate) fn commands(run: &Run) -> anyhow::Result<()> {
    waiting_tests(run, is_of_commands)
}

fn is_of_commands(test: &TestBinary) -> bool {
    test.source.starts_with("crates/cli")
}

fn waiting_tests(run: &Run, chosen: fn(&TestBinary) -> bool) -> anyhow::Result<()> {
    let mut tests = run.binaries()?.tests.iter().filter(|it| chosen(it) && !in_virtual_time(it));
    // They mostly wait.
    let threads = format!("--test-threads={}", std::thread::available_parallelism()?.get().max(6));
    tests.try_for_each(|test| {
        report(test, || run.test(test.command().arg(&threads), Output::Captured))
    })
}

/// The stage 'tests in virtual time'.
pub(crate) fn virtual_time(run: &Run) -> anyhow::Result<()> {
    let mut tests = run.binaries()?.tests.iter().filter(|test| in_virtual_time(test));
    tests.try_for_each(|test| report(test, || run.test(&mut nice(test), Output::Captured)))
}

/// The stage 'slow': many seeds, and crashes at every write.
pub(crate) fn slow(run: &Run) -> anyhow::Result<()> {
    run.select(Group::Slow)?.iter().try_for_each(|tests| {
        let binary = tests.binary;
        ensure!(in_virtual_time(binary), "{} has real deadlines", binary.source.display());
        report(binary, || run.test_ignored(tests, &mut nice(binary), Output::Captured))
    })
}

/// The stage 'very slow'.
pub(crate) fn very_slow(run: &Run) -> anyhow::Result<()> {
    if !run.all {
        bail!(Skipped("it needs --all".to_owned()));
    }
    run.select(Group::VerySlow)?.iter().try_for_each(|tests| {
        on_control_plane(run, "very-slow", tests.binary.command(), |command, _| {
            run.test_ignored(tests, command, Output::Captured).map(drop)
        })
    })
}

/// The stage 'programs': tests against Consul, PostgreSQL, Chromium, Helm, kubectl and their like.
pub(crate) fn programs(run: &Run) -> anyhow::Result<()> {
    // Its build makes a kubectl. The stage of that build reports a failure.
    let _ = run.control_plane();
    run.select(Group::Programs)?.iter().try_for_each(|tests| {
        let binary = tests.binary;
        report(binary, || run.test_ignored(tests, &mut binary.command(), Output::Captured))
    })
}

fn in_virtual_time(test: &TestBinary) -> bool {
    VIRTUAL_TIME.iter().any(|package| test.source.starts_with(package))
}

fn nice(test: &TestBinary) -> Command {
    command::nice(test.command().env_remove(REAL_CLUSTER))
}

/// Calls `tests`, and prints how many of them passed.
fn report(
    binary: &TestBinary,
    tests: impl FnOnce() -> anyhow::Result<String>,
) -> anyhow::Result<()> {
    let (started, source) = (clock::now(), binary.source.display());
    let passed = Tally::of_rust(&tests().with_context(|| source.to_string())?).passed;
    if passed > 0 {
        command::progress(started, &format!("{passed} passed in {source}"));
    }
    Ok(())
}

/// The stage 'doc tests'.
pub(crate) fn docs(run: &Run) -> anyhow::Result<()> {
    let arguments = ["--workspace", "--doc", "--locked"];
    run.test(command::compile("test").args(arguments), Output::Captured).map(drop)
}

/// The stage 'faults': parts of the cluster and the operator fail.
pub(crate) fn faults(run: &Run) -> anyhow::Result<()> {
    run.select(Group::Faults)?.iter().try_for_each(|tests| {
        on_control_plane(run, "faults", tests.binary.command(), |command, _| {
            command.arg("--nocapture").env("SLUICE_BIN", &run.binaries()?.sluice);
            if !run.all_faults && std::env::var_os("SLUICE_FAULTS_ONLY").is_none() {
                command.env("SLUICE_FAULTS_ONLY", SOME_FAULTS);
            }
            let output = run.test_ignored(tests, command, Output::Shown)?;
            // The tests also pass if the filter matches no fault.
            let injected = output.lines().any(|line| line.trim_start().starts_with("ok "));
            ensure!(injected, "no fault was injected");
            Ok(())
        })
    })
}

/// The stage 'packaging': the chart is installed, upgraded and removed.
pub(crate) fn packaging(run: &Run) -> anyhow::Result<()> {
    run.select(Group::Packaging)?.iter().try_for_each(|tests| {
        on_control_plane(run, "packaging", tests.binary.command(), |command, _| {
            // They mostly wait.
            run.test_ignored(tests, command.arg("--test-threads=4"), Output::Captured).map(drop)
        })
    })
}

/// The stage 'traffic': releases behind a real proxy, in a network namespace.
pub(crate) fn traffic(run: &Run) -> anyhow::Result<()> {
    let allowed = |flags: &&[&str]| {
        let unshare = Command::new("unshare").args(*flags).arg("true").output();
        unshare.is_ok_and(|output| output.status.success())
    };
    let flags = [&["--net"][..], &["--net", "--map-root-user"]].into_iter().find(allowed);
    let flags = flags.ok_or_else(|| skip::missing("`unshare --net` fails here".to_owned()))?;
    run.select(Group::Traffic)?.iter().try_for_each(|tests| {
        let test = guard::wrap("unshare", flags, &tests.binary.command());
        on_control_plane(run, "traffic", test, |command, _| {
            run.test_ignored(tests, command.arg("--nocapture"), Output::Shown).map(drop)
        })
    })
}

/// Prepares a command that starts its own control planes. `work` gets it with the log directory, and runs it.
pub(crate) fn on_control_plane(
    run: &Run,
    name: &str,
    mut command: Command,
    work: impl FnOnce(&mut Command, &Path) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let control_plane = run.control_plane()?;
    run::with_directory(name, |directory| {
        command.env("SLUICE_CONTROLPLANE", control_plane).env("TMPDIR", directory);
        // The API server's CPU bounds these stages: trade memory for fewer garbage collections.
        work(command.env("GOGC", "400"), directory)
    })
}
