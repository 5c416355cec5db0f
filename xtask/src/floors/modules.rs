//! The order of the modules inside a crate, which rules out circles between them.

use super::source;

/// The uses in one file that don't lead down. `path` is relative to `src`, and `root` is the text
/// of `lib.rs`.
pub(super) fn upward_uses(order: &[&str], root: &str, path: &str, text: &str) -> Vec<String> {
    let own = path.split(['/', '.']).next().unwrap_or(path);
    if own == "lib" {
        return Vec::new();
    }
    let rank = |module: &str| order.iter().position(|it| *it == module);
    let Some(own_rank) = rank(own) else {
        return vec![format!("{own} has no place in MODULE_ORDER in xtask/src/floors/table.rs")];
    };
    let (root, text) = (code(root), code(text));
    let depth = path.trim_end_matches("/mod.rs").split('/').count();
    let mut used = names_after(&text, "crate::");
    used.extend(names_after(&text, &"super::".repeat(depth)));
    // `lib.rs` re-exports some names, which hides their module.
    let exports =
        |module: &str, name| names_after(&root, &format!("use {module}::")).contains(&name);
    let higher = order[..own_rank].iter();
    higher
        .filter(|module| used.iter().any(|name| name == *module || exports(module, *name)))
        .map(|module| {
            format!("{own} uses {module}; only modules after it in MODULE_ORDER may be used")
        })
        .collect()
}

/// The source without comments and tests, in one line.
fn code(text: &str) -> String {
    let lines = source::without_tests(text).into_iter();
    lines.filter_map(|(_, line)| line.split("//").next()).collect::<Vec<_>>().join(" ")
}

/// The next segment of each path that starts with `prefix`, also inside braces.
fn names_after<'a>(code: &'a str, prefix: &str) -> Vec<&'a str> {
    let word =
        |text: &'a str| text.trim_start().split(|c: char| !c.is_alphanumeric() && c != '_').next();
    let mut names = Vec::new();
    for rest in code.split(prefix).skip(1) {
        if !rest.starts_with('{') {
            names.extend(word(rest));
            continue;
        }
        let mut depth = 0;
        for (at, letter) in rest.char_indices() {
            depth += i32::from(letter == '{') - i32::from(letter == '}');
            match (depth, letter) {
                (0, _) => break,
                (1, '{' | ',') => names.extend(word(&rest[at + 1..])),
                _ => {}
            }
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_module_may_only_use_later_ones() {
        let root = "pub use page::{Screen, render};\npub use store::Database;\n";
        for (path, text, allowed) in [
            ("page/mod.rs", "use crate::http::Server;", true),
            ("http/mod.rs", "use crate::{Database, store::{page, Tx}};", true),
            ("http/errors.rs", "use super::page;", true),
            ("http/mod.rs", "// See crate::page.", true),
            ("lib.rs", "use crate::page;", true),
            ("http/mod.rs", "fn f() { crate::page::router() }", false),
            ("http/mod.rs", "use crate::{\n    store::{Sql, Tx},\n    page,\n};", false),
            ("http/mod.rs", "use crate::Screen;", false),
            ("http/mod.rs", "use super::page;", false),
            ("http/errors.rs", "use super::super::page;", false),
            ("store.rs", "use crate::http::Server;", false),
            ("unlisted.rs", "", false),
        ] {
            let wrong = upward_uses(&["page", "http", "store"], root, path, text);
            assert_eq!(wrong.is_empty(), allowed, "{path}: {text}: {wrong:?}");
        }
    }
}
