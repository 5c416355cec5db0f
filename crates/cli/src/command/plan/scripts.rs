//! Tries a Rollout's routing scripts. What the files lack is read from the cluster, if one is in use.

use engine::traffic::TrafficSpec;
use manifests::ManifestSet;
use manifests::object::namespace;
use manifests::scripts::{Trial, of_files};
use objects::traffic::script::{Sources, config_map};
use objects::traffic::{Lookup, Owner, Read, Reader, Router, select};
use resources::rollout::{Rollout, traffic};
use serde::Deserialize;
use serde_json::Value;
use verbs::Session;

use crate::input::run_script;

/// A script stays untried if the user may not read it or its object.
pub(super) async fn tried(
    stored: &Value,
    set: &ManifestSet,
    cluster: Option<&Session>,
) -> Vec<Trial> {
    let Ok(rollout) = Rollout::deserialize(stored) else { return Vec::new() };
    let mut trials = super::shared::tried(stored, set, cluster).await;
    if let Ok(Some(spec)) = traffic::read(&rollout) {
        trials.extend(of_entries(Owner::Rollout(&rollout), &spec, stored, set, cluster).await);
    }
    trials
}

/// The same for the entries of `owner`, whose manifest is `stored`.
pub(super) async fn of_entries(
    owner: Owner<'_>,
    spec: &TrafficSpec,
    stored: &Value,
    set: &ManifestSet,
    cluster: Option<&Session>,
) -> Vec<Trial> {
    let routes = Vec::from_iter(set.routes_of(stored).iter().map(|it| &it.object));
    let (mut scripts, mut trials) = (of_files(set), Vec::new());
    for targets in spec.entries.iter().filter(|it| Lookup::all(it).any(|it| it == Lookup::Scripts))
    {
        let Read { path, title } = config_map();
        if let Some(session) = cluster.filter(|_| scripts.sources == Sources::Unknown)
            && let Ok(found) = session.find(&path, &title).await
        {
            scripts.sources = Sources::Known(found.unwrap_or_default()["data"].take());
        }
        let in_files = select(targets, &routes);
        let router = Router { owner, targets, objects: &in_files, scripts: &scripts };
        let cluster =
            cluster.filter(|_| router.scripted_parts().any(|it| !in_files.contains_key(&it)));
        let mut reader = Reader::new(namespace(stored), targets);
        while let Some((session, Read { path, title })) = cluster.zip(reader.wanted()) {
            reader.store(session.find(&path, &title).await.ok().flatten());
        }
        reader.objects.extend(in_files.clone());
        trials.push(Trial::of(
            &Router { objects: &reader.objects, ..router },
            &spec.steps,
            run_script,
        ));
    }
    trials
}
