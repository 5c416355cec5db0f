//! Whether the objects that have a workload's name are the service's to see and to write.
//!
//! The caller chooses the stage's name, and with it the second half of the workload's. So a role
//! for `web` could otherwise reach every workload whose name starts with `web-`.

use bedrock::{SERVICE_LABEL, workload_name};

use super::listed;
use super::view::Viewer;
use crate::live::{FleetCache, LiveMetadata, NamespaceCache, Site, WorkloadObjects, aliases};
use crate::model::{AccessRole, ClusterResult, KeptWorkload, ReleaseVerb, TakesEffect};
use crate::record::ReleaseRecord;
use crate::{Claim, ErrorCode, Refusal};

/// The workload of a service in a stage, for one caller.
#[derive(Clone, Copy)]
pub struct Ownership<'a> {
    pub service: &'a str,
    pub stage: &'a str,
    /// The claims on its name, of all services and in all clusters.
    pub claims: &'a [Claim],
    pub fleet: &'a FleetCache,
    pub viewer: Viewer<'a>,
    /// What the caller is about to do: view or release.
    pub role: AccessRole,
}

/// Why a workload is out of reach.
enum Barrier<'a> {
    /// Another service has launched it.
    Claimed(&'a Claim),
    /// Its label names another service, whose launch the database lacks.
    Labelled { service: &'a str, stage: &'a str },
    /// The service has not launched it, and the caller may not adopt it.
    UnknownStage,
}

impl<'a> Ownership<'a> {
    /// The workload of a release.
    pub fn of(
        release: &'a ReleaseRecord,
        claims: &'a [Claim],
        fleet: &'a FleetCache,
        viewer: Viewer<'a>,
        role: AccessRole,
    ) -> Self {
        Self { service: &release.service, stage: &release.stage, claims, fleet, viewer, role }
    }

    /// Whether the caller may see what is there under the workload's name.
    pub fn reaches(self, site: Site<'_>) -> bool {
        self.barrier(site).is_none()
    }

    /// The StatefulSet or Deployment that exists, if the caller may see it. Unlike [`Self::reaches`],
    /// it does not search the caches again, which the overview would do for the whole fleet.
    pub(super) fn visible<'b>(
        self,
        site: Site<'_>,
        workloads: [WorkloadObjects<'b>; 2],
    ) -> Option<WorkloadObjects<'b>>
    where
        'b: 'a,
    {
        let live = workloads.into_iter().find(|it| it.source().is_some())?;
        let holders = workloads.iter().filter_map(|it| Some(it.source()?.metadata));
        let barrier =
            self.claim_barrier(site).or_else(|| self.object_barrier(site.cluster, holders));
        barrier.is_none().then_some(live)
    }

