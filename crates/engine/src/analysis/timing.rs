//! The result of a check that collects no samples now: it runs once, or belongs to another place in the release.

use super::scope::Skip;
use super::{Check, CheckResult, Reason, Routing, Step, Verdict, When};

/// `None` if the check's samples decide.
pub(super) fn result(check: &Check, step: &Step) -> Option<CheckResult> {
    if step.number.is_some_and(|it| !check.applies_to(it)) {
        return None;
    }
    let run = step.runs.iter().find(|it| it.name == check.name).cloned();
    let Some(now) = step.when else {
        let not_run = || CheckResult::skipped(check, step, Skip::NotCalled);
        return check.runs_once().then(|| run.unwrap_or_else(not_run));
    };
    let says = |verdict, reason, what: &str| {
        CheckResult::of(check, verdict, reason, format!("{} {what}.", check.name))
    };
    let its_time = format!("runs {}", check.when.words());
    Some(match run {
        _ if check.watches(now) => return None,
        Some(run) if check.when.own_step() == now.own_step() => with_exposure(run, check, step),
        None if check.when.own_step() == now.own_step() => {
            says(Verdict::Watching, Reason::Pending, &format!("{its_time}, and has yet to begin"))
        }
        Some(run) if run.verdict == Verdict::Passed => {
            CheckResult { reason: Reason::PassedEarlier, ..run }
        }
        Some(run) if run.verdict == Verdict::Skipped => {
            CheckResult { reason: Reason::OtherStep, ..run }
        }
        _ if now == When::BeforeRelease && check.when != When::AfterRelease => {
            says(Verdict::Watching, Reason::Pending, "begins with the first Pod")
        }
        _ => says(Verdict::Skipped, Reason::OtherStep, &its_time),
    })
}

/// Says what the check could not hold back: Pods, if the change was missed or the check came late, and requests,
/// which a ready Pod gets at once without a route.
fn with_exposure(mut run: CheckResult, check: &Check, step: &Step) -> CheckResult {
    let early = step.pods.iter().filter(|pod| pod.updated).count();
    if check.when == When::BeforeRelease && early > 0 {
        let message = &run.message;
        run.message = format!("{message} It could not hold back {early} of the Pods.");
    }
    if check.when == When::BeforeTraffic && step.routing().is_none_or(|it| it == Routing::Even) {
        run.message +=
            " This step routes no traffic, so its Pods got requests when they were ready.";
    }
    run
}
