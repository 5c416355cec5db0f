//! The Go module `tests/controlplane`: its toolchain, its modules, and its own tests.

use crate::command::{self, Outcome, Output};
use crate::run::{self, Run};
use crate::tally::{self, Tally};
use crate::{guard, workspace};
use anyhow::{Context, bail, ensure};
use std::io::ErrorKind;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

const FOLDER: &str = "tests/controlplane";

/// Packages that compile in seconds. The others link Kubernetes, which would take minutes to vet.
const LIGHT: [&str; 4] =
    ["./internal/audit", "./internal/kubelet", "./internal/pki", "./internal/plane"];

/// Errors from the network, the proxy or a toolchain download. Outside CI they only skip the stages.
const UNREACHABLE: &[&str] = &[
    "dial tcp",
    "no such host",
    "connection refused",
    "connection reset",
    "timeout",
    "proxyconnect",
    "unexpected EOF",
    "GOPROXY=off",
    "toolchain not available",
    "requires go >=",
    "Too Many Requests",
    "Internal Server Error",
    "Bad Gateway",
    "Service Unavailable",
    "Gateway Timeout",
];

/// How often modules are asked for.
const TRIES: u32 = 3;

/// A command of go in the module. Neither go.mod nor go.sum is written.
fn go(arguments: &[&str]) -> Command {
    let mut command = Command::new("go");
    command.args(arguments).current_dir(workspace::root().join(FOLDER));
    command
}

/// Whether there is a toolchain at all.
pub(crate) fn is_installed() -> anyhow::Result<bool> {
    // Outside of the module, so that no other release is fetched.
    let asked = Command::new("go").arg("version").stdout(Stdio::null()).status();
    match asked {
        Ok(status) => Ok(status.success()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error).context("go version"),
    }
}

/// Downloads missing modules. Fails with [`run::missing`] if the network is the problem.
pub(crate) fn fetch() -> anyhow::Result<()> {
    let list = go(&["list", "-mod=readonly", "-deps", "-test", "-f", "{{/* nothing */}}", "./..."]);
    for round in 1.. {
        let Outcome { success, output } = command::run(&list, Output::Captured)?;
        if success {
            break;
        }
        let Some(why) = unreachable(&output) else { bail!(output) };
        if round == TRIES {
            return Err(run::missing(format!("Go cannot download its modules: {why}")));
        }
        command::sleep(Duration::from_secs(5) * round);
    }
    Ok(())
}

/// The line that speaks of an unreachable network, if that is all that is wrong.
fn unreachable(output: &str) -> Option<&str> {
    let wrong = ["checksum mismatch", "SECURITY ERROR", "go.sum entry", "updates to go.mod"];
    if wrong.iter().any(|words| output.contains(words)) {
        return None;
    }
    let mut lines = output.lines();
    lines.find(|line| UNREACHABLE.iter().any(|words| line.contains(words))).map(str::trim)
}

/// The stage 'go': format, vet, and the tests that need no control plane.
pub(crate) fn own_tests(run: &Run) -> anyhow::Result<()> {
    run.require_go()?;
    // Use the gofmt of the module's toolchain.
    let root = captured(&go(&["env", "GOROOT"]))?.check()?;
    let mut gofmt = Command::new(Path::new(root.trim()).join("bin/gofmt"));
    gofmt.args(["-l", "."]).current_dir(workspace::root().join(FOLDER));
    let unformatted = captured(&gofmt)?.check()?;
    ensure!(unformatted.trim().is_empty(), "not formatted (gofmt -l in {FOLDER}):\n{unformatted}");
    captured(go(&["vet", "-mod=readonly"]).args(LIGHT))?.check()?;
    count(run, captured(go_test().args(LIGHT))?)
}

/// The stage 'facts': checks `docs/contributing/kubernetes-facts.md`, and the behaviour that the scenarios rely on.
pub(crate) fn facts(run: &Run) -> anyhow::Result<()> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_that_is_not_there_is_told_from_a_fault() {
        fn check(output: &str, expect: Option<&str>) {
            assert_eq!(unreachable(output), expect, "{output}");
        }
        let away = "go: k8s.io/api@v0.36.3: Get \"https://modules.example/k8s.io/api\": dial tcp: lookup modules.example: no such host";
        check(&format!("go: downloading k8s.io/api v0.36.3\n{away}\n"), Some(away));
        check("main.go:3:1: syntax error", None);
        let other = "go: x: dial tcp\nverifying k8s.io/api@v0.36.3: checksum mismatch";
        check(other, None);
    }
}
