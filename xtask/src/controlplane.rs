//! The real control plane of `tests/controlplane`: built incrementally, and kept up for a developer.

use crate::command::{self, Output};
use crate::{go, skip, workspace};
use anyhow::{Context, bail};
use std::path::PathBuf;
use std::process::Command;
use support::control_plane;

/// Where `tests/controlplane/build.sh` puts its binaries, and `cluster up` its state.
pub(crate) fn folder() -> PathBuf {
    workspace::root().join("target/controlplane")
}

/// Why stages are skipped on a machine without Go.
pub(crate) const WITHOUT_GO: &str = "no Go toolchain: add `go` to PATH (https://go.dev/dl; the version is in \
     tests/controlplane/go.mod), or a ready-made `controlplane` to $KUBEBUILDER_ASSETS";

/// Builds the binary if it is out of date. Fails with [`skip::missing`] if Go or its modules are not available.
pub(crate) fn build() -> anyhow::Result<PathBuf> {
    if !go::is_installed()? {
        let assets = std::env::var_os("KUBEBUILDER_ASSETS").map(PathBuf::from);
        let prebuilt = assets.map(|folder| folder.join("controlplane")).filter(|it| it.is_file());
        return prebuilt.ok_or_else(|| skip::missing(WITHOUT_GO.to_owned()));
    }
    go::fetch()?;
    let script = Command::new(workspace::root().join("tests/controlplane/build.sh"));
    command::run(&script, Output::Captured)?.check().context("tests/controlplane/build.sh")?;
    Ok(folder().join("controlplane"))
}

/// `cargo xtask cluster up`: starts one that outlives this task; further flags are the program's.
pub(crate) fn up(flags: &[&str]) -> anyhow::Result<()> {
    let program = build()?;
    let directory = folder().join("dev");
    succeed(control_plane::command(&program, "up", &directory).arg("--detach").args(flags))?;
    println!("
export KUBECONFIG={directory}/kubeconfig      # the administrator; others in {directory}/users
alias kubectl={folder}/kubectl
kubectl get nodes
cargo run --bin sluice -- install | kubectl apply -f -     # the rights and the CRDs; no image is pulled here:
cargo run --bin sluice -- operator --kubeconfig {directory}/users/operator.kubeconfig --operator-namespace sluice-system
cargo xtask cluster down",
        directory = directory.display(),
        folder = folder().display(),
    );
    Ok(())
}

/// `cargo xtask cluster down`.
pub(crate) fn down() -> anyhow::Result<()> {
    // Whatever has brought it up can take it down.
    let there = folder().join("controlplane");
    let program = if there.is_file() { there } else { build()? };
    succeed(&mut control_plane::command(&program, "down", &folder().join("dev")))
}

/// Its output goes to the terminal.
fn succeed(command: &mut Command) -> anyhow::Result<()> {
    let program = command.get_program().display().to_string();
    let status = command.status().with_context(|| program.clone())?;
    if !status.success() {
        bail!("{program} ended with {status}");
    }
    Ok(())
}
