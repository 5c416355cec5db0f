//! The files that are made from code and checked in. A test compares them, and writes them when
//! `cargo xtask generate` runs it. Only a test of the binary can see its command line.

mod argument;
mod commands;
mod events;
mod flags;
mod permissions;
mod reasons;
mod states;

use std::fs;
use std::path::{Path, PathBuf};

use clap::CommandFactory;
use engine::Named;

use crate::command::CommandLine;

/// Each file's path in the repository, and its contents.
fn files() -> Vec<(String, String)> {
    let mut sluice = CommandLine::command();
    sluice.build();
    let pages = [
        ("commands", commands::page(&sluice)),
        ("flags", flags::page(&sluice)),
        ("permissions", permissions::page()),
        ("reasons", reasons::page()),
        ("events", events::page()),
        ("states", states::page()),
    ];
    let mut files = [resources::generated_files(), operator::manifests::generated_files()].concat();
    files.extend(pages.map(|(name, blocks)| {
        let notice = "<!-- Made by `cargo xtask generate`; do not edit. -->";
        (format!("docs/reference/{name}.md"), format!("{notice}\n\n{}\n", blocks.join("\n\n")))
    }));
    // Helm packages only what is in the chart's directory.
    let license = include_str!("../../../../LICENSE");
    files.push(("deploy/chart/sluice/LICENSE".to_owned(), license.to_owned()));
    files
}

/// Words as a list of code spans.
fn code_list(words: impl Iterator<Item = impl AsRef<str>>) -> String {
    words.map(|word| format!("`{}`", word.as_ref())).collect::<Vec<_>>().join(", ")
}

/// A table of names with their doc comments.
fn meanings(heading: &str, all: &[impl Named]) -> String {
    let mut rows = vec![format!("| {heading} | meaning |\n| --- | --- |")];
    for it in all {
        assert!(!it.meaning().is_empty(), "{} needs a doc comment for the manual", it.name());
        rows.push(format!("| `{}` | {} |", it.name(), it.meaning()));
    }
    rows.join("\n")
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

#[test]
fn the_generated_files_are_current() {
    for (path, contents) in files() {
        let file = root().join(&path);
        if fs::read_to_string(&file).is_ok_and(|found| found == contents) {
            continue;
        }
        let write = std::env::var_os("SLUICE_GENERATE").is_some();
        assert!(write, "{path} is stale: run `cargo xtask generate`");
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, contents).unwrap();
        println!("wrote {path}");
    }
}
