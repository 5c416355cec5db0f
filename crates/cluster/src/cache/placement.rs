//! Which domain each Pod is in and which Pods lead, and whether that still holds while an action runs.
//!
//! An action asks before each request, so changes are noted as they arrive instead of searched for.

use std::collections::BTreeMap;

use engine::group::Group;
use engine::inputs::{self, DomainRecord, NodeAccess, Placement};
use engine::world::{NodeState, Uid};
use objects::cached::{CachedBudget, CachedPod};
use objects::key::Key;
use objects::labels::Labels;
use objects::subject::{Front, Subject, WorkloadKey};
use resources::rollout::BatchReleaseStatus;
use resources::update_rules::{InvalidRule, UpdateRules};

use crate::cache::table::RowChange;
use crate::cache::{Caches, Stores};

/// The annotations of a rollout, as they were read. A rollback follows the valid ones beside an invalid one.
pub(crate) type ReadRules = (UpdateRules, Vec<InvalidRule>);

/// What a decision about the order of Pods rests on.
#[derive(Clone, Debug)]
pub struct PlacementBasis {
    /// How many changes had been noted when the Pods were observed.
    changes: u64,
    /// The domain in which the status has last announced the eviction of a ready Pod.
    pub domain: Option<String>,
    /// Whether any lost Pod outdates the decision, because no budget would refuse the next eviction for it.
    pub stops_at_a_loss: bool,
    /// Whether the rollout is unfinished, and has a Pod whose domain only its Node can tell.
    pub needs_nodes: bool,
    /// Whether the rollout is in a group whose other members had all their Pods.
    group_is_up: bool,
}

impl PlacementBasis {
    /// Takes in what a status has announced: the Pods in `evicting`, and their domain.
    pub fn announce(&mut self, evicting: &[Uid], record: &DomainRecord, placement: &Placement) {
        self.domain.clone_from(&record.last);
        self.stops_at_a_loss |= evicting.iter().any(|uid| placement.leaders.contains(uid));
    }
}

/// The changes that outdate a decision, numbered as they arrive.
#[derive(Default)]
pub(crate) struct PlacementChanges {
    count: u64,
    by_subject: BTreeMap<Subject, Latest>,
}

/// The numbers of a subject's latest changes.
#[derive(Default)]
struct Latest {
    /// Of its rules, its leaders, or a Pod's domain.
    order: u64,
    /// By domain, of a ready Pod that went down.
    down: BTreeMap<String, u64>,
    /// Of a ready Pod that went down although its eviction was not announced.
    lost: u64,
}

impl PlacementChanges {
    fn reordered(&mut self, subject: Subject) {
        self.count += 1;
        self.by_subject.entry(subject).or_default().order = self.count;
    }

    fn went_down(&mut self, subject: Subject, domain: String) {
        self.count += 1;
        self.by_subject.entry(subject).or_default().down.insert(domain, self.count);
    }

    fn lost(&mut self, subject: Subject) {
        self.count += 1;
        self.by_subject.entry(subject).or_default().lost = self.count;
    }

    /// Drops what is noted of a subject that is gone.
    pub(crate) fn forget(&mut self, subject: &Subject) {
        self.by_subject.remove(subject);
    }
}

impl Caches {
    /// Whether the rules, leaders and domains are as they were observed, and no Pod has gone down since that
    /// the decision needs to be up.
    pub fn is_placement_current(&self, subject: &Subject, basis: &PlacementBasis) -> bool {
        let stores = self.lock();
        if basis.group_is_up && stores.group(subject).is_some_and(|it| !it.are_others_up()) {
            return false;
        }
        stores.placement_changes.by_subject.get(subject).is_none_or(|latest| {
            let elsewhere = |domain| basis.domain.as_ref().is_some_and(|ours| ours != domain);
            latest.order <= basis.changes
                && (latest.lost <= basis.changes || !basis.stops_at_a_loss)
                && !latest.down.iter().any(|(domain, at)| *at > basis.changes && elsewhere(domain))
        })
    }
}

