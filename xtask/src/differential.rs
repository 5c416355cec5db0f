//! The stage 'differential': the embedded cluster beside a real one.
//!
//! It runs no code of the product, so it is skipped until a test cluster changes. A passing run records a digest
//! of their sources in a file that is committed, which lets a fresh clone skip it too.

use crate::command::{self, Output};
use crate::ignored::Group;
use crate::run::Run;
use crate::skip::Skipped;
use crate::suite::on_control_plane;
use crate::workspace;
use anyhow::{Context, bail};
use std::io;
use std::path::{Path, PathBuf};

const SOURCES: [&str; 5] = [
    "crates/simcluster",
    "tests/controlplane",
    "tests/differential",
    "tests/kruise",
    "tests/support",
];
const RECORD: &str = "xtask/differential.digest";

/// Prefixes of variables that narrow the stage or give it another cluster. Such a run is not recorded.
const OVERRIDES: [&str; 3] = ["SLUICE_DIFFERENTIAL_", "SLUICE_KUBECTL", "KUBEBUILDER_ASSETS"];

/// Whether the test clusters are as they were when the stage last passed.
fn is_unchanged(run: &Run) -> bool {
    let record = std::fs::read_to_string(workspace::root().join(RECORD));
    record.is_ok_and(|text| text.trim() == run.digest)
}

/// Skips a stage that runs no code of the product, until a test cluster changes.
pub(crate) fn require_change(run: &Run, forced: bool) -> anyhow::Result<()> {
    if is_unchanged(run) && !forced {
        bail!(Skipped("the test clusters are unchanged; --all runs it".to_owned()));
    }
    Ok(())
}

/// Runs the stage, if it is due.
pub(crate) fn stage(run: &Run) -> anyhow::Result<()> {
    require_change(run, run.force_differential)?;
    run.control_plane()?;
    for tests in &run.select(Group::Differential)? {
        on_control_plane(run, "differential", tests.binary.command(), |command, _| {
            run.test_ignored(tests, command.arg("--nocapture"), Output::Captured).map(drop)
        })?;
    }
    let overridden = std::env::vars_os()
        .any(|(name, _)| OVERRIDES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)));
    if !is_unchanged(run) && !overridden {
        let record = workspace::root().join(RECORD);
        std::fs::write(record, format!("{}\n", run.digest)).context(RECORD)?;
        command::print(&format!("{RECORD} is updated: commit it"));
    }
    Ok(())
}

/// A digest of the names and contents of the test clusters' sources.
pub(crate) fn digest(root: &Path) -> io::Result<String> {
    let mut files = Vec::new();
    for folder in SOURCES {
        collect(root, Path::new(folder), &mut files)?;
    }
    files.sort();
    // FNV-1a: the standard library's hasher may change with the toolchain.
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    for file in files {
        let content = std::fs::read(root.join(&file))?;
        for byte in format!("{} {}\n", file.display(), content.len()).bytes().chain(content) {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }
    Ok(format!("{hash:016x}"))
}

/// Collects paths relative to `root`, without documentation and hidden files.
fn collect(root: &Path, folder: &Path, files: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in root.join(folder).read_dir()? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with('.') || name.ends_with(".md") {
            continue;
        }
        if entry.file_type()?.is_dir() {
            collect(root, &folder.join(name), files)?;
        } else {
            files.push(folder.join(name));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_digest_changes_with_the_test_clusters_and_nothing_else() {
        let with = |file: &str, content: &str| {
            let root = tempfile::tempdir().unwrap();
            for folder in SOURCES.iter().chain(&["tests/kruise/src", "crates/engine"]) {
                std::fs::create_dir_all(root.path().join(folder)).unwrap();
            }
            std::fs::write(root.path().join(file), content).unwrap();
            digest(root.path()).unwrap()
        };
        let base = with("tests/kruise/src/a.rs", "1");
        assert_eq!(base, with("tests/kruise/src/a.rs", "1"), "in another clone");
        assert_ne!(base, with("tests/kruise/src/a.rs", "2"));
        assert_ne!(base, with("tests/kruise/src/b.rs", "1"));
        assert_eq!(with("crates/engine/a.rs", "1"), with("tests/controlplane/README.md", "2"));
    }
}
