//! What counts as a pass where no person looks: for a promotion, and for following a first cluster.

use engine::analysis::Reason;

use crate::decide::clusters_of;
use crate::model::{
    CheckRow, CheckVerdict, CheckView, Moment, ReasonCode, ReleaseVerb, StateReason, Through,
};
use crate::record::{AcceptedRequest, ReleaseRecord, TargetRecord};

/// Says which of these clusters have reached the release's phase without a pass, and why.
pub(super) fn missing<'a>(
    release: &ReleaseRecord,
    targets: impl Iterator<Item = &'a TargetRecord>,
) -> Option<String> {
    let unproven = Vec::from_iter(targets.filter_map(|it| Some((it, doubt(release, it)?))));
    let (_, why) = unproven.first()?;
    let (phase, clusters) = (release.phase(), clusters_of(unproven.iter().map(|(it, _)| *it)));
    Some(format!("{phase}% was reached without a pass in {clusters}: {why}."))
}

/// Keeps a cluster of an automatic release from following a first cluster that has no pass.
pub(in crate::decide) fn hold_follower(
    release: &ReleaseRecord,
    target: &TargetRecord,
    phase: u8,
    now: Moment,
) -> Option<StateReason> {
    let is_decided = phase < release.phase()
        || target.setup.checks.follows_to >= Some(phase)
        // The last phase has no stable Pods, and rests on the passes before it.
        || promotion(release).is_some_and(|it| it.through != Through::System || phase == 100);
    if !release.promotes_itself() || target.setup.goes_first || is_decided {
        return None;
    }
    let is_waived = |it: &TargetRecord| {
        let check = of_phase(release, it);
        check.is_some_and(|it| it.checks.iter().any(|row| row.has_reason(Reason::Overridden)))
    };
    let first = release.targets.iter().filter(|it| {
        it.setup.goes_first && it.reached(phase).is_some() && !it.has_no_phases() && !is_waived(it)
    });
    let message = missing(release, first)?;
    let reason = StateReason::new(ReasonCode::NotPassed, "no pass to follow", now, message);
    Some(reason.with_remedy("Resume to go on without one, or roll back.".to_owned()))
}

/// Why the target has not passed the release's phase. The step's verdict is not enough: before 0.9.0,
/// one passing limit made it `Passed` whatever was skipped.
fn doubt<'a>(release: &ReleaseRecord, target: &'a TargetRecord) -> Option<&'a str> {
    const UNCHECKED: &str = "no check ran";
    let Some(check) = of_phase(release, target) else { return Some(UNCHECKED) };
    let was_compared = promotion(release).is_some_and(|it| it.through == Through::System);
    let is_missing_comparison = |row: &&CheckRow| {
        // A fixed limit is known without any sample.
        row.verdict == CheckVerdict::Skipped
            && row.limit.is_none()
            && !row.has_reason(Reason::OtherStep)
            && !(was_compared && row.has_reason(Reason::NoStablePods))
    };
    let words = |row: &'a CheckRow| row.message.trim_end_matches('.');
    match check.checks.iter().find(is_missing_comparison) {
        None if check.verdict == CheckVerdict::Passed => None,
        row => Some(row.or(check.worst()).map_or(UNCHECKED, words)),
    }
}

fn of_phase<'a>(release: &ReleaseRecord, target: &'a TargetRecord) -> Option<&'a CheckView> {
    target.observed.check.as_ref().filter(|it| it.phase >= Some(release.phase()))
}

/// The request that led to the release's phase, unless that was the launch.
fn promotion(release: &ReleaseRecord) -> Option<&AcceptedRequest> {
    let ask = release.asked.iter().find(|it| it.phase == release.phase());
    ask.filter(|it| it.verb == Some(ReleaseVerb::Promote))
}
