//! The plan of a StatefulsetRollout as text.

use super::{PlannedPod, StatefulsetRolloutPlan};
use crate::command::plan::group::PlannedGroup;
use crate::show::paint::{Paint, Tone};
use crate::show::table::{Cell, columns, pairs, toned};

impl StatefulsetRolloutPlan {
    /// The group of each Pod, from 1. None spans two domains, and a Pod that is not ready is in none.
    fn groups(&self) -> Vec<Option<usize>> {
        let mut groups = vec![None; self.order.len()];
        if self.at_once == 0 {
            return groups;
        }
        let ready: Vec<_> = self.order.iter().enumerate().filter(|(_, pod)| !pod.unready).collect();
        let alike = ready.chunk_by(|(_, a), (_, b)| a.domain == b.domain && !a.leader && !b.leader);
        for (group, number) in alike.flat_map(|it| it.chunks(self.at_once as usize)).zip(1..) {
            for (index, _) in group {
                groups[*index] = Some(number);
            }
        }
        groups
    }
}

pub(in crate::command::plan) fn render(
    plan: &StatefulsetRolloutPlan,
    paint: Paint,
    room: usize,
) -> String {
    let first = match (plan.creates, &plan.returns_to) {
        (true, _) => {
            format!("creates StatefulSet {} with {} Pods", plan.statefulset, plan.replicas)
        }
        (_, Some(revision)) => {
            format!("returns StatefulSet {} to revision {revision}", plan.statefulset)
        }
        _ if plan.applies => format!("applies a new template to StatefulSet {}", plan.statefulset),
        _ => String::new(),
    };
    let all = plan.order.len();
    let groups = plan.groups();
    let waves = groups.iter().flatten().max().copied().unwrap_or(0);
    let moves = match all {
        0 if plan.creates => String::new(),
        0 => format!(
            "none: {} of {} are updated already (target {})",
            plan.moved, plan.replicas, plan.target
        ),
        _ if waves == 0 => format!(
            "{all} of {} Pods, to {} in all ({}%)",
            plan.replicas, plan.target, plan.percent
        ),
        _ => format!(
            "{all} of {} Pods, to {} in all ({}%), in {waves} group{} of at most {}",
            plan.replicas,
            plan.target,
            plan.percent,
            if waves == 1 { "" } else { "s" },
            plan.at_once
        ),
    };
    let hold = plan.hold.as_ref().map(|hold| format!("{}: {}", hold.reason, hold.message));
    let lines: Vec<(&str, Cell)> = vec![
        ("Rollout", format!("{}/{}", plan.namespace, plan.name).into()),
        ("First", first.into()),
        ("Moves", moves.into()),
        ("Domain", plan.domain.as_deref().unwrap_or_default().into()),
        ("Budget", plan.pace.as_str().into()),
        ("Turns", plan.group.as_ref().map(PlannedGroup::words).unwrap_or_default().into()),
        ("Order", plan.ordering.as_deref().unwrap_or_default().into()),
        ("Checks", plan.checks.as_ref().map_or("", |it| &it.message).into()),
        ("Invalid", toned(Tone::Bad, plan.invalid_annotation.clone().unwrap_or_default())),
        (
            "Right now",
            if all == 0 { String::new() } else { format!("{} may be evicted", plan.now) }.into(),
        ),
        ("Held by", toned(Tone::Bad, hold.unwrap_or_default())),
        ("Paused", if plan.paused { "yes: nothing moves before it is resumed" } else { "" }.into()),
        ("Leak guard", plan.guard.as_str().into()),
    ];
    let mut text = pairs(paint, room, &lines);
    if all > 0 {
        text.push('\n');
        text.push_str(&pod_table(&plan.order, &groups, paint));
    }
    text.extend(plan.checks.as_ref().map(|it| it.notes(paint)));
    text
}

fn pod_table(order: &[PlannedPod], groups: &[Option<usize>], paint: Paint) -> String {
    let domains = order.iter().any(|pod| pod.domain.is_some());
    let row = |(index, (pod, group)): (usize, (&PlannedPod, &Option<usize>))| {
        let note = match (pod.unready, pod.leader) {
            (true, false) => "not ready: goes first if it stays so, within the pace",
            (_, true) => "leads: goes last, when all others are ready",
            (false, false) => "",
        };
        let mut cells: Vec<Cell> = vec![
            (index + 1).to_string().into(),
            pod.pod.as_str().into(),
            group.map(|it| it.to_string()).unwrap_or_default().into(),
        ];
        cells.extend(domains.then(|| pod.domain.as_deref().unwrap_or_default().into()));
        cells.extend([pod.revision.as_str().into(), note.into()]);
        cells
    };
    let mut heading = vec!["#", "POD", "GROUP"];
    heading.extend(domains.then_some("DOMAIN"));
    heading.extend(["REVISION", "NOTE"]);
    columns(paint, &heading, &order.iter().zip(groups).enumerate().map(row).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::super::Blocker;
    use super::*;

    #[test]
    fn a_plan_names_the_pods_in_order_with_group_budget_and_guard() {
        let step = |ordinal: u32, unready| PlannedPod {
            pod: format!("tester-{ordinal}"),
            revision: "tester-aaa".to_owned(),
            unready,
            ..PlannedPod::default()
        };
        let plan = StatefulsetRolloutPlan {
            namespace: "default".to_owned(),
            name: "tester".to_owned(),
            statefulset: "tester".to_owned(),
            applies: true,
            percent: 50,
            replicas: 10,
            target: 5,
            order: vec![
                step(3, true),
                step(9, false),
                step(8, false),
                step(7, false),
                step(6, false),
            ],
            at_once: 2,
            now: 1,
            pace: "PodDisruptionBudget tester (maxUnavailable: 2): 2 at a time".to_owned(),
            guard: "OnDelete: a lost Pod comes back at the new revision".to_owned(),
            hold: Some(Blocker {
                reason: "BudgetExhausted".to_owned(),
                message: "the budget has no room".to_owned(),
                blocks: true,
            }),
            ..StatefulsetRolloutPlan::default()
        };
        insta::assert_snapshot!(render(&plan, Paint { on: false }, usize::MAX));
    }

    #[test]
    fn a_group_ends_with_its_domain_and_a_leader_is_alone() {
        let pod = |domain: &str, leader| PlannedPod {
            domain: Some(domain.to_owned()),
            leader,
            ..PlannedPod::default()
        };
        let mut order = vec![PlannedPod { unready: true, ..pod("b", false) }];
        order.extend(["a", "a", "a", "b"].map(|domain| pod(domain, false)));
        order.extend([pod("b", true), pod("b", true)]);
        let plan =
            StatefulsetRolloutPlan { order, at_once: 2, ..StatefulsetRolloutPlan::default() };
        assert_eq!(plan.groups(), [None, Some(1), Some(1), Some(2), Some(3), Some(4), Some(5)]);
    }
}
