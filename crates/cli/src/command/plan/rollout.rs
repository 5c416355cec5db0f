//! The plan of a Rollout: for each step how many Pods, which ones as far as that is known, how many may
//! be missing or too many meanwhile, and what is waited for.

use std::collections::BTreeMap;
use std::ops::Range;

use engine::analysis::StepShape;
use engine::front::Style;
use manifests::lint::budgets;
use manifests::lint::steps::at_size;
use manifests::scripts::Trial;
use objects::Kind;
use objects::cached::CachedBudget;
use objects::traffic::script::Effect;
use resources::progress::{RolloutProgress, Share};
use resources::rollout::{Rollout, StepPlan, ValidationContext, WorkloadRef, traffic, validate};
use resources::update_rules::UpdateRules;
use serde::Serialize;
use serde_json::Value;
use verbs::Session;
use verbs::read::decoded;
use view::kind;
use view::plan::{StepView, WorkloadSize, plan, steps, with_traffic};
use view::state::RolloutState;
use view::traffic::objects;
use view::workload::replicas;

use super::checks::{PlannedChecks, shape};
use super::group::PlannedGroup;
use super::pace::{beside, bounds, order, tolerates};
use super::scripts::Tried;
use crate::exit::Failure;
use crate::show::counted;
use crate::show::paint::{Paint, Tone};
use crate::show::table::{Cell, columns, pairs, toned};

/// Where the replicas come from.
pub(super) struct ReplicaSource<'a> {
    /// The workload, of the file or of the cluster.
    pub(super) workload: Option<&'a Value>,
    /// The value of `--replicas`.
    pub(super) replicas: Option<u32>,
    /// The BatchRelease of a release in progress.
    pub(super) release: Option<&'a Value>,
    /// The labels of each Pod, if the Pods were read.
    pub(super) labels: &'a [BTreeMap<String, String>],
}

/// The output of `plan` for a Rollout.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RolloutPlan {
    namespace: String,
    name: String,
    /// `deployment/web`.
    workload: String,
    replicas: u32,
    /// `canary` or `blue-green`; absent for batches.
    #[serde(skip_serializing_if = "Option::is_none")]
    style: Option<&'static str>,
    /// The Service and routes that it changes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    routes: Vec<String>,
    /// The same for each entry, with its provider.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    routing: Vec<String>,
    /// The requests that its TrafficRouting sends to the new Pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    shared_traffic: Option<Share>,
    steps: Vec<PlannedStep>,
    /// What routing scripts change.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    scripts: Vec<Effect>,
    /// In which order Pods go.
    order: String,
    /// How many may be missing, or too many, meanwhile.
    bounds: String,
    /// How many updated Pods may be unready.
    tolerates: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    checks: Option<PlannedChecks>,
    #[serde(skip_serializing_if = "Option::is_none")]
    group: Option<PlannedGroup>,
    /// What comes after the last step.
    end: String,
    /// Where it stands now, in the cluster.
    #[serde(skip_serializing_if = "String::is_empty")]
    now: String,
    /// The domain that is being updated, under `sluice.dev/update-by`.
    #[serde(skip_serializing_if = "Option::is_none")]
    domain: Option<String>,
    /// Why no release can finish.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) blocked: Option<String>,
    /// Why the steps cannot hold the change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) warning: Option<String>,
    /// What may surprise.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
    #[serde(skip)]
    shapes: Vec<StepShape>,
}

impl RolloutPlan {
    pub(super) fn add_routing(&mut self, Tried { trials, obstacles, shared }: Tried) {
        self.shared_traffic = shared;
        self.notes.extend(obstacles);
        for Trial { effects, problem, untried } in trials {
            self.scripts.extend(effects);
            self.notes.extend(untried);
            self.blocked = self.blocked.take().or(problem);
        }
    }

    pub(super) fn with(self, checks: Option<PlannedChecks>, group: Option<PlannedGroup>) -> Self {
        Self { checks: checks.map(|it| it.at(&self.shapes, &[], "")), group, ..self }
    }
}

