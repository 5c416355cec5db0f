//! Writes statuses at the observed resourceVersion. On a conflict the caller drops its decision and
//! reconciles again, which picks up the concurrent edit.
//!
//! RBAC: `update` on `status` of `statefulsetrollouts`, `rollouts` and `batchreleases`.
//!
//! We use PUT rather than PATCH: the conflict keeps a second leader from acting, and stale fields
//! get removed. The API server ignores everything but the status.

use engine::front::{batch_release, rollout};
use engine::world::Uid;
use http::Method;
use objects::key::Key;
use objects::ownership;
use objects::subject::Subject;
use resources::StoredNotice;
use resources::rollout::engine::rollout::rollout_status;
use resources::rollout::{BatchRelease, Rollout, release_status};
use resources::statefulset_rollout::{self, StatefulsetRollout};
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
        has_check: status.check.is_some(),
    };
    let mut status = statefulset_rollout::status(status, &observed.rollout);
    status.notices = notices.to_vec();
    if observed.world.settings.callback_configured {
        statefulset_rollout::queue_callback(&mut status, &observed.rollout);
    }
    status.record_slack(observed.slack.clone().map(|it| it.message));
    let version = put::<StatefulsetRollout>(api_client, caches, target, status).await?;
    caches.stored_slack(&observed.uid, observed.slack.as_ref());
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
        has_check: status.check.is_some(),
    };
    let mut status =
        rollout_status(status, observed.rollout.status.as_ref(), observed.rollout.spec.style());
    status.notices = notices.to_vec();
    status.record_slack(observed.slack.clone().map(|it| it.message));
    let version = put::<Rollout>(api_client, caches, target, status).await?;
    caches.stored_slack(&observed.uid, observed.slack.as_ref());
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
        has_check: false,
    };
    let mut status = release_status(status, &observed.release);
    status.notices = notices.to_vec();
    put::<BatchRelease>(api_client, caches, target, status).await
}

/// The object that a status is written to.
struct Target<'a, S> {
    key: &'a Key,
    uid: &'a Uid,
    /// The version that was read.
    resource_version: &'a str,
    /// The observed spec. The server requires it, but does not change it.
    spec: &'a S,
    /// Whether the status has `check`, which an older CRD drops.
    has_check: bool,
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

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct WrittenMeta {
    resource_version: String,
}

#[derive(Default, Deserialize)]
struct WrittenStatus {
    check: Option<IgnoredAny>,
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
    let Target { key, uid, resource_version, spec, has_check } = target;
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
    if has_check && written.status.check.is_none() {
        return Err(Error::OutdatedDefinition { object });
    }
    caches.wrote::<T>(key, uid, &version, status);
    Ok(version)
}
