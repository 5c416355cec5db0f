//! Reads the files of `-f` as kubectl does: files, folders and standard input, in UTF-8 or UTF-16.

use std::collections::BTreeSet;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use manifests::ManifestSet;
use manifests::lint::{LintReport, LocatedFinding};
use objects::traffic::script::{Call, Output};

use crate::exit::Failure;
use crate::show;
use crate::show::paint::Paint;

/// The files that count in a folder.
const EXTENSIONS: [&str; 3] = ["yaml", "yml", "json"];

/// Reads and parses the files. A file that is named twice is read once.
pub(crate) fn read_all(paths: &[PathBuf], recursive: bool) -> Result<ManifestSet, Failure> {
    let mut files = Vec::new();
    for path in paths {
        let found = if path.is_dir() { folder(path, recursive)? } else { vec![path.clone()] };
        if found.is_empty() {
            let hint = if recursive { "" } else { "; -R also reads its subfolders" };
            return Err(Failure::NotFound(format!(
                "{} has no .yaml, .yml or .json file{hint}",
                path.display()
            )));
        }
        files.extend(found);
    }
    let mut seen = BTreeSet::new();
    files.retain(|path| seen.insert(path.canonicalize().unwrap_or_else(|_| path.clone())));
    let texts = files.iter().map(|path| Ok((name(path), read(path)?)));
    texts.collect::<Result<_, _>>().map(ManifestSet::parse)
}

/// Checks the files, and tries their routing scripts.
pub(crate) fn lint(set: &ManifestSet) -> LintReport {
    manifests::lint::lint(set, run_script)
}

pub(crate) fn run_script(call: &Call) -> Output {
    script::run(&call.source, &call.input).map_err(|it| it.to_string())
}

/// Fails with the first errors of the files, if they have any. Otherwise returns their warnings.
pub(crate) fn require_valid(set: &ManifestSet) -> Result<Vec<String>, Failure> {
    without_errors(&lint(set).remarks)
}

/// Fails if a file of Kubernetes objects cannot be parsed.
pub(crate) fn require_parsed(set: &ManifestSet) -> Result<(), Failure> {
    without_errors(&Vec::from_iter(set.files().iter().filter_map(LocatedFinding::malformed)))
        .map(drop)
}

fn without_errors(findings: &[LocatedFinding]) -> Result<Vec<String>, Failure> {
    let line = |it| show::lint::line(it, Paint::default());
    let errors = Vec::from_iter(findings.iter().filter(|it| it.is_error()).take(5).map(line));
    if errors.is_empty() {
        return Ok(findings.iter().map(line).collect());
    }
    Err(Failure::Failed(format!(
        "invalid manifest; see `sluice lint` for all findings\n{}",
        errors.join("\n")
    )))
}

fn folder(path: &Path, recursive: bool) -> Result<Vec<PathBuf>, Failure> {
    let entries = std::fs::read_dir(path).and_then(Iterator::collect::<io::Result<Vec<_>>>);
    let mut files = Vec::new();
    for entry in entries.map_err(|error| unreadable(path, &error))? {
        let path = entry.path();
        if path.is_dir() {
            // A link could form a cycle.
            if recursive && !path.is_symlink() {
                files.extend(folder(&path, true)?);
            }
        } else if path.extension().is_some_and(|end| EXTENSIONS.iter().any(|it| end == *it)) {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

/// The text of a file, or of standard input for `-`.
pub(crate) fn read(path: &Path) -> Result<String, Failure> {
    let bytes = if path.as_os_str() == "-" {
        let mut bytes = Vec::new();
        io::stdin().read_to_end(&mut bytes).map(|_| bytes)
    } else {
        std::fs::read(path)
    };
    outbound::text::decode(&bytes.map_err(|error| unreadable(path, &error))?).map_err(|why| {
        Failure::Failed(format!("cannot read {}: {why}; save it as UTF-8", name(path)))
    })
}

/// A file's name in messages.
pub(crate) fn name(path: &Path) -> String {
    if path.as_os_str() == "-" { "<stdin>".to_owned() } else { path.display().to_string() }
}

fn unreadable(path: &Path, error: &io::Error) -> Failure {
    let name = name(path);
    let hint = if name.contains("://") { "; download a URL first, or pipe it to -f -" } else { "" };
    let message = format!("cannot read {name}: {error}{hint}");
    if error.kind() == io::ErrorKind::NotFound {
        Failure::NotFound(message)
    } else {
        Failure::Failed(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_yields_each_manifest_once() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        std::fs::create_dir_all(path("sub/empty")).unwrap();
        std::os::unix::fs::symlink(root.path(), path("sub/cycle")).unwrap();
        for name in ["b.yml", "a.json", "README.md", "sub/c.yaml"] {
            std::fs::write(path(name), name).unwrap();
        }
        let texts = |recursive| -> Vec<String> {
            let files = read_all(&[path(""), path("b.yml")], recursive).unwrap();
            files.files().iter().map(|it| it.text.clone()).collect()
        };
        assert_eq!(texts(false), ["a.json", "b.yml"]);
        assert_eq!(texts(true), ["a.json", "b.yml", "sub/c.yaml"]);
        assert!(read_all(&[path("sub/empty")], false).is_err());
    }
}
