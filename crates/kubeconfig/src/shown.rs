//! Paths in errors. People paste a key, a token or a whole kubeconfig where a file's name belongs, so
//! a path is shown only if it can't be one of those.

use std::path::{Path, PathBuf};

/// Longer than usual paths, and shorter than a kubeconfig or key in base64.
const LONGEST: usize = 200;

fn is_plain(path: &Path) -> bool {
    let is_usual = |it: char| it.is_alphanumeric() || " /\\._-~@$".contains(it);
    path.to_str().is_some_and(|text| text.len() <= LONGEST && text.chars().all(is_usual))
}

/// A file that a kubeconfig names. If its name might be a secret, only the directories that exist.
pub(crate) fn named_file(path: &str) -> String {
    let path = Path::new(path);
    let ending = path.extension().or(path.file_name()).and_then(|it| it.to_str());
    let is_a_name = ending.is_some_and(|it| {
        ["crt", "cer", "cert", "key", "pem", "token", "jwt", "txt"].contains(&it)
    });
    if path.exists() || (is_plain(path) && is_a_name) {
        return path.display().to_string();
    }
    let directory = path.ancestors().find(|it| it.is_dir());
    directory.unwrap_or(Path::new("")).join("…").display().to_string()
}

/// The files of `KUBECONFIG`. Pasted content is split at its colons, so one odd part hides all that
/// don't exist.
pub(crate) fn listed_files(paths: &[PathBuf]) -> Option<String> {
    let are_paths = paths.iter().all(|it| it.exists() || is_plain(it));
    let shown = paths.iter().filter(|it| are_paths || it.exists());
    let shown: Vec<_> = shown.map(|it| it.display().to_string()).collect();
    (!shown.is_empty()).then(|| shown.join(", "))
}
