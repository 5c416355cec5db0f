//! What the ledger knows of one rollout and its Pods. Times are seconds since the run began.

use std::collections::{BTreeMap, BTreeSet};

use simcluster::object::pod::condition;
use simcluster::object::{Object, name};
use simulation::pods::{image, number};

use super::shape::{FIRST_IMAGE, GROUP, Shape};
use super::world::node_of;

/// How long the operator may miss what somebody else did.
pub(crate) const LAG: u64 = 1;

pub(crate) fn is_bad(image: &str) -> bool {
    image.contains("crash")
}

/// A Pod that is not terminating.
#[derive(Clone, Default)]
pub(crate) struct Pod {
    pub(crate) object: Object,
    pub(crate) ready: bool,
    /// When `ready` last changed.
    pub(crate) since: u64,
    pub(crate) was_ready: bool,
}

impl Pod {
    pub(crate) fn name(&self) -> &str {
        name(&self.object)
    }

    pub(crate) fn image(&self) -> &str {
        image(&self.object["spec"])
    }

    pub(crate) fn zone(&self) -> Option<u32> {
        node_of(&self.object).map(|node| node % 3)
    }
}

/// The way to the image that is asked for.
#[derive(Default)]
pub(crate) struct Release {
    pub(crate) image: String,
    pub(crate) began: u64,
    /// Its place among the releases of all members.
    pub(crate) number: u32,
    pub(crate) rollback: bool,
    /// Whether `onFailure` began this rollback.
    pub(crate) failed: bool,
    /// Whether the release before it had not ended well.
    pub(crate) supersedes: bool,
    /// Whether it has taken a healthy Pod.
    pub(crate) moved: bool,
    /// When it took one, if its status has yet to claim the turn.
    pub(crate) unannounced: Option<u64>,
    /// The Pods that it took, until their successors are ready.
    pub(crate) in_flight: Vec<Pod>,
    /// When it last took a Pod, or had no room to.
    pub(crate) busy: u64,
    /// When the guard last refused each Pod.
    pub(crate) refused: BTreeMap<String, u64>,
    /// The first refusal that the status has yet to quote.
    pub(crate) unquoted: Option<u64>,
}

#[derive(Default)]
pub(crate) struct Member {
    pub(crate) shape: Shape,
    pub(crate) rollout: Object,
    pub(crate) workload: Object,
    pub(crate) pods: BTreeMap<String, Pod>,
    pub(crate) release: Release,
    /// The image of a write of the user that is under way.
    pub(crate) asked: Option<String>,
    /// The images that the user let go to all Pods.
    pub(crate) approved: BTreeSet<String>,
    /// The last of those that the status called stable.
    pub(crate) stable: String,
    /// The image of each revision label.
    pub(crate) images: BTreeMap<String, String>,
    /// When ready Pods went down for other causes than the rollout.
    pub(crate) losses: Vec<u64>,
}

impl Member {
    pub(crate) fn new(shape: Shape) -> Self {
        let stable = FIRST_IMAGE.to_owned();
        let release = Release { image: stable.clone(), ..Release::default() };
        Self { shape, release, approved: [stable.clone()].into(), stable, ..Self::default() }
    }

    pub(crate) fn begin(&mut self, image: &str, now: u64) {
        self.release = Release {
            image: image.to_owned(),
            began: now,
            busy: now,
            rollback: image == self.stable,
            supersedes: self.is_releasing() || self.release.failed,
            ..Release::default()
        };
    }

    pub(crate) fn is_releasing(&self) -> bool {
        self.release.image != self.stable
    }

    pub(crate) fn is_approved(&self) -> bool {
        self.approved.contains(&self.release.image)
    }

    /// The image in the object that the user writes.
    pub(crate) fn template(&self) -> &str {
        let own = &self.rollout["spec"]["statefulset"];
        let workload = if self.shape.kind.is_some() { &self.workload } else { own };
        image(&workload["spec"]["template"]["spec"])
    }

    pub(crate) fn outdated(&self) -> impl Iterator<Item = &Pod> {
        self.pods.values().filter(|pod| pod.image() != self.release.image)
    }

    /// How many Pods are missing, if only these count.
    pub(crate) fn short_of(&self, counts: impl Fn(&Pod) -> bool) -> u32 {
        let wanted = match self.shape.has_daemons() {
            true => number(&self.workload["status"]["desiredNumberScheduled"]),
            false => self.shape.replicas,
        };
        wanted.saturating_sub(self.pods.values().filter(|pod| counts(pod)).count() as u32)
    }

    pub(crate) fn down(&self) -> u32 {
        self.short_of(|pod| pod.ready)
    }

    /// How many Pods the operator must know to be down.
    pub(crate) fn known_down(&self, now: u64) -> u32 {
        let recent = self.losses.iter().filter(|at| **at + LAG >= now).count();
        self.down().saturating_sub(recent as u32)
    }

    /// Notes that a Pod is ready for the first time.
    pub(crate) fn land(&mut self, new: &Pod) {
        let missing = self.short_of(|pod| pod.was_ready) as usize;
        let in_flight = &mut self.release.in_flight;
        match self.shape.kind() {
            Some(kind) if kind.nodes => {
                in_flight.retain(|old| node_of(&old.object) != node_of(&new.object));
            }
            Some(kind) if !kind.ordinals => {
                in_flight.pop();
                in_flight.truncate(missing);
            }
            _ => in_flight.retain(|old| old.name() != new.name()),
        }
    }

    pub(crate) fn has_turn(&self) -> bool {
        let group = &self.rollout["status"]["group"];
        group["name"] == GROUP && group["turn"] == self.shape.name
    }

    /// Whether the status is about the latest spec.
    pub(crate) fn is_observed(&self) -> bool {
        self.rollout["status"]["observedGeneration"] == self.rollout["metadata"]["generation"]
    }

    pub(crate) fn is_done(&self) -> bool {
        let phase = &self.rollout["status"]["phase"];
        let good = self.pods.values().filter(|it| it.ready && it.image() == self.release.image);
        good.count() == self.shape.replicas as usize
            && !self.is_releasing()
            && self.is_observed()
            && (phase == "Healthy" || phase == "RolloutDone")
    }

    /// The status in one line.
    pub(crate) fn says(&self) -> String {
        let status = &self.rollout["status"];
        let blocked = condition(&self.rollout, "Blocked").filter(|it| it["status"] == "True");
        let blocked = blocked.map(|it| format!(" Blocked {}", it["reason"])).unwrap_or_default();
        let message = &status[if self.shape.kind.is_some() { "message" } else { "reason" }];
        format!("{} is {}{blocked}: {message}", self.shape.name, status["phase"])
    }
}
