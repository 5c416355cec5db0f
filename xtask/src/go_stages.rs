//! The stages that run the tests of the Go module.

use crate::command::{self, Outcome, Output};
use crate::go::{FOLDER, go};
use crate::run::{self, Run};
use crate::tally::{self, Tally};
use crate::{differential, guard, workspace};
use anyhow::ensure;
use std::path::Path;
use std::process::Command;

/// Packages that compile in seconds. The others link Kubernetes, which would take minutes to vet.
const LIGHT: [&str; 4] =
    ["./internal/audit", "./internal/kubelet", "./internal/pki", "./internal/plane"];

/// The stage 'go': format, vet, and the tests that need no control plane.
pub(crate) fn own_tests(run: &Run) -> anyhow::Result<()> {
    run.require_go()?;
    // Use the gofmt of the module's toolchain.
    let root = captured(&go(&["env", "GOROOT"]))?.check()?;
    let mut gofmt = Command::new(Path::new(root.trim()).join("bin/gofmt"));
    gofmt.args(["-l", ".", "../istio"]).current_dir(workspace::root().join(FOLDER));
    let unformatted = captured(&gofmt)?.check()?;
    ensure!(unformatted.trim().is_empty(), "not formatted (gofmt -l in {FOLDER}):\n{unformatted}");
    captured(go(&["vet", "-mod=readonly"]).args(LIGHT))?.check()?;
    count(run, captured(go_test().args(LIGHT))?)
}

/// The stage 'facts': checks `docs/contributing/kubernetes-facts.md`, and the behaviour that the scenarios rely on.
pub(crate) fn facts(run: &Run) -> anyhow::Result<()> {
    differential::require_change(run, run.force_facts)?;
    run.require_go()?;
    run::with_directory("facts", |directory| {
        let test = |only: &str| {
            let mut tests = go_test();
            tests.args(["-timeout=20m", "-run", only, "./internal/whole"]);
            captured(tests.env("CONTROLPLANE", run.control_plane()?).env("TMPDIR", directory))
        };
        let first = test(".")?;
        let failed = tally::failed_of_go(&first.output);
        if first.success || failed.is_empty() || guard::is_stopping() {
            return count(run, first);
        }
        // These test Kubernetes and the machine, not Sluice, so one failure is bad luck.
        command::print(first.output.trim_end());
        command::print(&format!("second try: {}", failed.join(", ")));
        run.tally().passed += Tally::of_go(&first.output).passed;
        count(run, test(&format!("^({})$", failed.join("|")))?)
    })
}

fn go_test() -> Command {
    go(&["test", "-mod=readonly", "-vet=off", "-count=1", "-v"])
}

fn count(run: &Run, outcome: Outcome) -> anyhow::Result<()> {
    let tally = Tally::of_go(&outcome.output);
    *run.tally() += tally;
    let output = outcome.check()?;
    // `go test` passes if its pattern matches nothing.
    ensure!(tally.passed > 0, "no test ran:\n{output}");
    Ok(())
}

fn captured(command: &Command) -> anyhow::Result<Outcome> {
    command::run(command, Output::Captured)
}
