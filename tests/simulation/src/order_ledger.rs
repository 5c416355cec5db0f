//! Follows every Pod in the cluster's own store, and judges each eviction by what the annotations promise.
//!
//! It uses nothing of the engine. What others did to a Pod counts once the operator can have seen it; what the
//! operator did counts at once.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use simcluster::behaviour::View;
use simcluster::json::Value;
use simcluster::object::{Key, NODES, Object, PODS};
use simcluster::server::Server;

use crate::pods::{NAMESPACE, image, is_ready};

/// The label of Nodes that names their zone.
pub(crate) const ZONE: &str = "topology.kubernetes.io/zone";
/// The label that the leader has.
pub(crate) const ROLE: &str = "role";

/// A Pod that is ready for no longer than this may never be seen so.
const BETWEEN_LOOKS: SignedDuration = SignedDuration::from_secs(2);

/// What the annotations and the budget ask for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Promises {
    pub(crate) by_zone: bool,
    pub(crate) leader_last: bool,
    pub(crate) at_once: u32,
}

/// A place that should have a ready Pod: a name in a StatefulSet, or a DaemonSet's Node.
#[derive(Debug, Default)]
struct Member {
    /// The name of its latest Pod.
    pod: String,
    image: String,
    /// Where it was last ready.
    zone: String,
    down: Option<Down>,
    /// When it last came up, and what it counted for until then.
    came_up: (Timestamp, BTreeSet<String>),
    leads: bool,
    /// When it last gained or lost the lead.
    lead_changed: Timestamp,
}

#[derive(Debug)]
struct Down {
    since: Timestamp,
    /// Whether the operator took it down.
    evicted: bool,
    /// The zones that it may count for. Only of its own evictions is the operator sure to know the old one.
    zones: BTreeSet<String>,
}

/// The way to the image that is asked for.
#[derive(Debug, Default)]
struct Release {
    image: String,
    began: Timestamp,
    /// Whether it began with one image on all Pods, and is no rollback.
    plain: bool,
    /// The zone that a rollback has to begin with.
    first_zone: Option<String>,
    /// The zone of the last healthy Pod that went, other than a leader.
    last_zone: Option<String>,
}

/// The state of every member.
#[derive(Debug)]
pub(crate) struct Ledger {
    promises: Promises,
    /// How long the operator may miss a change.
    lag: SignedDuration,
    members: BTreeMap<String, Member>,
    release: Release,
    /// The healthy Pods that the operator has evicted, in order.
    pub(crate) evicted: Vec<String>,
}

/// The Pods of the run, by name.
pub(crate) fn pods(server: &Server) -> Vec<Object> {
    server.view().list(&PODS, Some(NAMESPACE)).cloned().collect()
}

/// The zone of a Pod's Node.
pub(crate) fn zone(server: &Server, pod: &Value) -> Option<String> {
    let view = server.view();
    let node = view.get(&Key::new(NODES, "", pod["spec"]["nodeName"].as_str()?))?;
    node["metadata"]["labels"][ZONE].as_str().map(str::to_owned)
}

pub(crate) fn name(pod: &Value) -> &str {
    pod["metadata"]["name"].as_str().unwrap_or_default()
}

pub(crate) fn leads(pod: &Value) -> bool {
    pod["metadata"]["labels"][ROLE] == "primary"
}

impl Ledger {
    pub(crate) fn new(promises: Promises, lag: SignedDuration) -> Self {
        let (members, release) = Default::default();
        Self { promises, lag, members, release, evicted: Vec::new() }
    }

    /// Notes that the user asks for another image.
    pub(crate) fn begin(&mut self, image: &str, rollback: bool, now: Timestamp) {
        let before = std::mem::take(&mut self.release);
        let settled = self.members.values().all(|it| it.image == before.image && it.down.is_none());
        self.release = Release {
            image: image.to_owned(),
            began: now,
            plain: settled && !rollback,
            first_zone: before.last_zone.filter(|_| rollback && before.plain),
            last_zone: None,
        };
    }

    /// Brings the members up to date.
    pub(crate) fn look(&mut self, server: &Server, now: Timestamp) {
        let pods = pods(server);
        let by_member = pods.iter().filter_map(|pod| {
            let of_node = pod["metadata"]["ownerReferences"][0]["kind"] == "DaemonSet";
            Some((if of_node { pod["spec"]["nodeName"].as_str()? } else { name(pod) }, pod))
        });
        let by_member: BTreeMap<&str, &Object> = by_member.collect();
        for key in by_member.keys() {
            self.members.entry((*key).to_owned()).or_default();
        }
        for (key, member) in &mut self.members {
            let pod = by_member.get(key.as_str());
            let zone = pod.and_then(|pod| zone(server, pod));
            if let Some(pod) = pod {
                name(pod).clone_into(&mut member.pod);
                image(&pod["spec"]).clone_into(&mut member.image);
            }
            if pod.is_some_and(|pod| leads(pod)) != member.leads {
                (member.leads, member.lead_changed) = (!member.leads, now);
            }
            if pod.is_some_and(|pod| is_ready(pod)) {
                if let Some(down) = member.down.take() {
                    member.came_up = (now, down.zones);
                }
                member.zone = zone.unwrap_or_default();
                continue;
            }
            let mut zones = BTreeSet::from([member.zone.clone()]);
            if member.came_up.0 > now - self.lag - BETWEEN_LOOKS {
                zones.extend(member.came_up.1.iter().cloned());
            }
            let down = member.down.get_or_insert(Down { since: now, evicted: false, zones });
            if !down.evicted {
                down.zones.extend(zone);
            }
        }
    }