/// One step, and which Pods it updates.
#[derive(Debug, Serialize)]
struct PlannedStep {
    #[serde(flatten)]
    view: StepView,
    /// By name or in words; empty where that is not known.
    which: String,
}

/// The workload of a Rollout that is not stored. `misnamed` is the likelier reason if it is missing.
pub(super) async fn in_cluster(
    session: &Session,
    rollout: &Value,
    misnamed: Option<String>,
) -> Result<Option<Value>, Failure> {
    let reference = reference(rollout)?;
    let found = verbs::find::workload(session, &session.namespace, &reference).await?;
    if found.is_none() {
        let (kind, name) = (kind::named(&reference), &reference.name);
        let missing = format!(
            "{kind} {}/{name} is neither in the file nor in the cluster: give --replicas NUMBER",
            session.namespace
        );
        return Err(Failure::NotFound(misnamed.unwrap_or(missing)));
    }
    Ok(found)
}

fn reference(rollout: &Value) -> Result<WorkloadRef, Failure> {
    let rollout: Rollout = decoded(rollout, "rollout")?;
    Ok(rollout.spec.workload_ref)
}

/// Plans the steps of a Rollout.
pub(super) fn planned(
    rollout: &Value,
    source: &ReplicaSource<'_>,
    state: Option<&RolloutState>,
    budgets: &[CachedBudget],
) -> Result<RolloutPlan, Failure> {
    let seen: Rollout = decoded(rollout, "rollout")?;
    let name = seen.metadata.name.clone().unwrap_or_default();
    let namespace = seen.metadata.namespace.clone().unwrap_or_else(|| "default".to_owned());
    let title = format!("rollout {namespace}/{name}");
    let asked = plan(&seen).map_err(|error| Failure::Failed(format!("{title}: {error}")))?;
    let reference = &seen.spec.workload_ref;
    let kind = kind::of(reference);
    // How many Nodes there are, a manifest does not say.
    let counted = |kind: Kind, raw: &Value| {
        !kind.is_on_nodes() || raw["status"]["desiredNumberScheduled"].is_number()
    };
    let known = kind.zip(source.workload).filter(|(kind, raw)| counted(*kind, raw));
    let known = known.map(|(kind, raw)| replicas(kind, raw));
    let Some(replicas) = source.replicas.or(known) else {
        let workload = kind::argument(reference);
        let why = match source.workload {
            Some(_) => "is not in the cluster, so its number of Nodes is unknown",
            None => "does not exist, or its Pods are not counted here",
        };
        return Err(Failure::Failed(format!(
            "{title}: its workload {workload} {why}: give --replicas NUMBER"
        )));
    };
    let rules = UpdateRules::read(rollout).unwrap_or_default();
    let nothing = Value::Null;
    let workload = source.workload.unwrap_or(&nothing);
    let views = steps(&asked, kind, Some(WorkloadSize::during(replicas, source.release)), state);
    let views = with_traffic(views, &seen);
    let routing = traffic::read(&seen);
    let unroutable = routing.as_ref().err().map(|it| format!("{}: {}", it.path, it.message));
    let most = views.last().and_then(|step| step.pods).unwrap_or(0);
    let (order, bounds) = beside(asked.style, replicas, most).unwrap_or_else(|| {
        (order(kind, &rules, source.labels), bounds(kind, workload, replicas, budgets, &rules))
    });
    let notes = at_size(&seen, &asked, kind, replicas).into_iter().map(|note| note.message);
    let unread = source.workload.is_none().then(|| {
        format!(
            "planned without {}, so its pace and budgets are unknown",
            kind::argument(reference)
        )
    });
    // With --replicas, the budgets cover that many Pods instead.
    let mut resized = budgets.to_vec();
    for it in resized.iter_mut().filter(|_| source.replicas.is_some()) {
        let others = it.budget.expected.saturating_sub(known.unwrap_or(0));
        it.budget.expected = others.saturating_add(replicas);
    }
    // The annotations choose among Pods that are not known here.
    let by_ordinal =
        kind == Some(Kind::StatefulSet) && verbs::detail::rules::order(&rules, &[]).is_none();
    let is_routed = matches!(routing, Ok(Some(_)));
    Ok(RolloutPlan {
        shapes: views.iter().map(|it| shape(it, asked.style, replicas, is_routed)).collect(),
        style: seen.spec.style_name(),
        routes: routing.ok().flatten().map(|it| objects(&it.entries)).unwrap_or_default(),
        routing: view::traffic::routing(&seen),
        shared_traffic: None,
        blocked: unroutable
            .or_else(|| refused_rule(rollout, source.workload))
            .or_else(|| budgets::block(kind?, &resized)),
        domain: RolloutProgress::of(&seen).domain,
        workload: kind::argument(reference),
        steps: which(views, by_ordinal, workload, reference, replicas),
        order,
        bounds,
        tolerates: tolerates(&asked, kind, workload),
        scripts: Vec::new(),
        checks: None,
        group: None,
        warning: None,
        end: end(&asked, replicas, kind),
        now: state.map(|it| format!("it waits for {}", it.waits_for())).unwrap_or_default(),
        notes: notes.chain(unread).collect(),
        namespace,
        name,
        replicas,
    })
}

