//! What a status remembers about domains.

use std::collections::{BTreeMap, BTreeSet};

/// What a status remembers about domains. It is empty without the annotation `sluice.dev/update-by`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DomainRecord {
    /// `domain`: the one that is being updated. It is only shown; no eviction depends on it.
    pub current: Option<String>,
    /// The label that the names below are values of.
    pub label: String,
    /// The domain in which a ready Pod was last evicted.
    pub last: Option<String>,
    /// The revision that this Pod was evicted for.
    pub revision: String,
    /// By domain, the ordinals whose Pods were last ready there.
    pub ordinals: BTreeMap<String, BTreeSet<u32>>,
}
