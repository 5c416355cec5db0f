//! Renders the Rollout demo.

use verbs::detail::rollout::RolloutView;
use verbs::detail::workload::{PodView, RevisionView};
use view::state::RolloutState;

use super::has_crash;
use crate::demo::printer::DemoView;
use crate::demo::text::{on_two_lines, pods_by_version, ready};
use crate::show::grid::{legend, mark, share_bar};
use crate::show::paint::{Paint, Tone};
use crate::show::steps::table;

/// Pods of a Deployment that are shown beside each other.
const GROUP: usize = 10;

impl DemoView for RolloutView {
    fn picture(&self, paint: Paint, width: usize) -> String {
        let all = &self.summary;
        let updated = u32::try_from(all.updated_replicas).unwrap_or(0);
        let bar = share_bar(updated, all.target_replicas, all.replicas, paint, 40);
        let mut text = format!("{bar}  {}\n", state(self, paint));
        text.push_str(&on_two_lines(&format!("waits for {}", waits(self)), width));
        text.push_str(&pods(self, paint, width));
        text.push_str(&legend(paint));
        text.push('\n');
        text.push_str(&table(&self.steps, paint));
        for revision in &self.revisions {
            text.push_str(&format!("revision {}\n", describe_revision(revision)));
        }
        text
    }

    fn sentence(&self, paint: Paint) -> String {
        format!("{}; {}", state(self, paint), pods_by_version(&self.revisions))
    }

    fn reason(&self) -> &str {
        &self.summary.message
    }
}

/// Phase and step.
fn state(view: &RolloutView, paint: Paint) -> String {
    let all = &view.summary;
    if is_behind(view) {
        return paint.text(Tone::Faint, "· waiting for the operator");
    }
    if all.state == RolloutState::Held {
        return paint.text(Tone::Busy, "‖ held");
    }
    // The Rollout is healthy as soon as it has found its workload.
    if all.state == RolloutState::Healthy && all.ready_replicas < i64::from(all.replicas) {
        return paint.text(Tone::Busy, "◌ Starting");
    }
    let (mark, tone) = crate::show::mark::of(all);
    let step = format!("step {} of {}", all.step, all.plan.len());
    let words = match all.state {
        RolloutState::Approval(_) => format!("{step} waits for approval"),
        RolloutState::Checking(..) => format!("{step} waits for its checks"),
        RolloutState::CheckFailed(_) => format!("{step} failed its checks"),
        RolloutState::Updating(_) if has_crash(view) => {
            return paint.text(Tone::Bad, &format!("✖ {step} goes no further"));
        }
        RolloutState::Updating(_) => format!("{step} waits for its Pods"),
        _ => all.phase.to_string(),
    };
    paint.text(tone, &format!("{mark} {words}"))
}

fn waits(view: &RolloutView) -> String {
    if is_behind(view) { "the next reconcile".to_owned() } else { view.summary.waits_for.clone() }
}

/// What is shown is of the step before. In the midst of a release the operator's own writes are
/// unseen for a moment, and say nothing.
fn is_behind(view: &RolloutView) -> bool {
    let all = &view.summary;
    !all.current && matches!(all.state, RolloutState::Unseen | RolloutState::Healthy)
}

/// The Pods of the template first, ten to a group, at most `width` characters a line.
fn pods(view: &RolloutView, paint: Paint, width: usize) -> String {
    let of = |revision: &RevisionView| revision.roles.contains(&"update");
    let mut pods: Vec<(&PodView, bool)> = view
        .revisions
        .iter()
        .flat_map(|revision| revision.pods.iter().map(move |pod| (pod, of(revision))))
        .collect();
    // By age within a revision, so that a new Pod comes up beside the last one.
    pods.sort_by(|(a, a_is), (b, b_is)| {
        b_is.cmp(a_is).then_with(|| (a.created, &a.name).cmp(&(b.created, &b.name)))
    });
    let groups = (width.max(GROUP + 2) / (GROUP + 1)).clamp(1, 10);
    let mut text = String::new();
    for (place, (pod, updated)) in pods.into_iter().enumerate() {
        if place > 0 && place % (groups * GROUP) == 0 {
            text.push('\n');
        } else if place > 0 && place % GROUP == 0 {
            text.push(' ');
        }
        let (mark, tone) = mark(pod, updated);
        text.push_str(&paint.text(tone, mark));
    }
    text.push('\n');
    text
}

fn describe_revision(revision: &RevisionView) -> String {
    let roles = revision.roles.join(", ");
    let pods = match revision.pods.len() {
        1 => "1 Pod".to_owned(),
        several => format!("{several} Pods"),
    };
    format!("{}: {pods}, {} ready  {roles}", revision.version, ready(revision))
}