/// Why an annotation for pace or order cannot be followed.
fn refused_rule(rollout: &Value, workload: Option<&Value>) -> Option<String> {
    let findings =
        validate(rollout, &ValidationContext { workload, ..ValidationContext::default() });
    let refused = findings.into_iter().find(|it| it.kind.refuses_rule())?;
    Some(format!("{}: {}", refused.path, refused.message))
}

fn which(
    views: Vec<StepView>,
    by_ordinal: bool,
    workload: &Value,
    reference: &WorkloadRef,
    replicas: u32,
) -> Vec<PlannedStep> {
    let start = workload["spec"]["ordinals"]["start"].as_u64().unwrap_or(0);
    let start = u32::try_from(start).unwrap_or(0);
    let name = &reference.name;
    let pods = |upto: u32, adds: u32| -> String {
        // Ordinals go down: what is updated already is above.
        let Range { start: low, end: high } =
            start + replicas - upto..start + replicas - upto + adds;
        match adds {
            0 => String::new(),
            1 => format!("{name}-{low}"),
            _ => format!("{name}-{} … {name}-{low}", high - 1),
        }
    };
    let named = |view: &StepView| match (by_ordinal, view.pods, view.adds) {
        // Such a step moves traffic, so it is no surprise.
        (_, _, Some(0)) if view.traffic.is_some() => String::new(),
        (_, _, Some(0)) => "none: as many as before".to_owned(),
        (true, Some(upto), Some(adds)) => pods(upto, adds),
        _ => String::new(),
    };
    views.into_iter().map(|view| PlannedStep { which: named(&view), view }).collect()
}

fn end(plan: &StepPlan, replicas: u32, kind: Option<Kind>) -> String {
    let last = plan.steps.len() - 1;
    let all = view::plan::targets(plan, kind, replicas).last() == Some(&replicas);
    let pause = if plan.is_end(last) { ", without a pause" } else { " and its pause" };
    match (plan.is_end(last), all) {
        _ if plan.style == Style::Canary => {
            format!(
                "after the last step{pause}, when the Deployment updates its own {replicas} Pods"
            )
        }
        _ if plan.style == Style::BlueGreen => {
            format!("after the last step{pause}, when the {replicas} old Pods go")
        }
        (true, _) | (false, true) => format!("after the last step{pause}"),
        (false, false) => {
            let rest = replicas - view::plan::targets(plan, kind, replicas)[last];
            format!(
                "after the last step and its pause, when the other {rest} Pods are updated at once"
            )
        }
    }
}

