//! Follows a Rollout's state transitions until it has to wait.

use crate::event::EventReason;
use crate::front::rollout::{Flow, Reconcile};

/// Each state is entered once or twice at most, so only a cycle reaches this.
const LIMIT: usize = 40;

/// Applies `next` until it rests. A cycle is cut short and reported, so that it cannot hang the operator.
pub(super) fn follow(cx: &mut Reconcile<'_>, mut next: impl FnMut(&mut Reconcile<'_>) -> Flow) {
    if (0..LIMIT).any(|_| next(cx) == Flow::Rest) {
        return;
    }
    let text = format!(
        "the Rollout changed state {LIMIT} times in one reconcile and may not progress; this is a bug in \
         Sluice, please report it with the Rollout's status"
    );
    cx.notify(EventReason::TooManyTransitions, true, text);
}

#[cfg(test)]
mod tests {
    use jiff::{SignedDuration, Timestamp};

    use super::*;
    use crate::front::rollout::{Evidence, RolloutInput, RolloutSettings, Status, World};
    use crate::notice::Notice;
    use crate::rollback::OnFailure;

    fn world() -> World {
        World {
            rollout: RolloutInput {
                namespace: "shop".to_owned(),
                name: "web".to_owned(),
                generation: 1,
                deleted: false,
                finalizer: true,
                workload: "Deployment shop/web".to_owned(),
                disabled: false,
                paused: false,
                progress_deadline: SignedDuration::from_secs(600),
                on_failure: OnFailure::Hold,
                rollback_in_batch: false,
                steps: Ok(Vec::new()),
                failure_threshold: None,
                hash: String::new(),
                marked_hash: None,
                not_served: None,
                style: Default::default(),
                traffic: None,
                rival: None,
            },
            status: Status::default(),
            workload: None,
            release: None,
            other_manager: None,
            label_contested: false,
            shared: None,
            rejected: None,
            group: None,
            coverage: Default::default(),
            network: None,
            evidence: Evidence::default(),
            checks: crate::checks::Checks::default(),
            settings: RolloutSettings::default(),
        }
    }

    /// The transitions made and the notices, for a Rollout that would rest at transition `rests_at`.
    fn follow_until(rests_at: usize) -> (usize, Vec<Notice>) {
        let world = world();
        let mut cx = Reconcile::new(&world, Timestamp::UNIX_EPOCH);
        let mut made = 0;
        follow(&mut cx, |_| {
            made += 1;
            if made == rests_at { Flow::Rest } else { Flow::Again }
        });
        (made, cx.notices)
    }

    #[test]
    fn resting_within_the_limit_gives_no_warning() {
        assert_eq!(follow_until(1), (1, Vec::new()));
        assert_eq!(follow_until(LIMIT), (LIMIT, Vec::new()));
    }

    #[test]
    fn a_cycle_stops_at_the_limit_with_a_warning() {
        let (made, notices) = follow_until(usize::MAX);
        assert_eq!(made, LIMIT);
        let notices: Vec<_> = notices.iter().map(|it| (it.reason.as_str(), it.warning)).collect();
        assert_eq!(notices, [("TooManyTransitions", true)]);
    }
}