/// The rules for the engine.
pub(crate) fn engine_rules(rules: Option<&ReadRules>) -> inputs::UpdateRules {
    let Some((rules, invalid)) = rules else { return inputs::UpdateRules::default() };
    inputs::UpdateRules { invalid: invalid.first().map(ToString::to_string), ..rules.into() }
}

impl Stores {
    /// Places the Pods of a rollout.
    pub(crate) fn place(
        &self,
        subject: &Subject,
        rules: Option<&ReadRules>,
        pods: &[&CachedPod],
        budgets: &[&CachedBudget],
        record: &DomainRecord,
        finished: bool,
    ) -> (Placement, PlacementBasis) {
        let mut placement = Placement { group: self.group(subject), ..Placement::default() };
        if let [budget] = budgets {
            self.note_nodes_under(budget, pods, &mut placement);
        }
        let mut basis = PlacementBasis {
            changes: self.placement_changes.count,
            domain: record.last.clone(),
            stops_at_a_loss: rules.is_some_and(|(rules, _)| rules.max_unavailable.is_some()),
            needs_nodes: false,
            group_is_up: placement.group.as_ref().is_some_and(Group::are_others_up),
        };
        let Some((rules, _)) = rules else { return (placement, basis) };
        let leaders = pods.iter().filter(|it| leads(rules, it));
        placement.leaders = leaders.map(|it| it.pod.uid.clone()).collect();
        if let Some(key) = &rules.update_by {
            let placed = |it: &&CachedPod| Some((it.pod.uid.clone(), self.domain(it, key)?.into()));
            placement.domains = pods.iter().filter_map(placed).collect();
            // A Pod may get the label when it is scheduled.
            let by_node =
                pods.iter().any(|it| it.pod.node.is_some() && it.labels.get(key).is_none());
            placement.nodes = if by_node { self.nodes.access() } else { NodeAccess::Known };
            basis.needs_nodes = by_node && !finished;
        }
        (placement, basis)
    }

    /// Finds the cordoned and dead Nodes under a budget, which may cover other workloads too.
    fn note_nodes_under(
        &self,
        budget: &CachedBudget,
        pods: &[&CachedPod],
        placement: &mut Placement,
    ) {
        let state = |it: &CachedPod| {
            let node = it.pod.node.as_deref().and_then(|name| self.nodes.get(name));
            node.map_or(it.pod.node_state, |node| node.state)
        };
        let affected = |it: &&CachedPod| match it.pod.is_up() {
            true => state(it) == NodeState::Cordoned,
            false => state(it).is_down(),
        };
        let found: Vec<&CachedPod> = if budget.budget.expected as usize > pods.len() {
            let all = self.pods.in_namespace(&budget.meta.namespace).filter(affected);
            all.filter(|it| budget.selects(&it.labels.iter().collect())).collect()
        } else {
            pods.iter().copied().filter(affected).collect()
        };
        let (drained, lost): (Vec<_>, Vec<_>) = found.into_iter().partition(|it| it.pod.is_up());
        placement.draining = drained.first().and_then(|it| it.pod.node.clone());
        placement.lost_under_budget = lost.iter().map(|it| self.on_its_node(&it.pod)).collect();
    }

    fn domain<'a>(&'a self, pod: &'a CachedPod, key: &str) -> Option<&'a str> {
        pod.labels.get(key).or_else(|| self.nodes.label(pod.pod.node.as_deref()?, key))
    }

    /// The rules under which a subject moves Pods. A BatchRelease has those of the Rollout with its name and
    /// workload, even while a restore has left it without an owner.
    pub(crate) fn rules_of(&self, subject: &Subject) -> Option<&ReadRules> {
        match subject.front {
            Front::StatefulsetRollout => Some(&self.statefulset_rollouts.get(&subject.key)?.rules),
            Front::Rollout | Front::TrafficRouting => None,
            Front::BatchRelease => {
                let rollout = self.rollouts.get(&subject.key)?;
                (Some(&rollout.workload) == self.releases.get(&subject.key).map(|it| &it.workload))
                    .then_some(&rollout.rules)
            }
        }
    }

