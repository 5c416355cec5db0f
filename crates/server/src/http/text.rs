//! Bodies as JSON, and as plain text for chat and terminals.

use std::collections::BTreeMap;

use release::model::{CheckView, ReleaseState, ReleaseView, StateReason, TargetView};
use serde::Serialize;

/// With more clusters, a summary counts those that are not in trouble.
const LISTED_CLUSTERS: usize = 12;

pub(super) fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("the model has only string keys")
}

/// Blanks out the characters with which a note could control a terminal or fake another line.
pub fn printable(line: &str) -> String {
    let reorders = |it| matches!(it, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    line.replace(|it: char| it.is_control() || reorders(it), " ")
}

/// A release in a few lines: its state, the reason, each cluster, and the link.
pub fn summary(release: &ReleaseView) -> String {
    let ReleaseView { service, stage, version, state, reason, launched, .. } = release;
    let from = release.from.as_ref().map(|from| format!("{from} → ")).unwrap_or_default();
    let state = release.outcome.map_or(state.name(), |outcome| outcome.name());
    let now = release.present.as_ref().map(|it| format!("; now {}", it.reason.label));
    let now = now.unwrap_or_default();
    let mut lines = vec![format!("{service} in {stage}, {from}{version}: {state}{now}")];
    lines.extend(explain(reason, ""));
    lines.extend(release.why_manual.clone());
    lines.extend(release.policy.iter().map(|policy| format!("Checks: {policy}.")));
    let mut has_freeze = reason.code.is_freeze();
    let is_troubled = |it: &TargetView| it.state.given(&it.reason) <= ReleaseState::Silent;
    let mut others: BTreeMap<&str, usize> = BTreeMap::new();
    for target in &release.targets {
        if release.targets.len() > LISTED_CLUSTERS
            && !is_troubled(target)
            && target.present.is_none()
            && target.missing.is_empty()
        {
            *others.entry(&target.reason.label).or_default() += 1;
            continue;
        }
        let when = if target.outdated { " at its end" } else { "" };
        let domain =
            target.domain.as_ref().map(|it| format!("; updating {it}")).unwrap_or_default();
        let notes: String = target.notes.iter().flat_map(|it| ["; ", it]).collect();
        lines.push(format!(
            "  {}: {}; {} of {} Pods updated, {} ready{when}{domain}{notes}",
            target.cluster,
            target.reason.label,
            target.updated_replicas,
            target.replicas,
            target.ready_replicas
        ));
        lines.extend(
            target.missing.iter().map(|kind| format!("    {kind} {} is missing.", target.name)),
        );
        lines.extend(target.check.iter().flat_map(checks));
        let is_news = match target.reason.code.is_freeze() {
            true => !std::mem::replace(&mut has_freeze, true),
            false => is_troubled(target) && target.reason != *reason,
        };
        if is_news {
            lines.extend(explain(&target.reason, "    "));
        }
        lines.extend(target.present.iter().flat_map(|it| explain(&it.reason, "    ")));
    }
    lines.extend(others.iter().map(|(label, count)| format!("  {count} of the clusters: {label}")));
    if !release.images.is_empty() {
        lines.push(format!("Images: {}", release.images.join(", ")));
    }
    let worst = release.targets.iter().min_by_key(|it| !is_troubled(it) && it.present.is_none());
    if let Some(TargetView { cluster, links, .. }) = worst {
        lines.extend(links.iter().map(|it| format!("{} in {cluster}: {}", it.label, it.url)));
    }
    let note = release.note.as_ref().map(|note| format!(": \"{note}\"")).unwrap_or_default();
    lines.push(format!("Launched by {} at {}{note}", launched.by, launched.at));
    lines.push(release.url.clone());
    lines.iter().map(|line| printable(line) + "\n").collect()
}

/// A line for each check of a cluster.
fn checks(check: &CheckView) -> impl Iterator<Item = String> {
    let phase = check.phase.map(|it| format!(" at {it}%")).unwrap_or_default();
    check
        .checks
        .iter()
        .map(move |it| format!("    {}{phase}: {}. {}", it.name, it.verdict, it.message))
}

fn explain(reason: &StateReason, indent: &str) -> impl Iterator<Item = String> {
    let lines = [&reason.message].into_iter().chain(&reason.remedy).chain(&reason.command);
    lines.map(move |line| format!("{indent}{line}"))
}
