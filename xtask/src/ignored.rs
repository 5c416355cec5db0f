//! Tests of the second tier. Each has `#[ignore = "reason"]`, and its reason decides which stage runs it.

use crate::binaries::TestBinary;
use anyhow::{Context, bail, ensure};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// It would start the scenarios on a real cluster, which have their own stage.
pub(crate) const REAL_CLUSTER: &str = "SLUICE_SCENARIOS_KUBECONFIG";

const REASONS: &str = r#""slow", "very slow", "writes …", or "needs …" with programs, $VARIABLES, "a node", "a network namespace" or "a control plane""#;

/// What runs an ignored test.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Group {
    Slow,
    VerySlow,
    Programs,
    Faults,
    Packaging,
    Traffic,
    Node,
    Real,
    Differential,
    /// It writes fixtures, so only a developer runs it.
    Manual,
}

/// A test that a plain `cargo test` leaves out.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ignored {
    /// The root source file of its binary.
    pub(crate) source: PathBuf,
    pub(crate) name: String,
    pub(crate) reason: String,
    pub(crate) group: Group,
}

impl Ignored {
    /// Asks a binary for its ignored tests.
    pub(crate) fn list(binary: &TestBinary) -> anyhow::Result<Vec<Self>> {
        let ask = |arguments: &[&str]| {
            let output = binary.command().env_remove(REAL_CLUSTER).args(arguments).output();
            let output = output.with_context(|| binary.source.display().to_string())?;
            ensure!(output.status.success(), "{} cannot list its tests", binary.source.display());
            Ok(String::from_utf8_lossy(&output.stdout).into_owned())
        };
        let listed = ask(&["--list", "--ignored"])?;
        let names: Vec<&str> = listed.lines().filter_map(|it| it.strip_suffix(": test")).collect();
        if names.is_empty() {
            return Ok(Vec::new());
        }
        // libtest only gives the reasons when it is asked to run the tests.
        let tests = Self::parse(&binary.source, &ask(&[&["--exact"], &names[..]].concat())?)?;
        ensure!(tests.len() == names.len(), "{} gives too few reasons", binary.source.display());
        Ok(tests)
    }

    fn parse(source: &Path, output: &str) -> anyhow::Result<Vec<Self>> {
        let lines = output.lines().filter_map(|it| it.strip_prefix("test ")?.split_once(" ... "));
        let read = |(name, result): (&str, &str)| {
            let reason = result.strip_prefix("ignored, ").unwrap_or_default();
            let group = group(source, reason).with_context(|| {
                format!("no stage would run {name} of {}: {result}", source.display())
            })?;
            Ok(Self { source: source.into(), name: name.into(), reason: reason.into(), group })
        };
        lines.map(read).collect()
    }

    /// The programs and `$VARIABLES` that it needs.
    pub(crate) fn programs(&self) -> impl Iterator<Item = &str> {
        needs(&self.reason).filter(|need| !need.contains(' '))
    }
}

fn needs(reason: &str) -> impl Iterator<Item = &str> {
    let list = reason.strip_prefix("needs ").into_iter();
    list.flat_map(|list| list.split(", ")).flat_map(|part| part.split(" and "))
}

fn group(source: &Path, reason: &str) -> anyhow::Result<Group> {
    let cluster = needs(reason).find(|need| need.contains(' '));
    let is_in = |path| source.starts_with(path);
    Ok(match (reason.split_once(' ').map_or(reason, |it| it.0), cluster) {
        _ if reason == "slow" => Group::Slow,
        _ if reason == "very slow" => Group::VerySlow,
        ("writes", _) => Group::Manual,
        ("needs", None | Some("a control plane")) if is_in("tests/differential") => {
            Group::Differential
        }
        ("needs", None) => Group::Programs,
        ("needs", Some("a network namespace")) => Group::Traffic,
        ("needs", Some("a node")) => Group::Node,
        ("needs", Some("a control plane")) => match () {
            () if is_in("crates/cli/tests/packaging") => Group::Packaging,
            () if is_in("tests/scenarios/tests/faults") => Group::Faults,
            () if is_in("tests/scenarios/tests/real.rs") => Group::Real,
            () => bail!("no stage gives this binary a control plane"),
        },
        _ => bail!("the reason must be {REASONS}"),
    })
}

/// One line for each reason, with the number of tests.
pub(crate) fn summary(tests: &[&Ignored]) -> Vec<String> {
    let mut counts = BTreeMap::<&str, usize>::new();
    for test in tests {
        *counts.entry(&test.reason).or_default() += 1;
    }
    counts.iter().map(|(reason, count)| format!("{count:>5} skipped: {reason}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn one(source: &str, result: &str) -> anyhow::Result<Ignored> {
        let output = format!("running 1 test\ntest a::b ... {result}\n\ntest result: ok.");
        Ok(Ignored::parse(Path::new(source), &output)?.remove(0))
    }

    #[test]
    fn the_reason_and_the_binary_pick_the_stage() {
        let (packaging, live) =
            ("crates/cli/tests/packaging/main.rs", "tests/differential/tests/differential/main.rs");
        for (source, reason, group, programs) in [
            (live, "slow", Group::Slow, ""),
            (packaging, "very slow", Group::VerySlow, ""),
            (live, "writes fixtures", Group::Manual, ""),
            (live, "needs kubectl", Group::Differential, "kubectl"),
            (packaging, "needs curl, jq and $AXE", Group::Programs, "curl jq $AXE"),
            (packaging, "needs traefik and a network namespace", Group::Traffic, "traefik"),
            (packaging, "needs helm and a node", Group::Node, "helm"),
            (packaging, "needs helm and a control plane", Group::Packaging, "helm"),
            ("tests/scenarios/tests/faults/main.rs", "needs a control plane", Group::Faults, ""),
            ("tests/scenarios/tests/real.rs", "needs a control plane", Group::Real, ""),
        ] {
            let test = one(source, &format!("ignored, {reason}")).unwrap();
            let found = test.programs().collect::<Vec<_>>().join(" ");
            assert_eq!((test.name.as_str(), test.group, found.as_str()), ("a::b", group, programs));
        }
    }

    #[test]
    fn a_test_that_no_stage_would_run_is_an_error() {
        for result in
            ["ignored", "ignored, flaky", "ignored, needs a control plane", "ignored, needs a GPU"]
        {
            let error = one("crates/resources/src/lib.rs", result).unwrap_err().to_string();
            assert_eq!(
                error,
                format!("no stage would run a::b of crates/resources/src/lib.rs: {result}")
            );
        }
    }

    #[test]
    fn skipped_tests_are_counted_by_reason() {
        let tests =
            ["slow", "needs helm", "slow"].map(|it| one("a", &format!("ignored, {it}")).unwrap());
        assert_eq!(
            summary(&tests.each_ref()),
            ["    1 skipped: needs helm", "    2 skipped: slow"]
        );
    }
}
