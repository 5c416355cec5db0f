//! The stages that read the sources without running them.

use crate::command::{self, Output};
use crate::run::{self, Run};
use crate::workspace;
use std::process::Command;

/// The stage 'format'.
pub(crate) fn format(_: &Run) -> anyhow::Result<()> {
    check(workspace::cargo().args(["fmt", "--all", "--", "--check", "--color", "never"]))
}

/// The stage 'clippy'.
pub(crate) fn clippy(_: &Run) -> anyhow::Result<()> {
    let arguments = ["--workspace", "--all-targets", "--locked", "--", "--deny", "warnings"];
    check(&mut command::nice(command::compile("clippy").args(arguments)))
}

/// The stage 'shellcheck'.
pub(crate) fn shell_scripts(_: &Run) -> anyhow::Result<()> {
    run::require("shellcheck")?;
    check(
        Command::new("sh").args(["-c", "shellcheck .ci/* $(find crates tests xtask -name '*.sh')"]),
    )
}

/// The stage 'actionlint'.
pub(crate) fn workflows(_: &Run) -> anyhow::Result<()> {
    run::require("actionlint")?;
    check(&mut Command::new("actionlint"))
}

/// The stage 'dependencies'. Advisories need the internet, so a workflow of their own checks them.
pub(crate) fn dependencies(_: &Run) -> anyhow::Result<()> {
    run::require("cargo-deny")?;
    check(workspace::cargo().args(["deny", "--locked", "check", "licenses", "bans", "sources"]))
}

fn check(command: &mut Command) -> anyhow::Result<()> {
    command::run(command.current_dir(workspace::root()), Output::Captured)?.check().map(drop)
}
