//! Reads. They use the store and the caches, never a cluster.

use std::sync::Arc;

use bedrock::workload_name;
use cluster::chain;
use release::decide::overview::{Catalog, Survey};
use release::decide::ownership::Ownership;
use release::decide::{observe, operator, pods};
use release::live::{AnyRollout, ClusterCache, aliases, cache_of};
use release::model::{
    AccessRole, ClusterView, ListQuery, Listing, Overview, PodGrid, ReleaseChanges, ReleaseEvent,
    ReleaseView, ServiceView, VersionView, WorkloadView, passes,
};
use release::record::{ReleaseRecord, VersionRecord};
use release::{Caller, Claim};

use super::{Releases, ServiceError, not_found};
use crate::store::{StoreError, Tx};

impl Releases {
    pub async fn release(&self, caller: &Caller, id: &str) -> Result<ReleaseView, ServiceError> {
        let catalog = self.catalog().await?;
        let release = self.record(caller, &catalog, id).await?;
        let claims = catalog.claims_on(&release.service, &release.stage);
        Ok(self.viewer(caller).release(&release, claims, &self.fleet().caches()))
    }

    /// What the release's plan said that it would change.
    pub async fn changes(&self, caller: &Caller, id: &str) -> Result<ReleaseChanges, ServiceError> {
        let release = self.record(caller, &*self.catalog().await?, id).await?;
        Ok(match &release.details.changes {
            Some(hash) => self.database().document(hash).await?,
            None => ReleaseChanges::default(),
        })
    }

    pub(super) async fn record(
        &self,
        caller: &Caller,
        catalog: &Catalog,
        id: &str,
    ) -> Result<Arc<ReleaseRecord>, ServiceError> {
        let release = match catalog.active.get(id) {
            Some(release) => Some(Arc::clone(release)),
            None => self.database().snapshot().await?.release(id).await?.map(Arc::new),
        };
        let release = release
            .filter(|it| self.viewer(caller).may_view(&it.service, &it.stage))
            .ok_or_else(|| not_found(format!("release {id}")))?;
        if catalog.active.contains_key(id) {
            return Ok(release);
        }
        let claims = catalog.claims_on(&release.service, &release.stage);
        Ok(Arc::new(self.as_seen(caller, &release, claims)))
    }

    /// A release with what has become of its ended targets, as far as the caller may know.
    pub(super) fn as_seen(
        &self,
        caller: &Caller,
        release: &ReleaseRecord,
        claims: &[Claim],
    ) -> ReleaseRecord {
        let (mut seen, fleet) = (release.clone(), self.fleet().caches());
        let ownership =
            Ownership::of(release, claims, &fleet, self.viewer(caller), AccessRole::View);
        observe::ended(&mut seen, &fleet, |site| ownership.reaches(site));
        seen
    }

