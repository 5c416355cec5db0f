//! The messages of one object, one for each of its rollouts.

use crate::receipt::{Delivery, Receipt};
use crate::report::Report;
use crate::thread::Thread;

/// How many messages of one object may wait while Slack is down. This bounds the size of its status.
const THREADS: usize = 16;

/// What an object says about its rollout.
#[derive(Clone, Debug)]
pub enum Observation {
    /// The current state.
    Report(Box<Report>),
    /// Nothing, for example because its status lags behind its spec.
    Nothing,
    /// An open message should end with this sentence.
    Closed(&'static str),
}

pub(crate) struct Feed {
    /// Oldest first.
    pub(crate) threads: Vec<Thread>,
    /// The receipt that was last handed out.
    receipt: Receipt,
    deleted: bool,
}

impl Feed {
    pub(crate) fn restored(receipt: &Receipt) -> Self {
        let mut threads = Vec::from_iter(receipt.deliveries.iter().cloned().map(Thread::restored));
        if let Some((latest, earlier)) = threads.split_last_mut() {
            latest.problem.clone_from(&receipt.problem);
            earlier.iter_mut().for_each(|thread| thread.closed = true);
        }
        Self { threads, receipt: receipt.clone(), deleted: false }
    }

    pub(crate) fn observe(&mut self, observation: Observation) {
        match observation {
            Observation::Report(report) => self.update(*report),
            Observation::Nothing => {}
            Observation::Closed(why) => self.close(why),
        }
    }

    pub(crate) fn delete(&mut self) {
        self.deleted = true;
        self.close("The resource was deleted.");
    }

    /// Notes that the status holds `receipt`.
    pub(crate) fn confirm(&mut self, receipt: &Receipt) {
        for thread in &mut self.threads {
            let ours = &thread.delivery;
            thread.stored |= receipt.deliveries.iter().any(|stored| {
                (stored.number, &stored.ts, &stored.result) == (ours.number, &ours.ts, &ours.result)
            });
        }
    }

    /// Drops what is finished, and returns the receipt if it has changed.
    pub(crate) fn settle(&mut self) -> Option<Receipt> {
        for thread in &mut self.threads {
            // There is no status to wait for.
            thread.stored |= self.deleted;
            thread.settle();
        }
        let latest = self.threads.last()?;
        let (number, problem) = (latest.delivery.number, latest.problem.clone());
        let problem = problem.filter(|_| !latest.closed);
        self.threads.retain(|it| it.delivery.number == number || !it.delivery.is_finished());
        self.threads.drain(..self.threads.len().saturating_sub(THREADS));
        let deliveries = self.threads.iter().map(|it| it.delivery.clone()).collect();
        let before = std::mem::replace(&mut self.receipt, Receipt { deliveries, problem });
        (before != self.receipt && !self.deleted).then(|| self.receipt.clone())
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.threads.iter().all(|thread| thread.delivery.is_finished())
    }

    fn update(&mut self, report: Report) {
        let latest = self.threads.last().map(|thread| &thread.delivery);
        let open = latest.filter(|it| !it.is_finished()).map(|it| &it.rollout);
        let Some(rollout) = report.rollout.as_ref().or(open) else { return };
        let mut next = Delivery {
            rollout: rollout.clone(),
            number: latest.map_or(1, |it| it.number.wrapping_add(1)),
            requested_channel: report.channel.clone(),
            started_at: report.at,
            ..Delivery::default()
        };
        match self.threads.last_mut().filter(|it| it.delivery.rollout == next.rollout) {
            Some(same) if same.covers(report.state) => {
                if same.delivery.requested_channel == report.channel {
                    return same.update(report);
                }
                same.close("Its messages moved to another channel.");
                next.from_version.clone_from(&same.delivery.from_version);
                next.to_version.clone_from(&same.delivery.to_version);
                next.started_at = same.delivery.started_at;
            }
            _ => self.close("A newer rollout followed."),
        }
        let mut thread = Thread::new(next);
        thread.update(report);
        self.threads.push(thread);
    }

    fn close(&mut self, why: &str) {
        if let Some(latest) = self.threads.last_mut() {
            latest.close(why);
        }
    }
}
