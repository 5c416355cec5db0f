//! One rollout's message and its replies: what Slack should show, and what it does show.
//!
//! This file follows the reports, `plan` derives calls from the difference, and `outcome` takes their results.

mod plan;
mod outcome;

use std::collections::{BTreeMap, BTreeSet};

use tokio::time::Instant;

use crate::message::Message;
use crate::receipt::{Delivery, Problem};
use crate::render;
use crate::report::{Report, ReportState};

pub(crate) use plan::{Call, Job};

/// How many debug lines may wait while Slack is down.
const WAITING_GROUPS: usize = 100;

#[derive(Default)]
pub(crate) struct Thread {
    pub(crate) delivery: Delivery,
    pub(crate) problem: Option<Problem>,
    /// Whether the status holds the message's ID or the intent to post it, and the result if there is one.
    /// Nothing is sent until it does.
    pub(crate) stored: bool,
    /// Whether the object has moved on, so that nobody would learn of a problem.
    pub(crate) closed: bool,

    /// `None` after a restart, until the first report.
    report: Option<Report>,
    overview: Option<Message>,
    pages: Vec<Message>,
    groups: Vec<String>,
    /// Messages to delete.
    trash: Vec<String>,

    /// The content of each message by its ID, where it is certain.
    shown: BTreeMap<String, Sent>,
    sending: Option<Sent>,
    groups_sent_at: Option<Instant>,
    /// Set while Slack may have an overview whose ID we lack.
    channel_search: Option<Search>,
    /// The same for replies.
    thread_search: Option<Search>,

    /// Failed calls in a row.
    failures: u32,
    retry_at: Option<Instant>,
    /// How often the overview has disappeared.
    losses: u32,
    /// Slack refused a payload.
    text_only: bool,
}

/// A call that was started.
struct Sent {
    call: Call,
    message: Message,
    situation: String,
    at: Instant,
}

/// The position in a listing of messages.
#[derive(Default)]
struct Search {
    cursor: String,
    requests: u32,
}

impl Thread {
    pub(crate) fn new(delivery: Delivery) -> Self {
        Self { delivery, ..Self::default() }
    }

    /// A thread from a status. The previous operator may have posted more than it recorded.
    pub(crate) fn restored(delivery: Delivery) -> Self {
        let mut thread = Self {
            channel_search: delivery.ts.is_empty().then(Search::default),
            thread_search: Some(Search::default()),
            ..Self::new(delivery)
        };
        thread.render();
        thread
    }

    /// Whether a report on the same rollout belongs to this message. A result is never overwritten.
    pub(crate) fn covers(&self, state: ReportState) -> bool {
        let scaling = self.ended(ReportState::Done) && state == ReportState::Running;
        !self.delivery.is_final() || self.ended(state) || scaling
    }

    pub(crate) fn update(&mut self, mut report: Report) {
        let lacks_report = self.report.is_none() && !self.delivery.is_finished();
        if self.delivery.is_final() && !(lacks_report && self.ended(report.state)) {
            return;
        }
        if let Some(before) = self.report.clone().filter(|_| report.rollout.is_none()) {
            // The object's annotations may be those of the next rollout by now.
            let Report { launched_by, branch, commit, release_url, .. } = before;
            report = Report { launched_by, branch, commit, release_url, ..report };
        }
        let Delivery { from_version, to_version, .. } = &mut self.delivery;
        for (kept, seen) in [(from_version, &mut report.from), (to_version, &mut report.to)] {
            if kept.is_empty() && report.rollout.is_some() {
                kept.clone_from(seen);
            }
            seen.clone_from(kept);
        }
        if report.state.is_final() {
            self.set_result(report.state);
            self.delivery.closing_text = render::summary(&report);
        } else {
            self.delivery.closing_text = render::summary_without_result(&report);
            self.note_group(&report);
        }
        self.report = Some(report);
        self.render();
    }

    /// Ends the message with `why`, unless it has a result.
    pub(crate) fn close(&mut self, why: &str) {
        self.closed = true;
        if self.delivery.is_final() {
            return;
        }
        if let Some(report) = self.report.clone() {
            self.update(Report { state: ReportState::Closed, reason: why.to_owned(), ..report });
        } else {
            self.set_result(ReportState::Closed);
            self.delivery.closing_text = format!("{} {why}", self.delivery.closing_text);
            self.render();
        }
    }

    /// Marks the delivery as finished if nothing is left to send.
    pub(crate) fn settle(&mut self) {
        if self.delivery.is_final() && self.sending.is_none() && self.missing().is_empty() {
            self.delivery.closing_text.clear();
            self.problem.take_if(|_| !self.text_only);
        }
    }

    /// The channel's ID if it is known, else its name.
    pub(crate) fn channel(&self) -> &str {
        let Delivery { channel, requested_channel, .. } = &self.delivery;
        if channel.is_empty() { requested_channel } else { channel }
    }

    fn ended(&self, state: ReportState) -> bool {
        self.delivery.result == state.words()
    }

    fn set_result(&mut self, state: ReportState) {
        self.stored &= self.ended(state);
        state.words().clone_into(&mut self.delivery.result);
    }

    fn situation(&self) -> String {
        self.report.as_ref().map(Report::situation).unwrap_or_default()
    }

    fn render(&mut self) {
        let delivery = &self.delivery;
        self.overview = match &self.report {
            Some(report) if self.text_only => Some(render::short(&render::summary(report))),
            Some(report) => Some(render::overview(report, delivery.started_at)),
            None => delivery.is_final().then(|| render::short(&delivery.closing_text)),
        };
        self.pages = self.report.as_ref().map(render::pages).unwrap_or_default();
    }

    fn note_group(&mut self, report: &Report) {
        if !report.debug || self.groups.len() >= WAITING_GROUPS {
            return;
        }
        let before: BTreeSet<&str> =
            self.report.iter().flat_map(|it| &it.pods).map(|pod| &*pod.name).collect();
        let names = report.pods.iter().map(|pod| &*pod.name);
        let names: Vec<&str> = names.filter(|name| !before.contains(name)).collect();
        if !names.is_empty() {
            self.groups.push(render::group(&names, report.at));
        }
    }
}
