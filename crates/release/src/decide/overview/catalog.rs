//! The part of the store that each replica keeps in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use bedrock::workload_name;

use crate::Claim;
use crate::decide::namespace::NamespaceSet;
use crate::record::{Freeze, ReleaseRecord, StageClusters};

#[derive(Clone, Default)]
pub struct Catalog {
    /// What each service's newest version names, without the stages that were retired since.
    pub services: BTreeMap<String, Arc<StageClusters>>,
    /// By id.
    pub active: BTreeMap<String, Arc<ReleaseRecord>>,
    /// Those with [abandoned](ReleaseRecord::abandoned) clusters, by id.
    pub cancelled: BTreeMap<String, Arc<ReleaseRecord>>,
    /// Those that were not over when it was loaded.
    pub freezes: Vec<Freeze>,
    /// By the workload's name, in the order of their clusters.
    claims: BTreeMap<String, Arc<Vec<Claim>>>,
}

impl Catalog {
    /// Keeps a release, or forgets it if the overview no longer needs it.
    pub fn put_release(&mut self, release: ReleaseRecord) {
        let release = Arc::new(release);
        for (kept, belongs) in [
            (&mut self.active, release.is_active()),
            (&mut self.cancelled, release.abandoned().next().is_some()),
        ] {
            match belongs {
                true => kept.insert(release.id.clone(), Arc::clone(&release)),
                false => kept.remove(&release.id),
            };
        }
    }

    /// Whether a release that is unfinished, or was cancelled, has yet to replace this version.
    pub fn is_leaving(&self, service: &str, stage: &str, version: &str) -> bool {
        let releases = self.active.values().chain(self.cancelled.values());
        let releases = releases.filter(|it| it.service == service && it.stage == stage);
        releases.flat_map(|it| it.unfinished().chain(it.abandoned())).any(|it| {
            let has_old_pods = it.rolling_back || it.observed.updated < it.observed.replicas;
            has_old_pods && it.from_version.as_deref() == Some(version)
        })
    }

    /// Adds claims, each in place of the earlier one on its workload.
    pub fn add_claims(&mut self, new: Vec<Claim>) {
        for claim in new {
            let claims = Arc::make_mut(self.claims.entry(claim.workload()).or_default());
            match claims.binary_search_by(|it| it.cluster.cmp(&claim.cluster)) {
                Ok(index) => claims[index] = claim,
                Err(index) => claims.insert(index, claim),
            }
        }
    }

    /// The claims of all services on the name of this workload.
    pub fn claims_on(&self, service: &str, stage: &str) -> &[Claim] {
        self.claims_named(&workload_name(service, stage))
    }

    pub(crate) fn claims_named(&self, workload: &str) -> &[Claim] {
        self.claims.get(workload).map_or(&[], |claims| claims.as_slice())
    }

    /// The claim on a workload's name in a cluster.
    pub fn claim_at(&self, workload: &str, cluster: &str) -> Option<&Claim> {
        let claims = self.claims.get(workload)?;
        claims.get(claims.binary_search_by(|it| it.cluster.as_str().cmp(cluster)).ok()?)
    }

    /// The stages that a service's newest version names, and those where it has a workload.
    pub(crate) fn stages_of<'a>(&'a self, service: &'a str) -> impl Iterator<Item = &'a String> {
        let named = self.services.get(service).into_iter().flat_map(|stages| stages.keys());
        named.chain(self.owned_by(service).map(|claim| &claim.stage))
    }

    /// The namespaces that services have named and been launched in.
    pub fn named_namespaces(&self) -> NamespaceSet {
        let claims = self.claims.values().flat_map(|it| it.iter()).filter(|it| !it.retired);
        claims.filter_map(|it| Some((it.cluster.clone(), it.namespace.clone()?))).collect()
    }

    /// The workloads that belong to a service.
    pub(super) fn owned_by<'a>(&'a self, service: &'a str) -> impl Iterator<Item = &'a Claim> {
        let from_name = self.claims.range(service.to_owned()..);
        let prefixed = from_name.take_while(move |(name, _)| name.starts_with(service));
        let claims = prefixed.flat_map(|(_, claims)| claims.iter());
        claims.filter(move |it| it.service == service && !it.retired)
    }
}
