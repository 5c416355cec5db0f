//! Waits for an optional CRD. Watching it by name avoids polling and notices an installation at
//! once.
//!
//! RBAC: `list` and `watch` on the `customresourcedefinitions` of these names.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use kube::Client;
use serde::Deserialize;
use serde_json::Value;
use tokio::sync::Notify;

use crate::watch::{Source, WatchUpdate, Watched, watch};

/// The retry delay when the CRD exists but its kind is not served, or the CRD watch fails.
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

/// The last known state of a CRD.
enum CrdState {
    /// The CRD is missing, or serves none of the versions that we need.
    Absent,
    /// The CRD is served, at this resourceVersion.
    There(String),
    /// The watch has failed.
    Unknown,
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
        let (latest, changed) = (Arc::new(Mutex::new(CrdState::Absent)), Arc::new(Notify::new()));
        let (shared, notifier) = (Arc::clone(&latest), Arc::clone(&changed));
        let on_update = move |seen: WatchUpdate<Definition>| {
            let state = match seen {
                WatchUpdate::All(all, _) => read(source, all.first()),
                WatchUpdate::Applied(one) => read(source, Some(&one)),
                WatchUpdate::Deleted(_) => CrdState::Absent,
                WatchUpdate::Broken { .. } => CrdState::Unknown,
                WatchUpdate::Open | WatchUpdate::Served(_) => return,
            };
            *shared.lock().unwrap_or_else(PoisonError::into_inner) = state;
            notifier.notify_one();
        };
        let definitions =
            Source::of("customresourcedefinitions", &["/apis/apiextensions.k8s.io/v1"]);
        let definitions = Source { name: Some(name), ..definitions };
        let mut watching = watch(client.clone(), definitions, None, jitter, on_update).boxed();
        loop {
            tokio::select! {
                biased;
                () = &mut watching => {}
                () = changed.notified() => {}
            }
            let state = {
                let mut latest = latest.lock().unwrap_or_else(PoisonError::into_inner);
                std::mem::replace(&mut *latest, CrdState::Absent)
            };
            match state {
                CrdState::Absent => {}
                CrdState::There(version) if *tried != version => {
                    *tried = version;
                    return;
                }
                CrdState::There(_) | CrdState::Unknown => return tokio::time::sleep(ABSENT).await,
            }
        }
    }
    .boxed()
}

fn read(source: Source, definition: Option<&Definition>) -> CrdState {
    let asked = |served: &String| source.served.contains(&served.as_str());
    match definition.filter(|definition| definition.served.iter().any(asked)) {
        Some(definition) => CrdState::There(definition.resource_version.clone()),
        None => CrdState::Absent,
    }
}
