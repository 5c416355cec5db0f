//! A set of field paths, as `fieldsV1` of `managedFields` spells it.
//!
//! A step of a path is `f:NAME` for a field, or `k:{"name":"main"}` for an item of a list. The steps are
//! only compared, so no schema is needed.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

/// A set of paths, as a tree.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct FieldSet {
    /// Whether the path that ends here is in the set.
    pub(super) member: bool,
    /// The longer paths, by their next step. None of these sets is empty.
    pub(super) below: BTreeMap<String, FieldSet>,
}

impl FieldSet {
    pub(super) fn from_json(fields: &Value) -> Self {
        let mut set = Self::default();
        for (step, below) in fields.as_object().into_iter().flatten() {
            if step == "." {
                set.member = true;
                continue;
            }
            let mut below = Self::from_json(below);
            below.member |= below.below.is_empty();
            set.below.insert(step.clone(), below);
        }
        set
    }

    pub(super) fn to_json(&self) -> Value {
        let below = self.below.iter().map(|(step, below)| (step.clone(), below.to_json()));
        let mut fields: Map<String, Value> = below.collect();
        if self.member && !fields.is_empty() {
            fields.insert(".".to_owned(), json!({}));
        }
        Value::Object(fields)
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.member && self.below.is_empty()
    }

    /// The paths that begin with `path`, without that prefix.
    pub(super) fn get(&self, path: &[&str]) -> Option<&Self> {
        path.iter().try_fold(self, |set, step| set.below.get(*step))
    }

    pub(super) fn contains(&self, path: &[&str]) -> bool {
        self.get(path).is_some_and(|set| set.member)
    }

    pub(super) fn insert(&mut self, path: &[&str]) {
        let end =
            path.iter().fold(self, |set, step| set.below.entry((*step).to_owned()).or_default());
        end.member = true;
    }

    /// Removes the paths that begin with `path`, and returns them.
    pub(super) fn take(&mut self, path: &[&str]) -> Self {
        let Some((step, rest)) = path.split_first() else { return std::mem::take(self) };
        let Some(below) = self.below.get_mut(*step) else { return Self::default() };
        let taken = below.take(rest);
        if below.is_empty() {
            self.below.remove(*step);
        }
        let below = (!taken.is_empty()).then(|| ((*step).to_owned(), taken));
        Self { member: false, below: below.into_iter().collect() }
    }

    pub(super) fn add(&mut self, other: &Self) {
        self.member |= other.member;
        for (step, below) in &other.below {
            self.below.entry(step.clone()).or_default().add(below);
        }
    }

    pub(super) fn subtract(&mut self, other: &Self) {
        self.member &= !other.member;
        self.below.retain(|step, below| {
            if let Some(other) = other.below.get(step) {
                below.subtract(other);
            }
            !below.is_empty()
        });
    }
}
