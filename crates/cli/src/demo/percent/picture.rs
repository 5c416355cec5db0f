//! Renders the StatefulsetRollout demo.

use verbs::detail::statefulset_rollout::StatefulsetRolloutView;
use verbs::detail::workload::RevisionView;

use crate::demo::printer::DemoView;
use crate::demo::text::{on_two_lines, pods_by_version, ready};
use crate::show::fold::fold;
use crate::show::grid::{bar, grid, legend};
use crate::show::mark;
use crate::show::paint::{Paint, Tone};
use crate::show::tree::describe_budget;

impl DemoView for StatefulsetRolloutView {
    fn picture(&self, paint: Paint, width: usize) -> String {
        picture(self, paint, width)
    }

    fn sentence(&self, paint: Paint) -> String {
        sentence(self, paint)
    }

    fn reason(&self) -> &str {
        &self.summary.message
    }
}

/// Some lines for a terminal.
fn picture(view: &StatefulsetRolloutView, paint: Paint, width: usize) -> String {
    let all = &view.summary;
    let mut text =
        format!("{} {:>3}%  {}\n", bar(view, paint, 40), all.percent, state(view, paint),);
    text.push_str(&on_two_lines(if all.current { &all.message } else { "" }, width));
    text.push_str(&grid(view, paint, width));
    text.push_str(&legend(paint));
    text.push('\n');
    for revision in &view.revisions {
        text.push_str(&format!("revision {}\n", describe_revision(revision)));
    }
    for budget in &view.budgets {
        for line in fold(&format!("budget   {}", describe_budget(budget)), width) {
            text.push_str(&line);
            text.push('\n');
        }
    }
    text
}

/// One line for a log.
fn sentence(view: &StatefulsetRolloutView, paint: Paint) -> String {
    format!(
        "{} at {}%; {}",
        state(view, paint),
        view.summary.percent,
        pods_by_version(&view.revisions)
    )
}

/// The phase, once it is that of the step that is shown.
fn state(view: &StatefulsetRolloutView, paint: Paint) -> String {
    if !view.summary.current {
        return paint.text(Tone::Faint, "· waiting for the operator");
    }
    let (mark, tone) = mark::of(&view.summary);
    paint.text(tone, &format!("{mark} {}", view.summary.phase))
}

fn describe_revision(revision: &RevisionView) -> String {
    let (ready, roles) = (ready(revision), revision.roles.join(", "));
    format!(
        "{} {}: {} Pods, {ready} ready  {roles}",
        revision.number,
        revision.version,
        revision.pods.len()
    )
}
