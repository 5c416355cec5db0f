//! Disables a workload's HorizontalPodAutoscalers for a blue-green release, and enables them again.
//!
//! A disabled autoscaler names a workload that does not exist. That name is also the record of what to put back,
//! so it outlasts the workload and the release. Autoscalers are not watched, but listed at both ends of a release.
//!
//! RBAC: `list`, `get` and `patch` on `horizontalpodautoscalers`.

use http::Method;
use kube::Client;
use serde_json::{Value, json};
use tracing::{debug, info};

use crate::error::Error;
use crate::kind::Kind;
use crate::ownership;
use crate::subject::WorkloadKey;
use crate::wire::{self, ApiRequest, Content, FIELD_MANAGER};

/// What OpenKruise Rollouts appends to `scaleTargetRef.name`.
const DISABLED: &str = "-DisableByRollout";

/// Enables or disables every autoscaler of the workload.
///
/// # Errors
/// A request fails.
pub async fn set_enabled(
    client: &Client,
    workload: &WorkloadKey,
    enabled: bool,
) -> Result<(), Error> {
    let namespace = &workload.key.namespace;
    let collection =
        format!("/apis/autoscaling/v2/namespaces/{namespace}/horizontalpodautoscalers");
    // The server answers this from its cache, which is enough to find them.
    let cached = format!("{collection}?resourceVersion=0");
    let list = wire::get(client, &format!("the autoscalers of {workload}"), &cached).await?;
    let scales = |it: &&Value| [true, false].iter().any(|to| patch(it, workload, *to).is_some());
    for listed in list["items"].as_array().into_iter().flatten().filter(scales) {
        let name = listed["metadata"]["name"].as_str().unwrap_or_default();
        let (object, path) =
            (format!("HorizontalPodAutoscaler {namespace}/{name}"), format!("{collection}/{name}"));
        let before = wire::get(client, &object, &path).await?;
        let Some(body) = patch(&before, workload, enabled) else { continue };
        let request = ApiRequest {
            verb: "patch",
            object: &object,
            method: Method::PATCH,
            path: format!("{path}?fieldManager={FIELD_MANAGER}"),
            content: Content::MergePatch,
            body: Some(&body),
        };
        let written = wire::request_json(client, &request).await?;
        info!(object, enabled, "switched an autoscaler");
        if let Err(error) = ownership::give_back(client, &object, &path, &before, written).await {
            debug!(%error, "a server-side apply of the autoscaler may conflict");
        }
    }
    Ok(())
}

/// `None` for the autoscaler of another workload, and for one that is as wanted.
fn patch(autoscaler: &Value, workload: &WorkloadKey, enabled: bool) -> Option<Value> {
    let target = &autoscaler["spec"]["scaleTargetRef"];
    let kind = Kind::of_version(target["apiVersion"].as_str()?, target["kind"].as_str()?)?;
    let (on, off) = (workload.key.name.clone(), format!("{}{DISABLED}", workload.key.name));
    let (from, to) = if enabled { (off, on) } else { (on, off) };
    (kind == workload.kind && target["name"] == from).then(|| {
        json!({
            "metadata": {"resourceVersion": autoscaler["metadata"]["resourceVersion"]},
            "spec": {"scaleTargetRef": {"name": to}},
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key::Key;

    #[test]
    fn only_the_workloads_own_autoscalers_are_switched_and_only_once() {
        let web = WorkloadKey::new(Kind::Deployment, Key::new("shop", "web"));
        let off = "web-DisableByRollout";
        for (version, kind, name, enabled, expect) in [
            ("apps/v1", "Deployment", "web", false, Some(off)),
            ("apps/v1", "Deployment", off, false, None),
            ("apps/v1", "Deployment", off, true, Some("web")),
            ("apps/v1", "Deployment", "web", true, None),
            ("apps/v1", "Deployment", "api-DisableByRollout", true, None),
            ("apps/v1", "StatefulSet", "web", false, None),
            ("example.org/v1", "Deployment", "web", false, None),
        ] {
            let target = json!({"apiVersion": version, "kind": kind, "name": name});
            let patch = patch(&json!({"spec": {"scaleTargetRef": target}}), &web, enabled);
            let name = patch.as_ref().and_then(|it| it["spec"]["scaleTargetRef"]["name"].as_str());
            assert_eq!(name, expect, "{target} {enabled}");
        }
    }
}
