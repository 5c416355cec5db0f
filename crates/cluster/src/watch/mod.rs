//! Lists and then watches one kind forever, with backoff. A broken watch loses nothing: objects
//! missing from the next list count as deleted.
//!
//! RBAC: `list` and `watch` on the kind.
//!
//! We don't use the `watcher` of kube-runtime (5.0.0), because it:
//!
//! - reopens a watch that ends immediately without any delay;
//! - asks for the same version again after a 410 on opening;
//! - resets its backoff whenever an attempt gets as far as a connection;
//! - needs full metadata, most of which we would discard for each Pod.

mod definition;
pub(crate) mod on_demand;

use std::time::Duration;

use futures::{StreamExt, stream::BoxStream};
use kube::Client;
use kube::core::{Request, WatchEvent, params};
use objects::source::{Source, Watched};
use serde::Deserialize;
use tokio::time::Instant;
use tracing::{debug, warn};

use crate::backoff::Backoff;
use crate::wire;

/// The page size for lists.
const PAGE: u32 = 500;
/// How long the server is asked to keep a watch open, in seconds.
const OPEN: u32 = 290;
/// The idle timeout. On a live connection the server closes the watch before this.
const SILENCE: Duration = Duration::from_secs(295);
/// A watch that ends this quickly without an event counts as failed.
const TOO_SHORT: Duration = Duration::from_secs(1);
/// How long a page of a list may take.
const PAGE_TIME_OUT: Duration = Duration::from_secs(60);

/// An update from a watch.
#[derive(Clone, Debug, PartialEq)]
pub enum WatchUpdate<K> {
    /// The prefix from [`Source::served`] that serves the kind. Sent before each list.
    Served(&'static str),
    /// A full list and its resourceVersion. Objects not in it are gone.
    All(Vec<K>, String),
    /// An object was added or modified.
    Applied(K),
    /// An object was deleted; this is its last state.
    Deleted(K),
    /// The watch failed and will be retried.
    Broken {
        /// The error.
        why: String,
        /// Whether a permission is missing.
        forbidden: bool,
    },
    /// The watch that had failed is open again; nothing was missed.
    Open,
}

#[derive(Deserialize)]
struct List<K> {
    #[serde(default)]
    metadata: ListMeta,
    items: Vec<K>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ListMeta {
    resource_version: String,
    #[serde(rename = "continue")]
    next: Option<String>,
}

/// Why a list or a watch came to an end.
enum End {
    /// The watch timed out normally; resume from the last version.
    Resume,
    /// Resume from the last version after a backoff.
    Failed(String, Option<u32>),
    /// The same, after a 403.
    Forbidden(String),
    /// The version is too old, or something cannot be read: list again, after a pause.
    Desynced(String),
    /// The server does not know the kind.
    Unknown(String),
}

/// Lists and watches until dropped, passing every update to the callback in order.
///
/// `namespace` is `None` for all. `jitter` seeds the backoff.
pub async fn watch<K: Watched>(
    client: Client,
    source: Source,
    namespace: Option<String>,
    jitter: u64,
    mut on_update: impl FnMut(WatchUpdate<K>),
) {
    let kind = source.title;
    let mut backoff = Backoff::new(jitter);
    let mut version: Option<String> = None;
    let mut broken = false;
    // The API prefixes to try.
    let mut places = ApiPrefixes::new(source.served);
    // The CRD's resourceVersion at the last failed attempt.
    let mut tried = String::new();
    loop {
        let at = WatchTarget {
            client: &client,
            source,
            path: places.path(source, namespace.as_deref()),
        };
        let end = match &mut version {
            None => match list::<K>(&at).await {
                Ok((items, listed)) => {
                    debug!(kind, items = items.len(), version = listed, "listed");
                    on_update(WatchUpdate::Served(places.found()));
                    on_update(WatchUpdate::All(items, listed.clone()));
                    backoff.reset();
                    broken = false;
                    version = Some(listed);
                    continue;
                }
                Err(end) => end,
            },
            Some(version) => match open::<K>(&at, version).await {
                Ok(stream) => {
                    if std::mem::take(&mut broken) {
                        on_update(WatchUpdate::Open);
                    }
                    follow(stream, version, &mut backoff, &mut on_update).await
                }
                Err(end) => end,
            },
        };
        let forbidden = matches!(end, End::Forbidden(_));
        let (why, asked) = match end {
            End::Resume => continue,
            End::Failed(why, asked) => (why, asked),
            End::Forbidden(why) => (why, None),
            End::Desynced(why) => {
                // The server is answering again, so relist soon. Until then we miss every change,
                // including a pause.
                backoff.reset();
                version = None;
                (why, None)
            }
            End::Unknown(why) => {
                version = None;
                if places.next() {
                    continue;
                }
                if let Some(name) = source.definition {
                    debug!(kind, why, "there is no such kind");
                    on_update(WatchUpdate::All(Vec::new(), String::new()));
                    broken = false;
                    backoff.reset();
                    match namespace {
                        Some(_) => tokio::time::sleep(definition::UNWATCHED).await,
                        None => {
                            definition::wait_until_served(
                                &client, source, name, jitter, &mut tried,
                            )
                            .await;
                        }
                    }
                    continue;
                }
                (why, None)
            }
        };
        let pause = backoff.pause().max(Duration::from_secs(asked.unwrap_or(0).into()));
        if !(forbidden && source.may_be_forbidden) {
            warn!(kind, ?pause, why, "watch failed; retrying");
        }
        broken = true;
        on_update(WatchUpdate::Broken { why, forbidden });
        tokio::time::sleep(pause).await;
    }
}

/// Cycles through a kind's API prefixes. When all have failed, it starts again at the preferred
/// one.
struct ApiPrefixes {
    all: &'static [&'static str],
    at: usize,
    /// Misses since the last success.
    misses: usize,
}

impl ApiPrefixes {
    fn new(all: &'static [&'static str]) -> Self {
        Self { all, at: 0, misses: 0 }
    }