    /// Where the service has its workload in a cluster. Until a launch, that is the cluster's own
    /// namespace.
    pub(super) fn site<'b>(self, cluster: &'b str) -> Site<'b>
    where
        'a: 'b,
    {
        let claim = self.claim(cluster).filter(|it| !it.retired);
        claim.map_or(Site { cluster, namespace: None }, Site::from)
    }

    /// Refuses a plan or a launch.
    pub(super) fn check_launch(self, site: Site<'_>) -> Result<(), Refusal> {
        self.check_aliases(site.cluster)?;
        self.barrier(site).map_or(Ok(()), |barrier| Err(self.refusal(site.cluster, &barrier)))
    }

    /// A name that no stage lists is open to all, but must not open a cluster that is reserved
    /// under another name.
    fn check_aliases(self, cluster: &str) -> Result<(), Refusal> {
        let Self { service, stage, viewer: Viewer { settings, .. }, .. } = self;
        let is_reserved = |name: &str| !settings.stages_of(name).is_empty();
        let reserved = aliases(self.fleet, cluster).find(|alias| is_reserved(alias));
        let Some(alias) = reserved.filter(|_| !is_reserved(cluster)) else { return Ok(()) };
        let detail = format!(
            "{service} in {stage} may not use the cluster {cluster}: it has the API server and \
             namespace of {alias}, which the server reserves for {}.",
            listed(settings.stages_of(alias))
        );
        Err(Refusal::invalid("/clusters", detail).with_remedy(format!(
            "Launch without it, or have it added to the clusters of {stage} in the server's settings."
        )))
    }

    /// Refuses a verb that would write a template where the service may no longer launch.
    pub fn check_verb(self, verb: ReleaseVerb, results: &[ClusterResult]) -> Result<(), Refusal> {
        if matches!(verb, ReleaseVerb::Pause | ReleaseVerb::Cancel) {
            return Ok(());
        }
        let Self { service, stage, .. } = self;
        for ClusterResult { cluster, .. } in
            results.iter().filter(|it| it.when != TakesEffect::Never)
        {
            if self.is_retired(cluster) {
                let detail = format!("{service} in {stage} was retired from {cluster}.");
                return Err(Refusal::new(ErrorCode::NotOwner, detail)
                    .with_remedy("Launch the version that you want."));
            }
            let site = self.site(cluster);
            // A retry overwrites what it finds, so it needs to know what that is.
            let is_blind = verb == ReleaseVerb::Retry
                && !self.may_adopt()
                && !site.cache(self.fleet).is_some_and(NamespaceCache::is_listed);
            if is_blind {
                let detail = format!("{cluster} has not said whose {} it has.", self.name());
                return Err(Refusal::new(ErrorCode::NotOwner, detail)
                    .with_remedy("Retry when the cluster answers."));
            }
            if let Some(barrier) = self.barrier(site) {
                let Refusal { detail, .. } = self.refusal(cluster, &barrier);
                return Err(Refusal::new(ErrorCode::NotOwner, detail)
                    .with_remedy(format!("Leave {cluster} out, or cancel the release there.")));
            }
        }
        Ok(())
    }

    /// What the service still runs in clusters other than these.
    pub(super) fn kept_outside(self, clusters: &[String]) -> Vec<KeptWorkload> {
        let ours = self.claims.iter().filter(|it| it.service == self.service && !it.retired);
        ours.filter(|it| !clusters.contains(&it.cluster) && self.reaches(Site::from(*it)))
            .filter_map(|claim| running(claim, self.fleet))
            .collect()
    }

    /// The service's own claim in a cluster.
    pub(super) fn claim(self, cluster: &str) -> Option<&'a Claim> {
        self.claim_of(self.service, cluster)
    }

    pub(super) fn is_retired(self, cluster: &str) -> bool {
        self.claim(cluster).is_some_and(|it| it.retired)
    }

    fn name(self) -> String {
        workload_name(self.service, self.stage)
    }

    fn claim_of(self, service: &str, cluster: &str) -> Option<&'a Claim> {
        self.claims.iter().find(|it| it.cluster == cluster && it.service == service)
    }

    /// Only the settings vouch for a stage's name. A role without limits gains nothing by it.
    fn may_adopt(self) -> bool {
        self.viewer.settings.has_stage(self.stage)
            || self.viewer.caller.permissions.require_unlimited(self.role).is_ok()
    }

    fn barrier(self, site: Site<'_>) -> Option<Barrier<'a>> {
        let holders = site.cache(self.fleet).map(|it| it.holders(&self.name()));
        self.claim_barrier(site).or_else(|| self.object_barrier(site.cluster, holders?.into_iter()))
    }

    /// Another service's claim on the name.
    fn claim_barrier(self, site: Site<'_>) -> Option<Barrier<'a>> {
        let mut others = self.claims.iter().filter(|it| !it.retired && it.service != self.service);
        // A cluster has one claim on a name, for all its namespaces.
        let is_here =
            |it: &Claim| it.cluster == site.cluster || site.is_same(it.into(), self.fleet);
        others.find(|it| is_here(it)).map(Barrier::Claimed)
    }

    /// The objects that have the name belong to another service, or the caller may not adopt them.
    fn object_barrier(
        self,
        cluster: &str,
        mut holders: impl Iterator<Item = &'a LiveMetadata> + Clone,
    ) -> Option<Barrier<'a>> {
        let mut labelled = holders.clone().filter_map(LiveMetadata::owner);
        let other = labelled.find(|(service, _)| {
            *service != self.service
                && !self.claim_of(service, cluster).is_some_and(|it| it.retired)
        });
        if let Some((service, stage)) = other {
            return Some(Barrier::Labelled { service, stage });
        }
        let in_reach = self.may_adopt() || holders.all(|it| self.has_written(cluster, it));
        (!in_reach).then_some(Barrier::UnknownStage)
    }

    /// A claim alone doesn't prove it: somebody else may have created the object since.
    fn has_written(self, cluster: &str, object: &LiveMetadata) -> bool {
        match (self.claim(cluster), object.owner()) {
            (Some(claim), _) if claim.retired => false,
            (_, Some((service, _))) => service == self.service,
            // An older server set no label.
            (claim, None) => claim.is_some() && object.release.is_some(),
        }
    }

    /// Only the remedy names the other service, because this service's roles may read the detail
    /// in the audit trail.
    fn refusal(self, cluster: &str, barrier: &Barrier<'_>) -> Refusal {
        let (name, rename) = (self.name(), "Rename the service or the stage");
        let remedy = match *barrier {
            Barrier::Claimed(Claim { service, stage, .. })
                if self.viewer.may_view(service, stage) =>
            {
                format!("{rename}, or have an administrator retire {service} in {stage}.")
            }
            Barrier::Labelled { service, stage } if self.viewer.may_view(service, stage) => {
                format!(
                    "{rename}. If {service} in {stage} has given it up, remove the label \
                     {SERVICE_LABEL} from its objects."
                )
            }
            Barrier::Claimed(_) | Barrier::Labelled { .. } => format!("{rename}."),
            Barrier::UnknownStage => {
                let Self { service, stage, .. } = self;
                let detail = format!(
                    "{service} has not launched the {name} that exists in {cluster}. A limited \
                     role may only adopt a workload in a stage of the server's settings."
                );
                return Refusal::new(ErrorCode::RoleMissing, detail).with_remedy(format!(
                    "Rename the stage, or have {stage} added to the settings."
                ));
            }
        };
        let detail = format!("The workload {name} in {cluster} belongs to another service.");
        Refusal::invalid("/service", detail).with_remedy(remedy)
    }
}

/// The workload of a claim, unless its cluster says that it is gone.
pub(super) fn running(claim: &Claim, fleet: &FleetCache) -> Option<KeptWorkload> {
    let (cache, name) = (Site::from(claim).cache(fleet), claim.workload());
    let live = cache.and_then(|it| it.find(&name));
    let is_unknown =
        fleet.contains_key(&claim.cluster) && !cache.is_some_and(NamespaceCache::is_listed);
    (live.is_some() || is_unknown).then(|| KeptWorkload {
        cluster: claim.cluster.clone(),
        name,
        version: live.and_then(|it| it.version()).map(str::to_owned),
    })
}
