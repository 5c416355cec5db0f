//! Starts and stops the real control plane that `tests/controlplane` builds.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use serde_json::Value;

use crate::process::{LIMIT, PAUSE, wait_until_ready};
use crate::wall_clock::within;

/// A control plane. It stops when dropped or when this process dies, since both close its standard input.
pub struct ControlPlane {
    process: Child,
    program: PathBuf,
    directory: PathBuf,
}

impl ControlPlane {
    /// Starts one in `parent/run` that logs to `parent/up.log`, and waits until it is ready.
    pub fn up(program: &Path, parent: &Path, flags: &[&str]) -> io::Result<Self> {
        let (directory, log) = (parent.join("run"), parent.join("up.log"));
        let output = File::create(&log)?;
        let process = command(program, "up", &directory)
            .arg("--until-eof")
            .args(flags)
            .stdin(Stdio::piped())
            .stdout(output.try_clone()?)
            .stderr(output)
            .spawn()
            .map_err(|error| io::Error::other(format!("{}: {error}", program.display())))?;
        let mut plane = Self { process, program: program.to_owned(), directory };
        let is_ready = || state(&plane.directory)["ready"] == true;
        wait_until_ready("the control plane", &mut plane.process, &log, is_ready)?;
        Ok(plane)
    }

    /// Where its state, its components' logs and its users' kubeconfigs are.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// The administrator's kubeconfig.
    pub fn kubeconfig(&self) -> PathBuf {
        self.directory.join("kubeconfig")
    }

    /// The API server's host and port.
    pub fn address(&self) -> String {
        let state = state(&self.directory);
        state["server"].as_str().expect("an address").trim_start_matches("https://").to_owned()
    }

    /// kubectl of the same release, as the administrator.
    pub fn kubectl(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.arg("kubectl").arg("--kubeconfig").arg(self.kubeconfig());
        command
    }

    /// `kill`, `pause`, `resume` or `restart` of one component.
    pub fn order(&self, action: &str, component: &str) -> Command {
        let mut command = Command::new(&self.program);
        command.args([action, component, "--dir"]).arg(&self.directory);
        command
    }
}

impl Drop for ControlPlane {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        if !within(LIMIT, PAUSE, || !matches!(self.process.try_wait(), Ok(None))) {
            // No child of it outlives it.
            let _ = self.process.kill();
        }
        let _ = self.process.wait();
    }
}

/// A command of the program on the control plane that lives in a directory.
pub fn command(program: &Path, verb: &str, directory: &Path) -> Command {
    let mut command = Command::new(program);
    command.arg(verb).arg("--dir").arg(directory);
    command
}

fn state(directory: &Path) -> Value {
    let text = std::fs::read(directory.join("state.json")).unwrap_or_default();
    serde_json::from_slice(&text).unwrap_or_default()
}
