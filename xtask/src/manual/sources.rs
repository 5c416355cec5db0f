//! The book's sources: the manual and all that it links to, so that the site needs no hosted
//! repository. They keep their paths, so a link means the same as on GitHub.

use super::directory::files;
use super::markdown;
use super::summary::{self, HOME, INDEX};
use anyhow::Context;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The content of each source, by its path.
pub(super) fn collect(root: &Path) -> anyhow::Result<BTreeMap<String, Vec<u8>>> {
    let mut sources = BTreeMap::new();
    let manual = files(&root.join("docs"))?.into_iter().filter(|path| path.ends_with(".md"));
    let mut queue: Vec<String> = manual.map(|path| format!("docs/{path}")).collect();
    queue.push(HOME.to_owned());
    while let Some(path) = queue.pop() {
        let name = source_name(&path);
        if sources.contains_key(&name) {
            continue;
        }
        let content = if path.ends_with(".md") {
            page(root, &path, &mut queue).map(String::into_bytes)
        } else if name == path {
            fs::read(root.join(&path)).map_err(Into::into)
        } else {
            listing(root, &path).map(String::into_bytes)
        };
        sources.insert(name, content.context(path)?);
    }
    let index = fs::read_to_string(root.join(INDEX)).context(INDEX)?;
    let pages = sources.keys().map(String::as_str).filter(|path| path.ends_with(".md"));
    let summary = summary::render(&index, &pages.collect::<Vec<_>>())?;
    sources.insert("SUMMARY.md".to_owned(), summary.into_bytes());
    Ok(sources)
}

/// Anything but a page or an image is wrapped in a page, because a browser would download it.
fn source_name(path: &str) -> String {
    match [".md", ".png", ".svg"].iter().any(|ending| path.ends_with(ending)) {
        true => path.to_owned(),
        false => format!("{}.md", path.trim_end_matches('/')),
    }
}

/// Reads a page, and adds the targets of its links to `linked`.
fn page(root: &Path, path: &str, linked: &mut Vec<String>) -> anyhow::Result<String> {
    let mut text = fs::read_to_string(root.join(path))?;
    for (line, link) in markdown::links(&text).into_iter().filter(|(_, it)| !it.contains(':')) {
        let target = markdown::resolve(path, &link)
            .filter(|target| root.join(target).exists())
            .with_context(|| format!("line {line} links to {link}, which does not exist"))?;
        if source_name(&target) != target {
            let file = link.split('#').next().unwrap_or_default();
            text = text.replace(&format!("]({link})"), &format!("]({})", source_name(file)));
        }
        linked.push(target);
    }
    Ok(text)
}

/// A page with a file's text, or with the names in a directory.
fn listing(root: &Path, path: &str) -> anyhow::Result<String> {
    let file = root.join(path);
    let text = if file.is_dir() { files(&file)?.join("\n") } else { fs::read_to_string(&file)? };
    let language = file.extension().and_then(|it| it.to_str()).unwrap_or("text");
    Ok(format!("# {path}\n\n`````{language}\n{}\n`````\n", text.trim_end()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manual::directory::temporary;

    #[test]
    fn linked_files_and_directories_become_pages() {
        let root = temporary(&[
            (HOME, "[a](x/a.yaml#L1) [x](x/) ![b](b.svg) [c](https://c.invalid)"),
            (INDEX, ""),
            ("x/a.yaml", "a: 1\n"),
            ("b.svg", "<svg/>"),
            ("unlinked.md", ""),
        ]);
        let sources = collect(root.path()).unwrap();
        let names: Vec<_> = sources.keys().collect();
        assert_eq!(names, [HOME, "SUMMARY.md", "b.svg", INDEX, "x.md", "x/a.yaml.md"]);
        assert_eq!(sources[HOME], b"[a](x/a.yaml.md) [x](x.md) ![b](b.svg) [c](https://c.invalid)");
        assert_eq!(sources["x/a.yaml.md"], b"# x/a.yaml\n\n`````yaml\na: 1\n`````\n");
    }

    #[test]
    fn a_missing_or_unlisted_page_is_named() {
        let error = |index| {
            let root = temporary(&[(HOME, ""), (INDEX, index), ("docs/a.md", "")]);
            format!("{:#}", collect(root.path()).unwrap_err())
        };
        assert_eq!(
            error("[b](b.md)"),
            "docs/README.md: line 1 links to b.md, which does not exist"
        );
        assert_eq!(error(""), "docs/a.md is not in the index; add it to docs/README.md");
    }
}
