//! Rollouts that share one turn, such as a StatefulSet for each zone.
//!
//! Nothing stores the turn. Every member derives it from the statuses of all, so a restart loses nothing.
//!
//! `budget::allowance` asks for the turn. Two members may decide at once, so each announces its evictions, and
//! the operator looks at the others again before every request.

use jiff::{SignedDuration, Timestamp};

use crate::explain::{Cause, Explain, Hold, PodProblem};
use crate::world::{MemberActivity, ObjectName, Pod};

/// The rollouts of a namespace with the same `sluice.dev/group`, as one of them sees them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// The annotation's value.
    pub name: String,
    /// In the order of their names.
    pub members: Vec<Member>,
    /// The index of the one that asks.
    pub own: usize,
}

/// One rollout of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The rollout's name.
    pub name: String,
    /// What its status says.
    pub activity: MemberActivity,
    /// How many Pods its workload ought to have.
    pub replicas: u32,
    /// Those that it has.
    pub pods: Vec<Pod>,
    /// The workload's `minReadySeconds`.
    pub min_ready: SignedDuration,
    /// Whether it may be about to take a Pod: its status announces that, or its new spec may be a rollback.
    pub evicting: bool,
}

/// `status.group`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupStatus {
    /// The group.
    pub name: String,
    /// The member whose turn it is; `None` while all are idle.
    pub turn: Option<String>,
    /// Of a StatefulsetRollout: the last revision for which it disrupted a Pod.
    pub started_revision: Option<String>,
}

impl Group {
    /// The member whose turn it is by the stored statuses.
    pub fn turn(&self) -> Option<&Member> {
        let claims = self.members.iter().filter(|it| it.activity.claim().is_some());
        claims.min_by_key(|it| it.activity.claim())
    }

    /// Whether no other member has lost a Pod, or is about to.
    pub fn are_others_up(&self) -> bool {
        self.other_down(Timestamp::MAX).is_none()
    }

    pub(crate) fn status(&self) -> GroupStatus {
        let turn = self.turn().map(|it| it.name.clone());
        GroupStatus { name: self.name.clone(), turn, started_revision: None }
    }

    /// Whether the turn is with a member that waits for a person or a timer.
    pub(crate) fn is_waiting(&self) -> bool {
        matches!(
            self.turn().map(|it| it.activity),
            Some(MemberActivity::Releasing { waiting: true, .. })
        )
    }

    /// Why this member may take no healthy Pod now.
    pub(crate) fn hold(
        &self,
        workload: ObjectName,
        rolling_back: bool,
        now: Timestamp,
    ) -> Option<Hold> {
        self.out_of_turn(workload.clone(), rolling_back).or_else(|| {
            let member = self.other_down(now)?;
            // The last Pods of a turn are still coming up.
            let expected = member.pods.iter().all(|pod| pod.ready_since.is_some())
                && member.pods.iter().all(|pod| !crate::stranded::is_stranded(pod, now))
                && member.pods.len() >= member.replicas as usize;
            let cause = Cause::MemberDown {
                group: self.name.as_str().into(),
                member: member.name.as_str().into(),
                expected,
                pod: member.pods.iter().find(|pod| pod.ready_since.is_none()).map(PodProblem::of),
            };
            Some(cause.about(workload).with_remedy())
        })
    }

    /// The hold while it is another member's turn.
    pub(crate) fn out_of_turn(&self, workload: ObjectName, rolling_back: bool) -> Option<Hold> {
        // Its own status may be a reconcile behind.
        let own = match self.members.get(self.own)?.activity {
            _ if rolling_back => MemberActivity::RollingBack,
            MemberActivity::Idle => MemberActivity::Releasing { started: false, waiting: false },
            stored => stored,
        };
        let claims = self.members.iter().enumerate().filter_map(|(index, member)| {
            Some((if index == self.own { own } else { member.activity }.claim()?, index))
        });
        let (_, first) = claims.min().filter(|(_, index)| *index != self.own)?;
        let Member { name, activity, .. } = &self.members[first];
        let (group, member) = (self.name.as_str().into(), name.as_str().into());
        Some(Cause::OutOfTurn { group, member, activity: *activity }.about(workload))
    }

    fn other_down(&self, now: Timestamp) -> Option<&Member> {
        let others = self.members.iter().enumerate().filter(|(index, _)| *index != self.own);
        others.map(|(_, member)| member).find(|member| {
            let available = member.pods.iter().filter(|pod| {
                let ready_for = pod.ready_since.map(|since| now.duration_since(since));
                pod.is_up() && ready_for >= Some(member.min_ready)
            });
            member.evicting || available.count() < member.replicas as usize
        })
    }
}
