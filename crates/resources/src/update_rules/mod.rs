//! The annotations that set how many Pods are updated at once, and in which order.
//!
//! A Rollout and a StatefulsetRollout take the same four. [`UpdateRules::parse`] reads them.

mod selector;
#[cfg(test)]
mod tests;
pub(crate) mod validate;

use std::collections::BTreeMap;

pub use engine::annotation::{GROUP, MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST};
use engine::quantity::IntOrPercent;
use serde_json::Value;

pub use self::selector::PodSelector;
pub use self::validate::misplaced;
use crate::finding::quoted;
use crate::label;
use crate::replicas::count;

/// The names of the annotations.
pub const ANNOTATIONS: [&str; 4] = [MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST, GROUP];

/// What the annotations ask for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UpdateRules {
    /// At least 1 or 1%, and at most 100%.
    pub max_unavailable: Option<IntOrPercent>,
    /// A label key.
    pub update_by: Option<String>,
    pub update_last: Option<PodSelector>,
    /// A label value.
    pub group: Option<String>,
}

/// An annotation whose value cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{annotation}: {problem}; write {}", self.expected())]
pub struct InvalidRule {
    /// One of [`ANNOTATIONS`].
    pub annotation: &'static str,
    /// What is wrong with the value.
    pub problem: String,
}

impl InvalidRule {
    /// What to write instead.
    pub fn expected(&self) -> &'static str {
        match self.annotation {
            MAX_UNAVAILABLE => {
                "a number of Pods such as \"3\", or a percentage from \"1%\" to \"100%\""
            }
            GROUP => "a name of at most 63 letters, digits, `-`, `_` and `.`, such as ingester",
            UPDATE_BY => "the key of one label, such as topology.kubernetes.io/zone",
            _ => "a label selector, such as role=primary or \"role in (primary,leader)\"",
        }
    }
}

impl UpdateRules {
    /// Reads the rules among an object's annotations. The error has one entry for each that is invalid.
    pub fn parse(annotations: &BTreeMap<String, String>) -> Result<Self, Vec<InvalidRule>> {
        let (rules, invalid) = Self::readable(annotations);
        if invalid.is_empty() { Ok(rules) } else { Err(invalid) }
    }

    /// The rules that can be read, and the annotations that cannot.
    pub fn readable(annotations: &BTreeMap<String, String>) -> (Self, Vec<InvalidRule>) {
        let mut invalid = Vec::new();
        let rules = Self {
            max_unavailable: read(annotations, MAX_UNAVAILABLE, max_unavailable, &mut invalid),
            update_by: read(annotations, UPDATE_BY, update_by, &mut invalid),
            update_last: read(annotations, UPDATE_LAST, PodSelector::parse, &mut invalid),
            group: read(annotations, GROUP, group, &mut invalid),
        };
        (rules, invalid)
    }

    /// From a rollout as JSON. A value that is no string counts as absent: the API server stores none.
    pub fn read(rollout: &Value) -> Result<Self, Vec<InvalidRule>> {
        let annotations = &rollout["metadata"]["annotations"];
        let entry = |name: &str| Some((name.to_owned(), annotations[name].as_str()?.to_owned()));
        Self::parse(&ANNOTATIONS.into_iter().filter_map(entry).collect())
    }
}

impl From<&UpdateRules> for engine::inputs::UpdateRules {
    fn from(rules: &UpdateRules) -> Self {
        Self {
            max_unavailable: rules.max_unavailable,
            update_by: rules.update_by.clone(),
            update_last: rules.update_last.as_ref().map(ToString::to_string),
            invalid: None,
        }
    }
}

fn read<T>(
    annotations: &BTreeMap<String, String>,
    annotation: &'static str,
    parse: fn(&str) -> Result<T, String>,
    invalid: &mut Vec<InvalidRule>,
) -> Option<T> {
    let text = annotations.get(annotation)?;
    let parsed = match text.trim() {
        "" if annotation == UPDATE_LAST => {
            Err("the value is empty (in YAML, put quotes around one that starts with \"!\")".into())
        }
        "" => Err("the value is empty".into()),
        _ => parse(text),
    };
    parsed.map_err(|problem| invalid.push(InvalidRule { annotation, problem })).ok()
}

fn max_unavailable(text: &str) -> Result<IntOrPercent, String> {
    let digits = text.bytes().all(|byte| byte.is_ascii_digit());
    let number = text.parse::<u32>().ok().filter(|_| digits);
    let problem = match count(&number.map_or_else(|| text.into(), Value::from)) {
        Ok(IntOrPercent::Int(0) | IntOrPercent::Percent(0)) => "would let no Pod be updated",
        Ok(IntOrPercent::Percent(101..)) => "is more than all Pods",
        Ok(limit) => return Ok(limit),
        Err(_) if digits => "is too large",
        Err(_) if text.starts_with('-') => "is negative",
        Err(_) if text.contains(char::is_whitespace) => "has a space in it",
        Err(_) => "is no whole number or percentage",
    };
    Err(format!("{} {problem}", quoted(text)))
}

fn update_by(text: &str) -> Result<String, String> {
    label::key(text).map(str::to_owned)
}

fn group(text: &str) -> Result<String, String> {
    let name = engine::label::value(text);
    if name == text { Ok(name) } else { Err(format!("{} is no valid name", quoted(text))) }
}
