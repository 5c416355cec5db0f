//! A release as a caller sees it.

use super::advance::{destination, runs_on};
use super::ownership::Ownership;
use super::reasons::silence;
use super::{
    checks, clusters_of, earlier_version, estimate, freeze, narrow, pods_at, progress, total, verb,
};
use crate::links::LinkSubject;
use crate::live::{FleetCache, ObjectKind};
use crate::model::{
    AccessRole, GitLinks, LastRequest, LaunchInfo, Moment, PhaseView, ReasonCode, ReleaseState,
    ReleaseVerb, ReleaseView, SlackLink, StateReason, TakesEffect, TargetView, VerbOffer,
    VerbOffers, VerbRequest,
};
use crate::record::{ForeignChange, ReleaseRecord, TargetRecord};
use crate::{Caller, Claim, ErrorCode, Refusal, ReleaseSettings};

/// Who is looking, and when.
#[derive(Clone, Copy)]
pub struct Viewer<'a> {
    pub caller: &'a Caller,
    pub settings: &'a ReleaseSettings,
    pub now: Moment,
}

impl Viewer<'_> {
    pub fn may_view(self, service: &str, stage: &str) -> bool {
        self.caller.permissions.may_view(service, Some(stage))
    }

    pub fn summary(self, release: &ReleaseRecord) -> ReleaseView {
        let (reason, details) = (release_reason(release), &release.details);
        let (launch, ask) = (release.launch(), release.last_ask());
        let also = release.targets.iter().filter(|target| {
            target.state() != release.state()
                && (target.state() <= ReleaseState::Silent
                    || has_pod_trouble(target)
                    || freeze::is_held(target))
        });
        let alike = release.unfinished().filter(|it| {
            reason.cluster().is_some_and(|cluster| cluster != it.cluster)
                && it.known_reason().is_some_and(|it| it.code == reason.code)
        });
        ReleaseView {
            alike: Some(narrow(alike.count())).filter(|it| *it > 0),
            present: None,
            images: Vec::new(),
            id: release.id.clone(),
            url: self.settings.release_url(&release.id),
            service: release.service.clone(),
            stage: release.stage.clone(),
            production: self.settings.is_production(&release.stage),
            from: earlier_version(&release.targets).map(str::to_owned),
            version: release.version.clone(),
            title: details.title.clone(),
            state: release.state(),
            outcome: release.shown_outcome(),
            since: reason.since,
            phase: release.phase(),
            rolling_back: release.is_rolling_back(),
            needs_you: needs_person(release, self.settings, self.now),
            reason,
            also: also
                .min_by_key(|target| target.state())
                .map(|target| target_reason(release, target)),
            asked: LastRequest {
                verb: ask.verb_name().to_owned(),
                by: ask.by.clone(),
                at: ask.at,
                seen_by: narrow(release.targets.iter().filter(|it| has_seen(it)).count()),
                of: narrow(release.targets.len()),
            },
            policy: None,
            why_manual: checks::why_manual(release, self.now),
            rolled_back_for: checks::rolled_back_for(release),
            phases: Vec::new(),
            targets: Vec::new(),
            verbs: None,
            launched: LaunchInfo {
                by: launch.by.clone(),
                at: launch.at,
                through: launch.through,
                run: details.run.clone(),
            },
            note: launch.note.clone(),
            slack: details.channel.clone().map(|channel| SlackLink {
                channel,
                url: release.targets.iter().find_map(|it| it.observed.slack_url.clone()),
            }),
            git: Some(details.git.clone()).filter(|git| *git != GitLinks::default()),
            event_count: release.event_count,
            repeat: None,
        }
    }

    /// `claims` are those on the release's workload.
    pub fn release(
        self,
        release: &ReleaseRecord,
        claims: &[Claim],
        fleet: &FleetCache,
    ) -> ReleaseView {
        let ownership = Ownership::of(release, claims, fleet, self, AccessRole::Release);
        let offer = |verb| self.offer(release, ownership, verb);
        let skip_checks_to = self.after_skip(release, ownership);
        let view = ReleaseView {
            images: release.details.images.clone(),
            policy: release.details.policy.clone(),
            phases: release.phases.iter().map(|percent| phase(release, *percent)).collect(),
            targets: release.targets.iter().map(|it| target(release, it, self.settings)).collect(),
            verbs: Some(VerbOffers {
                promote: VerbOffer { skip_checks_to, ..offer(ReleaseVerb::Promote) },
                pause: offer(ReleaseVerb::Pause),
                resume: offer(ReleaseVerb::Resume),
                rollback: offer(ReleaseVerb::Rollback),
                retry: offer(ReleaseVerb::Retry),
                cancel: offer(ReleaseVerb::Cancel),
            }),
            ..self.summary(release)
        };
        self.with_present(view, release, claims, fleet)
    }

    /// The phase after a promotion that skips checks, if there are any that the caller may skip.
    fn after_skip(self, release: &ReleaseRecord, ownership: Ownership<'_>) -> Option<u8> {
        release.targets.iter().find(|it| checks::is_waivable(it))?;
        self.caller.permissions.may_release(&release.service, Some(&release.stage)).ok()?;
        let (verb, from_phase) = (ReleaseVerb::Promote, Some(release.phase()));
        let note = Some("trial".to_owned());
        let request = VerbRequest { from_phase, skip_checks: true, note, ..VerbRequest::default() };
        let effect = verb::apply(release, verb, &request, self.caller, self.now).ok()?;
        ownership.check_verb(verb, &effect.results).ok().map(|()| effect.release.phase())
    }

    fn offer(
        self,
        release: &ReleaseRecord,
        ownership: Ownership<'_>,
        verb: ReleaseVerb,
    ) -> VerbOffer {
        let request = VerbRequest { from_phase: Some(release.phase()), ..VerbRequest::default() };
        let permitted = self.caller.permissions.may_release(&release.service, Some(&release.stage));
        let effect = match permitted
            .and_then(|()| verb::apply(release, verb, &request, self.caller, self.now))
            .and_then(|effect| ownership.check_verb(verb, &effect.results).map(|()| effect))
            .and_then(|effect| check_way_back(verb, &effect).map(|()| effect))
        {
            Ok(effect) => effect,
            Err(refusal) => {
                return VerbOffer {
                    code: Some(refusal.code),
                    message: Some(refusal.to_string()),
                    frozen: refusal.code == ErrorCode::Frozen,
                    ..VerbOffer::default()
                };
            }
        };
        let side_effects = effect.results.iter().flat_map(|it| it.side_effects.clone()).collect();
        let after = &effect.release;
        let held_by = after.unfinished().find_map(|it| freeze::in_force(after, it, self.now));
        let message = held_by.filter(|_| verb == ReleaseVerb::Promote).map(freeze::sentence);
        let allowed = VerbOffer {
            allowed: true,
            frozen: message.is_some(),
            message,
            side_effects,
            ..VerbOffer::default()
        };
        if !matches!(verb, ReleaseVerb::Promote | ReleaseVerb::Rollback | ReleaseVerb::Retry) {
            return allowed;
        }
        let results = &effect.results;
        let clusters = |when| {
            Some(results.iter().filter(|it| it.when == when).map(|it| it.cluster.clone()).collect())
        };
        let moving = results.iter().zip(&release.targets).filter(|(it, target)| {
            (verb == ReleaseVerb::Rollback && !target.is_ahead()) || it.when == TakesEffect::Now
        });
        VerbOffer {
            to_phase: (verb == ReleaseVerb::Promote).then(|| effect.release.phase()),
            to_version: effect.to_version,
            overwrites: effect.overwrites,
            now: clusters(TakesEffect::Now),
            later: clusters(TakesEffect::Later),
            pods: Some(total(moving.clone().map(|(it, _)| it.pods))),
            seconds: moving.map(|(it, target)| estimate(target, it.pods)).max(),
            ..allowed
        }
    }
}

