//! Reads every change in the cluster's store, so that no Pod of the rejected version goes unseen.

use std::collections::BTreeSet;

use scenarios::gitops::{BROKEN, STABLE};
use simcluster::object::{Collection, PODS};
use simcluster::server::Server;
use simulation::batches::snapshot::image;

#[derive(Default)]
pub(crate) struct Ledger {
    cursor: u64,
    /// The UIDs of the Pods that have had the broken image.
    broken: BTreeSet<String>,
    /// Whether a rejection has been recorded. A rollback by Helm that comes before the operator's records none.
    recorded: bool,
    /// Whether the workload has had the stable template since then.
    pub(crate) rolled_back: bool,
    pub(crate) has_stable_template: bool,
}

impl Ledger {
    /// The Pods that have got the rejected image since the last look.
    pub(crate) fn look(&mut self, server: &Server, workloads: &Collection) -> Vec<String> {
        let (changes, cursor) = server.changes_since(self.cursor);
        self.cursor = cursor;
        let mut late = Vec::new();
        for logged in changes {
            let (collection, object) = (&logged.change.key.collection, &logged.shown);
            self.recorded |= object["metadata"]["annotations"]["sluice.dev/rejected"].is_string();
            if collection == workloads {
                self.has_stable_template = image(&object["spec"]["template"]["spec"]) == STABLE;
                self.rolled_back |= self.has_stable_template && self.recorded;
            } else if *collection == PODS
                && image(&object["spec"]) == BROKEN
                && self.broken.insert(object["metadata"]["uid"].to_string())
                && self.rolled_back
            {
                late.push(object["metadata"]["name"].to_string());
            }
        }
        late
    }
}
