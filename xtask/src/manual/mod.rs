//! The stage 'manual': builds the manual as a site, and checks its links.

mod directory;
#[cfg(test)]
mod link_tests;
mod markdown;
mod site;
mod sources;
mod summary;

use crate::command::{self, Output};
use crate::run::{self, Run};
use crate::workspace;
use anyhow::{Context, ensure};
use std::fs;
use std::process::Command;

/// Holds the `src` and the `build-dir` of book.toml.
const DIRECTORY: &str = "target/manual";

pub(crate) fn stage(_: &Run) -> anyhow::Result<()> {
    run::require("mdbook")?;
    let root = workspace::root();
    let directory = root.join(DIRECTORY);
    if directory.exists() {
        fs::remove_dir_all(&directory).context(DIRECTORY)?;
    }
    for (path, content) in sources::collect(root)? {
        directory::write(&directory.join("src").join(path), &content)?;
    }
    let output = command::run(Command::new("mdbook").arg("build").arg(root), Output::Captured)?;
    // mdBook only warns of text that it takes for an HTML tag, and then hides it.
    let output = output.check()?;
    ensure!(!output.contains("WARN"), "\n{output}");
    let broken = site::broken_links(&directory.join("book"))?;
    ensure!(broken.is_empty(), "these links lead nowhere:\n{}", broken.join("\n"));
    command::print(&format!("open {DIRECTORY}/book/index.html"));
    Ok(())
}
