//! Makes the embedded cluster serve the kinds that a rehearsal routes through.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kube::Client;
use manifests::object::{is_routing, routing_entries};
use objects::traffic::{Listing, Part};
use resources::rollout::traffic::kinds::{HTTP_ROUTE, KindName, VIRTUAL_SERVICE, is_protected};
use serde_json::{Value, json};

use crate::files::{collection, plural, text};
use crate::harness::{message, send, wait_for};
use crate::{Error, Rehearsal};

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/// A CRD for a namespaced kind, which accepts any fields.
pub fn definition(api_version: &str, kind: &str, plural: &str) -> Value {
    let (group, version) = api_version.split_once('/').unwrap_or_default();
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let mut definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {
            "name": format!("{plural}.{group}"),
            // Required for a group under k8s.io.
            "annotations": {"api-approved.kubernetes.io": "unapproved, a stand-in"},
        },
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{
                "name": version, "served": true, "storage": true,
                "schema": {"openAPIV3Schema": schema}, "subresources": {"status": {}},
            }],
        },
    });
    if group == VIRTUAL_SERVICE.group() {
        add_versions(&mut definition, &["v1", "v1beta1", "v1alpha3"].into());
    }
    definition
}

fn add_versions(definition: &mut Value, names: &BTreeSet<&str>) {
    let Some(all) = definition["spec"]["versions"].as_array_mut() else { return };
    for &name in names {
        if all.iter().all(|it| it["name"] != name) {
            let mut version = all[0].clone();
            (version["name"], version["storage"]) = (name.into(), false.into());
            all.push(version);
        }
    }
}

/// Installs a CRD for each kind of route, in every version that a Rollout or an object names.
pub(crate) async fn serve(client: &Client, rehearsal: &Rehearsal) -> Result<(), Error> {
    let members = rehearsal.members();
    let files = members.iter().flat_map(|it| it.files.applied()).map(|it| &it.object);
    let objects = Vec::from_iter(files.chain(rehearsal.live.iter().flat_map(|it| &it.objects)));
    let entries = Vec::from_iter(objects.iter().copied().flat_map(routing_entries));
    let mut names = Vec::new();
    for targets in &entries {
        names.extend(Part::all(targets).map(|(part, _)| part.kind_name(targets)));
        names.extend(Listing::all(targets).map(|it| it.kind.name()));
    }
    for route in objects.iter().filter(|it| is_routing(it, &entries)) {
        names
            .push(KindName { api_version: text(&route["apiVersion"]), kind: text(&route["kind"]) });
    }
    let mut kinds = BTreeMap::new();
    for name in names {
        let (group, version) = name.api_version.split_once('/').unwrap_or_default();
        if !is_protected(group) {
            kinds.entry((group, name.kind)).or_insert((name, BTreeSet::new())).1.insert(version);
        }
    }
    for (name, versions) in kinds.values() {
        install(client, *name, versions).await?;
    }
    Ok(())
}

async fn install(
    client: &Client,
    name: KindName<'_>,
    versions: &BTreeSet<&str>,
) -> Result<(), Error> {
    let KindName { api_version, kind } = name;
    // That one also has the limits and defaults of the real CRD.
    let mut crd = match HTTP_ROUTE.is(api_version, kind) {
        true => json!(simcluster::gateway::http_route_definition()),
        false => definition(api_version, kind, &plural(api_version, kind)),
    };
    add_versions(&mut crd, versions);
    let failed =
        |why: &str| Error::Embedded(format!("cannot serve {kind} of {api_version}: {why}"));
    send(client, "POST", DEFINITIONS, &crd).await.map_err(|error| failed(&message(&error)))?;
    let path = collection(api_version, kind, "default");
    let is_served = || async { send(client, "GET", &path, &Value::Null).await.is_ok() };
    wait_for(Duration::from_secs(60), is_served)
        .await
        .map_err(|_| failed("its CRD is not established"))
}
