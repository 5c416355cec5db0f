//! Reads and writes trees of files.

use anyhow::Context;
use std::fs;
use std::path::Path;

pub(super) fn write(path: &Path, content: &[u8]) -> anyhow::Result<()> {
    fs::create_dir_all(path.parent().expect("a file is in a directory"))
        .and_then(|()| fs::write(path, content))
        .with_context(|| path.display().to_string())
}

/// The files at any depth below `directory`, as sorted paths from there.
pub(super) fn files(directory: &Path) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).with_context(|| directory.display().to_string())? {
        let entry = entry?;
        let name = entry.file_name().display().to_string();
        match entry.file_type()?.is_dir() {
            true => found.extend(files(&entry.path())?.iter().map(|it| format!("{name}/{it}"))),
            false => found.push(name),
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
pub(super) fn temporary(files: &[(&str, &str)]) -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    for (path, text) in files {
        write(&directory.path().join(path), text.as_bytes()).unwrap();
    }
    directory
}
