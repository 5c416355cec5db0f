//! What a verb does in a cluster besides moving its Pods.

use super::advance::destination;
use super::foreign::doubts;
use super::{checks, freeze};
use crate::figure::grouped;
use crate::live::ObjectKind;
use crate::model::{ReleaseState, ReleaseVerb, SideEffect, SideEffectKind};
use crate::record::{ReleaseRecord, TargetRecord};

/// Whether the next write starts a workload from nothing, so that there are no phases.
pub(super) fn recreates(before: &TargetRecord, after: &TargetRecord) -> bool {
    let was_deleted =
        before.observed.foreign.as_ref().is_some_and(|it| it.found.template.is_none());
    (before.observed.lacks_workload || was_deleted) && writes_spec(before, after)
}

/// Whether the verb has started an attempt that replaces the objects' specs.
fn writes_spec(before: &TargetRecord, after: &TargetRecord) -> bool {
    let [old, new] = [before, after].map(|it| it.attempt().map(|attempt| &attempt.identity));
    old != new && after.observed.foreign.is_none()
}

/// Compares a target before and after a verb. `is_addressed` says that the verb applied to it.
pub(super) fn of(
    (earlier, release): (&ReleaseRecord, &ReleaseRecord),
    verb: ReleaseVerb,
    (before, after): (&TargetRecord, &TargetRecord),
    is_addressed: bool,
) -> Vec<SideEffect> {
    use SideEffectKind::{Creates, Overwrites, Pauses, Scales, Starts, Supersedes};
    let (name, cluster) = (release.workload(), &after.cluster);
    let (version, pods) = (destination(&release.version, after), after.observed.replicas);
    let mut effects = Vec::new();
    let mut add = |kind, message| effects.push(SideEffect { kind, message });

    if !is_addressed {
        let frees = matches!(verb, ReleaseVerb::Retry | ReleaseVerb::Resume);
        let was_doubted = doubts(earlier, before).next().is_some();
        let is_trusted = was_doubted && doubts(release, after).next().is_none();
        let has_write = after.outcome.is_none() && !after.paused && after.needs_write();
        if after.paused && !before.paused {
            add(
                Pauses,
                format!("{cluster} is paused, or it would go on with {version} by itself."),
            );
        } else if after.attempts.len() > before.attempts.len()
            || ((is_trusted || before.paused) && has_write)
        {
            add(Starts, format!("{cluster} starts moving to {version}, to {}%.", after.percent()));
        } else if frees && after.known_state() == ReleaseState::Held && !freeze::is_held(after) {
            add(Starts, format!("{cluster} moves to {version} as soon as nothing holds it."));
        }
    }
    if verb == ReleaseVerb::Promote
        && checks::is_waivable(before)
        && before.setup.checks.answer != after.setup.checks.answer
        && let Some(check) = &before.observed.check
    {
        let message = match &check.run {
            Some(run) => format!(
                "{} is {} in {cluster}. The other checks still run.",
                run.name,
                run.waived()
            ),
            None => format!("The checks in {cluster} are skipped. They say {}.", check.verdict),
        };
        add(SideEffectKind::SkipsChecks, message);
    }
    if let Some(held) = before.held_successor.as_ref().filter(|_| after.latest) {
        let message =
            format!("{held} has not started in {cluster}. This rollback takes its place.");
        add(Supersedes, message);
    }
    if recreates(before, after) {
        let kind = ObjectKind::workload(release.details.kind);
        let back = after.from_version.as_ref().filter(|_| !after.rolling_back);
        let back = back.map(|it| format!(" A rollback brings {it}.")).unwrap_or_default();
        let message = format!(
            "{kind} {name} is missing in {cluster}. It is created again, and every Pod starts on \
             {version}, without phases.{back}"
        );
        add(Creates, message);
    } else if let Some(foreign) = &before.observed.foreign
        && writes_spec(before, after)
    {
        let runs = &foreign.found.runs;
        add(Overwrites, format!("{name} runs {runs} in {cluster}. {version} replaces that."));
    }

    let goes_on = after.outcome.is_none() && !after.paused && after.observed.foreign.is_none();
    let writes = goes_on && (after.wanted > before.wanted || after.percent() < release.phase());
    if writes && (is_addressed || after.wanted > before.wanted) {
        if after.observed.lacks_budget {
            let kind = ObjectKind::PodDisruptionBudget;
            add(Creates, format!("{kind} {name} is missing in {cluster}. It is created again."));
        }
        let setup = &after.setup;
        let scaling = match after.rolling_back {
            true => setup.replicas.zip(setup.earlier_replicas).filter(|_| setup.scales_back),
            false => Some(pods).zip(setup.replicas).filter(|_| after.observed.receipt.is_none()),
        };
        if let Some((from, to)) = scaling.filter(|(from, to)| from != to) {
            add(
                Scales,
                format!("{name} in {cluster} is scaled: {} → {} Pods.", grouped(from), grouped(to)),
            );
        }
    }
    effects
}
