//! A release in words: its headline, its phases and its troubled clusters.

use release::model::{
    PhaseView, PresentState, ReasonCode, ReleaseOutcome, ReleaseState, ReleaseVerb, ReleaseView,
    StateReason, TargetView,
};

use super::fields::PageUrl;
use super::prelude::*;
use super::text::{self, Figure};

pub(super) struct PhaseBar {
    pub(super) percent: u8,
    /// In percent of the bar.
    pub(super) filled: u64,
    pub(super) current: bool,
    pub(super) words: String,
    pub(super) href: Option<PageUrl>,
}

/// A cluster in trouble, and how many others have the same kind.
pub(super) struct SharedTrouble<'a> {
    pub(super) target: &'a TargetView,
    pub(super) others: usize,
}

fn took(phase: &PhaseView) -> Option<String> {
    Some(phase.reached_at?.since(phase.asked_at?).as_secs().duration())
}

/// What the screens say about a release.
pub(super) trait ReleaseText {
    fn path(&self) -> String;
    /// What matters more than how the release ended.
    fn aftermath(&self) -> Option<&PresentState>;
    /// The reason that the headline is about.
    fn lead(&self) -> &StateReason;
    /// The clusters that have it, if it is about trouble.
    fn place(&self) -> Option<String>;
    /// A cluster whose new Pods crash, while the others wait for promotion.
    fn crashing(&self) -> Option<&TargetView>;
    fn class(&self) -> &'static str;
    fn history_label(&self) -> String;
    fn versions(&self) -> String;
    fn next_phase(&self) -> Option<u8>;
    fn headline(&self) -> String;
    fn explanation(&self) -> String;
    /// Each kind of trouble that the headline is not about.
    fn troubles(&self) -> Vec<SharedTrouble<'_>>;
    fn way_back(&self) -> Option<String>;
    fn phase_bars(&self) -> Vec<PhaseBar>;
    fn phase_bar(&self, phase: &PhaseView) -> PhaseBar;
}

impl ReleaseText for ReleaseView {
    fn path(&self) -> String {
        format!("/releases/{}", self.id)
    }

    fn aftermath(&self) -> Option<&PresentState> {
        self.present.as_ref().filter(|it| it.needs_you && self.outcome.is_some())
    }

    fn lead(&self) -> &StateReason {
        self.aftermath().map_or(&self.reason, |it| &it.reason)
    }

    fn place(&self) -> Option<String> {
        let lead = self.lead();
        let more = match self.aftermath() {
            Some(_) => self.targets.iter().filter(|it| it.reason.code == lead.code).skip(1).count(),
            None => self.alike.unwrap_or(0) as usize,
        };
        Some(text::and_more(lead.cluster()?, more))
    }

    fn crashing(&self) -> Option<&TargetView> {
        let crashing = self.targets.iter().find(|it| it.reason.code == ReasonCode::PodsCrash);
        crashing.filter(|_| self.state == ReleaseState::Waiting)
    }