    /// Summaries, newest first.
    pub async fn releases(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Listing<ReleaseView>, ServiceError> {
        let (catalog, viewer) = (self.catalog().await?, self.viewer(caller));
        let mut query = query.clone();
        if query.needs_you {
            let urgent = self.survey(caller, &query, |survey| survey.urgent_releases()).await?;
            query.release = urgent.into_iter().filter(|id| passes(&query.release, id)).collect();
            if query.release.is_empty() {
                return Ok(Listing { items: Vec::new(), next_page_token: None });
            }
        }
        let may_view = |service: &str, stage: &str| viewer.may_view(service, stage);
        let ids = self.database().release_ids(&query, may_view).await?;
        let mut items = Vec::new();
        for id in &ids.items {
            match self.record(caller, &catalog, id).await {
                Err(ServiceError::Store(error @ StoreError::Unreadable(_))) => {
                    tracing::error!(release = id, error = chain(&error), "left out of a list");
                }
                release => {
                    let (release, fleet) = (release?, self.fleet().caches());
                    let claims = catalog.claims_on(&release.service, &release.stage);
                    let summary = viewer.summary(&release);
                    items.push(viewer.with_present(summary, &release, claims, &fleet));
                }
            }
        }
        Ok(Listing { items, next_page_token: ids.next_page_token })
    }

    pub async fn pods(
        &self,
        caller: &Caller,
        id: &str,
        cluster: &str,
        nodes: bool,
    ) -> Result<PodGrid, ServiceError> {
        let catalog = self.catalog().await?;
        let release = self.record(caller, &catalog, id).await?;
        let target = release
            .target(cluster)
            .ok_or_else(|| not_found(format!("cluster {cluster} in this release")))?;
        let (name, caches) = (release.workload(), self.fleet().caches());
        let claims = catalog.claims_on(&release.service, &release.stage);
        let ownership =
            Ownership::of(&release, claims, &caches, self.viewer(caller), AccessRole::View);
        let cache = cache_of(&caches, target).filter(|_| ownership.reaches(target.into()));
        let live = cache.map(|cache| cache.workload(&name, release.details.kind));
        Ok(pods::grid(name, target, live.unwrap_or_default(), nodes, self.now()))
    }

    async fn survey<T>(
        &self,
        caller: &Caller,
        query: &ListQuery,
        answer: impl FnOnce(Survey<'_>) -> T,
    ) -> Result<T, ServiceError> {
        let catalog = self.catalog().await?;
        Ok(answer(Survey {
            catalog: &catalog,
            fleet: &self.fleet().caches(),
            viewer: self.viewer(caller),
            query,
        }))
    }

    pub async fn overview(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Overview, ServiceError> {
        let draft = self.survey(caller, query, |survey| survey.overview()).await?;
        let order = self.database().version_order(&draft.versions_to_compare()).await?;
        Ok(draft.finish(&order, query))
    }

    pub async fn workloads(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Listing<WorkloadView>, ServiceError> {
        self.survey(caller, query, |survey| survey.workloads()).await
    }

    pub async fn services(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Listing<ServiceView>, ServiceError> {
        self.survey(caller, query, |survey| survey.services()).await
    }

    pub async fn clusters(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Listing<ClusterView>, ServiceError> {
        let of_stages = self.survey(caller, query, |survey| survey.stage_clusters()).await?;
        let (caches, now) = (self.fleet().caches(), self.now());
        let wanted = caches.iter().filter(|(name, _)| {
            query.matches_text(name)
                && passes(&query.cluster, *name)
                && (query.stage.is_empty() || of_stages.contains(*name))
        });
        let clusters = wanted.map(|(name, cache)| {
            let timings = &self.settings().timings;
            let patience = timings.no_operator_after;
            let is_gone = operator::absence(cache, &cache.own.namespace, timings, now).is_some();
            let ignored = cache.own.all_rollouts().map(AnyRollout::common).any(|it| {
                !it.has_phase && it.metadata.changed.is_some_and(|time| now.since(time) >= patience)
            });
            ClusterView {
                name: name.clone(),
                namespace: cache.own.namespace.clone(),
                dc: cache.dc.clone(),
                aliases: aliases(&caches, name).cloned().collect(),
                answers: cache.own.answers(),
                has_operator: cache.own.is_listed() && !cache.lacks_crds && !ignored && !is_gone,
                last_seen: cache.own.silent_since(),
                message: cache
                    .own
                    .errors
                    .iter()
                    .next()
                    .map(|(what, error)| format!("{what}: {error}")),
            }
        });
        Ok(query.page_of(clusters, |cluster| cluster.name.clone()))
    }

    /// Newest first.
    pub async fn versions(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Listing<VersionView>, ServiceError> {
        let page = self
            .database()
            .versions(query, |it| {
                caller.permissions.may_view(&it.service, None)
                    && query.matches_commit(it.git.commit.as_deref())
            })
            .await?;
        let (mut tx, mut items) = (self.database().snapshot().await?, Vec::new());
        for version in page.items {
            items.push(VersionView {
                bedrock: None,
                ..self.version_view(&mut tx, caller, version).await?
            });
        }
        Ok(Listing { items, next_page_token: page.next_page_token })
    }

    pub async fn version(
        &self,
        caller: &Caller,
        service: &str,
        name: &str,
    ) -> Result<VersionView, ServiceError> {
        let mut tx = self.database().snapshot().await?;
        let version =
            tx.version(service, name).await?.filter(|_| caller.permissions.may_view(service, None));
        let version = version.ok_or_else(|| not_found(format!("version {name} of {service}")))?;
        self.version_view(&mut tx, caller, version).await
    }

    pub(super) async fn version_view(
        &self,
        tx: &mut Tx,
        caller: &Caller,
        version: VersionRecord,
    ) -> Result<VersionView, ServiceError> {
        let mut stages = tx.history(&version.service, &version.name).await?.stages();
        let VersionRecord { service, name, bedrock, images, git, title, created, created_by } =
            version;
        stages.retain(|it| self.viewer(caller).may_view(&service, &it.stage));
        let catalog = self.0.catalog.borrow().clone();
        for stage in &mut stages {
            let workload = workload_name(&service, &stage.stage);
            stage.runs = self
                .fleet()
                .caches()
                .values()
                .flat_map(ClusterCache::namespaces)
                .filter_map(|cache| cache.find(&workload))
                .any(|live| live.running_version() == Some(&name))
                || catalog.is_leaving(&service, &stage.stage, &name);
        }
        Ok(VersionView {
            service,
            name,
            title,
            images,
            git,
            created,
            created_by,
            stages,
            bedrock: Some(bedrock),
        })
    }

    /// Newest first, or in order if the query has `after`.
    pub async fn events(
        &self,
        caller: &Caller,
        query: &ListQuery,
    ) -> Result<Listing<ReleaseEvent>, ServiceError> {
        self.database()
            .events(query, |event| {
                let may_view = match (&event.service, event.stage.as_deref()) {
                    (Some(service), stage) => caller.permissions.may_view(service, stage),
                    (None, Some(stage)) => caller.permissions.may_view_stage(stage),
                    (None, None) => true,
                };
                may_view
                    && passes(&query.cluster, event.cluster.as_deref().unwrap_or_default())
                    && passes(&query.by, event.by.as_deref().unwrap_or_default())
                    && query.matches_text(&event.message)
            })
            .await
            .map_err(ServiceError::from)
    }

    /// The numbers of the oldest and the newest stored event; zeros if there is none.
    pub async fn event_range(&self) -> Result<(i64, i64), ServiceError> {
        Ok(self.database().event_range().await?)
    }
}