/// A rollback that would move no cluster is not offered. The verb still takes it, because a retry
/// after it is the way back that never resumes the newer version.
fn check_way_back(verb: ReleaseVerb, effect: &verb::VerbEffect) -> Result<(), Refusal> {
    let accepted = effect.results.iter().filter(|it| it.when != TakesEffect::Never);
    let targets = accepted.filter_map(|it| effect.release.target(&it.cluster));
    if verb != ReleaseVerb::Rollback || !targets.clone().all(TargetRecord::is_ahead) {
        return Ok(());
    }
    let detail = format!(
        "A rollback never overwrites what the database lacks, as in {}.",
        clusters_of(targets)
    );
    Err(Refusal::new(ErrorCode::WorkloadChanged, detail)
        .with_remedy("Launch the version that you want, or cancel to keep what runs."))
}

pub fn needs_person(release: &ReleaseRecord, settings: &ReleaseSettings, now: Moment) -> bool {
    let troubled = release
        .unfinished()
        .filter(|it| it.state() == ReleaseState::Blocked || has_pod_trouble(it));
    matches!(release.state(), ReleaseState::Failed | ReleaseState::Waiting | ReleaseState::Paused)
        || release
            .unfinished()
            .filter_map(TargetRecord::known_reason)
            .any(|it| it.code == ReasonCode::FreezeEnded)
        || troubled
            .filter_map(TargetRecord::known_reason)
            // Only an approval blocks with this code, and it never passes by itself.
            .any(|it| {
                it.code == ReasonCode::Checking
                    || now.since(it.since) >= settings.timings.needs_you_after
            })
}

pub(super) fn has_pod_trouble(target: &TargetRecord) -> bool {
    target.known_reason().is_some_and(|reason| reason.code.is_pod_trouble())
}

/// True also where there was nothing to write, or nothing more to watch.
fn has_seen(target: &TargetRecord) -> bool {
    target.observed.seen
        || (!target.needs_write() && (target.outcome.is_some() || target.attempts.is_empty()))
}

