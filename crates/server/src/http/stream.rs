//! Server-sent events. Each stream reads the store from its own position and only when the client
//! takes more, so nothing queues up for a slow client and any replica can resume it.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use futures::{StreamExt, stream};
use http::HeaderMap;
use release::model::{ListQuery, Moment};
use release::{Caller, ErrorCode};
use serde_json::json;
use tokio::sync::broadcast;
use tokio::sync::broadcast::error::RecvError;
use tokio::time::{Instant, sleep_until};

use super::extract::header_text;
use super::quota::Share;
use super::{Server, text};
use crate::access::Credential;
use crate::service::Rewinds;
use crate::{LiveUpdate, Problem};

pub(super) const EVENT_STREAM: &str = "text/event-stream";
pub(super) const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);
pub(super) const PING_INTERVAL: Duration = Duration::from_secs(10);

pub(super) async fn open(
    server: Server,
    caller: Caller,
    query: ListQuery,
    headers: &HeaderMap,
) -> Result<Response, Problem> {
    // A browser reconnects to the same URL, so the header wins over `after`.
    let resumed = header_text(headers, "last-event-id").map(str::parse::<i64>).transpose();
    let resumed = resumed
        .map_err(|_| Problem::new(ErrorCode::Unreadable, "Last-Event-ID must be a number."))?;
    let share = server.admit_stream(&caller)?;
    let updates = server.releases.subscribe();
    let (resumed, rewinds) = (resumed.or(query.after), server.releases.rewinds());
    let position = match resumed {
        Some(position) => position,
        None => server.releases.event_range().await?.1,
    };
    server.metrics.streams.inc();
    let subscriber = Subscriber {
        credential: server.credential(headers),
        query: ListQuery { limit: Some(200), page_token: None, ..query },
        server,
        caller,
        updates,
        position,
        rewinds,
        in_doubt: resumed.is_some_and(|it| (1..=rewinds.last_event).contains(&it)),
        behind: true,
        changed: None,
        next_progress: Instant::now(),
        next_ping: Instant::now(),
        _share: share,
    };
    // With this id, a client that is cut off before its first event still resumes without a gap.
    let start = stream::iter([format!("retry: 1000\nid: {position}\n\n")]);
    let rest = stream::unfold(subscriber, |mut it| async { Some((it.next().await?, it)) });
    Ok(respond(Body::from_stream(start.chain(rest).map(Ok::<_, Infallible>))))
}

pub(super) fn respond(frames: Body) -> Response {
    let headers = [
        ("content-type", EVENT_STREAM),
        // These two keep proxies from buffering and compressing.
        ("cache-control", "private, no-cache, no-transform"),
        ("x-accel-buffering", "no"),
    ];
    (headers, frames).into_response()
}

pub(super) fn ping(time: Moment) -> String {
    format!("event: ping\ndata: {}\n\n", json!({"time": time}))
}

pub(super) fn progress(releases: &BTreeSet<String>) -> String {
    format!("event: progress\ndata: {}\n\n", json!({"releases": releases}))
}

struct Subscriber {
    server: Server,
    credential: Credential,
    caller: Caller,
    query: ListQuery,
    updates: broadcast::Receiver<LiveUpdate>,
    /// The last event that was sent or filtered out.
    position: i64,
    rewinds: Rewinds,
    /// Whether the client may have its position from before the database went back in time.
    in_doubt: bool,
    /// Whether the store may have events after `position`.
    behind: bool,
    /// The releases for the next `progress`. Empty if only workloads, rollouts or clusters changed.
    changed: Option<BTreeSet<String>>,
    next_progress: Instant,
    next_ping: Instant,
    _share: Share,
}

impl Subscriber {
    /// The next frames. An error ends the stream; the client learns of it when it reconnects.
    async fn next(&mut self) -> Option<String> {
        loop {
            tokio::select! { biased;
                () = self.server.stopped() => return None,
                () = sleep_until(self.next_ping) => {
                    self.next_ping = Instant::now() + PING_INTERVAL;
                    // Makes an idle stream check its credential too.
                    self.behind = true;
                    return Some(ping(self.server.releases.now()));
                }
                () = sleep_until(self.next_progress), if self.changed.is_some() => {
                    self.next_progress = Instant::now() + PROGRESS_INTERVAL;
                    return self.changed.take().as_ref().map(progress);
                }
                update = self.updates.recv() => match update {
                    Ok(update) => self.note(update),
                    // Only progress was lost. Stored events continue from `position`.
                    Err(RecvError::Lagged(_)) => {
                        self.updates = self.updates.resubscribe();
                        self.behind = true;
                        return Some(self.reset());
                    }
                    Err(RecvError::Closed) => return None,
                },
                () = std::future::ready(()), if self.behind => {
                    let frames = self.read_events().await.ok()?;
                    if !frames.is_empty() {
                        return Some(frames);
                    }
                }
            }
        }
    }

    fn note(&mut self, update: LiveUpdate) {
        let wants = |filter: &[String], name| filter.is_empty() || filter.contains(name);
        match update {
            LiveUpdate::Events => self.behind = true,
            LiveUpdate::Release { id, service, stage } => {
                if self.caller.permissions.may_view(&service, Some(&stage))
                    && wants(&self.query.release, &id)
                    && wants(&self.query.service, &service)
                    && wants(&self.query.stage, &stage)
                {
                    self.changed.get_or_insert_default().insert(id);
                }
            }
            LiveUpdate::Rollouts { namespace } => {
                if self.query.release.is_empty()
                    && self.caller.permissions.may_view_rollouts(namespace.as_deref())
                {
                    self.changed.get_or_insert_default();
                }
            }
            LiveUpdate::Fleet => {
                if self.query.release.is_empty() {
                    self.changed.get_or_insert_default();
                }
            }
        }
    }

    async fn read_events(&mut self) -> Result<String, Problem> {
        let _turn = self.server.releases.read_turn(&self.caller).await?;
        let (oldest, newest) = self.server.releases.event_range().await?;
        self.query.after = Some(self.position);
        let page = self.server.releases.events(&self.caller, &self.query).await?;
        // Notices if what was just read does not continue what was sent.
        self.server.releases.catalog().await?;
        let rewinds = self.server.releases.rewinds();
        let rewound = std::mem::replace(&mut self.rewinds, rewinds) != rewinds;
        let in_doubt = std::mem::take(&mut self.in_doubt);
        // Out of range, the events were pruned, or the database was restored from a backup.
        if rewound || !(oldest - 1..=newest).contains(&self.position) {
            self.position = newest;
            return Ok(self.reset());
        }
        if in_doubt {
            return Ok(self.reset());
        }
        // After the read, so that nothing newer than a revocation gets out.
        self.server.access.authenticate(&self.credential, self.caller.through).await?;
        self.behind = page.next_page_token.is_some();
        let last = page.items.last().map_or(self.position, |event| event.number);
        self.position = if self.behind { last } else { last.max(newest) };
        let frames =
            page.items.iter().map(|it| format!("id: {}\ndata: {}\n\n", it.number, text::json(it)));
        Ok(frames.collect())
    }

    fn reset(&self) -> String {
        format!("event: reset\nid: {}\ndata: {{}}\n\n", self.position)
    }
}

impl Drop for Subscriber {
    fn drop(&mut self) {
        self.server.metrics.streams.dec();
    }
}
