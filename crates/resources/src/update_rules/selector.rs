//! Parses a label selector as `kubectl --selector` takes it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kube::core::{Expression, Selector, SelectorExt};

use crate::finding::quoted;
use crate::label;

/// A label selector with at least one requirement. It prints in the syntax that it is read from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodSelector(Selector);

impl PodSelector {
    /// Whether a Pod with these labels meets every requirement.
    pub fn matches(&self, labels: &BTreeMap<String, String>) -> bool {
        self.0.matches(labels)
    }

    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut in_list = false;
        let requirements = text.split(|c| {
            in_list = c == '(' || (in_list && c != ')');
            c == ',' && !in_list
        });
        requirements.map(|it| requirement(it.trim_ascii())).collect::<Result<_, _>>().map(Self)
    }
}

impl fmt::Display for PodSelector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

fn requirement(text: &str) -> Result<Expression, String> {
    if text.is_empty() {
        return Err("a comma has no requirement beside it".to_owned());
    }
    if let Some(key) = text.strip_prefix('!') {
        return Ok(Expression::DoesNotExist(label::key(key.trim_ascii())?.to_owned()));
    }
    let end = text.find(|c: char| c.is_ascii_whitespace() || "=!(<>".contains(c));
    let (key, rest) = text.split_at(end.unwrap_or(text.len()));
    let (key, rest) = (label::key(key)?.to_owned(), rest.trim_ascii());
    if rest.is_empty() {
        Ok(Expression::Exists(key))
    } else if let Some(rest) = rest.strip_prefix("==").or_else(|| rest.strip_prefix('=')) {
        Ok(Expression::Equal(key, value(rest)?))
    } else if let Some(rest) = rest.strip_prefix("!=") {
        Ok(Expression::NotEqual(key, value(rest)?))
    } else if let Some(rest) = rest.strip_prefix("in") {
        Ok(Expression::In(key, values(text, rest)?))
    } else if let Some(rest) = rest.strip_prefix("notin") {
        Ok(Expression::NotIn(key, values(text, rest)?))
    } else {
        Err(format!("{} needs =, ==, !=, in or notin after its key", quoted(text)))
    }
}

fn value(text: &str) -> Result<String, String> {
    label::value(text.trim_ascii()).map(str::to_owned)
}

fn values(requirement: &str, text: &str) -> Result<BTreeSet<String>, String> {
    let list = text.trim_ascii().strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
    let list = list.ok_or_else(|| {
        format!("{} must end with its values in parentheses", quoted(requirement))
    })?;
    list.split(',').map(value).collect()
}
