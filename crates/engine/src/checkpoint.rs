//! The part of a status that safety rests on. A restore from a backup drops statuses, so it is also kept in an
//! annotation, and read from there by a rollout that has no status.

use crate::checks::{CheckStatus, CheckedStep, Past};
use crate::history::ReleaseHistory;

/// What a rollout needs to go on after it has lost its status.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Checkpoint {
    /// The revisions that finished.
    pub history: ReleaseHistory,
    /// A Rollout's unfinished release.
    pub release: Option<UnfinishedRelease>,
    /// The step that is being checked.
    pub check: Option<CheckedStep>,
    /// The last release that was checked, which may still go on.
    pub last_checked: Option<Past>,
    /// Whether the release before `release` was rolled back or superseded.
    pub follows_rejection: bool,
}

/// Where a Rollout's release stands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnfinishedRelease {
    /// The revision that is released.
    pub revision: String,
    /// The revision to go back to.
    pub stable: String,
    /// The last step that was allowed, from 1.
    pub step: u32,
    /// The size of the workload when the release began.
    pub initial_replicas: u32,
}

impl Checkpoint {
    /// That of a status. The last checked release stays as it is `stored` while the status has no checks.
    pub(crate) fn of(
        history: &ReleaseHistory,
        check: Option<&CheckStatus>,
        stored: Option<&Self>,
    ) -> Self {
        Self {
            history: history.clone(),
            check: check.and_then(CheckStatus::checkpoint),
            last_checked: check.map(CheckStatus::past).or_else(|| stored?.last_checked.clone()),
            ..Self::default()
        }
    }

    /// Whether it describes this workload. One from an old saved file knows neither the template nor the
    /// revision of any Pod, and would send Pods back to a version of long ago.
    pub(crate) fn fits(
        &self,
        is_template: impl Fn(&str) -> bool,
        has_pods: impl Fn(&str) -> bool,
    ) -> bool {
        let ReleaseHistory { finished, attempted } = &self.history;
        let mut known = finished.iter().chain([attempted]).filter(|it| !it.is_empty());
        known.any(|it| is_template(it)) || self.history.stable().is_some_and(has_pods)
    }

    /// Itself, if it has anything to say and is not the `stored` one.
    pub(crate) fn unless(self, stored: Option<&Self>) -> Option<Self> {
        (!self.history.is_empty() && stored != Some(&self)).then_some(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checkpoint_fits_by_the_template_or_by_pods_of_its_stable_revision() {
        let history =
            ReleaseHistory { finished: vec!["v2".into(), "v1".into()], attempted: "v3".into() };
        let checkpoint = Checkpoint { history, ..Checkpoint::default() };
        let fits = |template: &str, pods: &[&str]| {
            checkpoint.fits(|it| it == template, |it| pods.contains(&it))
        };
        assert!(fits("v3", &[]), "the release that it knows");
        assert!(fits("v1", &[]), "an undo");
        assert!(fits("v4", &["v2", "v4"]), "a change that came after the backup of the rollout");
        assert!(!fits("v9", &["v8", "v9"]), "an old file");
        assert!(!fits("v9", &["v1", "v9"]), "Pods of a revision that is stable no more");
    }
}
