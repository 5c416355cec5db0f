//! An entry of the index as a caller sees it: whether it needs somebody, and whose it is.

use release::decide::view::needs_person;
use release::model::{AccessRole, Moment, OwningRelease, RolloutKey, RolloutRow};
use release::{Caller, Claim};
use view::{Activity, kind};

use super::Rollouts;
use crate::fleet::{ClusterRollouts, Entry, EntryKey, RowSummary, ScopeRollouts};

/// An entry and what is around it.
#[derive(Clone, Copy)]
pub(super) struct LocatedEntry<'a> {
    /// The cluster's.
    pub name: &'a str,
    pub cluster: &'a ClusterRollouts,
    pub scope: &'a ScopeRollouts,
    pub key: &'a EntryKey,
    pub entry: &'a Entry,
}

impl LocatedEntry<'_> {
    /// Its activity, and since when.
    pub(super) fn activity(self) -> (Activity, Option<Moment>) {
        let summary = &self.entry.rollout.summary;
        match summary
            .activity
            .needs_operator()
            .then(|| self.cluster.unattended.get(&self.key.0))
            .flatten()
        {
            Some(since) => (Activity::Stuck, Some(*since)),
            None => (summary.activity, summary.since),
        }
    }
}

/// A Pod that restarts, or is added, makes a rollout unready for a moment.
pub(super) fn needs_somebody(
    activity: Activity,
    entry: &Entry,
    is_manual: impl FnOnce() -> bool,
) -> bool {
    match activity {
        Activity::Stuck => true,
        Activity::Approval | Activity::Paused => is_manual(),
        Activity::Unready => entry.grace.is_none() && entry.rollout.summary.activity == activity,
        Activity::Moving | Activity::Idle => false,
    }
}

/// The same rollout with this summary.
pub(super) fn with_summary(row: RolloutRow, summary: &RowSummary) -> RolloutRow {
    RolloutRow {
        activity: summary.activity,
        since: summary.since,
        version: summary.version.to_string(),
        progress: summary.progress.to_string(),
        replicas: summary.replicas,
        updated: summary.updated,
        ready: summary.ready,
        message: summary.message.to_string(),
        reason: summary.reason.as_deref().map(str::to_owned),
        ..row
    }
}

impl Rollouts {
    pub(super) fn needs_you(&self, at: LocatedEntry<'_>) -> bool {
        let shows_releases = self.server.as_ref().is_some_and(|it| it.shows_releases);
        let is_counted = shows_releases && self.claim(at).is_some_and(|it| !it.retired);
        !is_counted && needs_somebody(at.activity().0, at.entry, || self.is_manual(at))
    }

    /// A release's rollout also waits for other clusters, for a freeze's end, or to go on by itself.
    /// And a cancel leaves it paused.
    pub(super) fn is_manual(&self, at: LocatedEntry<'_>) -> bool {
        let claim = self.claim(at).filter(|it| !it.retired);
        let Some((claim, server)) = claim.zip(self.server.as_ref()) else { return true };
        server.catalog.active.values().any(|release| {
            (&release.service, &release.stage) == (&claim.service, &claim.stage)
                && release.unfinished().any(|it| it.cluster == at.name)
                && needs_person(release, &server.settings, self.now())
        })
    }

    pub(super) fn row(&self, caller: &Caller, at: LocatedEntry<'_>) -> RolloutRow {
        let ((namespace, name, kind), rollout) = (at.key.clone(), &at.entry.rollout);
        let word = rollout.kind.map_or("workload", kind::word);
        let row = RolloutRow {
            key: RolloutKey { cluster: at.name.to_owned(), namespace, kind, name },
            workload: format!("{word}/{}", rollout.workload),
            needs_you: self.needs_you(at),
            release: self.owner(caller, at),
            last_seen: at.scope.silent.then_some(at.scope.last_answer),
            activity: Activity::Idle,
            since: None,
            version: String::new(),
            progress: String::new(),
            replicas: 0,
            updated: 0,
            ready: 0,
            message: String::new(),
            reason: None,
        };
        let (row, (activity, since)) = (with_summary(row, &rollout.summary), at.activity());
        if activity == row.activity {
            return row;
        }
        let message = "the operator is silent, and no rollout advances until it is back".to_owned();
        RolloutRow { activity, since, message, ..row }
    }

    fn claim(&self, at: LocatedEntry<'_>) -> Option<&Claim> {
        let claim = self.server.as_ref()?.catalog.claim_at(&at.entry.rollout.workload, at.name)?;
        let namespace = claim.namespace.as_ref().or(at.cluster.own.as_ref())?;
        (*namespace == at.key.0).then_some(claim)
    }

    /// A claim decides. Without one, the marks of a launch mean another server's release, or one
    /// under another name of this cluster.
    fn owner(&self, caller: &Caller, at: LocatedEntry<'_>) -> Option<OwningRelease> {
        let launch = at.entry.rollout.launch.as_deref();
        let url = launch.map(|it| it.url.as_str());
        match (self.claim(at), &self.server) {
            (Some(claim), _) if claim.retired => None,
            (Some(claim), Some(server)) => {
                let is_id = |it: &&str| it.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
                let id = url.and_then(|it| it.rsplit('/').next()).filter(is_id);
                let id =
                    id.filter(|_| caller.permissions.may_view(&claim.service, Some(&claim.stage)));
                let url = id.map(|id| server.settings.release_url(id));
                Some(OwningRelease { id: id.map(str::to_owned), url })
            }
            _ => {
                let may_view = match &launch?.service {
                    Some((service, stage)) => caller.permissions.may_view(service, Some(stage)),
                    None => caller.permissions.require_unlimited(AccessRole::View).is_ok(),
                };
                let is_web = |it: &&str| it.starts_with("https://") || it.starts_with("http://");
                let url = url.filter(is_web).filter(|_| may_view).map(str::to_owned);
                Some(OwningRelease { id: None, url })
            }
        }
    }
}
