//! The promise that is checked after every status write: no revision is stable whose Pods were never ready.

use std::collections::BTreeSet;

use simcluster::behaviour::View;
use simcluster::object::{PODS, REPLICASETS, label};
use simcluster::server::Server;

use crate::pods::{NAMESPACE, image, is_ready, rollout};

/// The revision labels of all Pods that were seen ready.
#[derive(Debug, Default)]
pub(crate) struct ReadyRevisions(BTreeSet<String>);

impl ReadyRevisions {
    /// Notes the Pods that are ready now, and names a finished revision that never had one.
    pub(crate) fn check(&mut self, server: &Server) -> Option<String> {
        let view = server.view();
        for pod in view.list(&PODS, Some(NAMESPACE)).filter(|pod| is_ready(pod)) {
            for name in ["pod-template-hash", "controller-revision-hash"] {
                let unseen = label(pod, name).filter(|it| !self.0.contains(*it));
                self.0.extend(unseen.map(str::to_owned));
            }
        }
        // A Deployment runs its canary's version under another label.
        let sets = || view.list(&REPLICASETS, Some(NAMESPACE));
        let canaries =
            sets().filter(|it| label(it, "rollouts.kruise.io/canary-deployment").is_some());
        for canary in canaries.filter(|it| it["status"]["readyReplicas"].as_u64() > Some(0)) {
            let version = image(&canary["spec"]["template"]["spec"]);
            let same = sets().filter(|it| image(&it["spec"]["template"]["spec"]) == version);
            self.0.extend(same.filter_map(|it| label(it, "pod-template-hash")).map(str::to_owned));
        }
        let finished = rollout(&*view)?["status"]["history"]["finished"].as_array()?;
        // A CloneSet's revisions go by the end of the label.
        let was_ready = |revision: &str| self.0.iter().any(|label| label.ends_with(revision));
        let unearned = finished.iter().filter_map(|it| it.as_str()).find(|it| !was_ready(it))?;
        Some(format!("stable: no Pod of revision {unearned} was ever ready"))
    }
}
