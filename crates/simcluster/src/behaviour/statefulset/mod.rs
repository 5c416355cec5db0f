//! The StatefulSet controller.

pub mod writer;
pub mod replica;
pub mod revision;
pub mod revisions;
pub mod seen;
pub mod sync;
pub mod want;

use std::collections::BTreeMap;

use jiff::Timestamp;

use self::replica::Hold;
use self::revisions::Revisions;
use self::seen::{Counts, Seen};
use self::sync::Act;
use self::want::Want;
use self::writer::Writer;
use super::{Behaviour, Change, Refusal, Step, View, WriteRequest};
use crate::json::json;
use crate::object::{self, Key, STATEFULSETS, pod};

/// The controller of native StatefulSets, as it behaves in Kubernetes 1.36 with its default gates.
#[derive(Debug, Default)]
pub struct StatefulSets;

impl Behaviour for StatefulSets {
    fn name(&self) -> &'static str {
        "statefulset-controller"
    }

    fn concerns(&self, view: &dyn View, change: &Change) -> Vec<Key> {
        writer::concerns(view, change, &STATEFULSETS, pod::matters)
    }

    fn refused(&self, key: &Key, refusal: &Refusal) -> Option<WriteRequest> {
        writer::refused(key, refusal)
    }

    fn step(&self, view: &dyn View, key: &Key, now: Timestamp, _: &mut fastrand::Rng) -> Step {
        let Some(set) = view.get(key) else { return Step::default() };
        Reconcile { writer: Writer::new(view, key, set), now, want: Want::of(set) }.step()
    }
}

/// One look at one set.
struct Reconcile<'a> {
    writer: Writer<'a>,
    now: Timestamp,
    want: Want,
}

impl Reconcile<'_> {
    fn step(mut self) -> Step {
        if self.writer.may_not_act() {
            return Step::default();
        }
        let revisions = self.writer.revisions();
        let owned = self.writer.pods();
        let seconds = self.writer.set["spec"]["minReadySeconds"].as_i64().unwrap_or(0);
        let pods: BTreeMap<i64, Seen> =
            owned.iter().map(|(ordinal, pod)| (*ordinal, Seen::of(pod, seconds))).collect();
        let update = revisions.update_name();
        let (acts, rolled) = sync::acts(&self.want, &pods, update, self.now);
        let hold = Hold::of(self.writer.set, &self.want);
        for act in acts {
            match act {
                Act::Create(ordinal) => {
                    let held = hold.keeps_current(self.want.below(ordinal));
                    let from = if held { &revisions.current } else { &revisions.update };
                    self.writer.create(from, ordinal, |_| ());
                }
                Act::Delete(ordinal) => self.writer.delete(ordinal, !self.want.has(ordinal)),
            }
        }
        let mut counts = seen::count(&pods, revisions.current_name(), update, self.now);
        if rolled {
            counts.current -= 1;
        }
        self.write_status(counts, &revisions);
        self.writer.prune(&revisions, &owned);
        Step { writes: self.writer.writes, wake: seen::wake(&pods, self.now) }
    }

    /// `currentRevision` advances only when a RollingUpdate is complete; under OnDelete never.
    fn write_status(&mut self, mut counts: Counts, revisions: &Revisions) {
        let (mut current, update) = (revisions.current_name(), revisions.update_name());
        let replicas = self.want.replicas;
        if !self.want.on_delete
            && counts.updated == replicas
            && counts.ready == replicas
            && counts.replicas == replicas
        {
            counts.current = counts.updated;
            current = update;
        }
        let mut status = json!({
            "observedGeneration": object::generation(self.writer.set),
            "replicas": counts.replicas, "availableReplicas": counts.available,
            "currentRevision": current, "updateRevision": update,
            "collisionCount": revisions.collisions,
        });
        let optional = [
            ("readyReplicas", counts.ready),
            ("currentReplicas", counts.current),
            ("updatedReplicas", counts.updated),
        ];
        for (field, count) in optional {
            if count != 0 {
                status[field] = count.into();
            }
        }
        self.writer.write_status(status);
    }
}

#[cfg(test)]
mod tests;
