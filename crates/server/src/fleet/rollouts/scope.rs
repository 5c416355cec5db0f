//! The rollouts of one namespace, or of all, and how far they can be trusted.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cluster::watch::WatchUpdate;
use objects::Kind;
use release::model::{Moment, RolloutKind};
use view::Activity;

use super::seen::{Content, Seen, SeenRollout};
use super::{Feed, Scope};

/// Namespace, name and resource.
pub(crate) type EntryKey = (String, String, RolloutKind);

#[derive(Default)]
pub(crate) struct ScopeRollouts {
    pub entries: BTreeMap<EntryKey, Entry>,
    /// When everything last worked, or else when the watches were started.
    pub last_answer: Moment,
    pub silent: bool,
    /// Not so a namespace that is watched for a plan alone.
    pub(super) is_shown: bool,
    /// Whether the watches for releases feed it.
    pub(super) is_shared: bool,
    /// The namespaces where something has changed, until they are announced.
    pub(super) changed: BTreeSet<Scope>,
    workloads: BTreeMap<(Kind, String, String), Box<str>>,
    /// The kinds that Rollouts name. No other is asked for.
    kinds: BTreeSet<Kind>,
    feeds: BTreeMap<Feed, FeedState>,
    editions: u64,
}

#[derive(Clone)]
pub(crate) struct Entry {
    pub rollout: SeenRollout,
    /// Changes with the rollout, its workload and, while they are followed, its Pods.
    pub edition: u64,
    /// Until then, Pods that have just become unready need nobody.
    pub grace: Option<Moment>,
    /// Until then, a change of its Pods is announced.
    pub(super) followed: Option<Moment>,
}

#[derive(Clone, Default)]
pub(crate) struct FeedState {
    pub is_listed: bool,
    is_current: bool,
    pub error: Option<String>,
    pub is_forbidden: bool,
}

impl ScopeRollouts {
    pub(super) fn new(now: Moment) -> Self {
        Self { last_answer: now, ..Self::default() }
    }

    /// The watches that its rollouts depend on.
    pub(crate) fn feeds(&self) -> impl Iterator<Item = (Feed, FeedState)> {
        let rollouts = RolloutKind::ALL.iter().copied().map(Feed::Rollouts);
        let all = rollouts.chain(self.kinds.iter().copied().map(Feed::Workloads));
        all.map(|feed| (feed, self.feeds.get(&feed).cloned().unwrap_or_default()))
    }

    pub(super) fn apply(
        &mut self,
        feed: Feed,
        update: WatchUpdate<Seen>,
        now: Moment,
        patience: Duration,
    ) {
        let (before, grace) = (self.feeds.get(&feed).cloned().unwrap_or_default(), now + patience);
        let current = FeedState { is_listed: true, is_current: true, ..FeedState::default() };
        let state = match update {
            WatchUpdate::All(objects, _) => {
                self.replace(feed, objects, before.is_listed.then_some(grace));
                current
            }
            WatchUpdate::Open => current,
            WatchUpdate::Broken { why, forbidden } => {
                FeedState { is_current: false, error: Some(why), is_forbidden: forbidden, ..before }
            }
            WatchUpdate::Applied(seen) => return self.put(feed, seen, grace),
            WatchUpdate::Deleted(seen) => return self.remove(feed, seen),
            WatchUpdate::Served(_) => return,
        };
        let shown = |it: &FeedState| (it.is_listed, it.error.is_some());
        if self.feeds.insert(feed, state.clone()).as_ref().map(shown) != Some(shown(&state)) {
            self.changed.insert(None);
        }
        if state.is_current && self.is_current() {
            self.set_answered(now);
        }
    }

    /// Takes in whether the cluster has answered its probe.
    pub(super) fn probed(&mut self, answers: bool, now: Moment, silent_after: Duration) {
        // A kind that nothing names any more needs no watch, and leaves no gap if it is forbidden.
        let named = self.entries.values().filter_map(|it| it.rollout.depends_on()).collect();
        if std::mem::replace(&mut self.kinds, named) != self.kinds {
            self.changed.insert(None);
        }
        if !answers {
            // A watch on a dead connection looks quiet, so each has to list again.
            self.feeds.values_mut().for_each(|it| it.is_current = false);
        }
        if answers && self.is_current() {
            self.set_answered(now);
        } else if !self.silent && now.since(self.last_answer) >= silent_after {
            self.silent = true;
            self.changed.insert(None);
        }
        for ((namespace, ..), entry) in &mut self.entries {
            entry.followed.take_if(|until| *until <= now);
            if entry.grace.take_if(|until| *until <= now).is_some() {
                self.changed.insert(Some(namespace.clone()));
            }
        }
    }

    /// What may not be read at all leaves nothing to grow old.
    fn is_current(&self) -> bool {
        self.feeds().all(|(_, it)| it.is_current || (it.is_forbidden && !it.is_listed))
    }

    fn set_answered(&mut self, now: Moment) {
        self.last_answer = now;
        if std::mem::take(&mut self.silent) {
            self.changed.insert(None);
        }
    }

