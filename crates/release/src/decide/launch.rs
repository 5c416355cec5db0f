//! Starts a planned release, and ends those that it replaces.

use super::advance::{advance, finish};
use super::verb::pause_where;
use super::{freeze, listed};
use crate::model::{GitSource, ReasonCode, ReleaseOutcome, ReleaseState, StateReason};
use crate::record::{AcceptedRequest, ReleaseRecord, TargetProgress};
use crate::{Refusal, ReleaseSettings};

/// Starts the release of a draft. `earlier` is the commit of the version that it replaces.
pub fn start(
    draft: &ReleaseRecord,
    id: String,
    git: &GitSource,
    earlier: Option<&GitSource>,
) -> ReleaseRecord {
    let mut release = ReleaseRecord { id, ..draft.clone() };
    release.details.git = super::git::links(git, earlier);
    release.emit_ask("release.launched", draft.launch(), format!("launched {}", draft.version));
    if draft.targets.iter().any(|it| !it.setup.freeze.cleared.is_empty()) {
        freeze::emit_pass(&mut release, draft.launch());
    }
    advance(draft, &mut release, draft.launch().at);
    release
}

/// Takes the clusters of a new release away from an older one.
pub fn supersede(old: &ReleaseRecord, new: &ReleaseRecord) -> ReleaseRecord {
    let (mut release, ask) = (old.clone(), new.launch());
    if is_in_the_way(old, new) {
        release.emit_ask("release.superseded", ask, format!("replaced it with {}", new.version));
    }
    for target in release.targets.iter_mut().filter(|it| new.target(&it.cluster).is_some()) {
        target.latest = false;
        if target.outcome.is_none() {
            let message = format!("{} launched {} in its place.", ask.by, new.version);
            finish(
                target,
                ReleaseOutcome::Superseded,
                StateReason::new(
                    ReasonCode::Superseded,
                    format!("replaced by {}", new.version),
                    ask.at,
                    message,
                ),
            );
        }
    }
    // Where the superseded clusters went first or had failed, nothing has vouched for the old
    // version, so the clusters that waited for them must not start by themselves. And where they
    // showed lost requests, the launch overwrites the only sign that it may have been withdrawn.
    let was_in_the_way = is_in_the_way(old, new);
    let was_ahead = old
        .targets
        .iter()
        .any(|it| it.latest && it.is_ahead() && new.target(&it.cluster).is_some());
    let note = Some(format!("{} replaced it in other clusters", new.version));
    pause_where(&mut release, &AcceptedRequest { phase: old.phase(), note, ..ask.clone() }, |it| {
        (was_in_the_way && (it.known_state() == ReleaseState::Held || freeze::is_held(it)))
            || (was_ahead && !it.rolling_back)
    });
    advance(old, &mut release, ask.at);
    release
}

/// Whether a plan that was made on the releases `planned_on` holds for `latest`. Progress does not
/// count: the caches are ahead of it anyway, and it never stops in a large fleet.
pub fn same_course(planned_on: &[ReleaseRecord], latest: &[ReleaseRecord]) -> bool {
    let course = |release: &ReleaseRecord| {
        let mut release = ReleaseRecord { event_count: 0, ..release.clone() };
        for target in &mut release.targets {
            target.observed = TargetProgress::default();
            for it in &mut target.attempts {
                (it.seen, it.ended, it.result, it.callback) = (None, None, None, None);
            }
        }
        release
    };
    planned_on.iter().map(course).eq(latest.iter().map(course))
}

pub(super) fn is_in_the_way(old: &ReleaseRecord, new: &ReleaseRecord) -> bool {
    old.unfinished().any(|target| new.target(&target.cluster).is_some())
}

/// Refuses a cluster that is closed to the release's stage. The caller writes `bedrock.yaml`, so
/// without this a role for one stage would reach every cluster.
pub(super) fn check_cluster(
    settings: &ReleaseSettings,
    service: &str,
    stage: &str,
    cluster: &str,
) -> Result<(), Refusal> {
    let owners = settings.stages_of(cluster);
    let reason = match settings.clusters_of(stage) {
        _ if owners.iter().any(|it| *it == stage) => return Ok(()),
        None if owners.is_empty() => return Ok(()),
        None => format!("reserves it for {}", listed(owners)),
        Some([]) => format!("gives {stage} no clusters"),
        Some(allowed) => format!("limits {stage} to {}", listed(allowed)),
    };
    let detail =
        format!("{service} in {stage} may not use the cluster {cluster}: the server {reason}.");
    Err(Refusal::invalid("/clusters", detail).with_remedy(format!(
        "Launch without it, or have it added to the clusters of {stage} in the server's settings."
    )))
}
