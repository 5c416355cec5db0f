//! Promote, pause, resume, roll back, retry and cancel. The offers in a release's view are dry runs
//! of the same function.

mod change;
mod check;
mod result;

use super::advance::advance;
use super::{checks, clusters_of, earlier_version, foreign, freeze, overwrites, side_effects};
use crate::model::{ClusterResult, Moment, ReleaseEvent, ReleaseVerb, VerbRequest, passes};
use crate::record::{AcceptedRequest, ReleaseRecord, TargetRecord};
use crate::{Caller, ErrorCode, Refusal};

pub(super) use change::pause_where;
use change::{change, pause_followers};
use check::{check_request, objection, outdated, promotion, refusal, refusal_in_all};
use result::result;

/// What an accepted verb does.
pub struct VerbEffect {
    pub release: ReleaseRecord,
    pub results: Vec<ClusterResult>,
    /// Where a rollback goes.
    pub to_version: Option<String>,
    /// The fingerprint of what a retry or rollback overwrites.
    pub overwrites: Option<String>,
}

pub fn apply(
    before: &ReleaseRecord,
    verb: ReleaseVerb,
    request: &VerbRequest,
    caller: &Caller,
    now: Moment,
) -> Result<VerbEffect, Refusal> {
    super::version::check_cluster_count(&request.clusters)?;
    check_request(before, verb, request)?;
    let note = super::version::short_text("/note", request.note.as_deref())?;
    let selected =
        before.targets.iter().enumerate().filter(|(_, it)| passes(&request.clusters, &it.cluster));
    let verdicts: Vec<_> = selected
        .map(|(index, target)| (index, objection(before, target, verb, request, now)))
        .collect();
    let accepted = || verdicts.iter().filter(|(_, code)| code.is_none()).map(|(index, _)| *index);
    if accepted().next().is_none() {
        let codes: Vec<_> = verdicts.iter().filter_map(|(_, code)| *code).collect();
        return Err(refusal_in_all(before, &codes, now));
    }
    let (mut phase, mut to_version) = (before.phase(), None);
    let (event, mut message) = match verb {
        ReleaseVerb::Promote => {
            phase = promotion(before, request, note.is_some())?;
            (ReleaseEvent::PROMOTED, format!("promoted {}% → {phase}%", before.phase()))
        }
        ReleaseVerb::Rollback => {
            let to = earlier_version(accepted().map(|index| &before.targets[index]))
                .ok_or_else(|| refusal(before, ErrorCode::NoEarlierVersion))?;
            if let Some(expected) = request.to_version.as_ref().filter(|expected| *expected != to) {
                return Err(outdated(
                    before,
                    ErrorCode::VersionChanged,
                    &format!("A rollback would go to {to}, not {expected}."),
                ));
            }
            to_version = Some(to.to_owned());
            (ReleaseEvent::ROLLING_BACK, format!("asked to roll back to {to}"))
        }
        ReleaseVerb::Pause => ("release.paused", format!("paused at {phase}%")),
        ReleaseVerb::Resume => ("release.resumed", format!("resumed at {phase}%")),
        ReleaseVerb::Retry => ("release.retried", format!("retried {phase}%")),
        ReleaseVerb::Cancel => ("release.cancelled", format!("cancelled at {phase}%")),
    };
    if !request.clusters.is_empty() {
        message += &format!(" in {}", clusters_of(accepted().map(|index| &before.targets[index])));
    }

    let ask = AcceptedRequest {
        verb: Some(verb),
        by: caller.name.clone(),
        through: caller.through,
        at: now,
        phase,
        note,
    };
    let mut release = before.clone();
    let is_accepted = |index| accepted().any(|it| it == index);
    if matches!(verb, ReleaseVerb::Rollback | ReleaseVerb::Cancel) {
        let is_withdrawn = |name: &str| accepted().any(|it| before.targets[it].cluster == name);
        pause_followers(before, &mut release, is_withdrawn, &ask);
    }
    if request.skip_checks {
        checks::waive(&mut release, &ask);
    }
    release.asked.push(ask.clone());
    // Skipping the checks of the last phase promotes nothing.
    if verb != ReleaseVerb::Promote || phase > before.phase() {
        release.emit_ask(event, &ask, message);
    }
    for index in accepted() {
        change(&before.id, &mut release.targets[index], verb, &ask);
        if verb == ReleaseVerb::Pause {
            freeze::pause_inherited(&mut release.targets[index]);
        }
        if verb == ReleaseVerb::Retry {
            let doubts = foreign::doubts(before, &release.targets[index]);
            let names: Vec<_> = doubts.flat_map(|(_, found)| found.names()).cloned().collect();
            release.targets[index].setup.accepted_doubts.extend(names);
        }
    }
    if verb.goes_on() {
        let is_selected = |it: &TargetRecord| passes(&request.clusters, &it.cluster);
        freeze::go_on(&mut release, is_selected, request.pass_freeze, now);
    }
    if request.pass_freeze {
        freeze::emit_pass(&mut release, &ask);
    }
    let overwrites = may_overwrite(verb)
        .then(|| overwrites::check(before, &release, request.overwrites.as_deref()))
        .transpose()?;
    advance(before, &mut release, now);
    let results = before.targets.iter().zip(&release.targets).enumerate();
    let results = results.filter_map(|(index, targets)| {
        let verdict = verdicts.iter().find(|(it, _)| *it == index).map(|(_, code)| *code);
        let side_effects = side_effects::of((before, &release), verb, targets, is_accepted(index));
        (verdict.is_some() || !side_effects.is_empty()).then(|| ClusterResult {
            side_effects,
            ..result(&release, targets, verb, verdict.flatten())
        })
    });
    let results = results.collect();
    Ok(VerbEffect { release, results, to_version, overwrites })
}

fn may_overwrite(verb: ReleaseVerb) -> bool {
    matches!(verb, ReleaseVerb::Retry | ReleaseVerb::Rollback)
}
