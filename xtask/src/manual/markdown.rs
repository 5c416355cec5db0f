//! Finds the links and anchors of a Markdown page.

#[cfg(test)]
use std::collections::BTreeSet;

/// The lines outside fenced code blocks, numbered from 1.
fn prose(page: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut open_fence = 0;
    (1..).zip(page.lines()).filter(move |(_, line)| {
        let fence = line.trim_start().chars().take_while(|c| *c == '`').count();
        let outside = open_fence == 0 && fence < 3;
        if fence >= open_fence.max(3) {
            open_fence = if open_fence == 0 { fence } else { 0 };
        }
        outside
    })
}

/// The target of each link and image, with its line.
pub(super) fn links(page: &str) -> Vec<(usize, String)> {
    let mut links = Vec::new();
    for (number, line) in prose(page) {
        let text: String = line.split('`').step_by(2).collect();
        let inline = ["](", " src=\"", " href=\""].map(|start| text.split(start).skip(1));
        let definition = text.strip_prefix('[').and_then(|rest| rest.split_once(']'));
        let definition = definition.and_then(|(_, rest)| rest.strip_prefix(": "));
        for rest in inline.into_iter().flatten().chain(definition) {
            let target = rest.split([')', ' ', '"']).next().unwrap_or_default();
            links.push((number, target.to_owned()));
        }
    }
    links
}

/// The path from the root that `link` in the file `from` names; `None` outside the repository.
pub(super) fn resolve(from: &str, link: &str) -> Option<String> {
    let target = link.split_once('#').map_or(link, |(target, _)| target);
    if target.is_empty() {
        return Some(from.to_owned());
    }
    let mut path: Vec<&str> =
        if target.starts_with('/') { vec![] } else { from.split('/').collect() };
    path.pop();
    for part in target.split('/') {
        match part {
            "" | "." => {}
            ".." => _ = path.pop()?,
            name => path.push(name),
        }
    }
    Some(path.join("/"))
}

/// The anchors that GitHub gives the headings.
#[cfg(test)]
pub(super) fn anchors(page: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for (_, line) in prose(page).filter(|(_, line)| line.starts_with('#')) {
        let Some(heading) = line.trim_start_matches('#').strip_prefix(' ') else { continue };
        let slug = slug(heading.trim());
        let numbered = (1..).map(|number| format!("{slug}-{number}"));
        let free = std::iter::once(slug.clone()).chain(numbered).find(|it| !anchors.contains(it));
        anchors.extend(free);
    }
    anchors
}

#[cfg(test)]
fn slug(heading: &str) -> String {
    // Only a link's text counts.
    let text = heading.split("](").enumerate().map(|(index, part)| match part.split_once(')') {
        Some((_target, rest)) if index > 0 => rest,
        _ => part,
    });
    let text = text.collect::<String>().to_lowercase().replace(' ', "-");
    text.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
}

#[test]
fn links_are_found_outside_code() {
    let page = "[`a`](a.md#x), ![b](b.png \"title\") and `[no](no.md)`
````text
```
[no](no.md)
````
[c]: c.md
<img src=\"d.png\">";
    let expected = [(1, "a.md#x"), (1, "b.png"), (6, "c.md"), (7, "d.png")];
    assert_eq!(links(page), expected.map(|(line, target)| (line, target.to_owned())));
}

#[test]
fn anchors_follow_the_rules_of_github() {
    let page =
        "# Why `--dry_run`?\n## Twice\n## Twice\n```sh\n# comment\n```\n## See [it](a.md) (now)";
    let expected = ["why---dry_run", "twice", "twice-1", "see-it-now"];
    assert_eq!(anchors(page), expected.map(String::from).into());
}
