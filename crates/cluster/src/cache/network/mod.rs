//! Services, routes and each [`Lookup`]. A kind is watched only while a Rollout needs it.
//!
//! The caches are ready without them, so a missing CRD or permission holds only the Rollouts that ask.
//!
//! RBAC: `list` and `watch` on each kind.

mod access;
mod follow;
mod need;
mod neighbours;
mod wake;

use std::collections::{BTreeMap, BTreeSet};

use engine::traffic::Targets;
use objects::cached::network::CachedNetworkObject;
use objects::key::Key;
use objects::subject::Subject;
use objects::traffic::{Listing, Lookup, Objects, Part};
use resources::rollout::traffic::kinds::{KindName, NetworkKind, Unserved};
use serde_json::Value;
use tokio::sync::watch::Sender;

pub(crate) use self::access::{Access, forbidden};
use self::need::Need;
use crate::cache::table::{Row, Table};

/// The objects, and the Rollouts that need them.
#[derive(Default)]
pub(crate) struct Networks {
    needs: BTreeMap<Subject, Need>,
    /// What all of them need together.
    wanted: Sender<BTreeSet<KindKey>>,
    /// The kinds whose watches have reported.
    kinds: BTreeMap<KindKey, Followed>,
    /// The titles of the kinds that were ever watched.
    discovered: BTreeSet<&'static str>,
}

/// Identifies a watch.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum KindKey {
    Carrier { api_version: String, kind: String },
    Lookup(Lookup),
}

impl From<KindName<'_>> for KindKey {
    fn from(name: KindName<'_>) -> Self {
        Self::Carrier { api_version: name.api_version.to_owned(), kind: name.kind.to_owned() }
    }
}

/// One kind.
#[derive(Default)]
struct Followed {
    /// `None` for a look-up, and until discovery has answered.
    kind: Option<Result<&'static NetworkKind, Unserved>>,
    table: Table<CachedNetworkObject>,
    forbidden: bool,
    /// The time for the first list of a look-up is over.
    overdue: bool,
}

impl Networks {
    /// The objects of these targets that exist.
    pub(crate) fn objects(&self, namespace: &str, targets: &Targets) -> Objects {
        let named = self.named(namespace, targets);
        let mut objects = named.map(|(part, _, found)| (part, found.tree())).collect();
        for listing in Listing::all(targets) {
            for found in self.listed(namespace, &listing) {
                listing.add(found.tree(), &mut objects);
            }
        }
        objects
    }

    /// The user's objects of a subject in which Sluice still owns fields.
    pub(crate) fn borrowed<'a>(
        &'a self,
        subject: &'a Subject,
    ) -> Vec<(&'static NetworkKind, &'a CachedNetworkObject)> {
        let (namespace, mut all) = (&subject.key.namespace, Vec::new());
        for targets in self.needs.get(subject).iter().flat_map(|need| &need.entries) {
            let named = self.named(namespace, targets).filter(|(part, ..)| part.is_borrowed());
            all.extend(named.map(|(_, kind, found)| (kind, found)));
            for listing in Listing::all(targets) {
                let listed = self.listed(namespace, &listing).into_iter();
                let users = listed.filter(|it| !it.is_generated);
                all.extend(users.map(|found| (listing.kind, found)));
            }
        }
        let mut seen = BTreeSet::new();
        all.retain(|&(kind, found)| found.borrowed && seen.insert((kind, &found.key)));
        all
    }

    /// What a look-up finds for the Rollouts of a namespace; `None` if that is not known.
    pub(crate) fn look_up(&self, lookup: Lookup, namespace: &str) -> Option<Vec<Value>> {
        let table = &self.kinds.get(&KindKey::Lookup(lookup))?.table;
        let found = table.in_namespace(lookup.namespace(Some(namespace)).unwrap_or_default());
        table.listed().then(|| found.map(CachedNetworkObject::tree).collect())
    }

    /// Whether a write to the kind with this title needs no more waiting: it is shown, or never will be.
    pub(crate) fn shows(&self, title: &str, version: &str) -> bool {
        let lags = |it: &Followed| {
            matches!(it.kind, Some(Ok(kind)) if kind.title() == title)
                && it.access() == Access::Listed
                && !it.table.shows(version)
        };
        (self.discovered.contains(title) || NetworkKind::all().any(|it| it.title() == title))
            && !self.kinds.values().any(lags)
    }

    fn named(
        &self,
        namespace: &str,
        targets: &Targets,
    ) -> impl Iterator<Item = (Part, &'static NetworkKind, &CachedNetworkObject)> {
        Part::all(targets).filter_map(move |(part, name)| {
            let followed = self.kinds.get(&part.kind_name(targets).into())?;
            Some((part, followed.kind?.ok()?, followed.table.get(&Key::new(namespace, name))?))
        })
    }

    fn listed<'a>(
        &'a self,
        namespace: &'a str,
        listing: &Listing<'_>,
    ) -> Vec<&'a CachedNetworkObject> {
        let followed = self.kinds.get(&listing.kind.name().into());
        let all = followed.into_iter().flat_map(|it| it.table.in_namespace(namespace));
        all.filter(|it| listing.concerns(it.text())).collect()
    }
}

impl Row for CachedNetworkObject {
    fn key(&self) -> Key {
        self.key.clone()
    }

    fn is_equivalent(&self, other: &Self) -> bool {
        self.resource_version == other.resource_version
    }
}
