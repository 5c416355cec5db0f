//! An ordered store for one kind, which turns watch updates into changes.

use std::collections::BTreeMap;
use std::collections::btree_map::Keys;
use std::sync::Arc;

use objects::key::Key;
use objects::source::Watched;

use crate::watch::WatchUpdate;

/// A kind that is kept in a table.
pub(crate) trait Row: Watched {
    /// Namespace and name.
    fn key(&self) -> Key;

    /// The UID of its controller, for the owner index.
    fn owner(&self) -> Option<&str> {
        None
    }

    /// Whether to cache the object. If not, it counts as deleted.
    fn kept(&self) -> bool {
        true
    }

    /// Whether all fields that we use are equal.
    fn is_equivalent(&self, other: &Self) -> bool;
}

/// A change of one object. An update has both `old` and `new`.
#[derive(Debug)]
pub(crate) struct RowChange<K> {
    pub(crate) key: Key,
    pub(crate) old: Option<Arc<K>>,
    pub(crate) new: Option<Arc<K>>,
}

/// The objects of one kind.
#[derive(Debug)]
pub(crate) struct Table<K> {
    rows: BTreeMap<Key, Arc<K>>,
    /// Keys by the UID of their controller.
    owned: BTreeMap<Box<str>, BTreeMap<Key, Arc<K>>>,
    /// The latest resourceVersion seen. The table reflects all writes up to it.
    version: u128,
    listed: bool,
    /// Where the kind is served, as far as is known.
    served: Option<&'static str>,
    broken: Option<String>,
}

impl<K> Default for Table<K> {
    fn default() -> Self {
        Self {
            rows: BTreeMap::new(),
            owned: BTreeMap::new(),
            version: 0,
            listed: false,
            served: None,
            broken: None,
        }
    }
}

impl<K: Row> Table<K> {
    /// Applies a watch update and returns the changes, ordered by key.
    pub(crate) fn apply(&mut self, seen: WatchUpdate<K>) -> Vec<RowChange<K>> {
        self.broken = None;
        match seen {
            WatchUpdate::Broken { why, .. } => {
                self.broken = Some(why);
                Vec::new()
            }
            WatchUpdate::Open => Vec::new(),
            WatchUpdate::Served(at) => {
                self.served = Some(at);
                Vec::new()
            }
            WatchUpdate::Applied(row) => {
                self.advance_to(row.resource_version());
                self.put(row).into_iter().collect()
            }
            WatchUpdate::Deleted(row) => {
                self.advance_to(row.resource_version());
                self.remove(row.key()).into_iter().collect()
            }
            WatchUpdate::All(rows, version) => {
                self.listed = true;
                // A list without a version means that the kind is not served.
                self.served = self.served.filter(|_| !version.is_empty());
                // Versions can go backwards when a cluster is restored from a backup.
                self.version = 0;
                self.advance_to(&version);
                let rows: BTreeMap<Key, K> = rows.into_iter().map(|row| (row.key(), row)).collect();
                let gone: Vec<Key> =
                    self.rows.keys().filter(|key| !rows.contains_key(key)).cloned().collect();
                let mut changes: Vec<_> =
                    gone.into_iter().filter_map(|key| self.remove(key)).collect();
                changes.extend(rows.into_values().filter_map(|row| self.put(row)));
                changes.sort_by(|a, b| a.key.cmp(&b.key));
                changes
            }
        }
    }

    fn advance_to(&mut self, version: &str) {
        self.version = self.version.max(version.parse().unwrap_or(0));
    }

    /// Whether the table reflects the write with this resourceVersion. Always true for a
    /// non-numeric one.
    pub(crate) fn shows(&self, version: &str) -> bool {
        !version.parse::<u128>().is_ok_and(|version| version > self.version)
    }

    /// Replaces a row by a smaller copy of the same version.
    pub(crate) fn shrink(&mut self, row: K) {
        self.put(row);
    }

    fn put(&mut self, row: K) -> Option<RowChange<K>> {
        let key = row.key();
        if !row.kept() {
            return self.remove(key);
        }
        // Share the row instead of cloning it: the first list reports every row as a change.
        let row = Arc::new(row);
        let old = self.rows.insert(key.clone(), row.clone());
        self.index(&key, old.as_deref(), &row);
        if old.as_ref().is_some_and(|old| row.is_equivalent(old)) {
            return None;
        }
        Some(RowChange { key, old, new: Some(row) })
    }

    fn index(&mut self, key: &Key, old: Option<&K>, row: &Arc<K>) {
        if let Some(before) = old.and_then(K::owner).filter(|it| Some(*it) != row.owner()) {
            self.unindex(before, key);
        }
        if let Some(owner) = row.owner() {
            self.owned.entry(owner.into()).or_default().insert(key.clone(), row.clone());
        }
    }

    fn unindex(&mut self, owner: &str, key: &Key) {
        if let Some(owned) = self.owned.get_mut(owner) {
            owned.remove(key);
            if owned.is_empty() {
                self.owned.remove(owner);
            }
        }
    }

    fn remove(&mut self, key: Key) -> Option<RowChange<K>> {
        let old = self.rows.remove(&key)?;
        if let Some(owner) = old.owner() {
            self.unindex(owner, &key);
        }
        Some(RowChange { key, old: Some(old), new: None })
    }

    pub(crate) fn get(&self, key: &Key) -> Option<&K> {
        self.rows.get(key).map(|row| &**row)
    }

    /// All of them, in order of keys.
    pub(crate) fn rows(&self) -> impl Iterator<Item = &K> {
        self.rows.values().map(|row| &**row)
    }

    pub(crate) fn keys(&self) -> Keys<'_, Key, Arc<K>> {
        self.rows.keys()
    }

    /// The rows that this UID controls, ordered by name.
    pub(crate) fn owned_by<'a>(&'a self, uid: &str) -> impl Iterator<Item = &'a K> {
        self.owned.get(uid).into_iter().flat_map(BTreeMap::values).map(|row| &**row)
    }

    /// The rows in one namespace, ordered by name.
    pub(crate) fn in_namespace<'a>(&'a self, namespace: &'a str) -> impl Iterator<Item = &'a K> {
        let from = Key::new(namespace, "");
        let rows = self.rows.range(from..).take_while(move |(key, _)| key.namespace == namespace);
        rows.map(|(_, row)| &**row)
    }

    /// Where the kind was last found to be served: group and version, as in paths.
    pub(crate) fn served(&self) -> Option<&'static str> {
        self.served
    }

    /// Whether it has been listed once.
    pub(crate) fn listed(&self) -> bool {
        self.listed
    }

    /// Why its watch is broken, if it is.
    pub(crate) fn broken(&self) -> Option<&str> {
        self.broken.as_deref()
    }
}
