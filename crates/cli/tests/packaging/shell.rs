//! A user's shell in the repository, with `sluice` on its PATH.

use serde_json::Value;
use std::collections::BTreeMap;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use support::wall_clock;

pub(crate) const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

#[derive(Clone)]
pub(crate) struct Shell {
    directory: Arc<tempfile::TempDir>,
    pub(crate) env: BTreeMap<&'static str, String>,
}

impl Shell {
    pub(crate) fn new() -> Self {
        // Short, because it will hold a socket.
        let directory = Arc::new(tempfile::tempdir_in("/tmp").unwrap());
        let work = directory.path().display();
        let env = BTreeMap::from([
            ("WORK", work.to_string()),
            ("PATH", format!("{work}/bin:{work}:{}", std::env::var("PATH").unwrap())),
            ("KUBECONFIG", format!("{work}/run/kubeconfig")),
            ("KUBECACHEDIR", format!("{work}/cache")),
            ("REGISTRY", "registry.example.org".to_owned()),
        ]);
        let shell = Self { directory, env };
        shell.link("sluice", Path::new(env!("CARGO_BIN_EXE_sluice")));
        shell
    }

    /// A path in `$WORK`.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Puts a program on the PATH.
    pub(crate) fn link(&self, name: &str, program: &Path) {
        std::os::unix::fs::symlink(program, self.path(name)).unwrap();
    }

    pub(crate) fn command(&self, script: &str) -> Command {
        let mut bash = Command::new("bash");
        bash.args(["-euo", "pipefail", "-c", script]).envs(&self.env).current_dir(ROOT);
        bash
    }

    /// The script's standard output, or all of its output if it fails.
    pub(crate) fn try_run(&self, script: &str) -> Result<String, String> {
        let output = self.command(script).output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout).trim().to_owned();
        match output.status.success() {
            true => Ok(stdout),
            false => Err(format!("{stdout}\n{}", String::from_utf8_lossy(&output.stderr))),
        }
    }

    #[track_caller]
    pub(crate) fn run(&self, script: &str) -> String {
        match self.try_run(script) {
            Ok(output) => output,
            Err(output) => panic!("{script}\n{output}"),
        }
    }

    #[track_caller]
    pub(crate) fn json(&self, script: &str) -> Value {
        serde_json::from_str(&self.run(script)).unwrap()
    }

    /// Repeats the script until it succeeds.
    #[track_caller]
    pub(crate) fn eventually(&self, script: &str) {
        let (limit, pause) = (Duration::from_secs(180), Duration::from_secs(1));
        if let Err(output) = wall_clock::poll(limit, pause, || self.try_run(script)) {
            panic!("{script}\n{output}");
        }
    }

    /// Runs the `sh` blocks under a heading of a page in `docs/`, as written.
    #[track_caller]
    pub(crate) fn follow(&self, page: &str, heading: &str) -> String {
        self.run(&commands(page, heading))
    }

    /// The same for set-up commands, which can be repeated.
    #[track_caller]
    pub(crate) fn follow_twice(&self, page: &str, heading: &str) {
        self.follow(page, heading);
        self.follow(page, heading);
    }
}

/// The `sh` blocks under a heading of a page in `docs/`.
#[track_caller]
pub(crate) fn commands(page: &str, heading: &str) -> String {
    let text = std::fs::read_to_string(format!("{ROOT}/docs/{page}.md")).unwrap();
    let (_, rest) = text.split_once(&format!("## {heading}\n")).expect(heading);
    let blocks = rest.split("\n##").next().unwrap().split("```sh\n").skip(1);
    let script: String = blocks.filter_map(|block| block.split("```").next()).collect();
    assert!(!script.is_empty(), "{heading} has no commands");
    script
}

pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// A loopback address that nobody listens on. Its port is below the ephemeral range, so the kernel
/// does not give it away while the process that uses it restarts.
pub(crate) fn free_address() -> String {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let first = 20_000 + std::process::id() % 400 * 25;
    let next = || format!("127.0.0.1:{}", first + NEXT.fetch_add(1, Ordering::Relaxed));
    std::iter::repeat_with(next).take(100).find(|it| TcpListener::bind(it).is_ok()).unwrap()
}
