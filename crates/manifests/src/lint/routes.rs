//! Checks a Rollout's routing against the objects in the files, as the operator would.

use engine::traffic::{Split, TrafficSpec};
use objects::labels::Labels;
use objects::traffic::review::{Review, Surroundings, Workload};
use objects::traffic::script::{Effect, Run};
use objects::traffic::{Owner, Part, Router, select};
use resources::Finding;
use resources::rollout::names::CANARY_DEPLOYMENT;
use resources::rollout::{Rollout, traffic};
use serde::Deserialize;
use serde_json::Value;
use view::workload::replicas;

use super::kind::misspelt_reference;
use crate::object::{self, namespace, title, workload_kind};
use crate::scripts::{self, Trial};
use crate::set::ManifestSet;

/// What the operator refuses is an error. What other files or the cluster may set right is a warning.
pub(super) fn check(
    stored: &Value,
    all: &ManifestSet,
    run: Run,
    effects: &mut Vec<Effect>,
) -> Vec<Finding> {
    let Ok(rollout) = Rollout::deserialize(stored) else { return Vec::new() };
    if let Some(words) = view::traffic::unrouted_blue_green(&rollout) {
        return vec![Finding::warning(rollout.spec.strategy.path(), words)];
    }
    let Ok(Some(spec)) = traffic::read(&rollout) else { return Vec::new() };
    entries(Owner::Rollout(&rollout), &spec, stored, all, run, effects)
}

/// The findings about each entry of `owner`, whose manifest is `stored`.
pub(super) fn entries(
    owner: Owner<'_>,
    spec: &TrafficSpec,
    stored: &Value,
    all: &ManifestSet,
    run: Run,
    effects: &mut Vec<Effect>,
) -> Vec<Finding> {
    let routes = all.routes_of(stored);
    let routes = Vec::from_iter(routes.iter().map(|it| &it.object));
    let scripts = scripts::of_files(all);
    let mut findings: Vec<Finding> = Vec::new();
    for (index, targets) in spec.entries.iter().enumerate() {
        let path = match owner {
            Owner::Rollout(it) => format!("{}.trafficRoutings[{index}]", it.spec.strategy.path()),
            Owner::Shared(..) => format!("spec.objectRef[{index}]"),
        };
        if let Some(words) = targets.references.iter().find_map(misspelt_reference) {
            findings.push(Finding::error(format!("{path}.customNetworkRefs"), words));
            continue;
        }
        let objects = select(targets, &routes);
        let router = Router { owner, targets, objects: &objects, scripts: &scripts };
        let trial = Trial::of(&router, &spec.steps, run);
        effects.extend(trial.effects);
        let Review { misfit, refusals, warnings, .. } = review(&router, &spec.steps, stored, all);
        let blocks = problem(&router, &spec.steps, all).into_iter().chain(misfit.map(blocking));
        let blocks = blocks.chain(trial.untried);
        let found = blocks.chain(warnings.into_iter().map(|it| it.message));
        let errors = refusals
            .into_iter()
            .chain(trial.problem)
            .map(|words| Finding::error(path.as_str(), words));
        for new in errors.chain(found.map(|words| Finding::warning(path.as_str(), words))) {
            if findings.iter().all(|it| it.message != new.message) {
                findings.push(new);
            }
        }
    }
    findings
}

/// What in the files would block a release through this entry, unless the cluster differs.
pub fn obstacles(
    router: &Router<'_>,
    steps: &[Option<Split>],
    stored: &Value,
    all: &ManifestSet,
) -> Vec<String> {
    let misfit = review(router, steps, stored, all).misfit;
    problem(router, steps, all).into_iter().chain(misfit.map(blocking)).collect()
}

fn blocking(why: String) -> String {
    why + ". As the files stand, a release would be blocked"
}

/// The first thing that is wrong with the Service and the routes themselves.
fn problem(router: &Router<'_>, steps: &[Option<Split>], all: &ManifestSet) -> Option<String> {
    let mut users = Part::all(router.targets).filter(|(part, _)| !part.is_generated());
    let Some((part, name)) = users.find(|(part, _)| !router.objects.contains_key(part)) else {
        return Some(blocking(router.problem(steps)?.message));
    };
    // Without any object of its kind, it is probably kept elsewhere.
    let kind = part.kind(router.targets);
    let distance = |it: &&Value| strsim::osa_distance(object::name(it), &name);
    let other = title(of_kind(all, kind).min_by_key(distance)?);
    Some(format!("{kind} {name:?} is not in the files, but {other:?} is; check name and namespace"))
}

fn review(
    router: &Router<'_>,
    steps: &[Option<Split>],
    rollout: &Value,
    all: &ManifestSet,
) -> Review {
    let is_near = |it: &&Value| namespace(it) == namespace(rollout);
    let own = all.workload_of(rollout).map(|it| &it.object);
    let is_other = |it: &&Value| {
        matches!(router.owner, Owner::Rollout(_))
            && Some(*it) != own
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
        neighbours: of_kind(all, "VirtualService")
            .chain(of_kind(all, "DestinationRule"))
            .cloned()
            .collect(),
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
