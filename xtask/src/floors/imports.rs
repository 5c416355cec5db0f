//! Which top-level modules of a crate use which.

use super::tokens::{self, Token, is_in_word};
use std::collections::{BTreeMap, BTreeSet};

/// Stands for what `lib.rs` or `main.rs` defines itself.
pub(super) const ROOT: &str = "the crate's root";

/// For each module, the modules that it uses, with `FILE:LINE` of the first use.
pub(super) type Imports<'a> = BTreeMap<&'a str, BTreeMap<&'a str, String>>;

/// The source files of a crate, by path.
pub(super) type Files = BTreeMap<String, String>;

/// Follows the `mod` lines from the root in the folder `src`.
pub(super) fn of<'a>(src: &str, files: &'a Files) -> Imports<'a> {
    let mut found = Found::default();
    let root = if files.contains_key(&format!("{src}/lib.rs")) { "lib" } else { "main" };
    let mut open = vec![(format!("{src}/{root}.rs"), Vec::new())];
    while let Some((file, module)) = open.pop() {
        let Some((file, text)) = files.get_key_value(&file) else { continue };
        for child in found.read(file, text, module) {
            let stem = format!("{src}/{}", child.join("/"));
            open.extend([(format!("{stem}.rs"), child.clone()), (format!("{stem}/mod.rs"), child)]);
        }
    }
    found.resolve()
}

#[derive(Default)]
struct Found<'a> {
    modules: BTreeSet<&'a str>,
    /// The names that the root imports, and the module or crate of each.
    exports: BTreeMap<&'a str, &'a str>,
    /// A module, the name in the root that it uses, the file and the line.
    uses: BTreeSet<(&'a str, &'a str, &'a str, usize)>,
}

impl<'a> Found<'a> {
    /// Returns the modules that the file declares in other files.
    fn read(
        &mut self,
        file: &'a str,
        text: &'a str,
        mut module: Vec<&'a str>,
    ) -> Vec<Vec<&'a str>> {
        let tokens = tokens::of(text);
        let (mut rest, mut children) = (&tokens[..], Vec::new());
        // For each open brace, the length of `module` outside it.
        let mut braces = Vec::new();
        while let [first, second, third, ..] = rest {
            if first.text == "use" || (second.text == "::" && first.text.starts_with(is_in_word)) {
                let is_export = take(&mut rest, "use") && module.is_empty() && braces.is_empty();
                for (path, name) in paths(&mut rest, module.clone()) {
                    let Some(&top) = path.first() else { continue };
                    if is_export {
                        self.exports.insert(name, top);
                    } else {
                        self.uses.insert((module.first().unwrap_or(&ROOT), top, file, first.line));
                    }
                }
                continue;
            }
            match (first.text, third.text) {
                ("mod", ";") => {
                    self.modules.insert(module.first().unwrap_or(&second.text));
                    children.push([&module[..], &[second.text]].concat());
                }
                ("mod", "{") => {
                    braces.push(module.len());
                    module.push(second.text);
                    self.modules.insert(module[0]);
                    rest = &rest[2..];
                }
                ("{", _) => braces.push(module.len()),
                ("}", _) => module.truncate(braces.pop().unwrap_or(usize::MAX)),
                (name, _) if module.is_empty() && self.exports.contains_key(name) => {
                    self.uses.insert((ROOT, name, file, first.line));
                }
                _ => {}
            }
            rest = &rest[1..];
        }
        children
    }

    fn resolve(self) -> Imports<'a> {
        let mut imports = Imports::from_iter(self.modules.iter().map(|it| (*it, BTreeMap::new())));
        for (user, name, file, line) in self.uses {
            let used = *self.modules.get(name).or(self.exports.get(name)).unwrap_or(&ROOT);
            if used != user && (used == ROOT || self.modules.contains(used)) {
                let uses = imports.entry(user).or_default();
                uses.entry(used).or_insert_with(|| format!("{file}:{line}"));
            }
        }
        imports
    }
}

/// Takes a path, or a tree of them, that continues `path`. Each comes with the name that it imports.
fn paths<'a>(rest: &mut &[Token<'a>], mut path: Vec<&'a str>) -> Vec<(Vec<&'a str>, &'a str)> {
    let Some(segment) = rest.split_off_first() else { return Vec::new() };
    match segment.text {
        "{" => {
            let mut all = Vec::new();
            while !rest.is_empty() && !take(rest, "}") {
                all.extend(paths(rest, path.clone()));
                take(rest, ",");
            }
            return all;
        }
        "crate" => path.clear(),
        "super" => path.truncate(path.len().saturating_sub(1)),
        "self" => {}
        name => path.push(name),
    }
    if take(rest, "::") {
        return paths(rest, path);
    }
    let alias = if take(rest, "as") { rest.first().map(|it| it.text) } else { None };
    let name = alias.or(path.last().copied()).unwrap_or_default();
    vec![(path, name)]
}

fn take(rest: &mut &[Token<'_>], text: &str) -> bool {
    rest.first().is_some_and(|it| it.text == text) && rest.split_off_first().is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIB: &str = "mod page; mod http; mod store;
        pub use page::{Screen, draw as render}; pub use self::store::Database; use url::Url;";
    const HTTP: &str = "mod errors; #[cfg(test)] mod fixture;\n";

    #[test]
    fn a_use_is_found_however_it_is_written() {
        let cases: &[(&str, &str, &[&str])] = &[
            ("mod", "fn f() { crate::page::router::<crate::Database>() }", &["page", "store"]),
            ("mod", "use crate::{Database, store::{page, Tx}};", &["store"]),
            ("mod", "use crate::{\n    store::{self, Tx},\n    page,\n};", &["page", "store"]),
            ("mod", "use crate::Screen;", &["page"]),
            ("mod", "use crate::render;", &["page"]),
            ("mod", "use crate::LIMIT;", &[ROOT]),
            ("mod", "use crate::Url; use page::Other; // crate::page", &[]),
            ("mod", "use super::page;", &["page"]),
            ("mod", "mod inner { use super::page; } use super::store;", &["store"]),
            ("errors", "use super::page;", &[]),
            ("errors", "use super::super::page;", &["page"]),
            ("fixture", "use crate::page;", &[]),
        ];
        for (file, text, expect) in cases {
            let files = [("src/lib.rs", LIB), ("src/http/mod.rs", HTTP)];
            let mut files = Files::from(files.map(|(path, text)| (path.into(), text.into())));
            files.entry(format!("src/http/{file}.rs")).or_default().push_str(text);
            let imports = of("src", &files);
            assert!(imports["http"].keys().eq(*expect), "{file}: {text}: {imports:?}");
            assert!(!imports.contains_key(ROOT), "a re-export is no use");
        }
    }

    #[test]
    fn the_code_of_the_root_uses_modules_too() {
        let main = format!("{LIB}\nfn main() {{ render();\nhttp::serve(); }}");
        let files = Files::from([("src/main.rs".to_owned(), main)]);
        let uses = &of("src", &files)[ROOT];
        assert_eq!([&uses["page"], &uses["http"]], ["src/main.rs:3", "src/main.rs:4"]);
    }
}
