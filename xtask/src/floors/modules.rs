//! The rules for a crate's top-level modules: no circles, and in some crates a fixed order.

use super::imports::{Imports, ROOT};
use std::collections::{BTreeSet, VecDeque};

/// The shortest circle through each module, with the place of every use in it.
pub(super) fn circles(imports: &Imports<'_>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let describe = |circle: Vec<&str>| {
        let mut lines =
            vec!["modules import each other; move what they share below them:".to_owned()];
        for (user, used) in circle.iter().zip(&circle[1..]) {
            lines.push(format!("  {}: {user} uses {used}", imports[user][used]));
        }
        lines.join("\n")
    };
    let all = imports.keys().filter_map(|module| shortest_circle(imports, module));
    all.filter(|circle| seen.insert(BTreeSet::from_iter(circle.clone()))).map(describe).collect()
}

/// It begins and ends with `start`.
fn shortest_circle<'a>(imports: &Imports<'a>, start: &'a str) -> Option<Vec<&'a str>> {
    let (mut open, mut seen) = (VecDeque::from([vec![start]]), BTreeSet::new());
    while let Some(path) = open.pop_front() {
        for &used in imports.get(path.last()?).into_iter().flat_map(|uses| uses.keys()) {
            let longer = [&path[..], &[used]].concat();
            if used == start {
                return Some(longer);
            }
            if seen.insert(used) {
                open.push_back(longer);
            }
        }
    }
    None
}

/// The uses that don't lead down in `order`.
pub(super) fn upward_uses(imports: &Imports<'_>, order: &[&str]) -> Vec<String> {
    let mut wrong = Vec::new();
    for (user, uses) in imports.iter().filter(|(user, _)| **user != ROOT) {
        let Some(rank) = order.iter().position(|it| it == user) else {
            wrong.push(format!("{user} has no place in MODULE_ORDER in xtask/src/floors/table.rs"));
            continue;
        };
        for (used, place) in uses.iter().filter(|(used, _)| order[..rank].contains(used)) {
            wrong.push(format!(
                "{place}: {user} uses {used}; only modules after it in MODULE_ORDER may be used"
            ));
        }
    }
    wrong
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From pairs such as `a>b`.
    fn imports(uses: &str) -> Imports<'_> {
        let mut imports = Imports::new();
        for (user, used) in uses.split(' ').filter_map(|it| it.split_once('>')) {
            imports.entry(user).or_default().insert(used, format!("{user}.rs:1"));
        }
        imports
    }

    #[test]
    fn each_circle_is_named_once_with_its_uses() {
        assert!(circles(&imports("a>b a>c b>d c>d")).is_empty());
        assert_eq!(circles(&imports("a>b b>a b>c c>d d>c")).len(), 2);
        let found = circles(&imports("a>b b>c c>d d>b")).join("\n");
        let uses = Vec::from_iter(found.lines().skip(1).map(str::trim));
        assert_eq!(uses, ["b.rs:1: b uses c", "c.rs:1: c uses d", "d.rs:1: d uses b"]);
    }

    #[test]
    fn a_module_may_only_use_later_ones() {
        for (uses, allowed) in
            [("page>http page>store", true), ("store>http", false), ("unlisted>store", false)]
        {
            let wrong = upward_uses(&imports(uses), &["page", "http", "store"]);
            assert_eq!(wrong.is_empty(), allowed, "{uses}: {wrong:?}");
        }
    }
}
