//! Reads `-f` into manifests that know their line.

use std::collections::BTreeMap;

use cluster::Kind;
use rehearsal::Manifest;
use resources::locate;
use verbs::Session;

use super::RehearseArgs;
use crate::bedrock_flags::Cluster;
use crate::command::lint::bedrock::is_bedrock;
use crate::command::lint::require_valid;
use crate::exit::Failure;

#[derive(Default)]
pub(super) struct Input {
    pub(super) manifests: Vec<Manifest>,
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
        let files = crate::input::read_all(&flags.filename, flags.recursive)?;
        let mut input = Self::default();
        for (name, text) in files.iter().filter(|(name, text)| !is_bedrock(name, text)) {
            input.manifests.extend(manifests(name, text, namespace));
        }
        // In a folder that has both, the flags say which is meant.
        let has_rollout = input.manifests.iter().any(|it| it.front().is_some());
        if (!has_rollout || flags.bedrock.is_given())
            && let Some((name, text)) = flags.bedrock.file(&files)?
        {
            if !flags.bedrock.is_given() {
                // A file that cannot be read may be the one with the rollout.
                let mut broken = files.clone();
                broken.retain(|(name, text)| {
                    !is_bedrock(name, text) && resources::parse(text).is_err()
                });
                if !broken.is_empty() {
                    require_valid(&broken)?;
                }
            }
            input.manifests.clear();
            for (objects, phases) in flags.bedrock.render(name, text, cluster)?.services {
                let manifest =
                    |it: &serde_json::Value| Manifest::new(name.clone(), it.clone(), namespace);
                input.phases.insert(manifest(&objects.rollout).name().to_owned(), phases);
                input.manifests.extend(objects.all().map(manifest));
            }
        } else {
            input.warnings = require_valid(&files)?;
            // Most warnings are about the number of Pods in the files.
            input.warnings.retain(|_| !flags.scenario.has_replicas());
        }
        Ok(input)
    }

    pub(super) fn phases(&self, rollout: &str) -> Vec<u8> {
        self.phases.get(rollout).cloned().unwrap_or_default()
    }
}

fn manifests(file: &str, text: &str, namespace: &str) -> Vec<Manifest> {
    let parts = resources::parse::parts(text);
    let mut lines = parts.iter().flat_map(|part| {
        locate::objects(part.text).into_iter().map(move |it| part.in_file(it.find("kind")).0)
    });
    let manifest =
        |object| Manifest::new(format!("{file}:{}", lines.next().unwrap_or(1)), object, namespace);
    resources::parse(text).unwrap_or_default().into_iter().map(manifest).collect()
}

/// The `podManagementPolicy` that a launch has to keep, if the service is a StatefulSet.
pub(super) async fn live_policy(session: &Session, service: &str) -> Option<String> {
    let found = verbs::read::workload(session, Kind::StatefulSet, &session.namespace, service);
    found.await.ok()??["spec"]["podManagementPolicy"].as_str().map(str::to_owned)
}
