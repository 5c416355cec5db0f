//! Tries a Rollout's routes and their scripts. What the files lack is read from the cluster, if one is in use.

use engine::traffic::TrafficSpec;
use manifests::ManifestSet;
use manifests::lint::routes::obstacles;
use manifests::object::namespace;
use manifests::scripts::{Trial, of_files};
use objects::traffic::script::{Sources, config_map};
use objects::traffic::{Lookup, Owner, Read, Reader, Router, select};
use resources::progress::Share;
use resources::rollout::{Rollout, traffic};
use serde::Deserialize;
use serde_json::Value;
use verbs::Session;

use crate::input::run_script;

/// What trying the routing adds to a plan.
#[derive(Default)]
pub(super) struct Tried {
    pub(super) trials: Vec<Trial>,
    /// What in the files is in the way. The cluster may differ, so these are only notes.
    pub(super) obstacles: Vec<String>,
    /// The requests that a TrafficRouting chooses.
    pub(super) shared: Option<Share>,
}

/// A script stays untried if the user may not read it or its object.
pub(super) async fn tried(stored: &Value, set: &ManifestSet, cluster: Option<&Session>) -> Tried {
    let Ok(rollout) = Rollout::deserialize(stored) else { return Tried::default() };
    let mut tried = super::shared::tried(stored, set, cluster).await;
    if let Ok(Some(spec)) = traffic::read(&rollout) {
        let own = of_entries(Owner::Rollout(&rollout), &spec, stored, set, cluster).await;
        tried.trials.extend(own.trials);
        tried.obstacles.extend(own.obstacles);
    }
    tried
}

/// The same for the entries of `owner`, whose manifest is `stored`.
pub(super) async fn of_entries(
    owner: Owner<'_>,
    spec: &TrafficSpec,
    stored: &Value,
    set: &ManifestSet,
    cluster: Option<&Session>,
) -> Tried {
    let routes = Vec::from_iter(set.routes_of(stored).iter().map(|it| &it.object));
    let (mut scripts, mut tried) = (of_files(set), Tried::default());
    for targets in &spec.entries {
        let in_files = select(targets, &routes);
        let router = Router { owner, targets, objects: &in_files, scripts: &scripts };
        tried.obstacles.extend(obstacles(&router, &spec.steps, stored, set));
        if !Lookup::all(targets).any(|it| it == Lookup::Scripts) {
            continue;
        }
        let Read { path, title } = config_map();
        if let Some(session) = cluster.filter(|_| scripts.sources == Sources::Unknown)
            && let Ok(found) = session.find(&path, &title).await
        {
            scripts.sources = Sources::Known(found.unwrap_or_default()["data"].take());
        }
        let router = Router { owner, targets, objects: &in_files, scripts: &scripts };
        let cluster =
            cluster.filter(|_| router.scripted_parts().any(|it| !in_files.contains_key(&it)));
        let mut reader = Reader::new(namespace(stored), targets);
        while let Some((session, Read { path, title })) = cluster.zip(reader.wanted()) {
            reader.store(session.find(&path, &title).await.ok().flatten());
        }
        reader.objects.extend(in_files.clone());
        tried.trials.push(Trial::of(
            &Router { objects: &reader.objects, ..router },
            &spec.steps,
            run_script,
        ));
    }
    tried
}
