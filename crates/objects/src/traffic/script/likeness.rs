//! Tells which list items are the same after a change. Nothing is known of a custom kind, not even its keys.

use std::collections::BTreeSet;

use serde_json::Value;

/// A string says more of what an item is than a weight or a port does.
const STRING_WEIGHT: usize = 4;

/// Each scalar of a value: its path without indices, and its JSON.
#[derive(Default, PartialEq)]
pub(super) struct Leaves {
    strings: BTreeSet<String>,
    others: BTreeSet<String>,
    has_list: bool,
}

impl Leaves {
    pub(super) fn of(value: &Value) -> Self {
        let mut leaves = Self::default();
        leaves.add("", value);
        leaves
    }

    fn add(&mut self, path: &str, value: &Value) {
        match value {
            Value::Array(all) => {
                self.has_list = true;
                all.iter().for_each(|it| self.add(path, it));
            }
            Value::Object(all) => {
                all.iter().for_each(|(key, it)| self.add(&format!("{path}.{key}"), it));
            }
            Value::String(_) => self.strings.extend([format!("{path}={value}")]),
            _ => self.others.extend([format!("{path}={value}")]),
        }
    }

    fn size(&self) -> usize {
        STRING_WEIGHT * self.strings.len() + self.others.len()
    }
}

/// An item of a list.
pub(super) struct Item<'a> {
    pub(super) value: &'a Value,
    leaves: Leaves,
}

impl<'a> Item<'a> {
    pub(super) fn all(list: &'a [Value]) -> Vec<Self> {
        list.iter().map(|value| Self { value, leaves: Leaves::of(value) }).collect()
    }

    /// In thousandths; `None` if they share under a third of the smaller one.
    pub(super) fn likeness(&self, other: &Self) -> Option<usize> {
        let (ours, theirs) = (&self.leaves, &other.leaves);
        let common = STRING_WEIGHT * ours.strings.intersection(&theirs.strings).count()
            + ours.others.intersection(&theirs.others).count();
        (common > 0 && 3 * common >= ours.size().min(theirs.size()))
            .then(|| 2000 * common / (ours.size() + theirs.size()))
    }

    /// Whether `edited` is this item beyond doubt: only its numbers differ, or it has more fields.
    pub(super) fn is_surely(&self, edited: &Self) -> bool {
        let (ours, theirs) = (&self.leaves, &edited.leaves);
        match ours.strings.is_empty() {
            true => ours.others.is_subset(&theirs.others),
            false => ours.strings.is_subset(&theirs.strings),
        }
    }

    /// A backend with another name is another backend, but a rule may be renamed.
    pub(super) fn may_be(&self, edited: &Self) -> bool {
        self.leaves.has_list || self.value["name"] == edited.value["name"]
    }
}

/// For each item of `right`, its index in `left`. Equal items pair first, and then those with the best score.
pub(super) fn pair(
    left: &[Item<'_>],
    right: &[Item<'_>],
    score: &dyn Fn(usize, &Item<'_>) -> Option<usize>,
) -> Vec<Option<usize>> {
    let mut free: BTreeSet<usize> = (0..left.len()).collect();
    let mut take_equal = |item: &Item<'_>| {
        let index = *free.iter().find(|index| left[**index].value == item.value)?;
        free.take(&index)
    };
    let mut pairs: Vec<_> = right.iter().map(&mut take_equal).collect();
    let mut candidates = BTreeSet::new();
    for (at, item) in right.iter().enumerate().filter(|(at, _)| pairs[*at].is_none()) {
        let ranked = |&index: &usize| Some((usize::MAX - score(index, item)?, at, index));
        candidates.extend(free.iter().filter_map(ranked));
    }
    for (_, at, index) in candidates {
        if pairs[at].is_none() {
            pairs[at] = free.take(&index);
        }
    }
    pairs
}

/// Whether a string or key anywhere in `value` has this name as a whole word.
pub(super) fn mentions(value: &Value, name: &str) -> bool {
    let has = |text: &str| {
        text.split(|it: char| !it.is_ascii_alphanumeric() && it != '-').any(|it| it == name)
    };
    match value {
        Value::String(text) => has(text),
        Value::Array(all) => all.iter().any(|it| mentions(it, name)),
        Value::Object(all) => all.iter().any(|(key, it)| has(key) || mentions(it, name)),
        _ => false,
    }
}

/// Whether `stored` is `written` with the defaults that the API server adds.
pub(super) fn covers(stored: &Value, written: &Value) -> bool {
    match (stored, written) {
        (Value::Array(stored), Value::Array(written)) => {
            stored.len() == written.len() && stored.iter().zip(written).all(|(a, b)| covers(a, b))
        }
        (Value::Object(_), Value::Object(written)) => {
            written.iter().all(|(key, it)| covers(&stored[key], it))
        }
        _ => stored == written,
    }
}
