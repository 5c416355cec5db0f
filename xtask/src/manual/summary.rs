//! The book's SUMMARY.md, made from the manual's index so that pages are listed only there.

use super::markdown::resolve;
use anyhow::ensure;

/// The site's first page.
pub(super) const HOME: &str = "README.md";
pub(super) const INDEX: &str = "docs/README.md";

/// Each row of the index's table becomes a part. `pages` outside the manual that it lacks come last.
pub(super) fn render(index: &str, pages: &[&str]) -> anyhow::Result<String> {
    let (rows, prose): (Vec<_>, Vec<_>) = index.lines().partition(|line| line.starts_with('|'));
    let mut parts = String::new();
    for row in rows.iter().filter(|row| row.contains("](")) {
        parts += &format!("\n# {}\n\n", row.split('|').nth(1).unwrap_or_default().trim());
        parts.extend(chapters(row).map(|(title, path)| format!("- [{title}]({path})\n")));
    }
    let lists = |text: &str, path: &str| text.contains(&format!("]({path})"));

    let mut summary = format!("[Sluice]({HOME})\n[All pages]({INDEX})\n");
    for (title, path) in prose.into_iter().flat_map(chapters) {
        if !lists(&parts, &path) && !lists(&summary, &path) {
            summary += &format!("[{title}]({path})\n");
        }
    }
    summary += &format!("{parts}- [Files of the repository]()\n");
    for page in pages {
        if !lists(&summary, page) {
            ensure!(!page.starts_with("docs/"), "{page} is not in the index; add it to {INDEX}");
            summary += &format!("  - [{}]({page})\n", page.trim_end_matches(".md"));
        }
    }
    Ok(summary)
}

/// The title and path of each page that a line of the index links to.
fn chapters(line: &str) -> impl Iterator<Item = (String, String)> {
    line.split('[').filter_map(|link| {
        let (text, rest) = link.split_once("](")?;
        let mut title = text.to_owned();
        // A file's name keeps its case.
        if let Some(initial) = title.get_mut(..1).filter(|_| !text.contains('.')) {
            initial.make_ascii_uppercase();
        }
        Some((title, resolve(INDEX, rest.split_once(')')?.0)?))
    })
}

#[test]
fn rows_become_parts_and_each_page_is_listed_once() {
    let index = "See [start](s.md) or [this](a.md).
| task | pages |
| Use | [an app](a.md), [b.yaml](../B.md) |";
    let expected = "[Sluice](README.md)
[All pages](docs/README.md)
[Start](docs/s.md)

# Use

- [An app](docs/a.md)
- [b.yaml](B.md)
- [Files of the repository]()
  - [c.yaml](c.yaml.md)
";
    assert_eq!(render(index, &["B.md", "c.yaml.md", "docs/a.md"]).unwrap(), expected);
}
