//! What is certain about a regular expression. Some Gateways search for it, and others match the whole value.

use std::cell::OnceCell;

use regex::Regex;
use regex_syntax::hir::Look;
use regex_syntax::hir::literal::Extractor;

#[derive(Debug)]
pub(in crate::traffic) struct Pattern<'a> {
    source: &'a str,
    /// Every value that fits begins with one of them.
    pub(in crate::traffic) starts: Vec<Start>,
    /// Whether `starts` rests on taking a path's leading slash for a `^`.
    pub(super) lacks_anchor: bool,
    /// To search, and to match the whole. Compiling is slow and seldom needed.
    compiled: OnceCell<Option<(Regex, Regex)>>,
}

#[derive(Debug, Default)]
pub(in crate::traffic) struct Start {
    pub(in crate::traffic) text: String,
    /// Whether nothing can follow.
    pub(super) is_whole: bool,
}

impl Start {
    /// Whether a value with this start can begin with `text`.
    pub(super) fn allows(&self, text: &str) -> bool {
        self.text.starts_with(text) || (!self.is_whole && text.starts_with(&self.text))
    }
}

impl<'a> Pattern<'a> {
    pub(in crate::traffic) fn new(source: &'a str, is_path: bool) -> Self {
        let known = starts(source).filter(|(starts, lacks_anchor)| {
            !*lacks_anchor || (is_path && starts.iter().all(|it| it.text.starts_with('/')))
        });
        let (starts, lacks_anchor) = known.unwrap_or_else(|| (vec![Start::default()], false));
        Self { source, starts, lacks_anchor, compiled: OnceCell::new() }
    }

    /// Whether the value fits; `None` if that depends on the Gateway.
    pub(in crate::traffic) fn accepts(&self, value: &str) -> Option<bool> {
        if !self.starts.iter().any(|it| value.starts_with(&it.text)) {
            return Some(false);
        }
        let compile =
            || Regex::new(self.source).ok().zip(Regex::new(&format!("^(?:{})$", self.source)).ok());
        let (anywhere, whole) = self.compiled.get_or_init(compile).as_ref()?;
        let fits = whole.is_match(value);
        (fits == anywhere.is_match(value)).then_some(fits)
    }
}

/// What a find begins with, and whether it may be in the middle of the value.
fn starts(source: &str) -> Option<(Vec<Start>, bool)> {
    let tree = regex_syntax::parse(source).ok()?;
    let ends = tree.properties().look_set_suffix().contains(Look::End);
    let mut starts = Vec::new();
    for literal in Extractor::new().extract(&tree).literals()? {
        let text = String::from_utf8(literal.as_bytes().to_vec()).ok()?;
        starts.push(Start { text, is_whole: ends && literal.is_exact() });
    }
    Some((starts, !tree.properties().look_set_prefix().contains(Look::Start)))
}
