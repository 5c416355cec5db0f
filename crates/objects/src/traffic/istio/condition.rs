//! Istio's `StringMatch`, and what is certain about two of them.

use serde_json::{Value, json};

use crate::traffic::gateway::pattern::Pattern;

/// A prefix is any start of the text, and a pattern must fit all of it.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Condition<'a> {
    Exact(&'a str),
    Prefix(&'a str),
    Regex(&'a str),
}

use Condition::{Exact, Prefix, Regex};

impl<'a> Condition<'a> {
    /// `None` if there is none. An empty one asks only that the header is there.
    pub(super) fn read(written: &'a Value) -> Option<Self> {
        let (exact, regex) = (written["exact"].as_str(), written["regex"].as_str());
        let prefix = || Prefix(written["prefix"].as_str().unwrap_or_default());
        written.is_object().then(|| exact.map(Exact).or(regex.map(Regex)).unwrap_or_else(prefix))
    }

    pub(super) fn written(self) -> Value {
        match self {
            Exact(value) => json!({"exact": value}),
            Prefix(value) => json!({"prefix": value}),
            Regex(value) => json!({"regex": value}),
        }
    }

    pub(super) fn value(self) -> &'a str {
        let (Exact(value) | Prefix(value) | Regex(value)) = self;
        value
    }

    /// Whether it is certain that a text that meets this one meets `other`. Patterns never ignore case.
    pub(super) fn implies(self, other: Self, ignores_case: bool) -> bool {
        let fold = |it: &str| if ignores_case { it.to_ascii_lowercase() } else { it.to_owned() };
        let has_cases = ignores_case && !matches!(self, Regex(_));
        match (self.simplified(), other.simplified()) {
            (_, Prefix("")) => true,
            _ if has_cases && matches!(other, Regex(_)) => false,
            (Exact(one), Exact(other)) => fold(one) == fold(other),
            (Exact(one) | Prefix(one), Prefix(other)) => fold(one).starts_with(&fold(other)),
            (Exact(one), Regex(other)) => accepts(other, one) == Some(true),
            (Regex(one), Prefix(other)) => {
                starts(one).iter().all(|it| fold(it).starts_with(&fold(other)))
            }
            (one, other) => one == other,
        }
    }

    /// Whether it is certain that no text meets both.
    pub(super) fn excludes(self, other: Self, ignores_case: bool) -> bool {
        let begins = |text: &str, start: &str| Prefix(text).implies(Prefix(start), ignores_case);
        let beginnings = |it: Self| match it {
            Regex(pattern) => starts(pattern),
            _ => vec![it.value().to_owned()],
        };
        match (self.simplified(), other.simplified()) {
            (Exact(text), Regex(pattern)) | (Regex(pattern), Exact(text)) if !ignores_case => {
                accepts(pattern, text) == Some(false)
            }
            (one @ Regex(_), other) | (other, one @ Regex(_)) => {
                let others = beginnings(other);
                let meets =
                    |one: &String| others.iter().any(|it| begins(one, it) || begins(it, one));
                !beginnings(one).iter().any(meets)
            }
            (one, other) => !one.implies(other, ignores_case) && !other.implies(one, ignores_case),
        }
    }

    /// `/api/.*` is a prefix, and to Istio so is `*`.
    pub(super) fn simplified(self) -> Self {
        let Regex(pattern) = self else { return self };
        let is_literal = |it: &&str| it.chars().all(|c| c.is_alphanumeric() || "/-_".contains(c));
        let start = pattern.strip_suffix(".*").or((pattern == "*").then_some(""));
        start.filter(is_literal).map_or(self, Prefix)
    }
}

fn accepts(pattern: &str, text: &str) -> Option<bool> {
    Pattern::new(&format!("^(?:{pattern})$"), false).accepts(text)
}

/// Every text that fits begins with one of them.
fn starts(pattern: &str) -> Vec<String> {
    let anchored = format!("^(?:{pattern})$");
    Pattern::new(&anchored, false).starts.into_iter().map(|it| it.text).collect()
}
