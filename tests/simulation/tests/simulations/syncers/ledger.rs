//! Reads every change in the cluster's store, so that no Pod of the rejected version goes unseen.

use std::collections::BTreeSet;

use scenarios::gitops::{BROKEN, STABLE};
use simcluster::object::{Collection, PODS};
use simcluster::server::Server;
use simulation::pods::image;

#[derive(Default)]
pub(crate) struct Ledger {
    cursor: u64,
    /// The UIDs of the Pods that have had the broken image.
    broken: BTreeSet<String>,
    /// Whether the workload has had the broken template.
    released: bool,
    /// Whether the workload has had the stable template since then.
    pub(crate) rolled_back: bool,
}

impl Ledger {
    /// The Pods that have got the rejected image since the last look.
    pub(crate) fn look(&mut self, server: &Server, workloads: &Collection) -> Vec<String> {
        let (changes, cursor) = server.changes_since(self.cursor);
        self.cursor = cursor;
        let mut late = Vec::new();
        for logged in changes {
            let (collection, object) = (&logged.change.key.collection, &logged.shown);
            if collection == workloads {
                let asked = image(&object["spec"]["template"]["spec"]);
                self.released |= asked == BROKEN;
                self.rolled_back |= asked == STABLE && self.released;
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
