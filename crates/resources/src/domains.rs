//! `status.domainRecord`, which StatefulsetRollout and BatchRelease share.

use engine::inputs::DomainRecord;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What the operator remembers for the annotation sluice.dev/update-by.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(default)]
pub struct DomainRecordStatus {
    /// The label whose values are the domains.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub label: String,

    /// The domain in which a ready Pod was last evicted. A rollback starts there.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub last: Option<String>,

    /// The revision that this Pod was evicted for.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub revision: String,

    /// Where Pods were last ready. A large set lists only the last domain and the Pods that are down.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub pods: Vec<DomainPods>,
}

/// The Pods of one domain.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
pub struct DomainPods {
    /// The value of the label.
    pub domain: String,
    /// Their ordinals, separated by commas.
    // As a list, each would take a line of `kubectl get -o yaml`.
    pub ordinals: String,
}

impl DomainRecordStatus {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The engine's record, which also holds `status.domain`. An ordinal that cannot be read is left out, and
    /// so counts for no known domain.
    pub(crate) fn read(&self, current: Option<&str>) -> DomainRecord {
        let ordinals = self.pods.iter().map(|pods| {
            let ordinals = pods.ordinals.split(',').filter_map(|it| it.parse().ok());
            (pods.domain.clone(), ordinals.collect())
        });
        DomainRecord {
            current: current.map(str::to_owned),
            label: self.label.clone(),
            last: self.last.clone(),
            revision: self.revision.clone(),
            ordinals: ordinals.collect(),
        }
    }
}

impl From<&DomainRecord> for DomainRecordStatus {
    fn from(record: &DomainRecord) -> Self {
        let pods = record.ordinals.iter().map(|(domain, ordinals)| DomainPods {
            domain: domain.clone(),
            ordinals: ordinals.iter().map(u32::to_string).collect::<Vec<_>>().join(","),
        });
        Self {
            label: record.label.clone(),
            last: record.last.clone(),
            revision: record.revision.clone(),
            pods: pods.collect(),
        }
    }
}

#[cfg(test)]
pub(crate) fn example() -> DomainRecord {
    DomainRecord {
        current: Some("b".into()),
        label: "zone".into(),
        last: Some("a".into()),
        revision: "v2".into(),
        ordinals: [("a".into(), [0, 2, 10].into()), (String::new(), [1].into())].into(),
    }
}
