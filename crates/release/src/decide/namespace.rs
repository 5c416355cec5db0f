//! Which namespaces a launch may use, and what its plan has to know about them.
//!
//! The caller writes `bedrock.yaml`, and a Pod can use every Secret and volume of its namespace. So
//! only the settings open one.

use std::collections::{BTreeMap, BTreeSet};

use bedrock::workload_name;

use super::launch::check_cluster;
use super::listed;
use crate::live::{FleetCache, LiveMetadata, NamespaceCache, Site, aliases, siblings};
use crate::model::{LaunchRequest, passes};
use crate::{Claim, Refusal, ReleaseSettings};

/// Clusters, each with a namespace.
pub type NamespaceSet = BTreeSet<(String, String)>;

/// What a plan needs to know, and no cache can tell.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Questions {
    /// Whether these exist. Listing one that doesn't succeeds.
    pub exist: NamespaceSet,
    /// What these have under the workload's name.
    pub search: NamespaceSet,
}

/// What the clusters have answered to [`Questions`].
#[derive(Default)]
pub struct Answers {
    pub missing: NamespaceSet,
    /// The objects with a Pod template, or why the cluster has not said.
    pub found: BTreeMap<(String, String), Result<Vec<LiveMetadata>, String>>,
    pub checks: super::plan::FoundChecks,
}

/// Where a launch wants a service's workload.
#[derive(Clone, Copy)]
pub struct Destination<'a> {
    pub request: &'a LaunchRequest,
    /// The service's `namespace`.
    pub namespace: Option<&'a str>,
    /// The stage's clusters in `bedrock.yaml`.
    pub clusters: &'a [String],
    /// The claims on the workload's name.
    pub claims: &'a [Claim],
    pub settings: &'a ReleaseSettings,
    pub fleet: &'a FleetCache,
}

impl<'a> Destination<'a> {
    pub(super) fn site(self, cluster: &'a str) -> Site<'a> {
        Site { cluster, namespace: self.namespace }
    }

    /// The namespaces that the plan needs caches of, besides the clusters' own.
    pub fn to_watch(self) -> NamespaceSet {
        self.open_clusters().filter_map(|cluster| self.named(cluster)).collect()
    }

    /// Where the launch would write, among the clusters that answer.
    pub fn answering(self) -> NamespaceSet {
        let place = |cluster: &'a str| {
            let cache = self.site(cluster).cache(self.fleet).filter(|it| it.answers())?;
            Some((cluster.to_owned(), cache.namespace.clone()))
        };
        self.open_clusters().filter_map(place).collect()
    }

    /// To be asked once those caches are filled.
    pub fn questions(self) -> Questions {
        let name = workload_name(&self.request.service, &self.request.stage);
        let mut questions = Questions::default();
        for cluster in self.open_clusters() {
            let cache = self.site(cluster).cache(self.fleet).filter(|it| it.answers());
            let Some(cache) = cache else { continue };
            if cache.holders(&name).is_empty() {
                questions.exist.extend(self.named(cluster));
            }
            let unwatched = self.elsewhere(cluster).into_iter().filter(|namespace| {
                !self.fleet[cluster].namespace(namespace).is_some_and(NamespaceCache::answers)
            });
            questions.search.extend(unwatched.map(|it| (cluster.to_owned(), it.to_owned())));
        }
        questions
    }

    /// Refuses a namespace that is closed to the stage, or that the service has under another name.
    pub(super) fn check(self, cluster: &'a str) -> Result<(), Refusal> {
        if let Some(namespace) = self.namespace {
            self.check_open(cluster, namespace)?;
        }
        self.check_single_writer(cluster)
    }

    /// The other namespaces where the service may have been launched, if the database has no record
    /// of it in this cluster and its own namespace doesn't show it.
    pub(super) fn elsewhere(self, cluster: &'a str) -> BTreeSet<&'a str> {
        let LaunchRequest { service, stage, .. } = self.request;
        let is_here = self.site(cluster).cache(self.fleet).is_some_and(|cache| {
            let holders = cache.holders(&workload_name(service, stage));
            holders.iter().any(|it| it.is_launched_by(service))
        });
        if is_here || self.own_claims().any(|it| it.cluster == cluster) {
            return BTreeSet::new();
        }
        // Under another name of this cluster, the service may well run in another namespace.
        let twins = siblings(self.fleet, cluster).map(|(name, _)| name);
        let named = twins.filter(|it| self.clusters.contains(it)).map(|it| self.site(it));
        let known: Vec<_> = named
            .chain([self.site(cluster)])
            .chain(self.twin_claims(cluster).map(Site::from))
            .collect();
        let is_accounted_for = |namespace: &str| {
            known
                .iter()
                .any(|it| it.is_same(Site { cluster, namespace: Some(namespace) }, self.fleet))
        };
        let all =
            self.settings.namespaces_of(stage).iter().chain([&self.fleet[cluster].own.namespace]);
        let others = all.map(String::as_str).filter(|it| !is_accounted_for(it));
        others.filter(|it| self.check_open(cluster, it).is_ok()).collect()
    }

    fn own_claims(self) -> impl Iterator<Item = &'a Claim> {
        self.claims.iter().filter(move |it| it.service == self.request.service)
    }

