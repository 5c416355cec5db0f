//! Builds the `sluice` binary and every test binary, with one set of features so that nothing is built twice.

use crate::command::{self, Output};
use anyhow::Context;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The results of the build.
#[derive(Debug)]
pub(crate) struct Binaries {
    pub(crate) sluice: PathBuf,
    /// Sorted by source path.
    pub(crate) tests: Vec<TestBinary>,
}

/// A crate's unit tests, or one of its integration tests.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TestBinary {
    /// Its root source file, relative to the workspace.
    pub(crate) source: PathBuf,
    package: PathBuf,
    pub(crate) executable: PathBuf,
}

impl TestBinary {
    /// Runs it in its package's directory, as cargo would.
    pub(crate) fn command(&self) -> Command {
        let mut command = Command::new(&self.executable);
        command.current_dir(&self.package).env("CARGO_MANIFEST_DIR", &self.package);
        command
    }
}

impl Binaries {
    /// Builds whatever is out of date.
    pub(crate) fn build() -> anyhow::Result<Self> {
        let mut cargo = command::compile("test");
        cargo.args(["--workspace", "--tests", "--locked", "--no-run"]);
        command::run(&cargo, Output::Captured)?.check()?;
        cargo.args(["--message-format", "json"]);
        let messages = command::run(&cargo, Output::Captured)?.check()?;
        Self::parse(&messages, crate::workspace::root())
    }

    /// The test binary with this root source file. Target names are not unique in the workspace.
    pub(crate) fn test(&self, source: &Path) -> anyhow::Result<&TestBinary> {
        let found = self.tests.iter().find(|test| test.source == source);
        found.with_context(|| format!("cargo built no test from {}", source.display()))
    }

    fn parse(messages: &str, root: &Path) -> anyhow::Result<Self> {
        let (mut sluice, mut tests) = (None, Vec::new());
        for line in messages.lines().filter(|line| line.starts_with('{')) {
            let message: Value = serde_json::from_str(line).context("a message from cargo")?;
            let path = |field| message.pointer(field).and_then(Value::as_str).map(Path::new);
            let Some(executable) = path("/executable").map(Path::to_owned) else { continue };
            if message["profile"]["test"] == true {
                let source = path("/target/src_path").and_then(|it| it.strip_prefix(root).ok());
                let package = path("/manifest_path").and_then(Path::parent);
                let (source, package) =
                    source.zip(package).with_context(|| format!("not in the workspace: {line}"))?;
                tests.push(TestBinary {
                    source: source.into(),
                    package: package.into(),
                    executable,
                });
            } else if message["target"]["name"] == "sluice" {
                sluice = Some(executable);
            }
        }
        tests.sort();
        Ok(Self { sluice: sluice.context("cargo built no binary `sluice`")?, tests })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn tests_are_found_by_source_and_the_binary_is_not_mistaken_for_its_tests() {
        let artifact =
            |package: &str, file: &str, name: &str, test: bool, executable: Option<&str>| {
                let message = json!({
                    "manifest_path": format!("/w/{package}/Cargo.toml"),
                    "target": {"name": name, "src_path": format!("/w/{package}/{file}")},
                    "profile": {"test": test},
                    "executable": executable,
                });
                message.to_string()
            };
        let messages = [
            artifact("api", "src/lib.rs", "api", false, None),
            artifact("cli", "src/main.rs", "sluice", false, Some("/t/sluice")),
            artifact("cli", "src/main.rs", "sluice", true, Some("/t/sluice-1")),
            artifact("cli", "tests/process.rs", "process", true, Some("/t/process-2")),
            artifact("operator", "tests/process.rs", "process", true, Some("/t/process-3")),
            "    Finished `test` profile".to_owned(),
        ];
        let built = Binaries::parse(&messages.join("\n"), Path::new("/w")).unwrap();
        assert_eq!((built.sluice.to_str(), built.tests.len()), (Some("/t/sluice"), 3));
        let command = built.test(Path::new("operator/tests/process.rs")).unwrap().command();
        assert_eq!(command.get_program(), "/t/process-3");
        assert_eq!(command.get_current_dir(), Some(Path::new("/w/operator")));
        assert!(built.test(Path::new("api/src/lib.rs")).is_err());
    }

    #[test]
    fn a_missing_binary_is_named() {
        let error = Binaries::parse(r#"{"reason":"build-finished"}"#, Path::new("/w")).unwrap_err();
        assert_eq!(error.to_string(), "cargo built no binary `sluice`");
    }
}