/// Human-readable text.
pub(super) fn render(plan: &RolloutPlan, paint: Paint, room: usize) -> String {
    let mut lines: Vec<(&str, Cell)> = vec![
        ("Rollout", format!("{}/{}", plan.namespace, plan.name).into()),
        (
            "Workload",
            format!("{}, {}", plan.workload, counted(plan.replicas as usize, "Pod")).into(),
        ),
        ("Style", plan.style.unwrap_or_default().into()),
    ];
    lines.extend(plan.routing.iter().map(|it| ("Routes", it.as_str().into())));
    lines.extend(plan.shared_traffic.iter().map(|it| ("Traffic", it.to_string().into())));
    lines.extend([
        ("Turns", plan.group.as_ref().map(PlannedGroup::words).unwrap_or_default().into()),
        ("Order", plan.order.as_str().into()),
        ("Bounds", plan.bounds.as_str().into()),
        ("Tolerates", plan.tolerates.as_str().into()),
        ("Checks", plan.checks.as_ref().map_or("", |it| &it.message).into()),
        ("Ends", plan.end.as_str().into()),
        ("Blocked", toned(Tone::Bad, plan.blocked.clone().unwrap_or_default())),
        ("Warning", toned(Tone::Bad, plan.warning.clone().unwrap_or_default())),
        ("Now", plan.now.as_str().into()),
        ("Domain", plan.domain.as_deref().unwrap_or_default().into()),
    ]);
    let mut text = pairs(paint, room, &lines);
    let states = plan.steps.iter().any(|step| !step.view.state.is_ahead());
    let named = plan.steps.iter().any(|step| !step.which.is_empty());
    let routed = plan.steps.iter().any(|step| step.view.traffic.is_some());
    let mut heading = vec!["STEP", "REPLICAS", "PODS", "ADDS"];
    heading.extend(routed.then_some("TRAFFIC").into_iter().chain(["THEN"]));
    heading.extend(named.then_some("WHICH"));
    heading.extend(states.then_some("STATE"));
    let last = plan.steps.len().saturating_sub(1);
    let row = |(index, step): (usize, &PlannedStep)| -> Vec<Cell> {
        let number = |number: Option<u32>| number.map(|n| n.to_string()).unwrap_or_default();
        let is_checked = plan.checks.as_ref().is_some_and(|it| it.hold(step.view.step));
        let then = match (step.view.pause.as_str(), is_checked) {
            ("approval", false) => "waits for an approval".to_owned(),
            ("approval", true) => "waits for its checks and an approval".to_owned(),
            ("none", false) if index == last => "ends".to_owned(),
            ("none", true) if index == last => "ends after its checks".to_owned(),
            ("none", false) => "continues at once".to_owned(),
            ("none", true) => "continues after its checks".to_owned(),
            (pause, false) => format!("continues after {pause}"),
            (pause, true) => format!("continues after {pause} or its checks, whichever ends later"),
        };
        let mut cells: Vec<Cell> = vec![
            step.view.step.to_string().into(),
            step.view.replicas.as_str().into(),
            number(step.view.pods).into(),
            format!("+{}", step.view.adds.unwrap_or(0)).into(),
        ];
        cells.extend(routed.then(|| crate::show::steps::traffic(&step.view)));
        cells.push(then.into());
        if named {
            cells.push(step.which.as_str().into());
        }
        if states {
            cells.push(toned(Tone::Busy, step.view.state.name()));
        }
        cells
    };
    text.push('\n');
    text.push_str(&columns(
        paint,
        &heading,
        &plan.steps.iter().enumerate().map(row).collect::<Vec<_>>(),
    ));
    if !plan.scripts.is_empty() {
        text.push('\n');
        text.push_str(&crate::show::scripts::effects(&plan.scripts, paint));
    }
    text.extend(plan.checks.as_ref().map(|it| it.notes(paint)));
    for note in &plan.notes {
        text.push_str(&format!("{}: {note}\n", paint.text(Tone::Busy, "note")));
    }
    text
}

#[cfg(test)]
mod tests {

    use resources::rollout::names::DEPLOYMENT_STRATEGY;
    use serde_json::json;

    use super::*;