    fn path(&self, source: Source, namespace: Option<&str>) -> String {
        source.collection(self.all.get(self.at).copied().unwrap_or_default(), namespace)
    }

    /// Records a success and returns the current prefix.
    fn found(&mut self) -> &'static str {
        self.misses = 0;
        self.all.get(self.at).copied().unwrap_or_default()
    }

    /// Records a miss and moves on. Returns `false` once all prefixes have been tried.
    fn next(&mut self) -> bool {
        self.misses += 1;
        let over = self.misses >= self.all.len();
        (self.at, self.misses) = match over {
            true => (0, 0),
            false => ((self.at + 1) % self.all.len(), self.misses),
        };
        !over
    }
}

/// The target of a list or watch request.
struct WatchTarget<'a> {
    client: &'a Client,
    source: Source,
    path: String,
}

/// Fetches all pages. Returns the items and the version to watch from.
async fn list<K: Watched>(at: &WatchTarget<'_>) -> Result<(Vec<K>, String), End> {
    let request = Request::new(at.path.as_str());
    let mut items = Vec::new();
    let mut next: Option<String> = None;
    loop {
        let ask = params::ListParams {
            field_selector: at.source.field_selector(),
            limit: Some(PAGE),
            continue_token: next.take(),
            ..params::ListParams::default()
        };
        let ask =
            if at.source.metadata_only { request.list_metadata(&ask) } else { request.list(&ask) };
        let ask = ask.map_err(|error| End::Desynced(error.to_string()))?;
        let page = tokio::time::timeout(PAGE_TIME_OUT, at.client.request::<List<K>>(ask)).await;
        let page = page
            .map_err(|_| End::Failed("no answer to a list".to_owned(), None))?
            .map_err(|error| failed(&error))?;
        items.extend(page.items);
        match page.metadata.next.filter(|token| !token.is_empty()) {
            Some(token) => next = Some(token),
            None if page.metadata.resource_version.is_empty() => {
                return Err(End::Desynced("a list without a resourceVersion".to_owned()));
            }
            None => return Ok((items, page.metadata.resource_version)),
        }
    }
}

type Events<K> = BoxStream<'static, kube::Result<WatchEvent<K>>>;

async fn open<K: Watched>(at: &WatchTarget<'_>, version: &str) -> Result<Events<K>, End> {
    let request = Request::new(at.path.as_str());
    let ask = params::WatchParams {
        field_selector: at.source.field_selector(),
        timeout: Some(OPEN),
        bookmarks: true,
        ..params::WatchParams::default()
    };
    let ask = match at.source.metadata_only {
        true => request.watch_metadata(&ask, version),
        false => request.watch(&ask, version),
    };
    let ask = ask.map_err(|error| End::Desynced(error.to_string()))?;
    match tokio::time::timeout(wire::TIME_OUT, at.client.request_events::<K>(ask)).await {
        Ok(Ok(stream)) => Ok(stream.boxed()),
        Ok(Err(error)) => Err(failed(&error)),
        Err(_) => Err(End::Failed("no answer to a watch".to_owned(), None)),
    }
}

/// Follows one watch until it ends, advancing `version` with each event.
async fn follow<K: Watched>(
    mut stream: Events<K>,
    version: &mut String,
    backoff: &mut Backoff,
    on_update: &mut impl FnMut(WatchUpdate<K>),
) -> End {
    let opened = Instant::now();
    let mut silent = true;
    loop {
        let event = match tokio::time::timeout(SILENCE, stream.next()).await {
            Ok(Some(Ok(event))) => event,
            Ok(Some(Err(error))) => return failed(&error),
            Ok(None) if silent && opened.elapsed() < TOO_SHORT => {
                return End::Failed("the watch ended at once".to_owned(), None);
            }
            Ok(None) | Err(_) => return End::Resume,
        };
        match event {
            WatchEvent::Added(object) | WatchEvent::Modified(object) => {
                version.clear();
                version.push_str(object.resource_version());
                on_update(WatchUpdate::Applied(object));
            }
            WatchEvent::Deleted(object) => {
                version.clear();
                version.push_str(object.resource_version());
                on_update(WatchUpdate::Deleted(object));
            }
            WatchEvent::Bookmark(mark) => *version = mark.metadata.resource_version,
            WatchEvent::Error(status) if status.code == 410 => {
                return End::Desynced(status.message);
            }
            WatchEvent::Error(status) => {
                let asked = status.details.as_ref().map(|details| details.retry_after_seconds);
                return End::Failed(status.message, asked);
            }
        }
        if version.is_empty() {
            return End::Desynced("an event without a resourceVersion".to_owned());
        }
        silent = false;
        backoff.reset();
    }
}

fn failed(error: &kube::Error) -> End {
    match error {
        kube::Error::Api(status) if status.code == 410 => End::Desynced(status.message.clone()),
        kube::Error::Api(status) if status.code == 404 => End::Unknown(status.message.clone()),
        kube::Error::Api(status) if status.code == 403 => End::Forbidden(status.message.clone()),
        // kube parses any line that is not an event as an empty Status.
        kube::Error::Api(status) if status.code == 0 => {
            End::Desynced("cannot read an event".to_owned())
        }
        kube::Error::Api(status) => {
            let asked = status.details.as_ref().map(|details| details.retry_after_seconds);
            End::Failed(status.message.clone(), asked)
        }
        kube::Error::SerdeError(error) => End::Desynced(format!("cannot read an object: {error}")),
        error => End::Failed(wire::chain(error), None),
    }
}