    fn class(&self) -> &'static str {
        if let Some(PresentState { state, reason, .. }) = self.aftermath() {
            return state.given(reason).class();
        }
        match self.outcome {
            Some(ReleaseOutcome::RolledBack) => "s-back",
            Some(ReleaseOutcome::Cancelled | ReleaseOutcome::Superseded) => "s-ended",
            Some(ReleaseOutcome::Succeeded) | None => self.state.given(&self.reason).class(),
        }
    }

    fn history_label(&self) -> String {
        let end = match (self.outcome, &self.from) {
            (Some(ReleaseOutcome::RolledBack), Some(from)) => format!("rolled back to {from}"),
            _ => self.reason.caption().to_owned(),
        };
        match &self.present {
            Some(now) if now.reason.code == ReasonCode::TwoVersions => now.reason.label.clone(),
            Some(now) => format!("{end}; now {}", now.reason.label),
            None => end,
        }
    }

    fn versions(&self) -> String {
        match &self.from {
            Some(from) => format!("{from} → {}", self.version),
            None => self.version.clone(),
        }
    }

    fn next_phase(&self) -> Option<u8> {
        self.phases.iter().map(|phase| phase.percent).find(|percent| *percent > self.phase)
    }

    fn headline(&self) -> String {
        if let Some(PresentState { reason, .. }) = self.aftermath() {
            return match reason.code {
                ReasonCode::TwoVersions => format!("Two versions run: {}", reason.label),
                _ => format!("Now {}", reason.label),
            };
        }
        if let Some(TargetView { cluster, .. }) = self.crashing() {
            return format!("Waits at {}%, but new Pods crash in {cluster}", self.phase);
        }
        match (self.state, self.next_phase()) {
            (ReleaseState::Waiting, Some(next)) if self.allowed(ReleaseVerb::Promote).is_some() => {
                format!("Waits for you: promote to {next}%?")
            }
            (ReleaseState::Waiting, Some(next)) => format!("Waits for promotion to {next}%"),
            (ReleaseState::Failed, _) => format!("Failed: {}", self.reason.label),
            _ if self.outcome == Some(ReleaseOutcome::Succeeded) => {
                format!("Released {}", self.version)
            }
            _ => {
                let mut label = self.reason.label.clone();
                // The names of Pods stay as they are written.
                if !label.starts_with(&format!("{}-", self.service))
                    && let Some(first) = label.get_mut(..1)
                {
                    first.make_ascii_uppercase();
                }
                label
            }
        }
    }

    fn explanation(&self) -> String {
        let sum = |count: fn(&TargetView) -> u32| self.targets.iter().map(count).sum::<u32>();
        let place = self
            .place()
            .filter(|_| self.targets.len() > 1 && self.lead().code != ReasonCode::Superseded);
        let place = place.map(|it| format!("In {it}: ")).unwrap_or_default();
        if let Some(PresentState { reason, .. }) = self.aftermath() {
            return place + &reason.with_advice();
        }
        let mut sentences = vec![place + &self.reason.message];
        if self.state == ReleaseState::Done {
            let took = self.since.since(self.launched.at).as_secs().duration();
            sentences.push(format!("It ended {took} after the launch."));
            sentences.extend(self.phases.iter().skip(1).filter_map(|phase| {
                Some(format!("{} promoted to {}%.", phase.asked_by.as_ref()?, phase.percent))
            }));
        } else {
            let (ready, all) = (sum(|it| it.ready_replicas), sum(|it| it.replicas));
            let silent = self.targets.iter().any(|target| target.last_seen.is_some());
            let when = if silent { " when last seen" } else { "" };
            sentences.push(format!("{} of {} ready{when}.", ready.grouped(), all.counted("Pod")));
        }
        match (self.state, sum(|target| target.restarts)) {
            (ReleaseState::Waiting, 0) => sentences.push("No new Pod has restarted.".to_owned()),
            (ReleaseState::Waiting, restarts) => {
                sentences.push(format!("New Pods have restarted {}.", restarts.counted("time")));
            }
            // The buttons say the same as the remedy.
            (ReleaseState::Paused, _) => {}
            _ => sentences.extend(self.reason.remedy.clone()),
        }
        sentences
            .extend(self.why_manual.clone().filter(|_| self.reason.code != ReasonCode::NotPassed));
        sentences
            .extend(self.rolled_back_for.iter().map(|it| format!("Before the rollback: {it}")));
        for target in &self.targets {
            let (name, cluster) = (&target.name, &target.cluster);
            let missing = target.missing.iter();
            sentences.extend(missing.map(|kind| format!("{kind} {name} is missing in {cluster}.")));
        }
        let asked = &self.asked;
        if asked.seen_by < asked.of && self.state != ReleaseState::Done {
            sentences.push(format!(
                "The {} by {} at {} has arrived in {} of {}.",
                asked.verb,
                asked.by,
                asked.at.format("%R"),
                asked.seen_by,
                asked.of.counted("cluster"),
            ));
        }
        sentences.join(" ")
    }

    fn troubles(&self) -> Vec<SharedTrouble<'_>> {
        let mut troubles: Vec<SharedTrouble<'_>> = Vec::new();
        for target in
            self.targets.iter().filter(|it| it.is_troubled() && it.reason.code != self.lead().code)
        {
            match troubles.iter_mut().find(|known| known.target.reason.code == target.reason.code) {
                Some(known) => known.others += 1,
                None => troubles.push(SharedTrouble { target, others: 0 }),
            }
        }
        troubles
    }

    fn way_back(&self) -> Option<String> {
        let offer = self.allowed(ReleaseVerb::Rollback)?;
        Some(format!("{}, about {}", offer.to_version.as_ref()?, offer.seconds?.duration()))
    }

    fn phase_bars(&self) -> Vec<PhaseBar> {
        self.phases.iter().map(|phase| self.phase_bar(phase)).collect()
    }

    fn phase_bar(&self, phase: &PhaseView) -> PhaseBar {
        let percent = phase.percent;
        let undone = self.rolling_back || self.outcome == Some(ReleaseOutcome::RolledBack);
        let advancing = self.state != ReleaseState::Done && !undone;
        let next = advancing && self.next_phase() == Some(percent);
        let skippable =
            percent > self.phase && !next && self.allowed(ReleaseVerb::Promote).is_some();
        let words = match (took(phase), phase.asked_at) {
            (Some(took), _) => took,
            (None, Some(_)) => {
                format!(
                    "{} of {}",
                    phase.reached_by.unwrap_or(0),
                    self.targets.len().counted("cluster")
                )
            }
            _ if percent < self.phase => "skipped".to_owned(),
            _ if next => "next".to_owned(),
            _ if skippable => "skip to here…".to_owned(),
            _ => String::new(),
        };
        let filled = match (phase.updated_replicas, phase.target_replicas) {
            _ if undone => 0,
            _ if phase.reached_at.is_some() => 100,
            (Some(updated), Some(target @ 1..)) => {
                u64::from(updated.min(target)) * 100 / u64::from(target)
            }
            _ => 0,
        };
        let href = skippable
            .then(|| self.verb_url(ReleaseVerb::Promote).with("toPhase", &percent.to_string()));
        PhaseBar { percent, filled, current: advancing && percent == self.phase, words, href }
    }
}
