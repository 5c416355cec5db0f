//! Waits for an optional CRD. Watching it by name avoids polling and notices an installation at
//! once.
//!
//! RBAC: `list` and `watch` on the `customresourcedefinitions` of these names.

use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use kube::Client;
use objects::source::{Source, Watched};
use serde::Deserialize;
use serde_json::Value;
use tokio::time::{Instant, sleep, sleep_until};

use crate::watch::{WatchUpdate, watch};

/// The retry delay when the CRD exists but its kind is not served, or the CRD watch keeps failing.
const ABSENT: Duration = Duration::from_secs(30);
/// The polling interval in single-namespace mode, which may not watch cluster-scoped CRDs.
pub(crate) const UNWATCHED: Duration = Duration::from_secs(300);

/// Just enough of a CRD to tell whether its kind is served.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "Value")]
struct Definition {
    resource_version: String,
    /// `/apis/GROUP/VERSION` for each version that is served; none before it is established.
    served: Vec<String>,
}

impl From<Value> for Definition {
    fn from(raw: Value) -> Self {
        let conditions = raw["status"]["conditions"].as_array().into_iter().flatten();
        let mut established = conditions.filter(|it| it["type"] == "Established");
        let established = established.any(|it| it["status"] == "True");
        let group = raw["spec"]["group"].as_str().unwrap_or_default();
        let versions = raw["spec"]["versions"].as_array().into_iter().flatten();
        let versions = versions.filter(|version| established && version["served"] == true);
        let served = versions.filter_map(|version| version["name"].as_str());
        let served = served.map(|version| format!("/apis/{group}/{version}")).collect();
        let version = raw["metadata"]["resourceVersion"].as_str();
        Self { resource_version: version.unwrap_or_default().to_owned(), served }
    }
}

impl Watched for Definition {
    fn resource_version(&self) -> &str {
        &self.resource_version
    }
}

/// What the watch of a CRD has shown.
#[derive(Clone, Default)]
struct CrdState {
    /// Its resourceVersion, if it serves a version that we need.
    served: Option<String>,
    /// The watch has failed, and has not recovered yet.
    broken: bool,
    forbidden: bool,
}

/// Resolves when listing the kind is worth another try: its CRD has appeared, or has changed since
/// `tried`, its resourceVersion at the last attempt.
pub(crate) fn wait_until_served<'a>(
    client: &'a Client,
    source: Source,
    name: &'static str,
    jitter: u64,
    tried: &'a mut String,
) -> BoxFuture<'a, ()> {
    async move {
        let (sender, mut latest) = tokio::sync::watch::channel(CrdState::default());
        let on_update = move |seen| sender.send_modify(|state| state.update(source, seen));
        let definitions =
            Source::of("customresourcedefinitions", &["/apis/apiextensions.k8s.io/v1"]);
        let definitions =
            Source { name: Some(name), may_be_forbidden: source.may_be_forbidden, ..definitions };
        let mut watching = watch(client.clone(), definitions, None, jitter, on_update).boxed();
        // When to try without a sign from the watch.
        let mut due: Option<Instant> = None;
        loop {
            tokio::select! {
                biased;
                () = &mut watching => {}
                _ = latest.changed() => {}
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => return,
            }
            let state = latest.borrow_and_update().clone();
            match state.served {
                Some(version) if *tried != version => {
                    *tried = version;
                    return;
                }
                // The watch's own retries would only fill the log.
                _ if state.forbidden => return sleep(ABSENT).await,
                None if !state.broken => due = None,
                _ => due = due.or(Some(Instant::now() + ABSENT)),
            }
        }
    }
    .boxed()
}

impl CrdState {
    fn update(&mut self, source: Source, seen: WatchUpdate<Definition>) {
        let served = match seen {
            WatchUpdate::All(all, _) => all.first().and_then(|one| one.serving(source)),
            WatchUpdate::Applied(one) => one.serving(source),
            WatchUpdate::Deleted(_) => None,
            WatchUpdate::Open => self.served.take(),
            WatchUpdate::Served(_) => return,
            WatchUpdate::Broken { forbidden, .. } => {
                (self.broken, self.forbidden) = (true, forbidden);
                return;
            }
        };
        *self = Self { served, ..Self::default() };
    }
}

impl Definition {
    /// Its resourceVersion, if it serves one of the source's versions.
    fn serving(&self, source: Source) -> Option<String> {
        let asked = |served: &String| source.served.contains(&served.as_str());
        self.served.iter().any(asked).then(|| self.resource_version.clone())
    }
}