    /// What holds at any time, whoever else takes Pods down.
    pub(crate) fn check(&self) -> Vec<String> {
        let evicted =
            self.members.values().filter(|it| it.down.as_ref().is_some_and(|it| it.evicted));
        let evicted: BTreeMap<&str, &str> = evicted.map(|it| (&*it.pod, &*it.zone)).collect();
        let zones: BTreeSet<_> = evicted.values().collect();
        let mut broken = Vec::new();
        if self.promises.by_zone && zones.len() > 1 {
            broken.push(format!("zone: evicted Pods of several zones are down: {evicted:?}"));
        }
        if evicted.len() > self.promises.at_once as usize {
            broken.push(format!(
                "pace: more than {} are evicted: {evicted:?}",
                self.promises.at_once
            ));
        }
        broken
    }

    /// Notes that the operator has removed a Pod, and returns the promises that this broke. `announced` is the
    /// zone that the status named.
    pub(crate) fn removed(&mut self, pod: &str, announced: &Value, now: Timestamp) -> Vec<String> {
        let Some((key, victim)) = self.members.iter().find(|(_, it)| it.pod == pod) else {
            return Vec::new();
        };
        // A Pod that is down may be replaced in any zone.
        if victim.down.is_some() {
            return Vec::new();
        }
        let known = now - self.lag;
        let judge = Eviction { ledger: self, victim, known };
        let mut broken: Vec<String> = judge.pace().into_iter().collect();
        let as_leader = self.promises.leader_last && (victim.leads || victim.lead_changed > known);
        if self.promises.leader_last && victim.leads && victim.lead_changed <= known {
            broken.extend(judge.leader());
        }
        if self.promises.by_zone {
            broken.extend(judge.one_zone());
        }
        // Until then the operator may be at work on the release before.
        let in_order = self.promises.by_zone && !as_leader && self.release.began <= known;
        if in_order {
            broken.extend(judge.zone_order());
            if *announced != victim.zone.as_str() {
                broken.push(format!("status: {pod} of {} went under {announced}", victim.zone));
            }
        }
        let (key, zone) = (key.clone(), victim.zone.clone());
        if in_order {
            self.release.last_zone = Some(zone.clone());
        } else if !as_leader {
            (self.release.first_zone, self.release.last_zone) = (None, None);
        }
        let down = Down { since: now, evicted: true, zones: BTreeSet::from([zone]) };
        self.members.entry(key).or_default().down = Some(down);
        self.evicted.push(pod.to_owned());
        broken
    }
}

/// The eviction of a healthy Pod.
struct Eviction<'a> {
    ledger: &'a Ledger,
    victim: &'a Member,
    /// The operator has seen all that happened until then.
    known: Timestamp,
}

impl Eviction<'_> {
    /// The members that the operator knows to be down.
    fn down(&self) -> impl Iterator<Item = (&Member, &Down)> {
        let down = self.ledger.members.values().filter_map(|it| Some((it, it.down.as_ref()?)));
        down.filter(|(_, down)| down.evicted || down.since <= self.known)
    }

    /// The healthy members that are still to be updated, and that have not led since `since`.
    fn waiting(&self, since: Timestamp) -> impl Iterator<Item = &Member> {
        let Ledger { promises, members, release, .. } = self.ledger;
        members.values().filter(move |it| {
            let led = promises.leader_last && (it.leads || it.lead_changed > since);
            it.image != release.image && it.down.is_none() && !led
        })
    }

    fn pace(&self) -> Option<String> {
        let (pod, at_once) = (&self.victim.pod, self.ledger.promises.at_once);
        // A group is decided before it is sent, so a Pod that was lost a moment ago may not be counted.
        let decided = self.known - SignedDuration::from_secs(1);
        let down = self.down().filter(|(_, it)| it.evicted || it.since <= decided).count();
        (down >= at_once as usize)
            .then(|| format!("pace: {pod} went with {down} of {at_once} down"))
    }

    fn leader(&self) -> Option<String> {
        let pod = &self.victim.pod;
        if let Some((other, _)) = self.down().next() {
            return Some(format!("leader: {pod} went while {} was down", other.pod));
        }
        let other =
            self.waiting(self.known).next().filter(|_| self.ledger.release.began <= self.known)?;
        Some(format!("leader: {pod} went before {}", other.pod))
    }

    fn one_zone(&self) -> Option<String> {
        let Member { pod, zone, .. } = self.victim;
        let (other, down) = self.down().find(|(_, down)| !down.zones.contains(zone))?;
        Some(format!("zone: {pod} of {zone} went while {} of {:?} was down", other.pod, down.zones))
    }

    /// A member that was passed over as the leader has no place in the order.
    fn zone_order(&self) -> Option<String> {
        let (Member { pod, zone, .. }, release) = (self.victim, &self.ledger.release);
        let since = release.began - self.ledger.lag;
        if self.ledger.promises.leader_last && self.victim.lead_changed > since {
            return None;
        }
        let due = release.last_zone.as_ref().or(release.first_zone.as_ref());
        let other = self.waiting(since).find(|it| {
            it.zone != *zone && (Some(&it.zone) == due || (release.plain && it.zone < *zone))
        })?;
        Some(format!("order: {pod} of {zone} went before {} of {}", other.pod, other.zone))
    }
}
