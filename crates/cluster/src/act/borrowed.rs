//! The second write that gives fields back, and the objects that still need one.
//!
//! RBAC: `get` and `patch` on workloads, Services, HTTPRoutes and our three resources.

use http::Method;
use kube::Client;
use objects::cached::meta::Meta;
use objects::ownership::{FIELD_MANAGER, returned};
use objects::subject::{Front, Subject};
use serde_json::{Value, json};

use crate::cache::{Caches, Stores};
use crate::error::Error;
use crate::wire::{self, ApiRequest, Content};

/// Our first write usually makes a controller write the status at once, so conflicts are common.
const ATTEMPTS: u32 = 5;

/// Gives back what `written` has borrowed, and returns the object as it is then. `before` is as for
/// [`returned`], and `name` names the object in errors. Neither values nor the generation change.
///
/// # Errors
/// A request fails, or the object keeps changing.
pub async fn give_back(
    client: &Client,
    name: &str,
    path: &str,
    before: &Value,
    written: Value,
) -> Result<Value, Error> {
    let (mut object, mut attempt) = (written, 1);
    while let Some(owners) = returned(before, &object) {
        let version = &object["metadata"]["resourceVersion"];
        let body = json!({"metadata": {"resourceVersion": version, "managedFields": owners}});
        let request = ApiRequest {
            verb: "patch",
            object: name,
            method: Method::PATCH,
            path: format!("{path}?fieldManager={FIELD_MANAGER}"),
            content: Content::MergePatch,
            body: Some(&body),
        };
        match wire::request_json(client, &request).await {
            Err(error) if error.is_conflict() && attempt < ATTEMPTS => attempt += 1,
            result => return result,
        }
        object = wire::get(client, name, path).await?;
    }
    Ok(object)
}

/// An object of whose spec Sluice still owns a part, according to the caches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Borrowed {
    /// The title of its watch.
    pub title: &'static str,
    name: String,
    path: String,
    resource_version: String,
}

impl Borrowed {
    /// Reads the object, gives its fields back, and returns its resourceVersion.
    ///
    /// # Errors
    /// As for [`give_back`].
    pub async fn give_back(&self, client: &Client) -> Result<String, Error> {
        let live = wire::get(client, &self.name, &self.path).await?;
        let object = give_back(client, &self.name, &self.path, &Value::Null, live).await?;
        Ok(object["metadata"]["resourceVersion"].as_str().unwrap_or_default().to_owned())
    }
}

/// What the reconcile of `subject` has to give back: fields of its resource, of the workload that it holds, and
/// of the objects that it routes through.
pub fn borrowed(caches: &Caches, subject: &Subject) -> Vec<Borrowed> {
    let (stores, key) = (caches.lock(), &subject.key);
    let (resource, workload) = match subject.front {
        // Its StatefulSet is ours.
        Front::StatefulsetRollout => {
            (stores.statefulset_rollouts.get(key).map(|it| &it.meta), None)
        }
        Front::Rollout => {
            let Some(seen) = stores.rollouts.get(key) else { return Vec::new() };
            // During a release the BatchRelease writes the workload, and our write would conflict with its next.
            (
                Some(&seen.meta),
                seen.workload.as_ref().filter(|_| stores.releases.get(key).is_none()),
            )
        }
        Front::TrafficRouting => (None, None),
        Front::BatchRelease => {
            let Some(seen) = stores.releases.get(key) else { return Vec::new() };
            // One that belongs to a Rollout is ours.
            (Some(&seen.meta).filter(|meta| meta.owner.is_none()), seen.workload.as_ref())
        }
    };
    let of = |meta: &Meta, title, name, path| Borrowed {
        title,
        name,
        path,
        resource_version: meta.resource_version.clone(),
    };
    let resource = resource
        .filter(|meta| meta.borrowed)
        .map(|meta| of(meta, subject.front.plural(), subject.to_string(), subject.path()));
    let workload = workload.and_then(|workload| {
        let meta = &stores.workload(workload).filter(|it| it.meta.borrowed)?.meta;
        let title = workload.kind.facts().source.title;
        Some(of(meta, title, workload.to_string(), stores.path(workload)))
    });
    resource.into_iter().chain(workload).chain(of_network(&stores, subject)).collect()
}

/// The user's Services and routes.
fn of_network(stores: &Stores, subject: &Subject) -> Vec<Borrowed> {
    let borrowed = stores.networks.borrowed(subject).into_iter().map(|(kind, seen)| Borrowed {
        title: kind.title(),
        name: format!("{} {}", kind.kind, seen.key),
        path: format!("{}/{}", kind.collection(&seen.key.namespace), seen.key.name),
        resource_version: seen.resource_version.clone(),
    });
    borrowed.collect()
}
