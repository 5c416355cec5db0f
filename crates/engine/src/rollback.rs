//! `spec.onFailure`: when a rollout that missed its deadline goes back by itself.

use crate::history::ReleaseHistory;
use crate::world::Pod;

/// What happens when a rollout misses its progress deadline.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OnFailure {
    /// Leave the Pods as they are.
    #[default]
    Hold,
    /// Go back to the stable revision.
    RollBack,
}

impl OnFailure {
    /// The revision to restore, if any. `is_current` recognises the revision of the template.
    pub(crate) fn target(
        self,
        history: &ReleaseHistory,
        is_current: impl Fn(&str) -> bool,
        old_pods_down: bool,
    ) -> Option<&str> {
        // Reversing a rollback would bring the rejected version back.
        let is_rollback = history.finished.iter().any(|revision| is_current(revision));
        history.stable().filter(|_| self == Self::RollBack && !is_rollback && !old_pods_down)
    }
}

/// Whether most Pods that do not run `update` are down. The release is then probably their fix, and going
/// back would not help.
pub fn old_pods_down<'a>(pods: impl IntoIterator<Item = &'a Pod>, update: &str) -> bool {
    let old = pods.into_iter().filter(|pod| pod.revision != update && pod.deletion.is_none());
    let old = old.filter(|pod| !pod.node_state.is_down());
    let (down, ready): (Vec<_>, Vec<_>) = old.partition(|pod| pod.ready_since.is_none());
    down.len() > ready.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_version_goes_back_and_only_to_one_that_works() {
        let history =
            ReleaseHistory { finished: vec!["v2".into(), "v1".into()], attempted: "v3".into() };
        let target = |policy: OnFailure, current: &str, down| {
            policy.target(&history, |it| it == current, down)
        };
        assert_eq!(target(OnFailure::RollBack, "v3", false), Some("v2"));
        assert_eq!(target(OnFailure::Hold, "v3", false), None);
        assert_eq!(target(OnFailure::RollBack, "v3", true), None, "a fix");
        assert_eq!(target(OnFailure::RollBack, "v2", false), None, "an abort");
        assert_eq!(target(OnFailure::RollBack, "v1", false), None, "an undo");
    }
}
