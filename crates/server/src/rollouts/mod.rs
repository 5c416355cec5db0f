//! Every rollout in the watched namespaces, whoever made it.
//!
//! Lists come from the fleet's index. One rollout, its buttons and its Pods go through `verbs`, as the
//! commands do. Nothing here needs the store or the settings, so `sluice dashboard` uses it too.
//!
//! A button writes to its cluster at once, but only if the token of what the person saw still fits the
//! objects (`verbs::change::offer`). An offer knows the permissions of its writes, and `permissions`
//! asks the cluster for them beforehand.

mod action;
mod describe;
mod detail;
mod gaps;
mod grid;
mod list;
mod log;
mod permissions;
mod pod;
mod refusal;
mod row;

use std::sync::Arc;

use cluster::Clock;
use release::decide::overview::Catalog;
use release::links::LinkSubject;
use release::model::{GapKind, Link, Moment, RolloutKey, RolloutKind, RolloutRow};
use release::settings::ReleaseTimings;
use release::{Caller, ErrorCode, Refusal, ReleaseSettings};
use tokio::sync::watch::Receiver;
use verbs::Session;
use verbs::name::{NamedKind, RolloutName};

use crate::Fleet;
use crate::fleet::{Entry, WatchedCluster};

pub(crate) use pod::PodAddress;

/// The rollouts of a fleet. Clones share them.
#[derive(Clone)]
pub struct Rollouts {
    fleet: Fleet,
    clock: Clock,
    readings: Arc<detail::Readings>,
    reviews: Arc<permissions::Reviews>,
    server: Option<ServerContext>,
}

/// What a release server knows besides.
#[derive(Clone)]
struct ServerContext {
    catalog: Arc<Catalog>,
    settings: Arc<ReleaseSettings>,
    /// Whether the screen counts the releases that need somebody, so their rollouts must not count.
    shows_releases: bool,
}

/// A rollout that the caller may see, as the index has it.
struct Located {
    entry: Entry,
    row: RolloutRow,
    /// Whether an approval or a resume would have to come from a person.
    is_manual: bool,
}

impl Rollouts {
    /// Starts watching these clusters. It must be called inside a runtime.
    pub fn watch(clusters: Vec<WatchedCluster>, clock: Clock, timings: ReleaseTimings) -> Self {
        let fleet = Fleet::new(clock.clone(), timings);
        clusters.into_iter().for_each(|cluster| fleet.insert_watched(cluster));
        Self::of(fleet, clock)
    }

    pub(crate) fn of(fleet: Fleet, clock: Clock) -> Self {
        Self { fleet, clock, readings: Arc::default(), reviews: Arc::default(), server: None }
    }

    /// The same rollouts beside a server's releases.
    pub(crate) fn beside(&self, catalog: Arc<Catalog>, settings: Arc<ReleaseSettings>) -> Self {
        let server = ServerContext { catalog, settings, shows_releases: false };
        Self { server: Some(server), ..self.clone() }
    }

    /// For a screen that lists the releases that need somebody: their rollouts don't count again.
    #[must_use]
    pub fn among_releases(self) -> Self {
        Self { server: self.server.map(|it| ServerContext { shows_releases: true, ..it }), ..self }
    }

    /// Gives the clusters a moment to answer or fail.
    pub async fn warm_up(&self) {
        let mut changes = self.changes();
        let is_starting = || {
            let index = self.fleet.rollouts();
            let mut all = index.clusters.iter().flat_map(|(name, it)| gaps::of(name, it, |_| true));
            all.any(|gap| gap.kind == GapKind::Starting)
        };
        let started = async { while is_starting() && changes.changed().await.is_ok() {} };
        let _ = tokio::time::timeout(crate::fleet::WARM_UP, started).await;
    }

    pub fn now(&self) -> Moment {
        self.clock.now().into()
    }

    /// Reports every change, also of the Pods of a rollout that was read lately.
    pub fn changes(&self) -> Receiver<()> {
        self.fleet.rollout_changes()
    }

    /// Only names from the index get further, so a key can't lead a request to another path.
    fn locate(&self, caller: &Caller, key: &RolloutKey) -> Result<Located, Refusal> {
        let missing = || Refusal::new(ErrorCode::NotFound, format!("There is no {key}."));
        if !caller.permissions.may_view_rollouts(Some(&key.namespace)) {
            return Err(missing());
        }
        let index = self.fleet.rollouts();
        let cluster = index.clusters.get(&key.cluster).ok_or_else(missing)?;
        let (_, scope) = cluster.scope_of(&key.namespace).ok_or_else(|| {
            missing().with_remedy(format!("The namespace {} is not watched.", key.namespace))
        })?;
        let wanted = (key.namespace.clone(), key.name.clone(), key.kind);
        let Some((found, entry)) = scope.entries.get_key_value(&wanted) else {
            let gaps =
                gaps::of(&key.cluster, cluster, |it| it.is_none_or(|it| it == key.namespace));
            let remedy = gaps.into_iter().next().map(|gap| gap.message);
            return Err(Refusal { remedy, ..missing() });
        };
        let at = row::LocatedEntry { name: &key.cluster, cluster, scope, key: found, entry };
        let is_manual = self.is_manual(at);
        Ok(Located { entry: entry.clone(), row: self.row(caller, at), is_manual })
    }

    /// A session for a cluster that is not known to be silent.
    fn session(&self, row: &RolloutRow) -> Result<Session, Refusal> {
        let RolloutKey { cluster, namespace, .. } = &row.key;
        let session = self.fleet.command_session(cluster, namespace);
        session.filter(|_| row.last_seen.is_none()).ok_or_else(|| refusal::silent(cluster))
    }

    /// How to get a permission, which this value of the chart grants.
    fn remedy(&self, value: &str) -> String {
        match self.server {
            Some(_) => {
                format!("{} In its own cluster, the chart's `{value}` does.", refusal::GRANT)
            }
            None => "Ask the cluster's administrator for it, or use another context.".to_owned(),
        }
    }

    fn links(&self, subject: LinkSubject<'_>) -> Vec<Link> {
        self.server.as_ref().map(|it| it.settings.links_for(subject)).unwrap_or_default()
    }
}

/// The address of a rollout's page. Under `/v1` it is that of its JSON.
pub(crate) fn path(key: &RolloutKey) -> String {
    let RolloutKey { cluster, namespace, kind, name } = key;
    format!("/rollouts/{}/{namespace}/{kind}/{name}", segment(cluster))
}

/// A cluster's name as one segment of an address. That of a context may have a slash.
pub(crate) fn segment(cluster: &str) -> String {
    verbs::session::escaped(cluster).replace('/', "%2F")
}

fn name(key: &RolloutKey) -> RolloutName {
    let kind = match key.kind {
        RolloutKind::Rollout => NamedKind::Rollout,
        RolloutKind::StatefulsetRollout => NamedKind::StatefulsetRollout,
    };
    RolloutName { kind: Some(kind), name: key.name.clone() }
}

/// A message of `verbs` as a sentence on one line.
fn sentence(text: &str) -> String {
    let mut line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some(first) = line.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    // A full stop would be pasted with the command that ends it.
    if line.ends_with('.') || text.contains('\n') { line } else { line + "." }
}
