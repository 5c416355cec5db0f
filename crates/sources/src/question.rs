//! The input of one look.

use std::collections::BTreeMap;

use engine::analysis::{Spec, Step, Variables};
use jiff::Timestamp;

/// By a Secret's name and key: the value, or why there is none.
pub type SecretValues = BTreeMap<(String, String), Result<String, String>>;

/// What a look is taken at.
#[derive(Clone, Copy)]
pub struct Question<'a> {
    /// The checks.
    pub spec: &'a Spec,
    /// The step and its Pods.
    pub step: &'a Step,
    /// The values for queries and URLs.
    pub variables: &'a Variables<'a>,
    /// The look's time, from [`latest_look`](crate::latest_look).
    pub at: Timestamp,
    /// By the name of a check with a `url`: the times of earlier looks, and whether each was a breach.
    pub calls: &'a BTreeMap<String, Vec<(Timestamp, bool)>>,
    /// What the hooks' headers need.
    pub secrets: &'a SecretValues,
    /// Identifies the look or run among all others, and is the same if that is repeated.
    pub key: &'a str,
}
