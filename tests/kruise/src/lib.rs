//! Controllers of the embedded cluster, driven through the API of a real server.
//!
//! A real control plane has no Kruise. `simcluster` implements its controllers as pure steps
//! (`simcluster::behaviour`). This crate feeds them from a watch cache ([`picture`]) and sends their writes
//! as requests ([`carry`]). CloneSets thus follow the same rules on both clusters, and findings carry over.
//!
//! [`Driver`] reconciles a key only once the cache shows the previous reconcile's writes. Otherwise a Pod
//! with a random name would be created twice.

pub mod carry;
pub mod clock;
pub mod driver;
pub mod install;
pub mod picture;
pub mod resource;
pub mod watch;
mod webhook;

pub use driver::{Driver, Failure};

use kube::Client;
use simcluster::behaviour::kruise::clone_set::CloneSets;
use simcluster::behaviour::kruise::daemon_set::AdvancedDaemonSets;
use simcluster::behaviour::kruise::stateful_set::AdvancedStatefulSets;
use simcluster::behaviour::kruise::{
    ADVANCED_DAEMONSETS, ADVANCED_STATEFULSETS, CLONESETS, definitions,
};
use simcluster::object::{CLAIMS, CONTROLLER_REVISIONS, Collection, NODES, PODS};

/// What Kruise's controllers look at.
pub const WATCHED: [Collection; 7] = [
    CLONESETS,
    ADVANCED_STATEFULSETS,
    ADVANCED_DAEMONSETS,
    PODS,
    CONTROLLER_REVISIONS,
    CLAIMS,
    NODES,
];

/// Installs Kruise's definitions on a real cluster whose API server runs on this machine, and serves their
/// conversion webhook. The controllers run while the driver does.
pub async fn install_all(client: &Client) -> Result<Driver, Box<dyn std::error::Error>> {
    let conversion = webhook::serve().await?;
    let mut all = definitions::all();
    for definition in &mut all {
        definition["spec"]["conversion"] = conversion.clone();
    }
    install::install(client, &all).await?;
    let kinds = resource::Kinds::with(&all);
    Ok(Driver::new(client.clone(), clock::wall(), kinds, &WATCHED, SEED).with_kruise())
}

impl Driver {
    /// Adds the controllers of Kruise's workloads, which look at all that is [`WATCHED`].
    #[must_use]
    pub fn with_kruise(self) -> Self {
        self.with(CloneSets, 10..=40)
            .with(AdvancedStatefulSets, 10..=40)
            .with(AdvancedDaemonSets::default(), 10..=40)
    }
}

/// A real cluster has its own time, so that a seed fixes nothing there.
const SEED: u64 = 1;
