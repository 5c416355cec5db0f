//! What the members of a group promise each other.

use super::ledger::Ledger;
use super::member::{LAG, Member, Pod};

impl Ledger {
    pub(crate) fn others(&self, member: &Member) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|other| other.shape.name != member.shape.name)
    }

    /// Judges the removal of a healthy Pod.
    pub(crate) fn judge_turn(&self, member: &Member, pod: &Pod) -> Vec<String> {
        let (name, now, mut broken) = (pod.name(), self.now(), Vec::new());
        if !member.shape.grouped || !pod.ready {
            return broken;
        }
        if let Some(other) = self.others(member).find(|it| it.known_down(now) > 0) {
            broken.push(format!("group: {name} went while {} had a Pod down", other.shape.name));
        }
        if member.release.rollback {
            return broken;
        }
        for other in self.others(member) {
            let claim = claim(other, member, now);
            broken.extend(claim.map(|it| format!("{it}: {name} went while {}", other.says())));
        }
        broken
    }
}

/// The promise by which `other` comes before `member`, if there is one.
fn claim(other: &Member, member: &Member, now: u64) -> Option<&'static str> {
    let (theirs, ours) = (&other.release, &member.release);
    if theirs.rollback && now > theirs.began + LAG && other.outdated().next().is_some() {
        return Some("rollback first");
    }
    if theirs.failed {
        return Some("failed turn");
    }
    let unfinished = other.outdated().next().is_some() || !other.is_approved();
    if !other.is_releasing() || !unfinished {
        return None;
    }
    if theirs.moved {
        return Some("turn");
    }
    // A member that was changed first may have had the turn before the other wanted it.
    let earlier = other.shape.name < member.shape.name && theirs.number < ours.number;
    (earlier && !ours.moved && !ours.supersedes).then_some("order")
}
