//! How a StatefulsetRollout stores a rejected revision.

use engine::front::statefulset_rollout::repeat::{Annotation, Memory, Rejected};
use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{StatefulsetRollout, StatefulsetRolloutStatus};
use crate::rejection::{ANNOTATION, RETRY, Record};

/// What the operator needs to recognize the rejected template.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct RejectedRecord {
    /// The fingerprint of the rejected template.
    pub template: String,
    /// The fingerprint of the template that the rollback restored.
    pub restored: String,
    /// Whether the rollback goes on although pauseRequested is true.
    pub despite_pause: bool,
    /// A rejection that has ended, until its annotation is removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<String>,
}

impl RejectedRecord {
    pub(super) fn of(memory: &Memory) -> Option<Self> {
        let Memory { record, despite_pause, ended } = memory.clone();
        let (template, restored) = record.map(|it| (it.template, it.restored)).unwrap_or_default();
        (*memory != Memory::default()).then_some(Self { template, restored, despite_pause, ended })
    }
}

pub(super) fn memory(status: &StatefulsetRolloutStatus) -> Memory {
    let RejectedRecord { template, restored, despite_pause, ended } =
        status.rejected_record.clone().unwrap_or_default();
    let record =
        status.rejected.as_ref().map(|it| Rejected { rejection: it.into(), template, restored });
    Memory { record, despite_pause, ended }
}

impl StatefulsetRollout {
    /// What its annotation says of a rejected revision. A damaged one counts as none.
    pub fn rejected_annotation(&self) -> Option<Annotation> {
        let text = self.annotations().get(ANNOTATION)?;
        if text == RETRY {
            return Some(Annotation::Retry);
        }
        let Record { rejected, template, restored, .. } = Record::parse(text)?;
        Some(Annotation::Record(Rejected { rejection: (&rejected).into(), template, restored }))
    }
}

impl From<&Rejected> for Record {
    fn from(record: &Rejected) -> Self {
        let Rejected { rejection, template, restored } = record.clone();
        // Its status has the version.
        Self { rejected: (&rejection).into(), template, restored, restored_version: String::new() }
    }
}