    /// A Pod has changed, or with `None` any Pod of the namespace.
    pub(super) fn touch_pod(&mut self, namespace: &str, pod: Option<&str>) {
        // A generated name keeps only this much of its base.
        let is_of = |workload: &str| {
            pod.is_none_or(|pod| pod.starts_with(workload.get(..58).unwrap_or(workload)))
        };
        let keys =
            self.keys_in(namespace, |it| it.followed.is_some() && is_of(&it.rollout.workload));
        for key in keys {
            self.editions += 1;
            self.entries.entry(key).and_modify(|it| it.edition = self.editions);
            self.changed.insert(Some(namespace.to_owned()));
        }
    }

    fn keys_in(&self, namespace: &str, wanted: impl Fn(&Entry) -> bool) -> Vec<EntryKey> {
        let first = (namespace.to_owned(), String::new(), RolloutKind::Rollout);
        let entries = self.entries.range(first..).take_while(|(key, _)| key.0 == namespace);
        entries.filter(|(_, entry)| wanted(entry)).map(|(key, _)| key.clone()).collect()
    }

    fn replace(&mut self, feed: Feed, objects: Vec<Seen>, grace: Option<Moment>) {
        match feed {
            Feed::Rollouts(kind) => {
                let kept: BTreeSet<_> =
                    objects.iter().map(|it| (&it.namespace, &it.name)).collect();
                let is_gone = |key: &EntryKey| key.2 == kind && !kept.contains(&(&key.0, &key.1));
                let gone = self.entries.extract_if(.., |key, _| is_gone(key));
                self.changed.extend(gone.map(|(key, _)| Some(key.0)));
                for Seen { namespace, name, content, .. } in objects {
                    if let Content::Rollout(rollout) = content {
                        self.set((namespace, name, kind), *rollout, grace);
                    }
                }
            }
            Feed::Workloads(kind) => {
                self.workloads.retain(|key, _| key.0 != kind);
                for Seen { namespace, name, content, .. } in objects {
                    if let Content::Workload(text) = content {
                        self.workloads.insert((kind, namespace, name), text);
                    }
                }
                let of_kind =
                    self.entries.iter().filter(|it| it.1.rollout.depends_on() == Some(kind));
                self.refresh(of_kind.map(|(key, _)| key.clone()).collect(), grace);
            }
        }
    }

    fn put(&mut self, feed: Feed, seen: Seen, grace: Moment) {
        let Seen { namespace, name, content, .. } = seen;
        match (feed, content) {
            (Feed::Rollouts(kind), Content::Rollout(rollout)) => {
                self.set((namespace, name, kind), *rollout, Some(grace));
            }
            (Feed::Workloads(kind), Content::Workload(text)) => {
                let keys = self.rollouts_of(kind, &namespace, &name);
                self.workloads.insert((kind, namespace, name), text);
                self.refresh(keys, Some(grace));
            }
            _ => {}
        }
    }

    fn remove(&mut self, feed: Feed, Seen { namespace, name, .. }: Seen) {
        match feed {
            Feed::Rollouts(kind) => {
                self.changed.insert(Some(namespace.clone()));
                self.entries.remove(&(namespace, name, kind));
            }
            Feed::Workloads(kind) => {
                let keys = self.rollouts_of(kind, &namespace, &name);
                self.workloads.remove(&(kind, namespace, name));
                self.refresh(keys, None);
            }
        }
    }

    fn rollouts_of(&self, kind: Kind, namespace: &str, name: &str) -> Vec<EntryKey> {
        self.keys_in(namespace, |it| it.rollout.kind == Some(kind) && *it.rollout.workload == *name)
    }

    fn refresh(&mut self, keys: Vec<EntryKey>, grace: Option<Moment>) {
        for key in keys {
            let rollout = self.entries[&key].rollout.clone();
            self.set(key, rollout, grace);
        }
    }

    /// There is no `grace` for what a first list finds: that may have been down for days.
    fn set(&mut self, key: EntryKey, rollout: SeenRollout, grace: Option<Moment>) {
        self.kinds.extend(rollout.depends_on());
        let workload = rollout.depends_on().and_then(|kind| {
            self.workloads.get(&(kind, key.0.clone(), rollout.workload.to_string()))
        });
        let rollout = rollout.with_workload(workload.map(|it| &**it));
        let before = self.entries.get(&key);
        let grace = match before {
            _ if rollout.summary.activity != Activity::Unready => None,
            Some(it) if it.rollout.summary.activity == Activity::Unready => it.grace,
            _ => grace,
        };
        let followed = before.and_then(|it| it.followed);
        let is_same = before.is_some_and(|it| {
            (&it.rollout.summary, &it.rollout.launch) == (&rollout.summary, &rollout.launch)
        });
        if followed.is_some() || !is_same {
            self.changed.insert(Some(key.0.clone()));
        }
        self.editions += 1;
        self.entries.insert(key, Entry { rollout, edition: self.editions, grace, followed });
    }
}
