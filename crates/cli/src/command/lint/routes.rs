//! Checks a Rollout's routing against the Services and routes in the files, as the operator would.

use api::Finding;
use api::batches::{Rollout, to_stored, traffic};
use cluster::traffic::{Objects, Part, Router};
use serde_json::Value;

use super::cross::namespace;

/// Warns of the first thing that would block a release.
pub(super) fn check(manifest: &Value, all: &[Value]) -> Option<Finding> {
    let mut stored = to_stored(manifest).ok()?;
    stored["status"] = Value::Null;
    let rollout: Rollout = serde_json::from_value(stored).ok()?;
    let spec = traffic::read(&rollout).ok()??;
    let path = format!("{}.trafficRoutings[0]", rollout.spec.strategy.path());
    let mut objects = Objects::new();
    for (part, name) in Part::all(&spec.targets) {
        let of_kind = || all.iter().filter(|it| it["kind"] == part.kind());
        let is_named = |it: &&Value| {
            it["metadata"]["name"] == name.as_str() && namespace(it) == namespace(manifest)
        };
        if let Some(found) = of_kind().find(is_named) {
            objects.insert(part, found.clone());
        } else if !part.is_generated() {
            // Without any object of its kind, it is probably kept elsewhere.
            let (kind, other) = (part.kind(), super::title(of_kind().next()?));
            let words = format!(
                "{kind} {name:?} is not in the files, but {other:?} is; check name and namespace"
            );
            return Some(Finding::warning(path, words));
        }
    }
    let router = Router { rollout: &rollout, targets: &spec.targets, objects: &objects };
    Some(Finding::warning(path, router.problem(&spec.steps)?.message))
}
