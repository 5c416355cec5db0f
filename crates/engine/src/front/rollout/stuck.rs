//! What ought to come by itself and does not.
//!
//! The condition Stuck stands while something is waited for. Its text says how far that has got, so that
//! the time of its last change is the time of the last progress: nothing else has to be remembered.

use jiff::SignedDuration;

use super::Reconcile;
use super::status::{ConditionKind, Reason};

/// Keeps the condition.
pub(super) fn note(cx: &mut Reconcile<'_>) {
    let Some(waits) = cx.waits.clone() else {
        cx.status.unsay(ConditionKind::Stuck);
        return;
    };
    let limit = cx.world.settings.stuck_after;
    let stuck = format!("no progress for {}: {waits}", words(limit));
    let (kind, now) = (ConditionKind::Stuck, cx.now);
    let same = |text: &str| text == waits || text.starts_with(&stuck);
    match cx.status.condition(kind).filter(|it| same(&it.message)) {
        Some(condition) if condition.holds => (),
        Some(condition) => {
            let until = condition.updated.checked_add(limit).ok();
            if until.is_some_and(|until| until > now) {
                cx.wake_at(until);
                return;
            }
            let text = format!("{stuck}{}", remedy(cx));
            cx.status.say(kind, true, Reason::ProgressDeadlineExceeded, text.clone(), now);
            cx.tell("Stuck", true, text);
        }
        None => {
            cx.status.say(kind, false, Reason::Waiting, waits, now);
            cx.wake_at(now.checked_add(limit).ok());
        }
    }
}

/// Where to look: the BatchRelease knows why.
fn remedy(cx: &Reconcile<'_>) -> String {
    let rollout = &cx.world.rollout;
    let (namespace, name) = (&rollout.namespace, &rollout.name);
    match cx.release() {
        Some(release) if !release.message.is_empty() => {
            format!("; BatchRelease {namespace}/{name} says: {}", release.message)
        }
        Some(_) => format!("; see BatchRelease {namespace}/{name}"),
        None => format!("; see {}", rollout.workload),
    }
}

fn words(time: SignedDuration) -> String {
    match time.as_secs() {
        seconds if seconds % 60 == 0 => format!("{} minutes", seconds / 60),
        seconds => format!("{seconds} seconds"),
    }
}
