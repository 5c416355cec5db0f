//! The files and modules that pages and doc comments name must exist.

use super::tokens::is_in_word;
use crate::workspace::{self, Member};
use std::collections::BTreeMap;
use std::path::Path;

/// A code span that starts like this is a path in the repository.
const FOLDERS: [&str; 6] = ["crates/", "tests/", "xtask/", "docs/", "deploy/", "examples/"];

/// Every mention that leads nowhere.
pub(super) fn stale(members: &BTreeMap<String, Member>) -> anyhow::Result<Vec<String>> {
    let mut wrong = Vec::new();
    for file in workspace::files("", &["md", "rs"])? {
        let text = workspace::read(&file)?;
        let is_prose = |line: &str| {
            file.ends_with(".md") || matches!(line.trim_start().get(..3), Some("//!" | "///"))
        };
        for (line, number) in text.lines().zip(1..).filter(|(line, _)| is_prose(line)) {
            let spans = line.split('`').skip(1).step_by(2);
            for span in spans.filter(|span| is_stale(span, &file, members)) {
                wrong.push(format!("{file}:{number}: {span} does not exist; name its new place"));
            }
        }
    }
    Ok(wrong)
}

/// A name may also be relative to a folder above `file`.
fn is_stale(span: &str, file: &str, members: &BTreeMap<String, Member>) -> bool {
    let root = workspace::root();
    let mut above = Path::new(file).ancestors().skip(1).map(|folder| root.join(folder));
    if span.contains(|letter| !is_in_word(letter) && !"/.-:".contains(letter)) {
        return false;
    }
    if FOLDERS.iter().any(|folder| span.starts_with(folder)) {
        return !above.any(|folder| folder.join(span).exists());
    }
    let Some((name, inside)) = span.split_once("::") else { return false };
    members.get(name).is_some_and(|member| {
        !has(&root.join(&member.folder).join("src"), inside)
            && !above.any(|folder| has(&folder.join(name), inside))
    })
}

/// Follows `path` through the files below `module`. The first name without a file must stand in the
/// code of the last module, which then defines or re-exports it.
fn has(module: &Path, path: &str) -> bool {
    let (name, rest) = path.split_once("::").unwrap_or((path, ""));
    let child = module.join(name);
    if source(&child).is_some() {
        return rest.is_empty() || has(&child, rest);
    }
    let text = source(module).unwrap_or_default();
    super::tokens::of(&text).iter().any(|token| token.text == name)
}

fn source(module: &Path) -> Option<String> {
    let files = [module.with_extension("rs"), module.join("mod.rs"), module.join("lib.rs")];
    files.iter().find_map(|file| std::fs::read_to_string(file).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_own_paths_and_modules_are_looked_up() {
        let xtask = Member { folder: "xtask".to_owned(), ..Member::default() };
        let members = BTreeMap::from([("xtask".to_owned(), xtask)]);
        for (span, expect) in [
            ("xtask/src/floors/", false),
            ("xtask/src/cellar.rs", true),
            ("xtask/src/*.rs", false),
            ("apps/v1", false),
            ("xtask::floors::table::Floor", false),
            ("xtask::floors::cellar", true),
            ("std::cellar", false),
        ] {
            assert_eq!(is_stale(span, "README.md", &members), expect, "{span}");
        }
    }
}
