//! The release API's answers as text. Other people wrote much of it, so all of it is made printable.

use std::collections::BTreeSet;

use jiff::Timestamp;
use release::ErrorCode;
use release::model::{
    ClusterResult, LaunchPlan, Listing, PlannedChange, PlannedTarget, ReasonCode, ReleaseChanges,
    ReleaseEvent, ReleaseState, ReleaseVerb, ReleaseView, Retirement, TargetView, VersionView,
};
use serde_json::Value;
use server::http::{printable, summary};
use view::age::{age, span};

use super::paint::{Paint, Tone};
use super::table::{Cell, columns, toned};
use crate::release_server::ReleaseServer;

fn cell(text: impl std::fmt::Display) -> Cell {
    text.to_string().into()
}

/// Lines with an empty one after them, or nothing.
fn paragraph(lines: impl IntoIterator<Item = String>) -> String {
    let text = super::lines(lines);
    if text.is_empty() { text } else { text + "\n" }
}

pub(crate) fn list(paint: Paint, releases: &Listing<ReleaseView>, now: Timestamp) -> String {
    if releases.items.is_empty() {
        return "No releases found. `sluice launch` starts one.\n".to_owned();
    }
    let row = |release: &ReleaseView| {
        let present = release.present.as_ref();
        let end = release.outcome.map_or(release.reason.label.as_str(), |outcome| outcome.name());
        let tone = match present.filter(|it| it.needs_you).map_or(release.state, |it| it.state) {
            ReleaseState::Failed | ReleaseState::Blocked | ReleaseState::Silent => Tone::Bad,
            ReleaseState::Done => Tone::Plain,
            _ => Tone::Busy,
        };
        vec![
            cell(format!("{}/{}", release.service, release.stage)),
            cell(&release.version),
            toned(tone, release.state.name()),
            cell(present.map_or(end.to_owned(), |it| format!("{end}; now {}", it.reason.label))),
            cell(age(release.since.timestamp(), now)),
            cell(&release.launched.by),
            cell(&release.id),
        ]
    };
    let heading = ["SERVICE/STAGE", "VERSION", "STATE", "REASON", "FOR", "BY", "ID"];
    let more = releases.next_page_token.as_ref().map_or("", |_| "There are more; raise --limit.\n");
    columns(paint, &heading, &Vec::from_iter(releases.items.iter().map(row))) + more
}

/// The summary, and a command for each verb that the server allows this caller.
pub(crate) fn details(release: &ReleaseView, server: &ReleaseServer) -> String {
    let text = summary(release);
    let Some(offers) = &release.verbs else { return text };
    let mut commands = String::new();
    for &verb in ReleaseVerb::ALL {
        let offer = offers.get(verb);
        if let (Some(ErrorCode::RoleMissing), Some(why)) = (offer.code, &offer.message) {
            return format!("{text}\n{}\n", printable(why));
        }
        if offer.allowed || offer.frozen {
            let mut arguments = format!("{verb} {}", release.id);
            if matches!(verb, ReleaseVerb::Promote | ReleaseVerb::Retry) {
                arguments += &format!(" --from-phase {}", release.phase);
            }
            if let Some(fingerprint) = &offer.overwrites {
                arguments += &format!(" --overwrites {}", printable(fingerprint));
            }
            if !offer.allowed {
                arguments += " --pass-freeze --note REASON";
            }
            commands += &format!("  {}\n", server.command(&arguments));
            if let Some(freeze) = offer.message.as_ref().filter(|_| offer.allowed && offer.frozen) {
                commands += &format!("    ! It will be held. {}\n", printable(freeze));
            }
            for effect in &offer.side_effects {
                commands += &format!("    ! {}\n", printable(&effect.message));
            }
        }
    }
    if offers.promote.skip_checks_to.is_some() {
        let (id, phase) = (&release.id, release.phase);
        let arguments = format!("promote {id} --from-phase {phase} --skip-checks --note REASON");
        commands += &format!("  {}\n", server.command(&arguments));
    }
    if commands.is_empty() { text } else { format!("{text}\nYou can:\n{commands}") }
}

