//! Tracks our writes until the caches show them. Deciding on stale caches would repeat them.

use std::collections::BTreeMap;

/// The resourceVersion of our latest write to each kind.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PendingWrites(BTreeMap<&'static str, String>);

impl PendingWrites {
    /// Records a write, with the resourceVersion from its response.
    pub fn note(&mut self, plural: &'static str, resource_version: &str) {
        let later = |known: &String| {
            let number = |text: &str| text.parse::<u128>().unwrap_or(0);
            number(known) > number(resource_version)
        };
        if !self.0.get(plural).is_some_and(later) {
            self.0.insert(plural, resource_version.to_owned());
        }
    }

    /// Merges in the writes of `other`.
    pub fn add(&mut self, other: &Self) {
        for (plural, version) in &other.0 {
            self.note(plural, version);
        }
    }

    /// Whether nothing is outstanding.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Drops the writes for which `shown(plural, resource_version)` is true.
    pub(crate) fn forget(&mut self, mut shown: impl FnMut(&str, &str) -> bool) {
        self.0.retain(|plural, version| !shown(plural, version));
    }
}
