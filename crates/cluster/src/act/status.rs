//! Writes statuses at the observed resourceVersion. On a conflict the caller drops its decision and
//! reconciles again, which picks up the concurrent edit.
//!
//! RBAC: `update` on `status` of `statefulsetrollouts`, `rollouts`, `batchreleases` and `trafficroutings`.
//!
//! We use PUT rather than PATCH: the conflict keeps a second leader from acting, and stale fields
//! get removed. The API server ignores everything but the status.

use engine::checks::CheckStatus;
use engine::front::{batch_release, rollout, traffic_routing};
use engine::world::Uid;
use http::Method;
use objects::key::Key;
use objects::ownership;
use objects::subject::Subject;
use resources::StoredNotice;
use resources::rollout::engine::rollout::rollout_status;
use resources::rollout::{BatchRelease, Rollout, release_status};
use resources::statefulset_rollout::{self, StatefulsetRollout};
use resources::traffic_routing::TrafficRouting;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::act::ApiClient;
use crate::cache::Caches;
use crate::cache::resource::{Resource, Served};
use crate::cache::triggers::Cached;
use crate::error::Error;
use crate::observe;
use crate::wire::{self, ApiRequest, Content};

const CHECK: &str = "check";
const RUNS: &str = "check.runs";

/// Writes the status of a `StatefulsetRollout`, remembers it until the watch shows it, and returns
/// the new resourceVersion.
///
/// # Errors
/// The request failed or timed out.
pub async fn statefulset_rollout(
    api_client: &ApiClient,
    caches: &Caches,
    observed: &observe::statefulset_rollout::Observed,
    status: &engine::front::statefulset_rollout::Status,
    notices: &[StoredNotice],
) -> Result<String, Error> {
    let target = Target {
        key: &observed.key,
        uid: &observed.uid,
        resource_version: &observed.resource_version,
        spec: &observed.rollout.spec,
        needs: &[(CHECK, status.check.is_some()), (RUNS, has_runs(status.check.as_ref()))],
    };
    let mut status = statefulset_rollout::status(status, &observed.rollout);
    status.notices = notices.to_vec();
    if observed.world.settings.callback_configured {
        statefulset_rollout::queue_callback(&mut status, &observed.rollout);
    }
    status.record_slack(observed.slack.clone().map(|it| it.message));
    status.notifications =
        observed.notifications.clone().map(|it| it.message).or(status.notifications);
    let version = put::<StatefulsetRollout>(api_client, caches, target, status).await?;
    caches.stored_slack(&observed.uid, observed.slack.as_ref());
    caches.wrote_notifications(&observed.uid, observed.notifications.as_ref());
    Ok(version)
}

/// The same for a `Rollout`.
///
/// # Errors
/// The request failed or timed out.
pub async fn rollout(
    api_client: &ApiClient,
    caches: &Caches,
    observed: &observe::rollout::Observed,
    status: &rollout::Status,
    notices: &[StoredNotice],
) -> Result<String, Error> {
    let target = Target {
        key: &observed.key,
        uid: &observed.uid,
        resource_version: &observed.resource_version,
        spec: &observed.rollout.spec,
        needs: &[
            (CHECK, status.check.is_some()),
            (RUNS, has_runs(status.check.as_ref())),
            ("sharedRouting", status.shared.is_some()),
        ],
    };
    let mut status =
        rollout_status(status, observed.rollout.status.as_ref(), observed.rollout.spec.style());
    status.notices = notices.to_vec();
    status.record_slack(observed.slack.clone().map(|it| it.message));
    status.notifications =
        observed.notifications.clone().map(|it| it.message).or(status.notifications);
    let version = put::<Rollout>(api_client, caches, target, status).await?;
    caches.stored_slack(&observed.uid, observed.slack.as_ref());
    caches.wrote_notifications(&observed.uid, observed.notifications.as_ref());
    Ok(version)
}

/// The same for a `BatchRelease`.
///
/// # Errors
/// The request failed or timed out.
pub async fn batch_release(
    api_client: &ApiClient,
    caches: &Caches,
    observed: &observe::batch_release::Observed,
    status: &batch_release::Status,
    notices: &[StoredNotice],
) -> Result<String, Error> {
    let target = Target {
        key: &observed.key,
        uid: &observed.uid,
        resource_version: &observed.resource_version,
        spec: &observed.release.spec,
        needs: &[],
    };
    let mut status = release_status(status, &observed.release);
    status.notices = notices.to_vec();
    put::<BatchRelease>(api_client, caches, target, status).await
}

