//! Reads `-f` into the objects that a rehearsal applies.

use std::collections::BTreeMap;

use manifests::ManifestSet;
use manifests::object::name;
use objects::Kind;
use verbs::Session;

use super::RehearseArgs;
use crate::bedrock_flags::Cluster;
use crate::exit::Failure;
use crate::input::{read_all, require_parsed, require_valid};

#[derive(Default)]
pub(super) struct Input {
    pub(super) manifests: ManifestSet,
    /// What `sluice lint` warns of.
    pub(super) warnings: Vec<String>,
    /// The percentages of each service of a `bedrock.yaml`.
    phases: BTreeMap<String, Vec<u8>>,
}

impl Input {
    /// Whatever is wrong with the files is bad input: exit code 1 speaks of the rollout here.
    pub(super) fn read(
        flags: &RehearseArgs,
        namespace: &str,
        live_policy: Option<&str>,
    ) -> Result<Self, Failure> {
        let cluster = Cluster { namespace: Some(namespace), live_policy };
        Self::try_read(flags, cluster, namespace).map_err(|it| Failure::Usage(it.to_string()))
    }

    fn try_read(
        flags: &RehearseArgs,
        cluster: Cluster<'_>,
        namespace: &str,
    ) -> Result<Self, Failure> {
        let mut set = read_all(&flags.filename, flags.recursive)?;
        let mut input = Self::default();
        // In a folder that has both, the flags say which is meant.
        let has_rollout = set.rollouts().next().is_some();
        if (!has_rollout || flags.bedrock.is_given())
            && let Some(file) = flags.bedrock.file(&set)?
        {
            if !flags.bedrock.is_given() {
                // A file that cannot be read may be the one with the rollout.
                require_parsed(&set)?;
            }
            let mut rendered = Vec::new();
            for (objects, phases) in flags.bedrock.render(&file.name, &file.text, cluster)?.services
            {
                input.phases.insert(name(&objects.rollout).to_owned(), phases);
                rendered.extend(objects.all().cloned());
            }
            set = ManifestSet::rendered(&file.name, rendered);
        } else {
            input.warnings = require_valid(&set)?;
            // Most warnings are about the number of Pods in the files.
            input.warnings.retain(|_| !flags.scenario.has_replicas());
        }
        Ok(Self { manifests: set.applied(namespace), ..input })
    }

    pub(super) fn phases(&self, rollout: &str) -> Vec<u8> {
        self.phases.get(rollout).cloned().unwrap_or_default()
    }
}

/// The `podManagementPolicy` that a launch has to keep, if the service is a StatefulSet.
pub(super) async fn live_policy(session: &Session, service: &str) -> Option<String> {
    let found = verbs::read::workload(session, Kind::StatefulSet, &session.namespace, service);
    found.await.ok()??["spec"]["podManagementPolicy"].as_str().map(str::to_owned)
}
