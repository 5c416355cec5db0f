//! Follows the workload's Pods in the embedded cluster's log, so that no dip is missed.

use std::collections::{BTreeMap, BTreeSet};

use simcluster::behaviour::select;
use simcluster::json::Value;
use simcluster::object;
use simcluster::object::pod;

use crate::pods::revision;
use crate::report::{Counts, PodLife, Sample, Time};

/// The Pods that the workload's selector selects, whoever owns them.
pub(crate) struct Recorder {
    selector: Value,
    /// The revisions that are not being released.
    old: BTreeSet<String>,
    /// By UID.
    present: BTreeMap<String, Seen>,
    pub(crate) counts: Counts,
    pub(crate) lives: Vec<PodLife>,
    /// The counts after each change.
    pub(crate) samples: Vec<Sample>,
}

#[derive(Clone, Copy)]
struct Seen {
    /// Its index in `lives`.
    life: usize,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Unready,
    Ready,
    Stopping,
}

impl Recorder {
    /// Starts with the Pods that are there.
    pub(crate) fn new<'a>(
        selector: Value,
        old: BTreeSet<String>,
        replicas: u32,
        pods: impl Iterator<Item = &'a Value>,
    ) -> Self {
        let counts = Counts { replicas, ..Counts::default() };
        let (present, lives, samples) = Default::default();
        let mut recorder = Self { selector, old, present, counts, lives, samples };
        pods.for_each(|pod| recorder.see(pod, true, Time::ZERO));
        recorder.lives.iter_mut().for_each(|it| it.created = None);
        recorder.samples = vec![Sample { at: Time::ZERO, counts: recorder.counts }];
        recorder
    }

    /// When the counts last changed.
    pub(crate) fn changed(&self) -> Time {
        self.samples.last().map_or(Time::ZERO, |it| it.at)
    }

    pub(crate) fn resize(&mut self, replicas: u32, at: Time) {
        self.counts.replicas = replicas;
        self.samples.push(Sample { at, counts: self.counts });
    }

    /// Takes in a Pod as it is now, or as it was when it went.
    pub(crate) fn see(&mut self, pod: &Value, exists: bool, at: Time) {
        let before = self.counts;
        let uid = object::uid(pod);
        let counts = exists && select::selects(&self.selector, object::labels(pod));
        let new = !self.old.contains(revision(pod));
        let mut seen = self.present.get(uid).copied();
        if let Some(was) = seen {
            self.count(was, u32::saturating_sub);
            // An update in place ends one life and begins another.
            if !counts || self.lives[was.life].new != new {
                let life = &mut self.lives[was.life];
                (life.stopping, life.gone) = (life.stopping.or(Some(at)), Some(at));
                seen = None;
                self.present.remove(uid);
            }
        }
        if counts {
            let life = seen.map_or(self.lives.len(), |it| it.life);
            if seen.is_none() {
                let name = object::name(pod).to_owned();
                self.lives.push(PodLife { name, new, created: Some(at), ..PodLife::default() });
            }
            let now = Seen { life, state: state(pod) };
            self.lives[life].enter(now.state, at);
            self.count(now, u32::saturating_add);
            self.present.insert(uid.to_owned(), now);
        }
        if self.counts != before {
            self.samples.push(Sample { at, counts: self.counts });
        }
    }

    fn count(&mut self, seen: Seen, by: fn(u32, u32) -> u32) {
        let counts = &mut self.counts;
        let count = match (seen.state, self.lives[seen.life].new) {
            (State::Ready, true) => &mut counts.new_ready,
            (State::Ready, false) => &mut counts.old_ready,
            (State::Unready, _) => &mut counts.unready,
            (State::Stopping, _) => &mut counts.stopping,
        };
        *count = by(*count, 1);
    }
}

fn state(pod: &Value) -> State {
    if !pod::is_active(pod) {
        State::Stopping
    } else if pod::is_ready(pod) {
        State::Ready
    } else {
        State::Unready
    }
}

impl PodLife {
    fn enter(&mut self, state: State, at: Time) {
        match state {
            State::Ready => (self.ready, self.down) = (self.ready.or(Some(at)), None),
            State::Unready => self.down = self.down.or(self.ready.map(|_| at)),
            State::Stopping => self.stopping = self.stopping.or(Some(at)),
        }
    }
}