pub(crate) fn progress(release: &ReleaseView) -> String {
    printable(&format!("{}: {}", release.state, release.reason.message))
}

/// The first few of these clusters with their reasons, or `None` if there is none.
pub(crate) fn lagging(targets: &[&TargetView]) -> Option<String> {
    let named = targets.iter().take(3).map(|it| match it.reason.code {
        ReasonCode::Paused if !it.seen => {
            format!("{} (no operator has seen the pause)", it.cluster)
        }
        _ => format!("{} ({})", it.cluster, it.reason.label),
    });
    let more = (targets.len() > 3).then(|| format!("and {} more", targets.len() - 3));
    (!targets.is_empty()).then(|| printable(&Vec::from_iter(named.chain(more)).join(", ")))
}

pub(crate) fn registered(version: &VersionView) -> String {
    let VersionView { service, name, created, created_by, .. } = version;
    printable(&format!("{service} {name} is registered, by {created_by} at {created}.")) + "\n"
}

/// What a plan knows against its version.
pub(crate) fn warnings(plan: &LaunchPlan) -> impl Iterator<Item = String> {
    plan.warnings.iter().map(|warning| printable(&warning.message))
}

pub(crate) fn event(event: &ReleaseEvent) -> String {
    let place = [&event.service, &event.stage].into_iter().flatten().map(String::as_str);
    let place = Vec::from_iter(place).join("/");
    let cluster = event.cluster.as_ref().map(|cluster| format!("{cluster}: "));
    let who = cluster.or(event.by.as_ref().map(|by| format!("{by} ")));
    let note = event.note.as_ref().map(|note| format!(": \"{note}\""));
    let [who, note] = [who, note].map(Option::unwrap_or_default);
    printable(&format!("{}  {place}  {who}{}{note}", event.time, event.message))
}

pub(crate) fn results(paint: Paint, results: &[ClusterResult]) -> String {
    let row = |result: &ClusterResult| {
        let reason = result.reason.as_ref().map(|reason| reason.message.as_str());
        let why = reason.or(result.code.map(ErrorCode::title)).unwrap_or_default();
        vec![cell(&result.cluster), cell(result.pods), cell(result.when), cell(why)]
    };
    let rows = Vec::from_iter(results.iter().map(row));
    let side_effects = results.iter().flat_map(|result| &result.side_effects);
    format!(
        "{}\n{}",
        columns(paint, &["CLUSTER", "PODS", "WHEN", ""], &rows),
        paragraph(side_effects.map(|effect| format!("! {}", effect.message)))
    )
}

