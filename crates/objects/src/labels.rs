//! The labels of a cached Pod or Node, in little memory.
//!
//! A rollout may name any label, so all are kept. The Pods of one revision differ in only a few, and share the
//! text of the others.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Deserializer};

use crate::json::null_is_empty;

/// The labels whose value is different for each Pod of a workload, or for each Node.
const INDIVIDUAL: [&str; 4] = [
    "apps.kruise.io/cloneset-instance-id",
    "apps.kubernetes.io/pod-index",
    "kubernetes.io/hostname",
    "statefulset.kubernetes.io/pod-name",
];

/// Labels, as `key=value,` in the order of their keys. The API server allows neither sign in a key or value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Labels {
    common: Arc<str>,
    individual: Box<str>,
}

impl Labels {
    /// The value of a label.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.iter().find_map(|(name, value)| (name == key).then_some(value))
    }

    /// Whether a Service with this selector selects them.
    pub fn include(&self, selector: &BTreeMap<String, String>) -> bool {
        selector.iter().all(|(key, value)| self.get(key) == Some(value))
    }

    /// All of them.
    pub fn to_map(&self) -> BTreeMap<String, String> {
        self.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        let pairs = self.common.split_terminator(',').chain(self.individual.split_terminator(','));
        pairs.filter_map(|pair| pair.split_once('='))
    }
}

impl<'de> Deserialize<'de> for Labels {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let all: BTreeMap<String, String> = null_is_empty(deserializer)?;
        let (mut common, mut individual) = (String::new(), String::new());
        for (key, value) in &all {
            let text =
                if INDIVIDUAL.contains(&key.as_str()) { &mut individual } else { &mut common };
            text.extend([key, "=", value, ","]);
        }
        Ok(Self { common: common.into(), individual: individual.into() })
    }
}

/// Lets objects with the same labels keep one copy of them.
#[derive(Debug, Default)]
pub struct LabelPool {
    texts: BTreeSet<Arc<str>>,
    /// The size at which unused texts are dropped next.
    limit: usize,
}

impl LabelPool {
    pub fn share(&mut self, labels: &mut Labels) {
        if let Some(known) = self.texts.get(&labels.common) {
            labels.common = Arc::clone(known);
            return;
        }
        self.texts.insert(Arc::clone(&labels.common));
        if self.texts.len() > self.limit {
            self.texts.retain(|text| Arc::strong_count(text) > 1);
            self.limit = 2 * self.texts.len();
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn read(labels: &Value) -> Labels {
        Labels::deserialize(labels).unwrap()
    }

    #[test]
    fn every_label_is_read_back() {
        let all = json!({"role": "", "a.io/role": "primary", "apps.kubernetes.io/pod-index": "3"});
        let labels = read(&all);
        assert_eq!(json!(labels.to_map()), all);
        assert_eq!((labels.get("role"), labels.get("a.io")), (Some(""), None));
        assert_eq!(labels.get("apps.kubernetes.io/pod-index"), Some("3"));
        assert_eq!(read(&Value::Null), Labels::default());
    }

    #[test]
    fn the_pods_of_a_revision_share_one_text_until_they_are_gone() {
        let mut pool = LabelPool::default();
        for revision in 0..100 {
            let [first, second] = ["web-0", "web-1"].map(|name| {
                let mut labels = read(&json!({
                    "controller-revision-hash": revision.to_string(),
                    "statefulset.kubernetes.io/pod-name": name,
                }));
                pool.share(&mut labels);
                labels
            });
            assert!(Arc::ptr_eq(&first.common, &second.common) && first != second);
        }
        assert!(pool.texts.len() <= 2, "{pool:?}");
    }
}
