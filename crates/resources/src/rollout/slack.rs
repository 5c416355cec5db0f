//! A Rollout's Slack message: where it goes, and its record in the status.

use super::{Rollout, RolloutCondition, RolloutStatus};
use crate::slack::{CHANNEL, LEVEL, SLACK_FAILING, SlackMessage, Subscription, level};

impl Rollout {
    /// `None` if it wants no Slack messages.
    pub fn subscription(&self) -> Option<Subscription> {
        let annotations = self.metadata.annotations.as_ref()?;
        Subscription::new(
            annotations.get(CHANNEL)?,
            annotations.get(LEVEL).and_then(|it| level(it)),
        )
    }
}

impl RolloutStatus {
    /// Sets `slackMessage` if there is a newer one, and the condition that follows from it.
    pub fn record_slack(&mut self, newer: Option<SlackMessage>) {
        self.slack_message = newer.or(self.slack_message.take());
        self.conditions.retain(|it| it.type_ != SLACK_FAILING);
        let problem = self.slack_message.as_ref().and_then(|it| it.problem.clone());
        self.conditions.extend(problem.map(|problem| RolloutCondition {
            type_: SLACK_FAILING.to_owned(),
            status: "True".to_owned(),
            reason: problem.reason,
            message: problem.message,
            last_transition_time: Some(problem.since),
            last_update_time: Some(problem.since),
            ..RolloutCondition::default()
        }));
    }
}
