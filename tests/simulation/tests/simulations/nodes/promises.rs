//! What every rollout promises, whatever happens to its Nodes.

use simcluster::json::Value;
use simcluster::object::pod::{condition, is_true};

use super::ledger::Ledger;
use super::member::{LAG, Member, Pod, is_bad};
use super::world::{GUARD, leads};

/// Seconds that an unready Pod gets to recover.
const RECOVERY: u64 = 30;
/// Seconds for which a rollout may leave its room unused: Kubernetes takes 50 to notice a dead Node.
const IDLE: u64 = 100;
/// Seconds between two evictions of a Pod that a webhook refuses.
const BACK_OFF: u64 = 10;
/// Seconds until a new operator has the Lease.
pub(crate) const TAKEOVER: u64 = 25;

impl Ledger {
    /// Judges the removal of a Pod that served, or would have again.
    pub(crate) fn judge_removal(
        &self,
        member: &Member,
        pod: &Pod,
        by_operator: bool,
    ) -> Option<String> {
        let (Member { shape, release, .. }, name, now) = (member, pod.name(), self.now());
        let stable = pod.image() == member.stable;
        let lasting = !pod.ready && now + LAG >= pod.since + RECOVERY;
        if !pod.was_ready || (!pod.ready && self.is_cut_off(&pod.object)) || (lasting && !stable) {
            return None;
        }
        // These controllers take unready Pods as without Sluice: all once a rollback has handed the workload
        // back, and without a budget those of the step, which is opened to Kruise at once.
        let eager = shape.kind().is_some_and(|it| it.is_kruise() || it.nodes);
        if eager && (release.rollback || shape.budget.is_none()) && !by_operator && !pod.ready {
            return None;
        }
        // A workload's controller knows no budget.
        let pace = if by_operator { shape.pace() } else { shape.limit.unwrap_or(shape.pace()) };
        let in_flight: Vec<&str> = release.in_flight.iter().map(Pod::name).collect();
        if in_flight.len() >= pace as usize {
            return Some(format!("pace: {name} went beside {in_flight:?}, at a pace of {pace}"));
        }
        if !by_operator {
            return None;
        }
        let down = member.known_down(now);
        if pod.ready && down >= pace {
            return Some(format!("pace: {name} went ready with {down} down, at a pace of {pace}"));
        }
        let early = stable && !pod.ready && !lasting && now > pod.since;
        early.then(|| format!("recovery: {name} went after {} s unready", now - pod.since))
    }

    /// Judges Sluice's choice of a Pod that is ready, or stable and able to recover.
    pub(crate) fn judge_order(&self, member: &Member, pod: &Pod) -> Option<String> {
        let (Member { shape, release, stable, .. }, name) = (member, pod.name());
        let recovers = pod.was_ready && pod.image() == stable && !self.is_cut_off(&pod.object);
        if !pod.ready && !recovers {
            return None;
        }
        if shape.by_zone
            && let Some(other) = release.in_flight.iter().find(|it| it.zone() != pod.zone())
        {
            return Some(format!("zone: {name} went beside {} of another zone", other.name()));
        }
        let follows = |it: &&Pod| !leads(&it.object) && !self.is_cut_off(&it.object);
        let follower = member.outdated().find(follows).filter(|_| leads(&pod.object))?;
        Some(format!("leader: {name} went before {}", follower.name()))
    }

    /// Notes a new template. Going back unasked is a verdict on the version.
    pub(crate) fn follow_template(&mut self, index: usize) {
        let now = self.now();
        let last = self.members.iter().map(|it| it.release.number).max().unwrap_or(0);
        let member = &mut self.members[index];
        if member.template() == member.release.image || member.template().is_empty() {
            return;
        }
        let (image, before) = (member.template().to_owned(), member.release.image.clone());
        let failed = member.asked.take().is_none();
        member.begin(&image, now);
        (member.release.failed, member.release.number) = (failed, last + 1);
        let unjust = failed && !is_bad(&before);
        let broken = unjust.then(|| format!("verdict: {before} is rolled back; {}", member.says()));
        self.report(broken);
    }

    pub(crate) fn judge_status(&mut self, index: usize, before: &Value) {
        let member = &mut self.members[index];
        let mut broken = Vec::new();
        let stable = member.rollout["status"]["history"]["finished"][0].as_str();
        // A CloneSet's revisions go by the end of the label.
        match stable.and_then(|it| member.images.iter().find(|(label, _)| label.ends_with(it))) {
            Some((_, image)) if member.approved.contains(image) && !is_bad(image) => {
                member.stable.clone_from(image);
            }
            Some((_, image)) => broken.push(format!("stable: {image} was not released to 100 %")),
            None => {}
        }
        if member.has_turn() {
            member.release.unannounced = None;
        }
        if let Some(refusal) = refusal_in(&member.rollout) {
            member.release.unquoted = None;
            let since = &refusal["lastTransitionTime"];
            if refusal_in(before).is_some_and(|it| it["lastTransitionTime"] != *since) {
                broken.push(format!("refusal time: it starts anew; {}", member.says()));
            }
        }
        self.report(broken);
    }

