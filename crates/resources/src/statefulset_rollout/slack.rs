//! A StatefulsetRollout's Slack message: where it goes, and its record in the status.

use super::{StatefulsetRollout, StatefulsetRolloutStatus, StatusCondition};
use crate::slack::{SLACK_FAILING, SlackMessage, Subscription};

impl StatefulsetRollout {
    /// `None` if it wants no Slack messages.
    pub fn subscription(&self) -> Option<Subscription> {
        Subscription::new(self.spec.channel()?, self.spec.notify_level)
    }
}

impl StatefulsetRolloutStatus {
    /// Sets `slackMessage` if there is a newer one, and the condition that follows from it.
    pub fn record_slack(&mut self, newer: Option<SlackMessage>) {
        self.slack_message = newer.or(self.slack_message.take());
        self.conditions.retain(|it| it.type_ != SLACK_FAILING);
        let problem = self.slack_message.as_ref().and_then(|it| it.problem.clone());
        self.conditions.extend(problem.map(|problem| StatusCondition {
            type_: SLACK_FAILING.to_owned(),
            status: "True".to_owned(),
            reason: problem.reason,
            message: problem.message,
            last_transition_time: Some(problem.since),
            observed_generation: self.observed_generation,
        }));
    }
}
