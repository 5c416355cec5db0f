//! Keeps a release from driving the workload's HorizontalPodAutoscalers up.
//!
//! An autoscaler multiplies its load by all Pods that the workload selects, and takes the result for the workload's
//! replicas. The extra Pods of the canary style and of blue-green raise that, and then follow it.
//!
//! `hold` and `load` are functions of an autoscaler's JSON, and `release` says which hold the caches ask for.
//! Autoscalers are not watched: the webhook keeps a hold, and a running release looks at them from time to time.
//!
//! RBAC: `list`, `get` and `patch` on `horizontalpodautoscalers`.

mod hold;
mod load;
mod release;
#[cfg(test)]
mod tests;

use std::time::Duration;

use http::Method;
use kube::Client;
use objects::key::Key;
use objects::kind::Kind;
use objects::ownership::FIELD_MANAGER;
use objects::subject::WorkloadKey;
use objects::workload::difference;
use resources::rollout::Rollout;
use resources::rollout::engine::rollout::engine_rollout;
use serde_json::Value;
use tracing::{debug, info};

pub use self::hold::{DISABLED, Hold, OWN_SCALE_UP, wanted};
pub use self::load::{is_limited, is_overloaded};
pub use self::release::{Demand, admitted, demand};
use crate::act::borrowed;
use crate::error::Error;
use crate::wire::{self, ApiRequest, Content};

/// A write may meet the autoscaler's status, or a webhook that has yet to learn of the release's end.
const ATTEMPTS: u32 = 4;
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Puts `hold` on every autoscaler of the workload; `None` gives them back.
///
/// # Errors
/// A request fails.
pub async fn set_all(
    client: &Client,
    workload: &WorkloadKey,
    hold: Option<Hold>,
) -> Result<(), Error> {
    for listed in list(client, workload).await? {
        set(client, workload, name(&listed), hold).await?;
    }
    Ok(())
}

/// Gives back those of a Rollout's workload, if its style holds any.
///
/// # Errors
/// A request fails.
pub async fn give_back(client: &Client, rollout: &Rollout) -> Result<(), Error> {
    let named = &rollout.spec.workload_ref;
    let hold = Hold::of(engine_rollout(rollout, None).style);
    let Some(kind) = hold.and(Kind::of_version(&named.api_version, &named.kind)) else {
        return Ok(());
    };
    let key = Key::new(rollout.metadata.namespace.as_deref().unwrap_or_default(), &named.name);
    set_all(client, &WorkloadKey::new(kind, key), None).await
}

/// The workload's autoscalers, from the API server's cache.
///
/// # Errors
/// The request fails.
pub async fn list(client: &Client, workload: &WorkloadKey) -> Result<Vec<Value>, Error> {
    let path = format!("{}?resourceVersion=0", collection(workload));
    let list = wire::get(client, &format!("the autoscalers of {workload}"), &path).await?;
    let all = list["items"].as_array().into_iter().flatten();
    Ok(all.filter(|it| scales(it, workload)).cloned().collect())
}

/// Puts `hold` on one autoscaler of the workload, if it still is one.
///
/// # Errors
/// A request fails, or the write does not last.
pub async fn set(
    client: &Client,
    workload: &WorkloadKey,
    name: &str,
    hold: Option<Hold>,
) -> Result<(), Error> {
    let mut attempt = 1;
    loop {
        match write(client, workload, name, |it| wanted(it, hold)).await {
            Err(error) if error.is_conflict() && attempt < ATTEMPTS => attempt += 1,
            Err(error) if error.is_gone() => return Ok(()),
            result => return result,
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

/// Removes what had to outlast the hold. It is for when the autoscalers have forgotten the release.
///
/// # Errors
/// A request fails.
pub async fn settle(client: &Client, workload: &WorkloadKey) -> Result<(), Error> {
    for listed in list(client, workload).await? {
        write(client, workload, name(&listed), hold::settled).await?;
    }
    Ok(())
}

/// An autoscaler's name.
pub fn name(autoscaler: &Value) -> &str {
    autoscaler["metadata"]["name"].as_str().unwrap_or_default()
}

async fn write(
    client: &Client,
    workload: &WorkloadKey,
    name: &str,
    change: impl Fn(&Value) -> Value,
) -> Result<(), Error> {
    let object = format!("HorizontalPodAutoscaler {}/{name}", workload.key.namespace);
    let path = format!("{}/{name}", collection(workload));
    let before = wire::get(client, &object, &path).await?;
    let after = change(&before);
    if after == before || !scales(&before, workload) {
        return Ok(());
    }
    let mut body = difference(&before, &after);
    body["metadata"]["resourceVersion"] = before["metadata"]["resourceVersion"].clone();
    let request = ApiRequest {
        verb: "patch",
        object: &object,
        method: Method::PATCH,
        path: format!("{path}?fieldManager={FIELD_MANAGER}"),
        content: Content::MergePatch,
        body: Some(&body),
    };
    let written = wire::request_json(client, &request).await?;
    if Hold::on(&after).is_none() && Hold::on(&written).is_some() {
        return Err(Error::Conflict { object, message: "the webhook still holds it".to_owned() });
    }
    info!(object, hold = ?Hold::on(&written), "switched an autoscaler");
    if let Err(error) = borrowed::give_back(client, &object, &path, &before, written).await {
        debug!(%error, "a server-side apply of the autoscaler may conflict");
    }
    Ok(())
}

fn scales(autoscaler: &Value, workload: &WorkloadKey) -> bool {
    hold::target(autoscaler, &workload.key.namespace).as_ref() == Some(workload)
}

fn collection(workload: &WorkloadKey) -> String {
    format!("/apis/autoscaling/v2/namespaces/{}/horizontalpodautoscalers", workload.key.namespace)
}