    /// Notes an eviction that the guard refuses. Only fleets, of one member, have a guard.
    pub(crate) fn refused(&mut self, pod: &str) -> Option<String> {
        let now = self.now();
        let Member { release, rollout, .. } = &mut self.members[0];
        if refusal_in(rollout).is_none() {
            release.unquoted.get_or_insert(now);
        }
        let pause = now - release.refused.insert(pod.to_owned(), now)?;
        (pause + LAG < BACK_OFF).then(|| format!("back-off: {pod} is tried again after {pause} s"))
    }

    /// What holds in every second.
    pub(crate) fn judge_state(&mut self) {
        let now = self.now();
        for index in 0..self.members.len() {
            if !self.has_room(&self.members[index]) {
                self.members[index].release.busy = now;
            }
            if now < self.restarted + TAKEOVER || self.guard().is_none() {
                self.members[index].release.unquoted = None;
            }
            let member @ Member { release, rollout, .. } = &self.members[index];
            let mut broken = Vec::new();
            if now > release.busy + IDLE {
                let what = if release.rollback { "rollback" } else { "release" };
                let (down, pace) = (member.down(), member.shape.pace());
                broken.push(format!("{what}: it stands with {down} down, at a pace of {pace}"));
            }
            let failed = rollout["status"]["phase"] == "RolloutFailed" || is_true(rollout, "Stuck");
            let seen = now > release.began.max(self.restarted) + TAKEOVER;
            if failed && seen && !release.failed && !is_bad(&release.image) {
                broken.push(format!("verdict: {} has failed", release.image));
            }
            if release.unquoted.is_some_and(|at| now > at + 2 * BACK_OFF) {
                broken.push("refusal: the status does not quote the webhook".to_owned());
            }
            if release.unannounced.is_some_and(|at| now > at + LAG && at > self.restarted) {
                broken.push(format!("status: a Pod went under {}", rollout["status"]["group"]));
            }
            broken.extend(self.judge_crashing(member));
            let broken: Vec<_> =
                broken.iter().map(|it| format!("{it}; {}", member.says())).collect();
            self.report(broken);
        }
    }

    /// Whether nothing keeps the rollout from taking another ready Pod.
    fn has_room(&self, member: &Member) -> bool {
        let Member { shape, release, .. } = member;
        // Behind a partition, a release cannot pass a Pod that has no Node.
        let free =
            shape.on_delete && !shape.grouped && member.is_approved() && !is_bad(&release.image);
        if !(release.rollback || free) || member.outdated().next().is_none() {
            return false;
        }
        let down = member.down();
        let may_go = |pod: &Pod| {
            let waits = down > 0 && (shape.by_zone || leads(&pod.object));
            pod.ready && !waits && !self.is_cut_off(&pod.object)
        };
        // A budget also counts the Nodes that a DaemonSet has given up.
        let ready = member.pods.values().filter(|pod| pod.ready).count() as u32;
        down < shape.pace()
            && shape.budget.is_none_or(|budget| ready + budget > shape.replicas)
            && self.guard().is_none()
            && member.outdated().any(may_go)
            && member.pods.values().all(|pod| pod.ready || self.is_cut_off(&pod.object))
            && self.others(member).all(|other| other.down() == 0)
    }

    /// A rollback replaces crashing Pods at once, whatever else is down.
    fn judge_crashing(&self, member: &Member) -> Option<String> {
        let Member { shape, release, .. } = member;
        let since = release.began.max(self.restarted).max(self.healed);
        let evicts = (shape.on_delete || shape.is_statefulset()) && !shape.ordered;
        if !release.rollback || !evicts || self.guard().is_some() || self.now() <= since + TAKEOVER
        {
            return None;
        }
        let pod =
            member.outdated().find(|it| is_bad(it.image()) && !self.is_cut_off(&it.object))?;
        Some(format!("crashing: the rollback leaves {}", pod.name()))
    }
}

/// The condition Blocked, if it quotes the guard.
fn refusal_in(rollout: &Value) -> Option<&Value> {
    condition(rollout, "Blocked").filter(|it| {
        let quotes = it["message"].as_str().is_some_and(|message| message.contains(GUARD));
        it["status"] == "True" && it["reason"] == "EvictionRefused" && quotes
    })
}
