//! Renders a Rollout.

use jiff::Timestamp;
use objects::Front;
use verbs::detail::rollout::RolloutView;
use view::Activity;

use super::paint::Paint;
use super::steps::table;
use super::table::{Cell, pairs, toned};
use super::tree::{Root, branches, describe_budget, last_lines, rule_lines, versions};
use super::{diagnosis, mark, step_check};

/// The whole picture; sentences are folded to `room` characters, columns are not.
pub(crate) fn tree(
    view: &RolloutView,
    paint: Paint,
    room: usize,
    now: Timestamp,
    wide: bool,
) -> String {
    let all = &view.summary;
    let (mark, tone) = mark::with_pods(all, &view.revisions, now);
    let root = Root {
        name: &all.name,
        state: toned(tone, format!("{mark} {}", all.phase_word())),
        ready: format!("{}/{}", all.ready_replicas, all.replicas),
        created: all.created,
        progress: all.progress(),
    };
    let trunk = view.workload_name.as_ref().map(|(kind, name)| (*kind, name.as_str()));
    let branches = branches(root, trunk, &view.revisions, paint, now, wide);
    let head = header(view, paint, room, now);
    let steps = if view.steps.is_empty() {
        String::new()
    } else {
        format!("\n{}", table(&view.steps, paint))
    };
    format!("{head}{steps}\n{branches}")
}

/// The lines above the tree.
pub(crate) fn header(view: &RolloutView, paint: Paint, room: usize, now: Timestamp) -> String {
    let all = &view.summary;
    let (mark, tone) = mark::with_pods(all, &view.revisions, now);
    let mut state = format!("{mark} {}", all.phase_word());
    if all.observed_generation < all.generation && !all.phase.is_empty() {
        state.push_str(&format!(
            " (status of generation {}; the spec is at {})",
            all.observed_generation, all.generation
        ));
    }
    let step = match all.state.is_in_progress() && !all.step_state.is_empty() {
        true => format!("{} of {}: {}", all.step, all.plan.len(), all.step_state),
        false => String::new(),
    };
    let traffic = all.traffic.as_ref().map(|share| format!("to the new Pods: {share}"));
    let blocked = all.blocked.as_ref();
    // During a release, the message only repeats what it waits for.
    let message =
        if blocked.is_some() || all.state.is_in_progress() || all.activity() == Activity::Unready {
            ""
        } else {
            all.message.as_str()
        };
    // The line Blocked has the details then.
    let waits_for = if blocked.is_some() && all.state.is_in_progress() && !all.awaits_traffic {
        all.state.waits_for()
    } else {
        all.waits_for.clone()
    };
    let mut lines: Vec<(&str, Cell)> = vec![
        ("Name", all.name.as_str().into()),
        ("Namespace", all.namespace.as_str().into()),
        ("Workload", all.workload.as_str().into()),
        ("Style", all.style.unwrap_or_default().into()),
        ("Phase", toned(tone, state)),
        ("Step", step.into()),
        ("Traffic", traffic.unwrap_or_default().into()),
        ("Group", all.group_words().unwrap_or_default().into()),
        ("Domain", all.domain.as_deref().unwrap_or_default().into()),
        ("Message", message.into()),
        ("Waits for", waits_for.into()),
        step_check::line(all.check.as_ref(), Front::Rollout, now),
        ("Pods", all.counts().into()),
        ("Versions", versions(&view.revisions).into()),
        ("Release", all.rollout_id.as_str().into()),
    ];
    lines.extend(all.routing.iter().map(|it| ("Routes", it.as_str().into())));
    for budget in &view.budgets {
        lines.push(("Budget", describe_budget(budget).into()));
    }
    lines.extend(rule_lines(&view.rules));
    lines.extend(diagnosis::findings(&view.diagnosis));
    lines.extend(last_lines(blocked, &all.warnings, all.created, now));
    pairs(paint, room, &lines)
        + &step_check::table(all.check.as_ref(), paint)
        + &diagnosis::next(&view.diagnosis, paint)
}