pub(crate) fn plan(paint: Paint, plan: &LaunchPlan) -> String {
    let warnings = warnings(plan).map(|line| format!("! {line}"));
    if let Some(repeat) = &plan.repeat {
        return paragraph(std::iter::once(printable(&repeat.message)).chain(warnings));
    }
    let about = |seconds: u32| format!("about {}", span(seconds.into()));
    let production = if plan.production { " (PRODUCTION)" } else { "" };
    let phases = Vec::from_iter(plan.phases.iter().map(|phase| format!("{phase}%"))).join(" → ");
    let rollback =
        plan.rollback.as_ref().map(|it| format!("to {}, {}", it.to_version, about(it.seconds)));
    let head = [
        Some(format!("Launch:    {} {} in {}{production}", plan.service, plan.version, plan.stage)),
        plan.namespace.as_ref().map(|it| format!("Namespace: {it}")),
        Some(format!("Phases:    {phases}, {}", about(plan.seconds))),
        plan.policy.as_ref().map(|it| format!("Checks:    {it}")),
        Some(format!("Rollback:  {}", rollback.as_deref().unwrap_or("no earlier version"))),
    ];
    let head = paragraph(head.into_iter().flatten());
    let rows = Vec::from_iter(plan.targets.iter().map(|target| {
        vec![
            cell(&target.cluster),
            cell(target.from.as_deref().unwrap_or("-")),
            cell(target.replicas),
            cell(target.at_once),
            cell(span(target.seconds.into())),
            cell(match target {
                PlannedTarget { already_runs: true, .. } => "runs it already",
                PlannedTarget { goes_first: true, .. } => "goes first",
                _ => "",
            }),
        ]
    }));
    let table = columns(paint, &["CLUSTER", "FROM", "PODS", "AT ONCE", "TIME", ""], &rows);
    let changes = paragraph(plan.changes.iter().flat_map(|it| change(it, plan.targets.len())));
    let obstacles = plan.targets.iter().filter_map(|target| {
        let reason = target.reason.as_ref().filter(|it| !it.code.is_freeze())?;
        let remedy = reason.remedy.as_ref().map(|it| format!(" {it}")).unwrap_or_default();
        Some(format!("! {}: {}{remedy}", target.cluster, reason.message))
    });
    let others = plan.in_the_way.iter().map(|it| {
        format!(
            "! In the way: {} by {}, {} ({})",
            it.version, it.launched.by, it.reason.label, it.id
        )
    });
    let kept = plan.kept.iter().map(|it| format!("! {it}, and is no longer in the file."));
    format!(
        "{head}{table}\n{}{changes}{}",
        paragraph(plan.check_notes.iter().cloned()),
        paragraph(warnings.chain(obstacles).chain(others).chain(kept))
    )
}

pub(crate) fn retirement(retirement: &Retirement, dry_run: bool) -> String {
    let Retirement { service, stages, kept } = retirement;
    let verb = if dry_run { "Would retire" } else { "Retired" };
    let head = format!("{verb} {service} in {}.", stages.join(", "));
    let kept = kept.iter().map(|it| format!("{}: {it} until you delete it.", it.name));
    std::iter::once(head).chain(kept).map(|line| printable(&line) + "\n").collect()
}

pub(crate) fn kept_changes(kept: &ReleaseChanges) -> String {
    let Some(changes) = &kept.changes else {
        return "This release is from before Sluice 0.5.0, which is the first to keep the diff.\n"
            .to_owned();
    };
    let clusters: BTreeSet<_> = changes.iter().flat_map(|it| &it.clusters).collect();
    let last = match kept.omitted {
        0 => changes.is_empty().then(|| "No field changed.".to_owned()),
        more => Some(format!("{more} more were too large to keep.")),
    };
    super::lines(changes.iter().flat_map(|it| change(it, clusters.len())).chain(last))
}

fn change(change: &PlannedChange, clusters: usize) -> Vec<String> {
    let mut object = format!("{} {}", change.object.kind, change.object.name);
    if change.clusters.len() < clusters {
        object += &format!(" in {}", change.clusters.join(", "));
    }
    if change.path.is_empty() {
        return vec![format!("+ {object}")];
    }
    let value = |value: &Option<Value>| value.as_ref().map_or("none".to_owned(), Value::to_string);
    vec![
        format!("~ {object}: {}", change.path),
        format!("    {} → {}", value(&change.before), value(&change.after)),
    ]
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_plan_has_the_namespace_only_if_the_service_names_one() {
        let mut answer = json!({
            "hash": "h", "asOf": "2026-01-01T00:00:00Z", "service": "cache", "stage": "dev",
            "production": false, "version": "v1", "phases": [100], "seconds": 10,
            "inTheWay": [], "targets": [], "changes": [],
        });
        let second_line = |answer: &Value| {
            let text = plan(Paint { on: false }, &serde_json::from_value(answer.clone()).unwrap());
            text.lines().nth(1).unwrap().to_owned()
        };
        assert!(second_line(&answer).starts_with("Phases:"));
        answer["namespace"] = json!("data");
        assert_eq!(second_line(&answer), "Namespace: data");
    }
}
