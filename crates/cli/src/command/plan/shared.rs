//! Tries the TrafficRouting that a Rollout names: that of the files, or else that of the cluster.

use manifests::ManifestSet;
use manifests::object::{namespace, shared_name};
use manifests::scripts::Trial;
use objects::traffic::Owner;
use objects::{Front, Key, Subject};
use resources::progress::Share;
use resources::traffic_routing::TrafficRouting;
use serde::Deserialize;
use serde_json::Value;
use verbs::{Session, VerbError};

use super::scripts::{Tried, of_entries};

/// What would block the release, and what its scripts change.
pub(super) async fn tried(rollout: &Value, set: &ManifestSet, cluster: Option<&Session>) -> Tried {
    let Some(name) = shared_name(rollout) else { return Tried::default() };
    let only = |trial| Tried { trials: vec![trial], ..Tried::default() };
    let title = format!("TrafficRouting {name}");
    let blocked = |why| only(Trial { problem: Some(why), ..Trial::default() });
    let unseen = |why: &str| {
        let note = format!("{title} {why}, so its routes are not checked");
        only(Trial { untried: Some(note), ..Trial::default() })
    };
    let path = Subject::new(Front::TrafficRouting, Key::new(namespace(rollout), name)).path();
    let raw = match (set.shared_by(rollout), cluster) {
        (Some(manifest), _) => manifest.object.clone(),
        (None, None) => return unseen("is not in the files"),
        (None, Some(session)) => match session.find(&path, &title).await {
            Ok(Some(live)) => live,
            Ok(None) | Err(VerbError::NotServed(_)) => {
                return blocked(format!(
                    "{title} does not exist; create it, or correct its name in the Rollout"
                ));
            }
            Err(_) => return unseen("cannot be read"),
        },
    };
    let Ok(routing) = TrafficRouting::deserialize(&raw) else { return unseen("cannot be read") };
    match routing.engine_status().problem.map_or_else(|| routing.read(), |it| Err(it.message)) {
        Ok(spec) => {
            let rules = routing.rules().unwrap_or_default();
            let shared = spec.steps.first().copied().flatten().map(|split| Share {
                weight: split.weight,
                matches: rules.matches.iter().map(ToString::to_string).collect(),
                ..Share::default()
            });
            let tried = of_entries(Owner::Shared(&routing, None), &spec, &raw, set, cluster).await;
            Tried { shared, ..tried }
        }
        Err(why) => blocked(format!("{title}: {why}")),
    }
}
