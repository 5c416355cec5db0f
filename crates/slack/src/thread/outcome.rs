//! What the result of a call changes.

use std::time::Duration;

use tokio::time::Instant;

use super::plan::{Call, OVERVIEW, PAGE};
use super::{Search, Sent, Thread};
use crate::failure::{Failure, FailureKind};
use crate::web_api::Reply;

/// A search gives up after this many requests, of 200 messages each.
const SEARCH_REQUESTS: u32 = 10;
/// Fewer failures in a row are not worth a condition.
const REPORTED_FAILURES: u32 = 3;
/// The delay between retries doubles up to 2⁷ seconds.
const DOUBLINGS: u32 = 7;

impl Thread {
    /// Takes the result of the call that is under way.
    pub(crate) fn finish(&mut self, result: Result<Reply, Failure>, now: Instant) {
        let Some(sent) = self.sending.take() else { return };
        let edited = match sent.call {
            Call::EditOverview => Some(self.delivery.ts.clone()),
            Call::EditPage(index) => self.delivery.pages.get(index).cloned(),
            _ => None,
        };
        match result {
            Ok(reply) => self.succeeded(sent, edited, reply),
            Err(failure) => {
                if let Some(ts) = edited.filter(|_| failure.kind == FailureKind::Unknown) {
                    self.shown.remove(&ts);
                }
                self.failed(sent, &failure, now);
            }
        }
    }

    /// Reports a refusal that keeps this thread waiting. Returns whether that changed anything.
    pub(crate) fn refused(&mut self, failure: &Failure) -> bool {
        if self.closed && failure.kind == FailureKind::Channel {
            self.delivery.closing_text.clear();
            return true;
        }
        let problem = Some(failure.problem(&self.delivery.requested_channel));
        std::mem::replace(&mut self.problem, problem) != self.problem
    }

    fn note_alert(&mut self, situation: &str) {
        if !self.delivery.alerts.iter().any(|it| it == situation) {
            self.delivery.alerts.push(situation.to_owned());
        }
    }

    fn succeeded(&mut self, sent: Sent, edited: Option<String>, reply: Reply) {
        let in_channel = reply.message.as_ref().is_some_and(|it| it.thread_ts.is_none());
        match &sent.call {
            Call::SearchChannel | Call::SearchThread => return self.searched(&sent.call, &reply),
            Call::Delete(ts) => return self.forget(ts),
            Call::PostOverview => {
                self.delivery.channel = reply.channel;
                self.delivery.ts.clone_from(&reply.ts);
                self.thread_search = None;
                // If a crash made us delete this message as a duplicate, its replies would stay behind.
                self.stored = false;
                if self.needs_person() {
                    // A new message notifies by itself.
                    self.note_alert(&sent.situation);
                }
            }
            // Slack puts a reply to a deleted message into the channel.
            Call::PostAlert | Call::PostPage | Call::PostGroups if in_channel => {
                self.trash.push(reply.ts);
                return self.lose_overview(&Failure::new(FailureKind::Gone, "it was deleted"));
            }
            Call::PostAlert => self.note_alert(&sent.situation),
            Call::PostPage => self.delivery.pages.push(reply.ts.clone()),
            Call::PostGroups | Call::EditOverview | Call::EditPage(_) => {}
        }
        (self.failures, self.retry_at) = (0, None);
        self.problem.take_if(|_| !self.text_only);
        if !matches!(sent.call, Call::PostAlert | Call::PostGroups) {
            self.shown.insert(edited.unwrap_or(reply.ts), sent);
        }
    }

    fn searched(&mut self, call: &Call, reply: &Reply) {
        let id = self.delivery.id();
        for found in reply.messages.iter().flatten() {
            let (ts, payload) = (&found.ts, &found.metadata["event_payload"]);
            let known = self.delivery.pages.iter().chain(&self.trash).any(|it| it == ts);
            if payload["id"] != id || known || *ts == self.delivery.ts {
                continue;
            }
            match (call, payload["part"].as_str().unwrap_or_default()) {
                (Call::SearchChannel, OVERVIEW) if self.delivery.ts.is_empty() => {
                    self.delivery.ts.clone_from(ts);
                }
                (Call::SearchChannel, OVERVIEW) => self.trash.push(ts.clone()),
                (Call::SearchChannel, _) | (_, "") => {}
                (_, PAGE) => self.delivery.pages.push(ts.clone()),
                (_, situation) => self.note_alert(situation),
            }
        }
        let cursor = reply.response_metadata["next_cursor"].as_str().unwrap_or_default().to_owned();
        let search = match call {
            Call::SearchChannel => &mut self.channel_search,
            _ => &mut self.thread_search,
        };
        let requests = search.as_ref().map_or(0, |it| it.requests) + 1;
        *search = (!cursor.is_empty() && requests < SEARCH_REQUESTS)
            .then_some(Search { cursor, requests });
    }

    fn failed(&mut self, sent: Sent, failure: &Failure, now: Instant) {
        use FailureKind::{Channel, Gone, NotSent, Plan, RateLimited, Request, Token, Unknown};
        match (failure.kind, &sent.call) {
            // Even a post that got a 429 has been seen to appear.
            (Unknown | RateLimited(_), Call::PostOverview) => {
                self.channel_search = Some(Search::default());
            }
            (Unknown | RateLimited(_), Call::PostAlert | Call::PostPage) => {
                self.thread_search = Some(Search::default());
            }
            (_, Call::PostGroups) => self.groups.insert(0, sent.message.text),
            _ => {}
        }
        match (failure.kind, &sent.call) {
            // The limiter makes every thread wait for these.
            (RateLimited(_) | Token | Plan | Channel, _) => {}
            (NotSent | Unknown, _) | (Gone, Call::PostOverview) => self.back_off(failure, now),
            // The app may not read, so a message may appear twice.
            (_, Call::SearchChannel) => self.channel_search = None,
            (_, Call::SearchThread) => self.thread_search = None,
            (_, Call::Delete(ts)) => self.forget(ts),
            (Gone, Call::EditPage(index)) => self.trash.push(self.delivery.pages.remove(*index)),
            (Gone, _) => self.lose_overview(failure),
            (Request, _) => {
                self.refused(failure);
                if self.text_only {
                    // There is nothing simpler to fall back to. Try again with the next report.
                    self.overview = None;
                    self.back_off(failure, now);
                } else {
                    self.text_only = true;
                    self.render();
                }
            }
        }
    }

    fn back_off(&mut self, failure: &Failure, now: Instant) {
        self.failures += 1;
        self.retry_at = Some(now + Duration::from_secs(1 << self.failures.min(DOUBLINGS)));
        if self.failures >= REPORTED_FAILURES {
            self.refused(failure);
        }
    }

    fn lose_overview(&mut self, failure: &Failure) {
        self.delivery.ts.clear();
        self.trash.append(&mut self.delivery.pages);
        self.shown.clear();
        self.stored = false;
        self.losses += 1;
        if self.losses > 1 {
            self.refused(failure);
        }
    }

    fn forget(&mut self, ts: &str) {
        self.trash.retain(|it| it != ts);
        self.delivery.pages.retain(|it| it != ts);
    }
}
