//! Derives Events from the difference between the old and new status.

use super::status::{BatchState, ConditionKind, Phase, Status};
use crate::event::EventReason;
use crate::notice::Notice;

/// The notices for a change of status.
pub fn notices_between(old: &Status, new: &Status) -> Vec<Notice> {
    let mut news = Vec::new();
    if old.phase != new.phase && new.phase == Some(Phase::Completed) {
        news.push(Notice::new(EventReason::ReleaseCompleted, false, &new.message));
    }
    let ready = |status: &Status| {
        let is = status.batch_state == Some(BatchState::Ready);
        (is, status.current_batch, status.observed_rollout_id.clone())
    };
    let progresses = new.phase == Some(Phase::Progressing);
    if progresses && ready(new).0 && ready(old) != ready(new) {
        news.push(Notice::new(EventReason::BatchReady, false, &new.message));
    }
    let warnings = [
        ConditionKind::Stuck,
        ConditionKind::Degraded,
        ConditionKind::Surplus,
        ConditionKind::StrategyLost,
    ];
    for kind in warnings {
        let Some(now) = new.condition(kind).filter(|now| now.holds) else { continue };
        let before = old.condition(kind).filter(|before| before.holds);
        if before.is_none_or(|before| before.reason != now.reason) {
            news.push(Notice::new(now.reason, true, &now.message));
        }
    }
    news
}