    /// Notes that the annotations of a rollout ask for something else.
    pub(crate) fn note_rules_change(&mut self, subject: &Subject) {
        let front =
            if subject.front == Front::Rollout { Front::BatchRelease } else { subject.front };
        let mover = Subject::new(front, subject.key.clone());
        if self.rules_of(&mover).is_some() {
            self.placement_changes.reordered(mover);
        }
    }

    /// Notes what the change of a Pod means for the rollouts of its workload.
    pub(crate) fn note_pod_change(
        &mut self,
        workload: &WorkloadKey,
        change: &RowChange<CachedPod>,
    ) {
        let (old, new) = (change.old.as_deref(), change.new.as_deref());
        for subject in self.subjects_for_workload(workload).cloned().collect::<Vec<_>>() {
            let Some((rules, _)) = self.rules_of(&subject) else { continue };
            let leader = |pod: Option<_>| {
                pod.filter(|it: &&CachedPod| leads(rules, it)).map(|it| it.pod.uid.clone())
            };
            let domain = |pod| self.domain(pod, rules.update_by.as_deref()?);
            let before = old.and_then(domain);
            let same = new.filter(|new| old.is_some_and(|old| old.pod.uid == new.pod.uid));
            if leader(old) != leader(new)
                || (before.is_some() && same.is_some_and(|it| domain(it) != before))
            {
                self.placement_changes.reordered(subject);
            } else if let Some(gone) = old.filter(|_| is_up(old) && !is_up(same)) {
                if let Some(domain) = before.map(str::to_owned) {
                    self.placement_changes.went_down(subject.clone(), domain);
                }
                if !self.evicting(&subject).is_some_and(|uids| uids.contains(&gone.pod.uid.0)) {
                    self.placement_changes.lost(subject);
                }
            }
        }
    }

    /// The UIDs that a subject's status announces, including a write that its watch has not shown yet.
    pub(crate) fn evicting(&self, subject: &Subject) -> Option<&Vec<String>> {
        match subject.front {
            Front::StatefulsetRollout => {
                let seen = self.statefulset_rollouts.get(&subject.key)?;
                let written = self.written.statefulset_rollouts.newer_than(&seen.meta);
                let stored = seen.object.as_ref().ok()?.status.as_ref();
                Some(&written.map(|it| &it.status).or(stored)?.evicting)
            }
            Front::BatchRelease => Some(&self.release_status(&subject.key)?.evicting),
            Front::Rollout | Front::TrafficRouting => None,
        }
    }

    /// The status of a BatchRelease, including such a write.
    pub(crate) fn release_status(&self, key: &Key) -> Option<&BatchReleaseStatus> {
        let seen = self.releases.get(key)?;
        let written = self.written.releases.newer_than(&seen.meta);
        written.map(|it| &it.status).or(seen.object.as_ref().ok()?.status.as_ref())
    }

    /// Notes that a Node's labels have changed. That is too rare to ask whether the subject has a Pod there.
    pub(crate) fn note_node_change(&mut self, subject: Subject, old: &Labels, new: &Labels) {
        if let Some((UpdateRules { update_by: Some(key), .. }, _)) = self.rules_of(&subject)
            && old.get(key) != new.get(key)
        {
            self.placement_changes.reordered(subject);
        }
    }
}

fn leads(rules: &UpdateRules, pod: &CachedPod) -> bool {
    rules.update_last.as_ref().is_some_and(|selector| selector.matches(&pod.labels.to_map()))
}

fn is_up(pod: Option<&CachedPod>) -> bool {
    pod.is_some_and(|it| it.pod.is_up())
}
