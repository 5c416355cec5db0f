//! How the screens write numbers, times and states.

use std::fmt::Display;

use release::model::{
    Moment, ReasonCode, ReleaseOutcome, ReleaseState, StateReason, TargetView, Through,
};
use serde::Deserialize;
use serde_json::Value;

use super::frame::Frame;
use super::site::Site;

/// How many clusters a screen shows before it sums them up.
pub(super) const FEW_CLUSTERS: usize = 6;

/// Numbers as methods, which templates can call on values and references alike.
pub(super) trait Figure: Display + Copy + TryInto<u64> {
    /// `1,000`.
    fn grouped(self) -> String {
        release::figure::grouped(self)
    }

    /// `1 Pod`, `1,000 Pods`.
    fn counted(self, noun: &str) -> String {
        let number = self.grouped();
        format!("{number} {noun}{}", if number == "1" { "" } else { "s" })
    }

    /// Seconds as `14 min`.
    fn duration(self) -> String {
        match self.try_into().unwrap_or(u64::MAX) {
            seconds @ ..60 => format!("{seconds} s"),
            seconds @ ..7_200 => format!("{} min", seconds / 60),
            seconds @ ..172_800 => format!("{} h", seconds / 3_600),
            seconds => format!("{} days", seconds / 86_400),
        }
    }
}

impl Figure for u32 {}
impl Figure for u64 {}
impl Figure for usize {}

/// How a time is written.
pub(super) trait TimeText {
    fn format(self, pattern: &str) -> String;
    /// Never in seconds, which would be wrong as soon as they are read.
    fn age(self, frame: &Frame<impl Site>) -> String;
}

impl TimeText for Moment {
    fn format(self, pattern: &str) -> String {
        self.timestamp().strftime(pattern).to_string()
    }

    fn age(self, frame: &Frame<impl Site>) -> String {
        match frame.now.since(self).as_secs() {
            ..60 => "<1 min".to_owned(),
            seconds => seconds.duration(),
        }
    }
}

/// The operator writes RFC 3339 into its messages. This writes those times as the server's own are.
pub(super) fn readable_times(message: &str) -> String {
    let word = |word: &str| {
        let time = word.trim_end_matches([',', '.', ';', ':', ')']);
        let moment = time.ends_with('Z').then(|| Moment::deserialize(Value::from(time)).ok());
        moment
            .flatten()
            .map_or_else(|| word.to_owned(), |it| format!("{it}{}", &word[time.len()..]))
    };
    Vec::from_iter(message.split(' ').map(word)).join(" ")
}

/// How a state is drawn.
pub(super) trait StateStyle {
    fn class(self) -> &'static str;
}

impl StateStyle for ReleaseState {
    fn class(self) -> &'static str {
        match self {
            Self::Failed => "s-failed",
            Self::Blocked => "s-blocked",
            Self::Silent => "s-silent",
            Self::Waiting => "s-waits",
            Self::Paused => "s-paused",
            Self::Running => "s-runs",
            Self::Held => "s-held",
            Self::Done => "s-done",
        }
    }
}

/// How a release's cluster is drawn.
pub(super) trait TargetStyle {
    /// A cluster that has reached the phase has done its part.
    fn drawn_state(&self) -> ReleaseState;
    fn is_troubled(&self) -> bool;
    /// Whether its numbers count the Pods that are back on the earlier version.
    fn goes_back(&self) -> bool;
}

impl TargetStyle for TargetView {
    fn drawn_state(&self) -> ReleaseState {
        if self.state == ReleaseState::Waiting {
            ReleaseState::Done
        } else {
            self.state.given(&self.reason)
        }
    }

    fn is_troubled(&self) -> bool {
        matches!(
            self.drawn_state(),
            ReleaseState::Failed | ReleaseState::Blocked | ReleaseState::Silent
        )
    }

    fn goes_back(&self) -> bool {
        self.rolling_back || self.outcome == Some(ReleaseOutcome::RolledBack)
    }
}

/// How a reason is written.
pub(super) trait ReasonText {
    /// The label, for places where the version stands beside it already.
    fn caption(&self) -> &str;
    fn with_advice(&self) -> String;
}

impl ReasonText for StateReason {
    fn caption(&self) -> &str {
        if self.code == ReasonCode::Succeeded { "done" } else { &self.label }
    }

    fn with_advice(&self) -> String {
        self.remedy.iter().fold(self.message.clone(), |text, remedy| text + " " + remedy)
    }
}

/// How the way of a request is written.
pub(super) trait ThroughText {
    fn words(self) -> &'static str;
}

impl ThroughText for Through {
    fn words(self) -> &'static str {
        match self {
            Self::Api => "API",
            Self::Cli => "command line",
            Self::Ci => "CI",
            other => other.name(),
        }
    }
}

/// The names of a few clusters, or the number of many.
pub(super) fn clusters(names: &[String], separator: &str) -> String {
    if names.len() > FEW_CLUSTERS { names.len().counted("cluster") } else { names.join(separator) }
}

/// `eu-1`, or `eu-1 and 2 more`.
pub(super) fn and_more(cluster: &str, more: usize) -> String {
    if more == 0 { cluster.to_owned() } else { format!("{cluster} and {} more", more.grouped()) }
}

pub(super) fn short_commit(commit: &str) -> &str {
    commit.get(..7).unwrap_or(commit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_written_for_people_unless_they_are_part_of_a_name() {
        assert_eq!(
            readable_times("at 2026-01-02T03:04:05Z and, since 2026-01-02T03:04:06.5Z; so"),
            "at 2026-01-02 03:04:05 UTC and, since 2026-01-02 03:04:06 UTC; so"
        );
        for text in ["", " Z  é.", "app:2026-01-02T03:04:05Z", "2026-13-02T03:04:05Z"] {
            assert_eq!(readable_times(text), text);
        }
    }

    #[test]
    fn numbers_are_written_for_people() {
        let numbers = [0_u32, 999, 1_000, 123_456, 1_234_567].map(Figure::grouped);
        assert_eq!(numbers, ["0", "999", "1,000", "123,456", "1,234,567"]);
        let times = [59_u32, 60, 7_200, 172_800].map(Figure::duration);
        assert_eq!(times, ["59 s", "1 min", "2 h", "2 days"]);
    }
}
