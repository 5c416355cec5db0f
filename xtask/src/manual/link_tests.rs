//! Checks the links within the repository. Links to other sites are not followed.

use super::markdown::{self, resolve};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// The contents of every file, by its path from the root. A binary file counts as empty.
struct Repository(BTreeMap<String, String>);

impl Repository {
    /// Reads the directories rather than Git's index, which a source archive lacks.
    fn read() -> Self {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let (mut files, mut directories) = (BTreeMap::new(), vec![String::new()]);
        while let Some(directory) = directories.pop() {
            for entry in fs::read_dir(root.join(&directory)).expect("a directory") {
                let entry = entry.expect("an entry");
                let path = format!("{directory}{}", entry.file_name().display());
                // This module's own examples are broken on purpose.
                if [".git", "target", "xtask/src/manual"].contains(&path.as_str()) {
                    continue;
                }
                if entry.file_type().expect("a file type").is_dir() {
                    directories.push(format!("{path}/"));
                } else {
                    files.insert(path, fs::read_to_string(entry.path()).unwrap_or_default());
                }
            }
        }
        Self(files)
    }

    fn pages(&self) -> impl Iterator<Item = (&String, &String)> {
        self.0.iter().filter(|(path, _)| path.ends_with(".md"))
    }

    /// Whether `link` in the file `from` leads to a file or directory, and to its anchor if any.
    fn resolves(&self, from: &str, link: &str) -> bool {
        let Some(path) = resolve(from, link) else { return false };
        match (self.0.get(&path), link.split_once('#')) {
            (Some(page), Some((_, anchor))) if path.ends_with(".md") => {
                markdown::anchors(page).contains(anchor)
            }
            (Some(_), _) => true,
            (None, _) => self.0.keys().any(|file| Path::new(file).starts_with(&path)),
        }
    }

    fn broken_links(&self) -> Vec<String> {
        let mut broken = Vec::new();
        for (path, page) in self.pages() {
            for (line, link) in markdown::links(page) {
                if !link.contains(':') && !self.resolves(path, &link) {
                    broken.push(format!("{path}:{line}: {link}"));
                }
            }
        }
        broken
    }

    /// Paths such as `docs/page.md#anchor`, in any file, that lead nowhere.
    fn broken_mentions(&self) -> Vec<String> {
        let mut broken = Vec::new();
        for (path, text) in &self.0 {
            for (number, line) in (1..).zip(text.lines()).filter(|(_, it)| it.contains("docs/")) {
                for word in line.split(|c: char| !c.is_alphanumeric() && !"/.-_#".contains(c)) {
                    let word = word.trim_start_matches(['.', '/']).trim_end_matches('.');
                    let is_page = word.starts_with("docs/") && word.contains(".md");
                    if is_page && !self.resolves("", word) {
                        broken.push(format!("{path}:{number}: {word}"));
                    }
                }
            }
        }
        broken
    }

    /// The manual's pages to which no chain of links within it leads from its index.
    fn unreachable_pages(&self) -> Vec<String> {
        let manual = self.pages().map(|(path, _)| path).filter(|path| path.starts_with("docs/"));
        let mut unseen: BTreeSet<String> = manual.cloned().collect();
        let mut queue = vec!["docs/README.md".to_owned()];
        while let Some(path) = queue.pop() {
            if unseen.remove(&path) {
                let links = markdown::links(&self.0[&path]);
                queue.extend(links.iter().filter_map(|(_, link)| resolve(&path, link)));
            }
        }
        unseen.into_iter().collect()
    }
}

#[track_caller]
fn assert_none(findings: &[String]) {
    assert!(findings.is_empty(), "\n{}", findings.join("\n"));
}

#[test]
fn every_relative_link_resolves() {
    assert_none(&Repository::read().broken_links());
}

#[test]
fn every_page_that_a_file_names_exists() {
    assert_none(&Repository::read().broken_mentions());
}

#[test]
fn every_page_is_reachable_from_the_index() {
    assert_none(&Repository::read().unreachable_pages());
}

#[test]
fn each_kind_of_mistake_is_reported() {
    let files = [
        ("docs/README.md", "# Top\n[a](a/a.md#a) [top](#top) [src](../src) [x](https://a.invalid)"),
        ("docs/a/a.md", "# A\n[b](../b.md)\n[x](b.md)\n[x](../b.md#a)\n[x](../../../src)"),
        ("docs/b.md", ""),
        ("docs/orphan.md", "[self](orphan.md)"),
        ("src/lib.rs", "// docs/b.md, https://a.invalid/docs/c.md\n// See ../docs/c.md."),
    ];
    let repository = Repository(files.map(|(path, text)| (path.into(), text.into())).into());
    assert_eq!(
        repository.broken_links(),
        ["docs/a/a.md:3: b.md", "docs/a/a.md:4: ../b.md#a", "docs/a/a.md:5: ../../../src"]
    );
    assert_eq!(repository.broken_mentions(), ["src/lib.rs:2: docs/c.md"]);
    assert_eq!(repository.unreachable_pages(), ["docs/orphan.md"]);
}
