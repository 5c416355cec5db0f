//! Checks a Rollout's routing against the objects in the files, as the operator would.

use engine::traffic::Split;
use objects::labels::Labels;
use objects::traffic::review::{Review, SCRIPTS, SCRIPTS_NAMESPACE, Surroundings, Workload};
use objects::traffic::{Objects, Part, Router};
use resources::Finding;
use resources::rollout::names::CANARY_DEPLOYMENT;
use resources::rollout::{Rollout, traffic};
use serde::Deserialize;
use serde_json::Value;
use view::workload::replicas;

use crate::object::{namespace, title, workload_kind};
use crate::set::ManifestSet;

/// What the operator refuses is an error. What other files or the cluster may set right is a warning.
pub(super) fn check(stored: &Value, all: &ManifestSet) -> Vec<Finding> {
    let Ok(rollout) = Rollout::deserialize(stored) else { return Vec::new() };
    let Ok(Some(spec)) = traffic::read(&rollout) else { return Vec::new() };
    let routes = all.routes_of(stored);
    let find = |(part, name): (Part, String)| {
        let found =
            routes.iter().rfind(|it| it.object["kind"] == part.kind() && it.name() == name)?;
        Some((part, found.object.clone()))
    };
    let objects: Objects = Part::all(&spec.targets).filter_map(find).collect();
    let router = Router { rollout: &rollout, targets: &spec.targets, objects: &objects };
    let Review { misfit, refusals, warnings, .. } = review(&router, &spec.steps, stored, all);
    let blocks = problem(&router, &spec.steps, all).into_iter().chain(misfit);
    let path = format!("{}.trafficRoutings[0]", rollout.spec.strategy.path());
    let found = blocks.chain(warnings.into_iter().map(|it| it.message));
    let errors = refusals.into_iter().map(|words| Finding::error(path.as_str(), words));
    errors.chain(found.map(|words| Finding::warning(path.as_str(), words))).collect()
}

/// The first thing that is wrong with the Service and the routes themselves.
fn problem(router: &Router<'_>, steps: &[Option<Split>], all: &ManifestSet) -> Option<String> {
    let mut users = Part::all(router.targets).filter(|(part, _)| !part.is_generated());
    let Some((part, name)) = users.find(|(part, _)| !router.objects.contains_key(part)) else {
        return Some(router.problem(steps)?.message);
    };
    // Without any object of its kind, it is probably kept elsewhere.
    let (kind, other) = (part.kind(), title(of_kind(all, part.kind()).next()?));
    Some(format!("{kind} {name:?} is not in the files, but {other:?} is; check name and namespace"))
}

fn review(
    router: &Router<'_>,
    steps: &[Option<Split>],
    rollout: &Value,
    all: &ManifestSet,
) -> Review {
    let is_near = |it: &&Value| namespace(it) == namespace(rollout);
    let is_scripts = |it: &&Value| {
        it["metadata"]["name"] == SCRIPTS
            && it["metadata"]["namespace"].as_str().is_none_or(|it| it == SCRIPTS_NAMESPACE)
    };
    let own = all.workload_of(rollout).map(|it| &it.object);
    let is_other = |it: &&Value| {
        Some(*it) != own
            && it["spec"]["replicas"] != 0
            && it["metadata"]["labels"][CANARY_DEPLOYMENT].is_null()
    };
    let own_pod = own.and_then(pod);
    let other_pods: Vec<_> =
        all.objects().filter(is_near).filter(is_other).filter_map(pod).collect();
    let budgets = own.map(|it| all.budgets_of(it)).unwrap_or_default();
    let classes: Vec<Value> = of_kind(all, "IngressClass").cloned().collect();
    let around = Surroundings {
        classes: (!classes.is_empty()).then_some(classes),
        policies: of_kind(all, "BackendTLSPolicy").filter(is_near).cloned().collect(),
        scripts: of_kind(all, "ConfigMap").find(is_scripts).cloned(),
        workload: own.zip(own_pod.as_ref()).map(|(object, (title, labels))| Workload {
            title: title.clone(),
            spec: &object["spec"],
            replicas: workload_kind(object).map_or(0, |kind| replicas(kind, object)),
            pods: vec![labels],
        }),
        other_pods: other_pods.iter().map(|(title, labels)| (title.clone(), labels)).collect(),
        budgets: budgets.iter().collect(),
        step: 0,
    };
    Review::of(router, steps, &around)
}

/// A workload's kind and name, and the labels of its Pods.
fn pod(workload: &Value) -> Option<(String, Labels)> {
    let (kind, name) = (workload_kind(workload)?.word(), workload["metadata"]["name"].as_str()?);
    let labels = Labels::deserialize(workload.pointer("/spec/template/metadata/labels")?).ok()?;
    Some((format!("{kind} {name}"), labels))
}

fn of_kind<'a>(all: &'a ManifestSet, kind: &'a str) -> impl Iterator<Item = &'a Value> {
    all.objects().filter(move |it| it["kind"] == kind)
}
