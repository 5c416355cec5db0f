//! What is known about each cluster.

use std::collections::BTreeMap;
use std::iter::once;

use engine::shell::quoted;

use super::{NamespaceCache, OperatorLeases};

/// By cluster.
pub type FleetCache = BTreeMap<String, ClusterCache>;

/// An entry of the server's settings. Several may lead to one API server.
#[derive(Clone, Default)]
pub struct ClusterCache {
    /// Its context in people's kubeconfigs. If it is empty, commands name none.
    pub context: String,
    /// The API server's URL, normalised. `None` for a cluster inside this process.
    pub address: Option<String>,
    pub dc: Option<String>,
    /// The cluster doesn't serve StatefulsetRollouts.
    pub lacks_crds: bool,
    pub leases: OperatorLeases,
    /// Where services run that name no namespace. It alone says whether the cluster answers.
    pub own: NamespaceCache,
    /// The other namespaces, for as long as a service or a plan needs them.
    pub named: BTreeMap<String, NamespaceCache>,
}

impl ClusterCache {
    /// `None` if the namespace is not watched.
    pub fn namespace(&self, name: &str) -> Option<&NamespaceCache> {
        if self.own.namespace == name { Some(&self.own) } else { self.named.get(name) }
    }

    pub fn namespace_mut(&mut self, name: &str) -> Option<&mut NamespaceCache> {
        if self.own.namespace == name { Some(&mut self.own) } else { self.named.get_mut(name) }
    }

    /// What keeps the server from reading one of the namespaces, if the cluster itself answers.
    pub(crate) fn fault_of<'a>(&self, namespace: &'a NamespaceCache) -> Option<&'a str> {
        let error = namespace.errors.values().next().filter(|_| self.own.answers());
        error.map(|it| it.trim_end_matches('.'))
    }

    /// All that are watched.
    pub fn namespaces(&self) -> impl Iterator<Item = &NamespaceCache> {
        once(&self.own).chain(self.named.values())
    }

    pub fn namespaces_mut(&mut self) -> impl Iterator<Item = &mut NamespaceCache> {
        once(&mut self.own).chain(self.named.values_mut())
    }
}

/// A command for people to paste, with a [`ClusterCache::context`].
pub fn kubectl<'a>(
    context: &'a str,
    namespace: &'a str,
    arguments: impl IntoIterator<Item = &'a str>,
) -> String {
    let context = ["--context", context].into_iter().filter(|_| !context.is_empty());
    let words = once("kubectl").chain(context).chain(["-n", namespace]).chain(arguments);
    words.map(quoted).collect::<Vec<_>>().join(" ")
}

/// The other clusters of the fleet that have this one's API server.
pub(crate) fn siblings<'a>(
    fleet: &'a FleetCache,
    cluster: &'a str,
) -> impl Iterator<Item = (&'a String, &'a ClusterCache)> {
    let address = fleet.get(cluster).and_then(|it| it.address.as_ref());
    fleet.iter().filter(move |(name, it)| {
        *name != cluster && address.is_some() && it.address.as_ref() == address
    })
}

/// The other names that the fleet has for a cluster's API server and own namespace.
pub fn aliases<'a>(fleet: &'a FleetCache, cluster: &'a str) -> impl Iterator<Item = &'a String> {
    let namespace = fleet.get(cluster).map(|it| &it.own.namespace);
    let same = siblings(fleet, cluster).filter(move |it| Some(&it.1.own.namespace) == namespace);
    same.map(|(name, _)| name)
}
