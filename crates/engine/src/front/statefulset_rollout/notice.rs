//! Level-triggered notices about a rollout, derived from the status alone.
//!
//! Each sender (Events, Slack, callbacks) compares the notices that are due with those already sent. A
//! restart may repeat a notice but never loses the last one.

use std::collections::BTreeSet;

use super::{ConditionKind, Phase, Status};
use crate::account::announces_more;
use crate::checks;
use crate::notice::Notice;
use crate::reason::Reason;
use crate::world::{PodState, Settings, Uid};

/// A current fact to report to users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicNotice {
    /// The topic. A new notice supersedes the previous one on its topic.
    pub topic: Topic,
    /// CamelCase word for Events.
    pub reason: String,
    /// Whether the notice is a warning.
    pub warning: bool,
    /// A sentence.
    pub text: String,
}

/// What a notice is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    /// Where the rollout stands.
    Phase,
    /// Which Pods are on their way.
    Group,
    /// What it waits for somebody else to do.
    Blocked,
    /// Which Pods leaked.
    Leaked,
    /// Which Pods are down because of Nodes.
    Stranded,
    /// What the rollout names that has no effect.
    NotGated,
    /// An automatic rollback.
    RolledBack,
    /// A rejected revision that is held.
    Rejected,
    /// The verdict on its step.
    Check,
}

/// Whether the phase's revision is still unknown. Until the StatefulSet controller observes the template, the
/// status has the previous rollout's revision.
fn unnamed(phase: Phase, status: &Status) -> bool {
    match (phase, status.reason_code) {
        (Phase::Pending, _) => true,
        (Phase::InProgress, Some(reason)) => {
            matches!(reason, Reason::Creating | Reason::Applying | Reason::WaitingForController)
        }
        _ => false,
    }
}

/// What a status says, topic by topic.
pub fn levels(status: &Status) -> Vec<TopicNotice> {
    let mut notices = Vec::new();
    if let Some(phase) = status.phase.filter(|phase| !unnamed(*phase, status)) {
        notices.push(TopicNotice {
            topic: Topic::Phase,
            reason: phase.name().to_owned(),
            warning: phase == Phase::Failed,
            text: match phase {
                Phase::InProgress if status.replicas > 0 => format!(
                    "rolling out {} to {} of {} Pods",
                    status.build.version, status.target_replicas, status.replicas
                ),
                _ => status.reason.clone(),
            },
        });
    }
    if status.reason_code == Some(Reason::Evicting) {
        notices.push(TopicNotice {
            topic: Topic::Group,
            reason: Reason::Evicting.name().to_owned(),
            warning: false,
            text: status.reason.clone(),
        });
    }
    for (kind, topic) in [
        (ConditionKind::Blocked, Topic::Blocked),
        (ConditionKind::Leaked, Topic::Leaked),
        (ConditionKind::PodsStranded, Topic::Stranded),
        (ConditionKind::NotGated, Topic::NotGated),
        (ConditionKind::RolledBack, Topic::RolledBack),
    ] {
        if let Some(condition) = status.conditions.iter().find(|c| c.kind == kind && c.holds) {
            notices.push(TopicNotice {
                topic,
                reason: condition.reason.name().to_owned(),
                warning: true,
                text: condition.message.clone(),
            });
        }
    }
    notices.extend(status.rejected.held().map(|rejection| TopicNotice {
        topic: Topic::Rejected,
        reason: Reason::RevisionRejected.name().to_owned(),
        warning: true,
        text: rejection.message(),
    }));
    notices
}

