//! What is stored about versions and releases. Types that derive `Serialize` are JSON columns: a
//! new field needs a default.

mod baseline;
mod check;
mod freeze;
mod release;
mod target;

use std::collections::BTreeMap;

use crate::model::{GitSource, Moment};

pub use baseline::{Baseline, ForeignChange, FoundWorkload, TemplateId};
pub use check::{CheckAnswer, CheckStanding};
pub use freeze::{Freeze, FreezeStanding};
pub use release::{AcceptedRequest, ReleaseDetails, ReleaseRecord};
pub use target::{
    Attempt, AttemptResult, ClusterReport, TargetProgress, TargetRecord, TargetSetup, WriteReceipt,
};

/// The clusters of each stage of a service.
pub type StageClusters = BTreeMap<String, Vec<String>>;

#[derive(Clone, Debug, PartialEq)]
pub struct VersionRecord {
    pub service: String,
    pub name: String,
    pub bedrock: String,
    pub images: BTreeMap<String, String>,
    pub git: GitSource,
    pub title: Option<String>,
    pub created: Moment,
    pub created_by: String,
}