pub(super) fn target_reason(release: &ReleaseRecord, target: &TargetRecord) -> StateReason {
    if let Some(ForeignChange { found, reason }) = target.replacement() {
        let label = format!("replaced by {}", found.runs);
        return StateReason { code: ReasonCode::Superseded, label, remedy: None, ..reason.clone() };
    }
    match target.observed.silent_since.filter(|_| target.state() == ReleaseState::Silent) {
        Some(since) => silence(release, target, since),
        None => target.known_reason().expect("the launch gives every target a state").clone(),
    }
}

/// The reason of the target that best explains the release's state, extended to the others.
pub(super) fn release_reason(release: &ReleaseRecord) -> StateReason {
    let (state, outcome) = (release.state(), release.shown_outcome());
    let (alike, others): (Vec<_>, Vec<_>) =
        release.targets.iter().partition(|it| it.state() == state && it.shown_outcome() == outcome);
    let alike = alike.iter().copied();
    let telling = alike.clone().min_by_key(|it| {
        (!has_pod_trouble(it), !it.observed.seen, std::cmp::Reverse(it.percent()))
    });
    let telling = telling.expect("a release has the state of one of its targets");
    let mut reason = target_reason(release, telling);
    let version = destination(&release.version, telling);
    if matches!(state, ReleaseState::Waiting | ReleaseState::Done) {
        reason.since = alike
            .clone()
            .filter_map(|it| Some(it.known_reason()?.since))
            .fold(reason.since, Moment::max);
    }
    match reason.code {
        ReasonCode::PhaseReached => {
            reason.message = format!("{}% reached in {}", release.phase(), clusters_of(alike));
            for state in ReleaseState::ALL {
                let clusters =
                    clusters_of(others.iter().copied().filter(|it| it.state() == *state));
                if !clusters.is_empty() {
                    reason.message += &format!("; {state} in {clusters}");
                }
            }
            reason.message.push('.');
        }
        ReasonCode::Moving => {
            let moving =
                release.targets.iter().filter(|it| it.rolling_back == telling.rolling_back);
            reason.message =
                progress(&Vec::from_iter(moving), |it| it.percent().max(release.phase()));
        }
        ReasonCode::Succeeded | ReasonCode::RolledBack if telling.is_touched() => {
            let same = alike.filter(|it| {
                reason.code == ReasonCode::Succeeded || it.from_version == telling.from_version
            });
            reason.message = runs_on(version, total(same.map(|it| it.observed.replicas)));
        }
        _ => {}
    }
    reason
}

fn phase(release: &ReleaseRecord, percent: u8) -> PhaseView {
    let Some(ask) = release.asked.iter().find(|ask| ask.phase == percent) else {
        return PhaseView { percent, ..PhaseView::default() };
    };
    let targets = release.targets.iter();
    let reached = targets.clone().filter_map(|target| target.reached(percent));
    let complete = release.unfinished().all(|target| target.reached(percent).is_some());
    let goal = |target: &TargetRecord| pods_at(percent, target.observed.replicas);
    let updated = |target: &TargetRecord| match target.reached(percent) {
        Some(_) => goal(target),
        None if target.rolling_back => 0,
        None => target.observed.updated.min(goal(target)),
    };
    PhaseView {
        percent,
        asked_by: Some(ask.by.clone()),
        asked_at: Some(ask.at),
        reached_at: reached.clone().max().filter(|_| complete),
        reached_by: Some(narrow(reached.count())),
        target_replicas: Some(total(targets.clone().map(goal))),
        updated_replicas: Some(total(targets.map(updated))),
    }
}

fn target(
    release: &ReleaseRecord,
    target: &TargetRecord,
    settings: &ReleaseSettings,
) -> TargetView {
    let (reason, observed) = (target_reason(release, target), &target.observed);
    let missing = [
        observed.lacks_workload.then_some(ObjectKind::workload(release.details.kind)),
        observed.lacks_budget.then_some(ObjectKind::PodDisruptionBudget),
    ];
    TargetView {
        present: None,
        outdated: !target.is_current(),
        links: settings.links_for(LinkSubject {
            cluster: &target.cluster,
            namespace: &target.setup.namespace,
            workload: &release.workload(),
            pod: None,
            service: Some(&release.service),
            stage: Some(&release.stage),
            version: Some(&release.version),
        }),
        cluster: target.cluster.clone(),
        namespace: target.setup.namespace.clone(),
        name: release.workload(),
        state: target.state(),
        outcome: target.shown_outcome(),
        since: reason.since,
        phase: target.percent(),
        rolling_back: target.rolling_back,
        seen: has_seen(target),
        from: target.from_version.clone(),
        reason,
        last_seen: observed.silent_since.filter(|_| target.outcome.is_none()),
        replicas: observed.replicas,
        target_replicas: pods_at(target.percent(), observed.replicas),
        updated_replicas: observed.updated,
        ready_replicas: observed.ready,
        leaked_replicas: observed.leaked,
        restarts: observed.restarts,
        notes: if target.outcome.is_none() { observed.notes.clone() } else { Vec::new() },
        domain: observed.domain.clone().filter(|_| target.outcome.is_none()),
        check: observed.check.clone(),
        missing: missing
            .iter()
            .flatten()
            .filter(|_| target.latest)
            .map(ToString::to_string)
            .collect(),
    }
}