/// The same for a `TrafficRouting`.
///
/// # Errors
/// The request failed or timed out.
pub async fn traffic_routing(
    api_client: &ApiClient,
    caches: &Caches,
    observed: &observe::traffic_routing::Observed,
    status: &traffic_routing::Status,
) -> Result<String, Error> {
    let target = Target {
        key: &observed.key,
        uid: &observed.uid,
        resource_version: &observed.resource_version,
        spec: &observed.routing.spec,
        needs: &[("rollouts", !status.rollouts.is_empty()), ("routes", !status.routes.is_empty())],
    };
    put::<TrafficRouting>(api_client, caches, target, status.clone().into()).await
}

/// The object that a status is written to.
struct Target<'a, S> {
    key: &'a Key,
    uid: &'a Uid,
    /// The version that was read.
    resource_version: &'a str,
    /// The observed spec. The server requires it, but does not change it.
    spec: &'a S,
    /// The fields that an older CRD drops, and whether the status has each.
    needs: &'a [(&'static str, bool)],
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Body<'a, Spec, Status> {
    api_version: &'a str,
    kind: &'a str,
    metadata: Value,
    spec: &'a Spec,
    status: &'a Status,
}

/// What matters of the server's answer.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Written {
    metadata: WrittenMeta,
    status: WrittenStatus,
}

/// The fields that an older CRD drops.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct WrittenStatus {
    check: Option<WrittenCheck>,
    shared_routing: Option<IgnoredAny>,
    rollouts: Option<IgnoredAny>,
    routes: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct WrittenCheck {
    runs: Option<IgnoredAny>,
}

impl WrittenStatus {
    fn has(&self, field: &str) -> bool {
        match field {
            CHECK => self.check.is_some(),
            RUNS => self.check.as_ref().is_some_and(|it| it.runs.is_some()),
            "sharedRouting" => self.shared_routing.is_some(),
            "rollouts" => self.rollouts.is_some(),
            "routes" => self.routes.is_some(),
            _ => false,
        }
    }
}

fn has_runs(check: Option<&CheckStatus>) -> bool {
    check.is_some_and(|it| !it.runs.is_empty())
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct WrittenMeta {
    resource_version: String,
}

/// Writes `status`, remembers it until the watch shows it, and returns the new resourceVersion.
async fn put<T: Served>(
    api_client: &ApiClient,
    caches: &Caches,
    target: Target<'_, impl Serialize>,
    status: T::Status,
) -> Result<String, Error>
where
    Resource<T>: Cached<StoreKey = ()>,
    T::Status: Serialize,
{
    let Target { key, uid, resource_version, spec, needs } = target;
    let subject = Subject::new(T::FRONT, key.clone());
    let object = format!("{} {key}", T::FRONT.kind().to_lowercase());
    let body = Body {
        api_version: T::FRONT.api_version(),
        kind: T::FRONT.kind(),
        metadata: json!({
            "name": key.name,
            "namespace": key.namespace,
            "uid": uid.0,
            "resourceVersion": resource_version,
        }),
        spec,
        status: &status,
    };
    let ask = ApiRequest {
        verb: "update the status of",
        object: &object,
        method: Method::PUT,
        path: format!("{}/status?fieldManager={}", subject.path(), ownership::FIELD_MANAGER),
        content: Content::Json,
        body: Some(&body),
    };
    let written: Written = wire::request(&api_client.client, &ask).await?;
    let version = written.metadata.resource_version;
    if version.is_empty() {
        let message = "it has no metadata.resourceVersion".to_owned();
        return Err(Error::Unreadable { object, message });
    }
    if let Some(&(field, _)) = needs.iter().find(|it| it.1 && !written.status.has(it.0)) {
        let remedy = match field {
            CHECK => "upgrade the CRDs, or remove the annotation sluice.dev/check",
            _ => "apply the output of `sluice crds`",
        };
        return Err(Error::OutdatedDefinition { object, field, remedy });
    }
    caches.wrote::<T>(key, uid, &version, status);
    Ok(version)
}
