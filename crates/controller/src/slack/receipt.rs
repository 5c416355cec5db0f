//! Converts between the notifier's receipt and `status.slackMessage`.

use jiff::Timestamp;
use resources::slack::{SlackDelivery, SlackMessage, SlackProblem};
use slack::{Delivery, Problem, Receipt};

/// The two types have the same fields, but neither crate may use the other.
macro_rules! delivery {
    ($type:ident from $it:ident) => {
        $type {
            rollout: $it.rollout,
            number: $it.number,
            requested_channel: $it.requested_channel,
            channel: $it.channel,
            ts: $it.ts,
            pages: $it.pages,
            alerts: $it.alerts,
            from_version: $it.from_version,
            to_version: $it.to_version,
            started_at: $it.started_at,
            result: $it.result,
            closing_text: $it.closing_text,
        }
    };
}

pub(super) fn read(message: SlackMessage) -> Receipt {
    Receipt {
        deliveries: message.deliveries.into_iter().map(|it| delivery!(Delivery from it)).collect(),
        problem: message.problem.map(|it| Problem { reason: it.reason, message: it.message }),
    }
}

/// `since` is when the problem began, if there is one.
pub(super) fn write(Receipt { deliveries, problem }: Receipt, since: Timestamp) -> SlackMessage {
    let Delivery { channel, ts, pages, .. } = deliveries.last().cloned().unwrap_or_default();
    SlackMessage {
        channel,
        ts,
        pages,
        deliveries: deliveries.into_iter().map(|it| delivery!(SlackDelivery from it)).collect(),
        problem: problem.map(|Problem { reason, message }| SlackProblem { reason, message, since }),
    }
}