    fn rollout(kind: &str, sizes: &[Value]) -> Value {
        let steps: Vec<Value> = sizes.iter().map(|size| json!({"replicas": size})).collect();
        json!({
            "apiVersion": "rollouts.kruise.io/v1beta1", "kind": "Rollout",
            "metadata": {"name": "web", "namespace": "shop"},
            "spec": {
                "workloadRef": {"apiVersion": "apps/v1", "kind": kind, "name": "web"},
                "strategy": {"canary": {"steps": steps}},
            },
        })
    }

    fn text(kind: &str, sizes: &[Value], workload: &Value) -> String {
        let source =
            ReplicaSource { workload: Some(workload), replicas: None, release: None, labels: &[] };
        let planned = planned(&rollout(kind, sizes), &source, None, &[]).unwrap();
        render(&planned, Paint { on: false }, 100)
    }

    #[test]
    fn a_deployment_is_planned_with_its_bounds() {
        let workload = json!({"spec": {"replicas": 10, "strategy": {"rollingUpdate":
            {"maxSurge": "25%", "maxUnavailable": 1}}}});
        insta::assert_snapshot!(text(
            "Deployment",
            &[json!(1), json!("50%"), json!("100%")],
            &workload
        ));
    }

    #[test]
    fn a_stateful_set_is_planned_by_name_and_what_surprises_is_noted() {
        let workload = json!({"spec": {"replicas": 5, "ordinals": {"start": 1}, "podManagementPolicy": "Parallel"}});
        insta::assert_snapshot!(text(
            "StatefulSet",
            &[json!("20%"), json!(1), json!("60%")],
            &workload
        ));
    }

    #[test]
    fn annotations_set_order_and_bounds_or_block_where_a_partition_decides() {
        let objects = resources::parse(include_str!("../../../../../examples/rollout-zones.yaml"));
        let [mut set, mut rollout] = objects.unwrap().try_into().unwrap();
        rollout["status"] = json!({"domain": "zone-b"});
        let plan = |set: &Value| {
            let source =
                ReplicaSource { workload: Some(set), replicas: None, release: None, labels: &[] };
            planned(&rollout, &source, None, &[]).unwrap()
        };
        insta::assert_snapshot!(render(&plan(&set), Paint { on: false }, 100));
        set["spec"]["updateStrategy"] = Value::Null;
        assert!(plan(&set).blocked.unwrap().contains("is updated by a partition"));
    }

    #[test]
    fn the_styles_keep_their_old_pods_and_each_step_shows_its_traffic() {
        let plans = [
            include_str!("../../../../../examples/traffic-gateway.yaml"),
            include_str!("../../../../../examples/traffic-canary.yaml"),
            include_str!("../../../../../examples/traffic-blue-green.yaml"),
        ]
        .map(|example| {
            let objects = resources::parse(example).unwrap();
            let workload = objects.first();
            let source = ReplicaSource { workload, replicas: None, release: None, labels: &[] };
            let planned = planned(objects.last().unwrap(), &source, None, &[]).unwrap();
            render(&planned, Paint { on: false }, 100)
        });
        insta::assert_snapshot!(plans.join("-----\n"));
    }

    #[test]
    fn bounds_under_min_ready_seconds_are_the_users_and_not_the_window() {
        let workload = json!({
            "metadata": {"annotations": {resources::rollout::names::ORIGINAL_MAX_UNAVAILABLE: "1"}},
            "spec": {"replicas": 10, "minReadySeconds": i32::MAX - 1,
                "strategy": {"rollingUpdate": {"maxUnavailable": "60%"}}},
        });
        let text = text("Deployment", &[json!("100%")], &workload);
        assert!(
            text.contains("at least 9 available") && text.contains("MinReadySeconds"),
            "{text}"
        );
    }

    #[test]
    fn bounds_in_mid_release_are_those_put_aside() {
        let kept = json!({"rollingUpdate": {"maxSurge": 2, "maxUnavailable": 0}}).to_string();
        let workload = json!({
            "metadata": {"annotations": {DEPLOYMENT_STRATEGY: kept}},
            "spec": {"replicas": 10, "strategy": {"type": "Recreate"}},
        });
        let text = text("Deployment", &[json!("100%")], &workload);
        assert!(text.contains("at most 12 Pods at once"), "{text}");
    }
}