    /// The service's claims under the other names of a cluster's API server.
    fn twin_claims(self, cluster: &'a str) -> impl Iterator<Item = &'a Claim> {
        siblings(self.fleet, cluster)
            .filter_map(move |(name, _)| self.own_claims().find(|it| it.cluster == *name))
    }

    fn is_chosen(self, cluster: &String) -> bool {
        self.clusters.contains(cluster) && passes(&self.request.clusters, cluster)
    }

    /// No request goes where the plan will refuse to.
    fn open_clusters(self) -> impl Iterator<Item = &'a str> {
        let LaunchRequest { service, stage, .. } = self.request;
        let chosen = self.clusters.iter().filter(move |it| self.is_chosen(it));
        chosen.map(String::as_str).filter(move |cluster| {
            self.fleet.contains_key(*cluster)
                && check_cluster(self.settings, service, stage, cluster).is_ok()
                && self.namespace.is_none_or(|it| self.check_open(cluster, it).is_ok())
        })
    }

    /// The service's namespace, unless it is the cluster's own.
    fn named(self, cluster: &str) -> Option<(String, String)> {
        let namespace = self.namespace.filter(|it| *it != self.fleet[cluster].own.namespace)?;
        Some((cluster.to_owned(), namespace.to_owned()))
    }

    fn check_open(self, cluster: &str, namespace: &str) -> Result<(), Refusal> {
        let LaunchRequest { service, stage, .. } = self.request;
        let own = &self.fleet[cluster].own.namespace;
        if namespace == own {
            return Ok(());
        }
        let refuse = |reason: String, remedy: String| {
            let detail = format!(
                "{service} in {stage} may not use the namespace {namespace} in {cluster}: {reason}."
            );
            Err(Refusal::invalid("/bedrock", detail).with_remedy(remedy))
        };
        let allowed = self.settings.namespaces_of(stage);
        if !allowed.iter().any(|it| it == namespace) {
            let open: BTreeSet<_> = allowed.iter().chain([own]).collect();
            return refuse(
                format!("the server limits {stage} to {}", listed(open)),
                format!(
                    "Name another, or have it added to the namespaces of {stage} in the server's \
                     settings."
                ),
            );
        }
        let Some((sibling, owners)) = self.reserved_through(cluster, namespace) else {
            return Ok(());
        };
        refuse(
            format!(
                "{sibling} has the same API server, and there the server gives that namespace to {}",
                listed(owners)
            ),
            "Name another, or have the server's settings give each stage its own namespaces."
                .into(),
        )
    }

    /// Another name for the cluster's API server that is closed to this stage, and the stages that
    /// have the namespace through it.
    fn reserved_through(self, cluster: &str, namespace: &str) -> Option<(String, Vec<&'a String>)> {
        let (settings, stage) = (self.settings, &self.request.stage);
        let neighbours = settings.stages_of(cluster);
        siblings(self.fleet, cluster).find_map(|(sibling, cache)| {
            let mut owners = settings.stages_of(sibling);
            if owners.contains(&stage) {
                return None;
            }
            // Stages that list the same cluster are meant to share it.
            owners.retain(|owner| {
                cache.own.namespace == namespace
                    || (settings.namespaces_of(owner).iter().any(|it| it == namespace)
                        && !neighbours.contains(owner))
            });
            (!owners.is_empty()).then(|| (sibling.clone(), owners))
        })
    }

    /// Two targets that write the same objects would each take the other for an intruder.
    fn check_single_writer(self, cluster: &'a str) -> Result<(), Refusal> {
        let site = self.site(cluster);
        let launched = self.twin_claims(cluster).filter(|it| !it.retired).map(Site::from);
        let chosen = siblings(self.fleet, cluster).filter(|(name, _)| self.is_chosen(name));
        // Aliases may be different clusters behind a gateway, which tells them apart by credentials.
        let mut twins = launched
            .chain(chosen.map(|(name, _)| self.site(name)))
            .filter(|it| aliases(self.fleet, cluster).all(|alias| alias != it.cluster));
        let Some(twin) = twins.find(|it| it.is_same(site, self.fleet)) else { return Ok(()) };
        let LaunchRequest { service, stage, .. } = self.request;
        let detail = format!(
            "{cluster} and {} have the same API server, so both would write {}/{}.",
            twin.cluster,
            site.namespace_in(&self.fleet[cluster]),
            workload_name(service, stage),
        );
        Err(Refusal::invalid("/clusters", detail)
            .with_remedy(format!("Keep only {} in the clusters of {stage}.", twin.cluster)))
    }
}
