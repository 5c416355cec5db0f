//! State that the stages of a test run share: options, binaries, test counts and log directories.

use crate::binaries::{Binaries, TestBinary};
use crate::command::{self, Output};
use crate::ignored::{Group, Ignored};
use crate::skip::{Skipped, missing};
use crate::tally::Tally;
use crate::{controlplane, go};
use anyhow::{Context, anyhow, bail, ensure};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

/// Skips the stage unless a program is installed or, for `$NAME`, a variable is set. In CI that is an error.
pub(crate) fn require(program: &str) -> anyhow::Result<()> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut folders = std::env::split_paths(&path).chain([controlplane::folder()]);
    match program.strip_prefix('$') {
        Some(name) if std::env::var_os(name).is_some() => Ok(()),
        Some(name) => Err(missing(format!("{name} is not set"))),
        None if folders.any(|folder| folder.join(program).is_file()) => Ok(()),
        None => Err(missing(format!("{program} is not on PATH"))),
    }
}

/// Some ignored tests of one binary.
pub(crate) struct Selection<'a> {
    pub(crate) binary: &'a TestBinary,
    tests: Vec<&'a Ignored>,
}

/// One run of `cargo xtask test`.
#[derive(Default)]
pub(crate) struct Run {
    /// Whether 'faults' injects every fault.
    pub(crate) all_faults: bool,
    /// Whether the very slow tests run too.
    pub(crate) all: bool,
    /// Whether 'differential' runs even if nothing has changed.
    pub(crate) force_differential: bool,
    /// The same for 'facts'.
    pub(crate) force_facts: bool,
    /// Whether 'real' runs every scenario, rather than one of each theme.
    pub(crate) all_scenarios: bool,
    /// Digest of the test clusters' sources, taken before anything is built from them.
    pub(crate) digest: String,
    tally: Mutex<Tally>,
    binaries: OnceLock<anyhow::Result<Binaries>>,
    ignored: OnceLock<anyhow::Result<Vec<Ignored>>>,
    /// The binaries and names of the ignored tests that have run.
    ran: Mutex<BTreeSet<(PathBuf, String)>>,
    control_plane: OnceLock<anyhow::Result<PathBuf>>,
}

impl Run {
    /// The tests counted so far.
    pub(crate) fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs Rust tests, counts them and returns their output.
    pub(crate) fn test(&self, tests: &mut Command, output: Output) -> anyhow::Result<String> {
        tests.envs(self.all.then_some(("SLUICE_TEST_ALL", "1")));
        let outcome = command::run(tests, output)?;
        *self.tally() += Tally::of_rust(&outcome.output);
        if !outcome.success && output == Output::Shown {
            bail!("its output is above");
        }
        outcome.check()
    }

    /// The ignored tests of a group that have their programs. The stage is skipped if there are none.
    pub(crate) fn select(&self, group: Group) -> anyhow::Result<Vec<Selection<'_>>> {
        let (mut runnable, mut skipped) = (Vec::new(), None);
        for test in self.ignored()?.iter().filter(|test| test.group == group) {
            match test.programs().try_for_each(require) {
                Ok(()) => runnable.push(test),
                Err(why) if why.is::<Skipped>() => skipped = Some(why),
                Err(error) => return Err(error.context(format!("{} cannot run", test.name))),
            }
        }
        if runnable.is_empty() {
            return Err(skipped.unwrap_or_else(|| anyhow!("it has no tests")));
        }
        let select = |tests: &[&Ignored]| self.binaries()?.test(&tests[0].source);
        let by_binary = runnable.chunk_by(|one, other| one.source == other.source);
        by_binary
            .map(|tests| Ok(Selection { binary: select(tests)?, tests: tests.to_vec() }))
            .collect()
    }

    /// Like [`Self::test`], for exactly the selected tests. `command` runs their binary.
    pub(crate) fn test_ignored(
        &self,
        selection: &Selection<'_>,
        command: &mut Command,
        output: Output,
    ) -> anyhow::Result<String> {
        command.args(["--ignored", "--exact"]).args(selection.tests.iter().map(|test| &test.name));
        self.record(selection);
        let output = self.test(command, output)?;
        let (passed, all) = (Tally::of_rust(&output).passed, selection.tests.len());
        ensure!(passed == all as u64, "only {passed} of {all} tests ran:\n{output}");
        Ok(output)
    }

    /// Notes that these tests are not skipped.
    pub(crate) fn record(&self, selection: &Selection<'_>) {
        let keys = selection.tests.iter().map(|test| (test.source.clone(), test.name.clone()));
        self.ran.lock().unwrap_or_else(PoisonError::into_inner).extend(keys);
    }

    /// The ignored tests that no stage has run; none if nothing was built.
    pub(crate) fn not_run(&self) -> Vec<&Ignored> {
        let ran = self.ran.lock().unwrap_or_else(PoisonError::into_inner);
        let all = self.ignored.get().into_iter().flatten().flatten();
        all.filter(|test| !ran.contains(&(test.source.clone(), test.name.clone()))).collect()
    }

    /// Every ignored test, by binary.
    pub(crate) fn ignored(&self) -> anyhow::Result<&[Ignored]> {
        let list = || {
            let lists = self.binaries()?.tests.iter().map(Ignored::list);
            Ok(lists.collect::<anyhow::Result<Vec<_>>>()?.into_iter().flatten().collect())
        };
        Ok(shared(self.ignored.get_or_init(list))?)
    }

    /// The Rust binaries, built on first use.
    pub(crate) fn binaries(&self) -> anyhow::Result<&Binaries> {
        shared(self.binaries.get_or_init(Binaries::build))
    }

    /// The control plane binary, built on first use.
    pub(crate) fn control_plane(&self) -> anyhow::Result<&Path> {
        Ok(shared(self.control_plane.get_or_init(controlplane::build))?)
    }

    /// Skips the stage unless Go and its modules are available.
    pub(crate) fn require_go(&self) -> anyhow::Result<()> {
        if !go::is_installed()? {
            return Err(missing(controlplane::WITHOUT_GO.to_owned()));
        }
        self.control_plane().map(drop)
    }
}

/// Hands the result of a build to one of the stages that wait for it.
fn shared<T>(result: &anyhow::Result<T>) -> anyhow::Result<&T> {
    result.as_ref().map_err(|error| match error.downcast_ref::<Skipped>() {
        Some(skipped) => skipped.clone().into(),
        None => anyhow!("{error:#}"),
    })
}

/// The directory with the logs of this run's control planes.
pub(crate) fn logs() -> PathBuf {
    std::env::temp_dir().join(format!("sluice-test-{}", std::process::id()))
}

/// Calls `work` with a new directory for logs and state, which is kept only if `work` fails.
pub(crate) fn with_directory<T>(
    name: &str,
    work: impl FnOnce(&Path) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let path = logs().join(name);
    let mut builder = std::fs::DirBuilder::new();
    // It will hold private keys.
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(&path).with_context(|| path.display().to_string())?;
    command::print(&format!("logs and state are in {}", path.display()));
    let result = work(&path)?;
    let _ = std::fs::remove_dir_all(path);
    Ok(result)
}
