//! Follows every change in the cluster's store, in order, and tells who took each Pod. It uses nothing of the
//! engine.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use simcluster::fault::{Moment, When};
use simcluster::json::Value;
use simcluster::object::pod::condition;
use simcluster::object::{Object, PODS, label, name};
use simcluster::server::Server;
use simulation::pods::{is_live, is_ready, removed_pod};
use tokio::time::Instant;

use super::member::{Member, Pod};
use super::shape::Shape;
use super::world::{Trouble, node_of};

pub(crate) struct Ledger {
    server: Arc<Server>,
    cursor: u64,
    began: Instant,
    traced: bool,
    pub(crate) members: Vec<Member>,
    /// Each with the second in which it ends.
    pub(crate) troubles: Vec<(Trouble, u64)>,
    /// When the operator was last killed.
    pub(crate) restarted: u64,
    /// When a trouble last ended.
    pub(crate) healed: u64,
    /// The Pods for which a request is under way.
    pub(crate) removed_by_user: Option<String>,
    removed_by_operator: BTreeSet<String>,
    /// The first breach of each promise.
    pub(crate) broken: BTreeMap<String, String>,
}

impl Ledger {
    pub(crate) fn new(server: Arc<Server>, shapes: &[Shape], traced: bool) -> Self {
        Self {
            server,
            cursor: 0,
            began: Instant::now(),
            traced,
            members: shapes.iter().cloned().map(Member::new).collect(),
            troubles: Vec::new(),
            restarted: 0,
            healed: 0,
            removed_by_user: None,
            removed_by_operator: BTreeSet::new(),
            broken: BTreeMap::new(),
        }
    }

    pub(crate) fn now(&self) -> u64 {
        self.began.elapsed().as_secs()
    }

    pub(crate) fn trace(&self, line: impl FnOnce() -> String) {
        if self.traced {
            println!("{:4} s {}", self.now(), line());
        }
    }

    /// Each message begins with the name of its promise and a colon.
    pub(crate) fn report(&mut self, messages: impl IntoIterator<Item = String>) {
        for message in messages {
            let promise = message.split(':').next().unwrap_or_default();
            if !self.broken.contains_key(promise) {
                self.trace(|| format!("BROKEN {message}"));
                self.broken.insert(promise.to_owned(), format!("{} s {message}", self.now()));
            }
        }
    }

    pub(crate) fn has(&self, trouble: Trouble) -> bool {
        self.troubles.iter().any(|(it, _)| *it == trouble)
    }

    pub(crate) fn guard(&self) -> Option<Trouble> {
        self.troubles.iter().map(|(it, _)| *it).find(|it| matches!(it, Trouble::Guard(_)))
    }

    pub(crate) fn is_dead(&self, node: u32) -> bool {
        self.has(Trouble::Dead(node)) || self.has(Trouble::DeadZone(node % 3))
    }

    /// Whether a Pod has no Node, or a dead one.
    pub(crate) fn is_cut_off(&self, pod: &Value) -> bool {
        node_of(pod).is_none_or(|node| self.is_dead(node))
    }

    /// Runs before and after each write of the operator.
    pub(crate) fn on_write(&mut self, moment: Moment<'_>) {
        let path: Vec<&str> = moment.path.split('/').collect();
        let Some(pod) = removed_pod(moment.method.as_str(), &path) else { return };
        if moment.when == When::After {
            self.removed_by_operator.remove(pod);
            return;
        }
        self.removed_by_operator.insert(pod.to_owned());
        if moment.method == "POST" && self.guard().is_some() {
            self.trace(|| format!("the guard refuses {pod}"));
            let broken = self.refused(pod);
            self.report(broken);
        }
    }

    /// Reads the changes since the last look.
    pub(crate) fn look(&mut self) {
        let (changes, cursor) = self.server.changes_since(self.cursor);
        self.cursor = cursor;
        for logged in changes {
            let (key, object) = (&logged.change.key, &logged.shown);
            let is_pod = key.collection == PODS;
            let owner = if is_pod { label(object, "app") } else { Some(name(object)) };
            let Some(index) = self.members.iter().position(|it| Some(it.shape.name) == owner)
            else {
                continue;
            };
            let member = &mut self.members[index];
            if is_pod && logged.change.after.is_some() && is_live(object) {
                self.pod_changed(index, object);
            } else if is_pod {
                self.pod_went(index, object);
            } else if *key == member.shape.rollout_key() {
                let said = member.says();
                let before = std::mem::replace(&mut member.rollout, object.clone());
                if member.says() != said {
                    self.trace(|| self.members[index].says());
                }
                self.judge_status(index, &before);
            } else if member.shape.kind().is_some_and(|it| it.collection == key.collection) {
                member.workload = object.clone();
            }
            if !is_pod {
                self.follow_template(index);
            }
        }
    }

    fn pod_changed(&mut self, index: usize, object: &Object) {
        let (now, ready) = (self.now(), is_ready(object));
        let member = &mut self.members[index];
        let new = || Pod { since: now, ..Pod::default() };
        let pod = member.pods.entry(name(object).to_owned()).or_insert_with(new);
        pod.object = object.clone();
        for key in ["pod-template-hash", "controller-revision-hash"] {
            let revision = label(object, key);
            member.images.extend(revision.map(|it| (it.to_owned(), pod.image().to_owned())));
        }
        if pod.ready == ready {
            return;
        }
        let lands = !pod.was_ready;
        (pod.ready, pod.since, pod.was_ready) = (ready, now, true);
        let pod = pod.clone();
        if lands {
            member.land(&pod);
        } else if !ready {
            member.losses.push(now);
        }
        self.trace(|| describe(&pod));
    }

    fn pod_went(&mut self, index: usize, object: &Object) {
        let Some(pod) = self.members[index].pods.get(name(object)).cloned() else { return };
        let by_operator = self.removed_by_operator.contains(pod.name());
        let tainted = condition(object, "DisruptionTarget")
            .is_some_and(|it| it["reason"] == "DeletionByTaintManager");
        // What a workload's controller takes, Sluice has opened to it.
        let taken = !tainted && self.removed_by_user.as_deref() != Some(pod.name());
        let who = if by_operator { "Sluice" } else { "its controller" };
        self.trace(|| format!("{} takes {}", if taken { who } else { "somebody" }, describe(&pod)));
        if taken {
            self.report(self.judge_removal(&self.members[index], &pod, by_operator));
            self.report(self.judge_order(&self.members[index], &pod).filter(|_| by_operator));
            self.report(self.judge_turn(&self.members[index], &pod));
        }
        let (now, cut_off) = (self.now(), self.is_cut_off(object));
        let member = &mut self.members[index];
        member.pods.remove(pod.name());
        if member.release.refused.remove(pod.name()).is_some() {
            member.release.unquoted = None;
        }
        if taken {
            member.release.busy = now;
            member.release.moved |= pod.ready;
            if pod.ready && member.shape.grouped && !member.release.rollback && !member.has_turn() {
                member.release.unannounced.get_or_insert(now);
            }
            // A surge may have replaced it already.
            if pod.was_ready && !cut_off && member.short_of(|it| it.was_ready) > 0 {
                member.release.in_flight.push(pod);
            }
        } else if pod.ready {
            member.losses.push(now);
        }
    }
}

fn describe(pod: &Pod) -> String {
    let state = if pod.ready { "ready" } else { "unready" };
    format!("{} {} on {}, {state}", pod.name(), pod.image(), pod.object["spec"]["nodeName"])
}
