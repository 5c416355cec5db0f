//! Checks the built site, whose paths and anchors are mdBook's rather than GitHub's.

use super::directory::files;
use super::markdown;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The links and images that lead to no file, or to no anchor in it.
pub(super) fn broken_links(site: &Path) -> anyhow::Result<Vec<String>> {
    let mut pages = BTreeMap::new();
    for path in files(site)?.into_iter().filter(|path| path.ends_with(".html")) {
        let html = fs::read_to_string(site.join(&path))?;
        pages.insert(path, html);
    }
    let resolves = |from: &str, link: &str| {
        let Some(target) = markdown::resolve(from, link) else { return false };
        match (pages.get(&target), link.split_once('#')) {
            (Some(html), Some((_, anchor))) => html.contains(&format!(" id=\"{anchor}\"")),
            _ => site.join(target).is_file(),
        }
    };
    let mut broken = Vec::new();
    for (path, html) in &pages {
        let dead = links(html).filter(|link| !link.contains(':') && !resolves(path, link));
        broken.extend(dead.map(|link| format!("{path}: {link}")));
    }
    Ok(broken)
}

fn links(html: &str) -> impl Iterator<Item = &str> {
    let tags = html.split('<').filter_map(|rest| Some(rest.split_once('>')?.0));
    tags.filter(|tag| tag.starts_with("a ") || tag.starts_with("img ")).filter_map(|tag| {
        let (_, rest) = tag.split_once(" href=\"").or_else(|| tag.split_once(" src=\""))?;
        rest.split('"').next()
    })
}

#[test]
fn missing_files_and_anchors_are_reported() {
    let page = r#"<a href="../b.html#b"><a href="../b.html#c"><img alt="" src="c.svg">
        <a href="https://a.invalid"><code> href="quoted"</code>"#;
    let site = super::directory::temporary(&[("a/a.html", page), ("b.html", r#"<h1 id="b">"#)]);
    assert_eq!(broken_links(site.path()).unwrap(), ["a/a.html: ../b.html#c", "a/a.html: c.svg"]);
}
