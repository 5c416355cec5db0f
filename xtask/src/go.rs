//! The Go module `tests/controlplane`: its toolchain and its modules.

use crate::command::{self, Outcome, Output};
use crate::{clock, skip, workspace};
use anyhow::{Context, bail};
use std::io::ErrorKind;
use std::process::{Command, Stdio};
use std::time::Duration;

pub(crate) const FOLDER: &str = "tests/controlplane";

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
pub(crate) fn go(arguments: &[&str]) -> Command {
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

/// Downloads missing modules. Fails with [`skip::missing`] if the network is the problem.
pub(crate) fn fetch() -> anyhow::Result<()> {
    let list = go(&["list", "-mod=readonly", "-deps", "-test", "-f", "{{/* nothing */}}", "./..."]);
    for round in 1.. {
        let Outcome { success, output } = command::run(&list, Output::Captured)?;
        if success {
            break;
        }
        let Some(why) = unreachable(&output) else { bail!(output) };
        if round == TRIES {
            return Err(skip::missing(format!("Go cannot download its modules: {why}")));
        }
        clock::sleep(Duration::from_secs(5) * round);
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