/// The levels in `new` but not in `old`. A phase is reported again when its subject changes, and a block when
/// its reason does, not whenever a number in the message changes.
pub fn notices_between(old: &Status, new: &Status) -> Vec<TopicNotice> {
    let before = levels(old);
    let same_request =
        old.percent_requested == new.percent_requested && old.identity == new.identity;
    let same_rollout = old.update_revision == new.update_revision
        && (same_request || new.rejected.record.is_some());
    let ungated = |status: &Status| status.condition(ConditionKind::NotGated).map(|it| it.reason);
    let unchanged = |topic| match topic {
        Topic::Phase => same_rollout && old.phase == new.phase,
        Topic::Group => {
            old.last_eviction == new.last_eviction && !announces_more(&new.evicting, &old.evicting)
        }
        Topic::Leaked => {
            old.leaked_replicas == new.leaked_replicas && old.update_revision == new.update_revision
        }
        Topic::Blocked => old.reason_code == new.reason_code,
        Topic::NotGated => ungated(old) == ungated(new),
        Topic::Stranded | Topic::RolledBack | Topic::Rejected | Topic::Check => true,
    };
    let already_sent = |notice: &TopicNotice| {
        before.iter().any(|other| other.topic == notice.topic) && unchanged(notice.topic)
    };
    let minor = |notice: &TopicNotice| notice.topic == Topic::Group && follows_closely(old, new);
    let has_own = |notice: &TopicNotice| {
        notice.topic == Topic::Blocked
            && new
                .reason_code
                .is_some_and(|it| checks::has_own_notice(it) || it == Reason::RevisionRejected)
    };
    let checked = checks::notices(old.check.as_ref(), new.check.as_ref()).into_iter();
    let checked = checked.map(|notice| {
        let Notice { reason, warning, text } = notice;
        TopicNotice { topic: Topic::Check, reason, warning, text }
    });
    let news = levels(new).into_iter().filter(|it| !already_sent(it) && !minor(it) && !has_own(it));
    checked.chain(news).collect()
}

/// Whether a group comes right after the last, and within the same tenth of the Pods. A notice for each of
/// those would bury all others.
fn follows_closely(old: &Status, new: &Status) -> bool {
    let tenth = |status: &Status| {
        let announced: BTreeSet<&Uid> = status.evicting.iter().collect();
        let waiting = status.pods.iter().filter(|row| {
            matches!(row.state, PodState::Old | PodState::OldUnready)
                && !announced.contains(&row.uid)
        });
        (waiting.count() * 10).div_ceil(status.pods.len().max(1))
    };
    let times = old.last_eviction.zip(new.last_eviction);
    times.is_some_and(|(old, new)| new.duration_since(old) <= Settings::RECHECK)
        && old.update_revision == new.update_revision
        && tenth(old) == tenth(new)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(phase: Phase, percent: u8) -> Status {
        Status {
            phase: Some(phase),
            percent_requested: Some(percent),
            reason: "because".to_owned(),
            ..Status::default()
        }
    }

    #[test]
    fn a_rollout_is_announced_once_its_revision_is_known() {
        let at = |reason: Reason, revision: &str| Status {
            reason_code: Some(reason),
            update_revision: revision.to_owned(),
            build: crate::front::statefulset_rollout::Build {
                version: revision.to_owned(),
                ..Default::default()
            },
            target_replicas: 2,
            replicas: 4,
            ..status(Phase::InProgress, 100)
        };
        let applying = at(Reason::Applying, "old");
        let seen = at(Reason::WaitingForController, "old");
        let moving = at(Reason::WaitingForPods, "new");
        assert_eq!(notices_between(&Status::default(), &applying), []);
        assert_eq!(notices_between(&applying, &seen), []);
        let notices = notices_between(&seen, &moving);
        assert_eq!(notices.len(), 1);
        assert_eq!(notices[0].text, "rolling out new to 2 of 4 Pods");
        assert_eq!(notices_between(&moving, &at(Reason::BudgetExhausted, "new")), []);
    }

    #[test]
    fn groups_in_quick_succession_have_one_notice_for_each_tenth() {
        let row = |state| crate::world::PodRow {
            name: String::new(),
            uid: "".into(),
            node: String::new(),
            revision: String::new(),
            version: String::new(),
            ready: true,
            discovery_ready: None,
            state,
            since: None,
            leaked: false,
        };
        let group = |second, old: usize| Status {
            reason_code: Some(Reason::Evicting),
            last_eviction: jiff::Timestamp::from_second(second).ok(),
            pods: (0..100)
                .map(|n| row(if n < old { PodState::Old } else { PodState::Updated }))
                .collect(),
            ..status(Phase::InProgress, 100)
        };
        let notices = |next| notices_between(&group(0, 99), &next).len();
        assert_eq!([group(1, 91), group(1, 90), group(3, 98)].map(notices), [0, 1, 1]);
    }

    #[test]
    fn a_phase_has_one_notice_for_each_rollout() {
        let (half, all) = (status(Phase::Done, 50), status(Phase::Done, 100));
        assert_eq!(notices_between(&Status::default(), &half)[0].reason, "RolloutDone");
        assert_eq!(notices_between(&half, &half), []);
        assert_eq!(notices_between(&half, &all).len(), 1);
    }
}
