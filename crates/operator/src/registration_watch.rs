//! Watches the webhook configurations and CRDs by name, to notice a change or deletion at once
//! without polling.
//!
//! RBAC: `list` and `watch` on the two configurations and the two CRDs.

use crate::registration::{CONVERTED, NAME, Registered, mark};
use cluster::watch::{WatchUpdate, watch};
use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use objects::source::{Source, Watched};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// After this long without a repair, a change is repaired at once. Earlier changes get a backoff,
/// because a deployment tool or another operator version may be reverting ours.
const QUIET_PERIOD: Duration = Duration::from_secs(600);

/// The watch source of each registered object.
fn watched() -> [(&'static str, Source); 4] {
    const ADMISSION: &[&str] = &["/apis/admissionregistration.k8s.io/v1"];
    const DEFINITIONS: &[&str] = &["/apis/apiextensions.k8s.io/v1"];
    let one = |plural, served, name| Source { name: Some(name), ..Source::of(plural, served) };
    let hooks = |plural| (plural, one(plural, ADMISSION, NAME));
    let definition = |name| (name, one("customresourcedefinitions", DEFINITIONS, name));
    let [rollouts, releases] = CONVERTED;
    [
        hooks("validatingwebhookconfigurations"),
        hooks("mutatingwebhookconfigurations"),
        definition(rollouts),
        definition(releases),
    ]
}

/// Just enough of an object to tell whether it has changed.
#[derive(Clone, Debug, serde::Deserialize)]
#[serde(from = "Value")]
struct Version {
    resource_version: String,
    mark: String,
}

impl From<Value> for Version {
    fn from(raw: Value) -> Self {
        let text = |key: &str| raw["metadata"][key].as_str().unwrap_or_default();
        let generation = raw["metadata"]["generation"].as_i64();
        let mark = mark(text("uid"), generation, text("resourceVersion"));
        Self { resource_version: text("resourceVersion").to_owned(), mark }
    }
}

impl Watched for Version {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}

/// The latest unprocessed fingerprint of each object; `None` if the object does not exist.
type News = Arc<Mutex<BTreeMap<&'static str, Option<String>>>>;

/// Watches the registered objects for changes.
pub(crate) struct RegistrationWatch {
    news: News,
    heard: Arc<Notify>,
    watches: FuturesUnordered<BoxFuture<'static, ()>>,
    repaired: Option<Instant>,
    pause: Duration,
}

impl RegistrationWatch {
    /// Creates the watches. They only run while [`altered`](Self::altered) is awaited.
    pub(crate) fn new(client: &kube::Client) -> Self {
        let (news, heard) = (News::default(), Arc::new(Notify::new()));
        let watches = watched().into_iter().map(|(thing, source)| {
            let (news, heard) = (news.clone(), heard.clone());
            let on_update = move |seen: WatchUpdate<Version>| {
                let stands = match seen {
                    WatchUpdate::All(all, _) => all.into_iter().next().map(|it| it.mark),
                    WatchUpdate::Applied(one) => Some(one.mark),
                    WatchUpdate::Deleted(_) => None,
                    WatchUpdate::Served(_) | WatchUpdate::Broken { .. } | WatchUpdate::Open => {
                        return;
                    }
                };
                news.lock().unwrap_or_else(PoisonError::into_inner).insert(thing, stands);
                heard.notify_one();
            };
            watch(client.clone(), source, None, 0, on_update).boxed()
        });
        let watches = watches.collect();
        Self { news, heard, watches, repaired: None, pause: Duration::ZERO }
    }

    /// Waits until an object differs from what was registered and the backoff has passed. Returns
    /// the object's name.
    pub(crate) async fn altered(&mut self, registered: &Registered) -> &'static str {
        let thing = loop {
            let news =
                std::mem::take(&mut *self.news.lock().unwrap_or_else(PoisonError::into_inner));
            let other =
                news.into_iter().find(|(thing, stands)| registered.get(thing) != Some(stands));
            if let Some((thing, _)) = other {
                break thing;
            }
            tokio::select! {
                biased;
                () = self.heard.notified() => {}
                Some(()) = self.watches.next() => {}
            }
        };
        let again = self.repaired.is_some_and(|at| at.elapsed() < QUIET_PERIOD);
        let longer = (self.pause * 2).clamp(Duration::from_secs(1), QUIET_PERIOD);
        self.pause = if again { longer } else { Duration::ZERO };
        tokio::time::sleep(self.pause).await;
        self.repaired = Some(Instant::now());
        thing
    }
}
