//! A rollout as a tree: a header, then StatefulSet → revisions → Pods.

use std::collections::BTreeMap;

use jiff::Timestamp;
use objects::Front;
use verbs::detail::rules::RulesView;
use verbs::detail::statefulset_rollout::StatefulsetRolloutView;
use verbs::detail::workload::{BudgetView, PodView, RevisionView};
use view::age::age;
use view::blocked::Blocked;
use view::pod::PodHealth;
use view::warning::Warning;

use super::paint::{Paint, Tone};
use super::table::{Cell, columns, pairs, toned};
use super::{diagnosis, step_check};

/// The tree of a larger workload is folded, so that the header stays on the screen.
const ALL_PODS_UP_TO: usize = 12;

/// The Pods that a folded tree shows of each revision.
const SAMPLE: usize = 3;

/// The whole picture; sentences are folded to `room` characters, columns are not.
pub(crate) fn tree(
    view: &StatefulsetRolloutView,
    paint: Paint,
    room: usize,
    now: Timestamp,
    wide: bool,
) -> String {
    let trunk = view.statefulset.as_ref().map(|set| ("StatefulSet", set.as_str()));
    let all = &view.summary;
    let (mark, tone) = super::mark::with_pods(all, &view.revisions, now);
    let root = Root {
        name: &all.name,
        state: toned(tone, format!("{mark} {}", all.phase)),
        ready: format!("{}/{}", all.ready_replicas, all.replicas),
        created: all.created,
        progress: format!("{}%", all.percent),
    };
    let branches = branches(root, trunk, &view.revisions, paint, now, wide);
    format!("{}\n{branches}", header(view, paint, room, now))
}

/// The rollout at the top of a tree.
pub(super) struct Root<'a> {
    pub(super) name: &'a str,
    pub(super) state: Cell,
    pub(super) ready: String,
    pub(super) created: Option<Timestamp>,
    pub(super) progress: String,
}

/// Rollout → workload → revisions → Pods. `trunk` is kind and name of the workload.
pub(super) fn branches(
    root: Root<'_>,
    trunk: Option<(&str, &str)>,
    revisions: &[RevisionView],
    paint: Paint,
    now: Timestamp,
    wide: bool,
) -> String {
    let mut rows = vec![vec![
        format!("⟳ {}", root.name).into(),
        root.state,
        root.ready.into(),
        "".into(),
        root.created.map(|created| age(created, now)).unwrap_or_default().into(),
        root.progress.into(),
    ]];
    rows.extend(trunk.map(|(kind, name)| branch(kind, name, revisions)));
    let all = wide || revisions.iter().map(|it| it.pods.len()).sum::<usize>() <= ALL_PODS_UP_TO;
    let last = revisions.len().saturating_sub(1);
    for (index, revision) in revisions.iter().enumerate() {
        let (elbow, bar) = if index == last { ("└─", "  ") } else { ("├─", "│ ") };
        rows.push(revision_row(revision, elbow, now, wide));
        let (shown, folded) = select(&revision.pods, all);
        for (index, pod) in shown.iter().enumerate() {
            let elbow = if index + 1 == revision.pods.len() { "└─" } else { "├─" };
            rows.push(pod_row(pod, &format!("{bar} {elbow}"), now));
        }
        if !folded.is_empty() {
            rows.push(folded_row(&folded, bar));
        }
    }
    columns(paint, &["NAME", "STATUS", "READY", "NODE", "AGE", "INFO"], &rows)
}

/// The lines above the tree.
pub(crate) fn header(
    view: &StatefulsetRolloutView,
    paint: Paint,
    room: usize,
    now: Timestamp,
) -> String {
    let all = &view.summary;
    let (mark, tone) = super::mark::with_pods(all, &view.revisions, now);
    let state = if all.current {
        format!("{mark} {}", all.phase)
    } else {
        format!(
            "{mark} {} (status of generation {}; the spec is at {})",
            all.phase, all.observed_generation, all.generation
        )
    };
    let repeated = all.blocked.as_ref().is_some_and(|it| it.message == all.message);
    let mut lines: Vec<(&str, Cell)> = vec![
        ("Name", all.name.as_str().into()),
        ("Namespace", all.namespace.as_str().into()),
        ("Phase", toned(tone, state)),
        ("Reason", if repeated { "" } else { &all.message }.into()),
        ("Percent", format!("{}%", all.percent).into()),
        ("Group", all.group_words().unwrap_or_default().into()),
        ("Domain", all.domain.as_deref().unwrap_or_default().into()),
        step_check::line(all.check.as_ref(), Front::StatefulsetRollout, now),
        ("Pods", all.counts().into()),
        ("Versions", versions(&view.revisions).into()),
        ("Identity", all.rollout_id.as_str().into()),
        ("Leak guard", view.leak_guard.as_str().into()),
    ];
    for budget in &view.budgets {
        lines.push(("Budget", describe_budget(budget).into()));
    }
    lines.extend(rule_lines(&view.rules));
    lines.extend(diagnosis::findings(&view.diagnosis));
    lines.extend(last_lines(all.blocked.as_ref(), &all.warnings, all.created, now));
    pairs(paint, room, &lines)
        + &step_check::table(all.check.as_ref(), paint)
        + &diagnosis::next(&view.diagnosis, paint)
}

