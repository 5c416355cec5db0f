//! `canaryStatus.message`, which has the fixed form of OpenKruise Rollouts.
//!
//! It is the only place in a Rollout's status that has the state of the batch. A pipeline may not be allowed
//! to read the BatchRelease, so `sluice status` gets the state from here.

use std::fmt;

use super::BatchState;

const START: &str = "BatchRelease is at state ";

/// A Rollout's copy of what its BatchRelease reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchMessage {
    /// `None` before the first batch.
    pub state: Option<BatchState>,
    /// The id of the release.
    pub rollout_id: String,
    /// The batch, from 1.
    pub step: u32,
    /// Why the batch is not ready, and any surplus, in words.
    pub detail: Option<String>,
}

impl BatchMessage {
    /// `None` for a message of any other form.
    pub fn parse(message: &str) -> Option<Self> {
        let (state, rest) = message.strip_prefix(START)?.split_once(", rollout-id ")?;
        let (rollout_id, rest) = rest.split_once(", step ")?;
        let (step, detail) = match rest.split_once(", ") {
            Some((step, detail)) => (step, Some(detail.to_owned())),
            None => (rest, None),
        };
        let (state, rollout_id) = (BatchState::of(state), rollout_id.to_owned());
        Some(Self { state, rollout_id, step: step.parse().ok()?, detail })
    }
}

impl fmt::Display for BatchMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { state, rollout_id, step, detail } = self;
        let state = state.map(BatchState::name).unwrap_or_default();
        write!(f, "{START}{state}, rollout-id {rollout_id}, step {step}")?;
        detail.iter().try_for_each(|detail| write!(f, ", {detail}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_what_it_prints() {
        for (state, id, detail) in [
            (None, "", None),
            (Some(BatchState::Ready), "web-v2", None),
            (Some(BatchState::Verifying), "web-v2", Some("3 updated, step 9, none ready")),
        ] {
            let (rollout_id, detail) = (id.to_owned(), detail.map(str::to_owned));
            let message = BatchMessage { state, rollout_id, step: 2, detail };
            assert_eq!(BatchMessage::parse(&message.to_string()), Some(message));
        }
        assert_eq!(BatchMessage::parse("BatchRelease is at state Ready"), None);
    }
}
