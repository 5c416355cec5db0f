//! Which service a workload belongs to. `web` in `eu-prod` and `web-eu` in `prod` name the same
//! objects, so the name alone doesn't say.

use bedrock::workload_name;

use crate::record::{ReleaseRecord, TargetRecord};

/// A service has launched its workload of a stage in a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    pub service: String,
    pub stage: String,
    pub cluster: String,
    /// As `bedrock.yaml` named it. `None` is the cluster's own.
    pub namespace: Option<String>,
    /// An administrator has given the workload up. The claim is kept because it cancels the label
    /// that the objects still have.
    pub retired: bool,
}

impl Claim {
    /// What a launch claims.
    pub fn of(release: &ReleaseRecord) -> Vec<Self> {
        let claim = |target: &TargetRecord| Self {
            service: release.service.clone(),
            stage: release.stage.clone(),
            cluster: target.cluster.clone(),
            namespace: target.setup.named_namespace().map(str::to_owned),
            retired: false,
        };
        release.targets.iter().map(claim).collect()
    }

    pub fn workload(&self) -> String {
        workload_name(&self.service, &self.stage)
    }
}
