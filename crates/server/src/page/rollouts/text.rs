//! How the screens write and draw a rollout.

use release::model::{RolloutDetail, RolloutKind, RolloutOffer, RolloutRow};
use view::plan::StepProgress;
use view::{Activity, RolloutAction};

use crate::page::prelude::*;
use crate::page::text::Figure;

/// How a rollout is drawn in a list.
pub(in crate::page) trait RowText {
    fn path(&self) -> String;
    fn class(&self) -> &'static str;
    fn label(&self) -> String;
    /// False also if its workload can't be read, where "0 of 0" would be wrong.
    fn has_pods(&self) -> bool;
    fn pods(&self) -> String;
    /// Its version, state and Pods, as one sentence.
    fn summary(&self) -> String;
    /// Why it stands where it does; empty if there is nothing to say.
    fn explanation(&self) -> String;
}

impl RowText for RolloutRow {
    fn path(&self) -> String {
        crate::rollouts::path(&self.key)
    }

    fn class(&self) -> &'static str {
        match self.activity {
            _ if self.last_seen.is_some() => "s-silent",
            Activity::Stuck | Activity::Unready => "s-blocked",
            Activity::Approval => "s-waits",
            Activity::Paused => "s-paused",
            Activity::Moving => "s-runs",
            Activity::Idle => "s-done",
        }
    }

    fn label(&self) -> String {
        let words = match self.activity {
            Activity::Unready => "Pods not ready",
            Activity::Approval => "waits for approval",
            other => other.name(),
        };
        match self.last_seen {
            Some(seen) => format!("{words} as of {}", seen.format("%R")),
            None => words.to_owned(),
        }
    }

    fn has_pods(&self) -> bool {
        self.replicas > 0 || self.ready > 0
    }

    fn pods(&self) -> String {
        if !self.has_pods() {
            return "none seen".to_owned();
        }
        let [updated, all, ready] =
            [self.updated, self.replicas, self.ready].map(|it| it.grouped());
        format!("{updated} of {all} updated, {ready} ready")
    }

    fn summary(&self) -> String {
        let version = (!self.version.is_empty()).then(|| format!("{}: ", self.version));
        let (version, label) = (version.unwrap_or_default(), self.label());
        if !self.has_pods() {
            return format!("{version}{label}, {}.", self.progress);
        }
        let (ready, all) = (self.ready.grouped(), self.replicas.counted("Pod"));
        format!("{version}{label}, {}, {ready} of {all} ready.", self.progress)
    }

    fn explanation(&self) -> String {
        // Its own message would only repeat that it waits.
        if self.activity == Activity::Approval && self.has_pods() {
            let (updated, all) = (self.updated.grouped(), self.replicas.counted("Pod"));
            return format!("{} is on {updated} of {all}.", self.version);
        }
        sentence(&self.message, &self.workload)
    }
}

/// The operator's words as a sentence. A name at its start stays as it is written.
fn sentence(words: &str, workload: &str) -> String {
    let mut text = words.trim().to_owned();
    let first = text.split(' ').next().unwrap_or_default();
    let is_word = first.bytes().all(|it| it.is_ascii_alphabetic());
    if is_word && workload.rsplit('/').next() != Some(first) && !text.is_empty() {
        text[..1].make_ascii_uppercase();
    }
    if text.is_empty() || text.ends_with('.') { text } else { text + "." }
}

/// How one rollout and its verbs are worded.
pub(super) trait DetailText {
    /// The index of the step that it is at, during a release.
    fn current_step(&self) -> Option<usize>;
    fn versions(&self) -> String;
    fn headline(&self) -> String;
    /// The explanation, and why Pods are down.
    fn reasons(&self) -> String;
    fn action_label(&self, offer: &RolloutOffer) -> String;
}

impl DetailText for RolloutDetail {
    fn current_step(&self) -> Option<usize> {
        self.steps
            .iter()
            .position(|step| !matches!(step.state, StepProgress::Ahead | StepProgress::Done))
    }

    fn versions(&self) -> String {
        match &self.from {
            Some(from) if *from != self.row.version => format!("{from} → {}", self.row.version),
            _ => self.row.version.clone(),
        }
    }

    fn headline(&self) -> String {
        let row = &self.row;
        let at = match (row.key.kind, self.current_step()) {
            (RolloutKind::StatefulsetRollout, _) => format!(" at {}", row.progress),
            (_, Some(index)) => format!(" at step {} of {}", index + 1, self.steps.len()),
            (_, None) => String::new(),
        };
        if let Some(seen) = row.last_seen {
            return format!("No answer from {} since {}", row.key.cluster, seen.format("%R"));
        }
        match row.activity {
            Activity::Stuck => format!("Stuck{at}"),
            Activity::Unready => {
                format!("{} of {} ready", row.ready.grouped(), row.replicas.counted("Pod"))
            }
            Activity::Approval => format!("Waits for approval{at}"),
            Activity::Paused => format!("Paused{at}"),
            Activity::Moving if at.is_empty() => "Moving".to_owned(),
            Activity::Moving => format!("Moving,{at}"),
            Activity::Idle => "Nothing is being released".to_owned(),
        }
    }

    fn reasons(&self) -> String {
        let cause = self.cause.iter().map(|cause| sentence(cause, &self.row.workload));
        let row = &self.row;
        let mut text = row.explanation();
        if row.activity == Activity::Approval && row.has_pods() {
            // "On 4 of 4 Pods" would sound as if the old ones were gone.
            if self.style.is_some() {
                let pods = row.updated.counted("Pod");
                text = format!("{} is on {pods} beside the old ones.", row.version);
            }
            text.extend(self.traffic.iter().map(|it| format!(" Traffic to the new Pods: {it}.")));
        }
        cause.fold(text, |text, cause| format!("{text} {cause}"))
    }

    fn action_label(&self, offer: &RolloutOffer) -> String {
        match (offer.action, &offer.to_version, self.current_step()) {
            (RolloutAction::Approve, _, Some(index)) if offer.percents.is_empty() => {
                format!("Approve step {}", index + 1)
            }
            (RolloutAction::Approve, ..) => "Approve".to_owned(),
            (RolloutAction::Rollback, Some(version), _) => format!("Roll back to {version}"),
            (RolloutAction::Rollback, None, _) => "Roll back".to_owned(),
            (RolloutAction::Pause, ..) => "Pause".to_owned(),
            (RolloutAction::Resume, ..) => "Resume".to_owned(),
            (RolloutAction::Retry, ..) => "Retry".to_owned(),
            (RolloutAction::SkipChecks, ..) => "Skip the checks".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentence_starts_with_a_capital_unless_it_starts_with_a_name() {
        for (words, expected) in [
            ("waits for step 2", "Waits for step 2."),
            ("web-0 crashes.", "web-0 crashes."),
            ("web is paused", "web is paused."),
            ("überall", "überall."),
            ("", ""),
        ] {
            assert_eq!(sentence(words, "deployment/web"), expected);
        }
    }
}