/// The header lines `Pace`, `Order` and `Invalid`.
pub(super) fn rule_lines(rules: &RulesView) -> [(&'static str, Cell); 3] {
    [
        ("Pace", rules.pace.as_deref().unwrap_or_default().into()),
        ("Order", rules.order.as_deref().unwrap_or_default().into()),
        ("Invalid", toned(Tone::Bad, rules.invalid_annotation.clone().unwrap_or_default())),
    ]
}

/// The last lines of a header: block, warnings and age.
pub(super) fn last_lines(
    blocked: Option<&Blocked>,
    warnings: &[Warning],
    created: Option<Timestamp>,
    now: Timestamp,
) -> impl Iterator<Item = (&'static str, Cell)> {
    let words = |it: &Blocked| toned(Tone::Bad, it.to_string());
    let blocked = blocked.map(|it| ("Blocked", words(it)));
    let warnings = warnings.iter().map(move |it| ("Warning", toned(Tone::Bad, it.sentence(now))));
    blocked
        .into_iter()
        .chain(warnings)
        .chain(created.map(|created| ("Age", age(created, now).into())))
}

/// `v1 (3) → v2 (1)`.
pub(super) fn versions(revisions: &[RevisionView]) -> String {
    let named = revisions.iter().rev().filter(|revision| !revision.version.is_empty());
    let versions: Vec<String> =
        named.map(|revision| format!("{} ({})", revision.version, revision.pods.len())).collect();
    versions.join(" → ")
}

/// Describes how many evictions a budget allows.
pub(crate) fn describe_budget(budget: &BudgetView) -> String {
    format!(
        "{} ({}): {} may be evicted now; {} healthy of {}, at least {} must be",
        budget.name,
        budget.limit,
        budget.disruptions_allowed,
        budget.current_healthy,
        budget.expected_pods,
        budget.desired_healthy
    )
}

fn branch(kind: &str, name: &str, revisions: &[RevisionView]) -> Vec<Cell> {
    let pods = revisions.iter().flat_map(|revision| &revision.pods);
    let (ready, all) =
        pods.fold((0, 0), |(ready, all), pod| (ready + u32::from(pod.ready), all + 1));
    vec![format!("└─ Σ {name}").into(), kind.into(), format!("{ready}/{all}").into()]
}

fn revision_row(revision: &RevisionView, elbow: &str, now: Timestamp, wide: bool) -> Vec<Cell> {
    let ready = revision.pods.iter().filter(|pod| pod.ready).count();
    let tone = if revision.roles.contains(&"update") { Tone::Good } else { Tone::Faint };
    let mut info = vec![revision.roles.join(", ")];
    info.push(revision.version.clone());
    if wide {
        info.push(revision.image.clone());
    }
    info.retain(|word| !word.is_empty());
    vec![
        toned(tone, format!("   {elbow} # {} {}", revision.number, revision.name)),
        "Revision".into(),
        format!("{ready}/{}", revision.pods.len()).into(),
        "".into(),
        revision.created.map(|created| age(created, now)).unwrap_or_default().into(),
        info.join("  ").into(),
    ]
}

/// The Pods to show and those to fold. Pods in trouble are shown first.
fn select(pods: &[PodView], all: bool) -> (Vec<&PodView>, Vec<&PodView>) {
    let mut shown: Vec<&PodView> = pods.iter().rev().collect();
    if all || pods.len() <= SAMPLE + 1 {
        return (shown, Vec::new());
    }
    shown.sort_by_key(|pod| {
        (mark(pod).1 != Tone::Bad, pod.ready, pod.state == PodHealth::Ready, !pod.leaked)
    });
    let folded = shown.split_off(SAMPLE);
    (shown, folded)
}

fn folded_row(pods: &[&PodView], bar: &str) -> Vec<Cell> {
    let mut states = BTreeMap::<&str, usize>::new();
    for pod in pods {
        *states.entry(pod.state.name()).or_default() += 1;
    }
    let states: Vec<String> =
        states.iter().map(|(state, count)| format!("{count} {state}")).collect();
    let ready = pods.iter().filter(|pod| pod.ready).count();
    vec![
        toned(Tone::Faint, format!("   {bar} └─ … {} more (-o wide)", pods.len())),
        "".into(),
        format!("{ready}/{}", pods.len()).into(),
        "".into(),
        "".into(),
        states.join(", ").into(),
    ]
}

fn pod_row(pod: &PodView, lead: &str, now: Timestamp) -> Vec<Cell> {
    let (mark, tone) = mark(pod);
    let info = info(pod);
    vec![
        format!("   {lead} □ {}", pod.name).into(),
        toned(tone, format!("{mark} {}", pod.state)),
        if pod.ready { "1/1" } else { "0/1" }.into(),
        pod.node.as_deref().unwrap_or_default().into(),
        age(pod.created, now).into(),
        toned(if pod.leaked { Tone::Busy } else { Tone::Plain }, info.join("  ")),
    ]
}

/// The INFO column of a Pod.
pub(crate) fn info(pod: &PodView) -> Vec<String> {
    let batch = pod.batch.map(|batch| format!("batch {batch}"));
    let leaked = pod.leaked.then(|| "leaked".to_owned());
    let message = pod.message.lines().next().map(str::to_owned);
    let restarts =
        pod.restarts.map(|count| format!("{count} restart{}", if count == 1 { "" } else { "s" }));
    [batch, leaked, restarts, message].into_iter().flatten().collect()
}

/// Mark and tone of a Pod.
pub(crate) fn mark(pod: &PodView) -> (&'static str, Tone) {
    match pod.state {
        PodHealth::Ready => ("✔", Tone::Good),
        PodHealth::Starting | PodHealth::NotReady | PodHealth::Pending | PodHealth::Terminating => {
            ("◌", Tone::Busy)
        }
        // Normal for a moment, until a new Pod has registered.
        PodHealth::NotPassing => ("!", Tone::Busy),
        PodHealth::Restarted => ("!", Tone::Bad),
        _ => ("✖", Tone::Bad),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use verbs::facts::StatefulsetRolloutFacts;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn four_hundred_pods_fit_a_screen_with_the_broken_one_in_view() {
        let session = fakeapi::FakeApi::rolling_out().session();
        let mut view = StatefulsetRolloutView::of(
            &StatefulsetRolloutFacts::fetch(&session, fakeapi::rollout()).await.unwrap(),
        );
        for revision in &mut view.revisions {
            revision.pods.resize(200, revision.pods.last().unwrap().clone());
        }
        let text = |wide| tree(&view, Paint::default(), 120, session.now(), wide);
        let folded = text(false);
        assert!(folded.lines().count() <= 32, "{folded}");
        for expect in ["ImagePullBackOff", "□ tester-1", "197 more", "197 Ready"] {
            assert!(folded.contains(expect), "{expect} in {folded}");
        }
        assert_eq!(text(true).matches('□').count(), 400);
    }

    #[tokio::test(start_paused = true)]
    async fn a_pod_that_fails_in_consul_has_no_tick_and_is_not_folded() {
        let session = fakeapi::FakeApi::rolling_out().session();
        let facts = StatefulsetRolloutFacts::fetch(&session, fakeapi::rollout()).await.unwrap();
        let ready = StatefulsetRolloutView::of(&facts).pods()[0].0.clone();
        for (phase, uid, marked) in [
            ("RolloutInProgress", ready.uid.as_str(), 1),
            ("RolloutFailed", &ready.uid, 1),
            ("RolloutDone", &ready.uid, 0),
            ("RolloutInProgress", "replaced", 0),
        ] {
            let mut rollout = fakeapi::rollout();
            rollout["status"]["phase"] = json!(phase);
            rollout["status"]["Pods"] =
                json!([{"name": ready.name, "uid": uid, "serviceDiscoveryReady": false}]);
            let mut view = StatefulsetRolloutView::of(
                &StatefulsetRolloutFacts::fetch(&session, rollout).await.unwrap(),
            );
            for revision in &mut view.revisions {
                revision.pods.resize(200, ready.clone());
            }
            let text = tree(&view, Paint::default(), 120, session.now(), false);
            assert_eq!(text.matches("! NotPassing").count(), marked, "{text}");
        }
    }
}
