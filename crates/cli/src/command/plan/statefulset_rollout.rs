//! The plan of a StatefulsetRollout: Pods in order, under which budget, with which leak guard.

mod text;

use std::sync::Arc;
use std::time::Duration;

use cluster::{Caches, Clock};
use engine::analysis::StepShape;
use engine::explain::Hold;
use engine::front::statefulset_rollout::World;
use engine::front::statefulset_rollout::plan::{Plan, plan, return_to};
use engine::reason::Reason;
use engine::world::{Budget, Settings};
use futures::future::join_all;
use manifests::lint::budgets::block;
use objects::cached::CachedBudget;
use objects::{Front, Key, Kind};
use resources::statefulset_rollout::{Desired, drift, immutable_changes};
use serde::Serialize;
use serde_json::{Value, json};
use verbs::detail::rules::RulesView;
use verbs::facts::StatefulsetRolloutFacts;
use verbs::facts::workload::WorkloadFacts;
use verbs::read::require_namespace;
use verbs::{Session, resource};

use super::checks::PlannedChecks;
use super::group::PlannedGroup;
use super::revision::is_same;
use crate::exit::Failure;

pub(super) use text::render;

/// How long the cluster may take to list what a plan needs.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The output of `plan` for a StatefulsetRollout.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct StatefulsetRolloutPlan {
    namespace: String,
    name: String,
    statefulset: String,
    /// Whether the StatefulSet is created first.
    creates: bool,
    /// Whether a new template is applied first.
    applies: bool,
    /// The earlier revision that has this template.
    #[serde(skip_serializing_if = "Option::is_none")]
    returns_to: Option<String>,
    percent: u8,
    replicas: u32,
    target: u32,
    moved: u32,
    /// The Pods, in the order in which they go.
    order: Vec<PlannedPod>,
    /// How many ready Pods go at once when nothing else is wrong.
    at_once: u32,
    /// How many may go right now.
    now: u32,
    pace: String,
    /// The order that the annotations ask for, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    ordering: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    invalid_annotation: Option<String>,
    guard: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    checks: Option<PlannedChecks>,
    #[serde(skip_serializing_if = "Option::is_none")]
    group: Option<PlannedGroup>,
    paused: bool,
    /// The domain that is being updated, or comes first.
    #[serde(skip_serializing_if = "Option::is_none")]
    domain: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    hold: Option<Blocker>,
    /// The comparisons that the release has made; `None` if nothing is going to be checked.
    #[serde(skip)]
    compared: Option<Vec<String>>,
}

/// A Pod that would be replaced.
#[derive(Debug, Default, Serialize)]
struct PlannedPod {
    pod: String,
    revision: String,
    /// It is not ready, and goes first if it stays so.
    unready: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    domain: Option<String>,
    /// Goes last and alone, because `sluice.dev/update-last` selects it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    leader: bool,
}

/// Why no more Pods can be replaced now.
#[derive(Debug, Serialize)]
struct Blocker {
    reason: String,
    message: String,
    /// Whether it cannot go on by waiting.
    blocks: bool,
}

impl From<&Hold> for Blocker {
    fn from(hold: &Hold) -> Self {
        let (message, blocks) = match hold.reason() {
            // The plan reads with the user's permissions, which say nothing about the operator's.
            Reason::NodesForbidden => (
                "you may not list Nodes, so this plan lacks the domains and their order".to_owned(),
                false,
            ),
            reason => (hold.to_string(), reason.blocks()),
        };
        Self { reason: hold.reason().name().to_owned(), message, blocks }
    }
}

impl StatefulsetRolloutPlan {
    pub(super) fn with(self, checks: Option<PlannedChecks>, group: Option<PlannedGroup>) -> Self {
        let updated = self.target.max(self.moved);
        let stable = self.replicas.saturating_sub(updated);
        let shape = StepShape { number: self.percent.into(), updated, stable, routing: None };
        let checks = match &self.compared {
            Some(compared) => checks.map(|it| it.at(&[shape], compared, "%")),
            None => checks,
        };
        Self { checks, group, ..self }
    }

    /// Whether waiting will not help.
    pub(super) fn is_blocked(&self) -> bool {
        self.hold.as_ref().is_some_and(|hold| hold.blocks)
    }
}

/// The manifest as it would be stored: with the identity and status of the rollout that is there.
pub(super) async fn as_stored(session: &Session, mut manifest: Value) -> Result<Value, Failure> {
    require_namespace(session).await?;
    let name = manifest["metadata"]["name"].as_str().unwrap_or_default().to_owned();
    let path = format!(
        "{}/{name}",
        resource::collection(Front::StatefulsetRollout, Some(&session.namespace))
    );
    let object = format!("statefulsetrollout {}/{name}", session.namespace);
    manifest["metadata"]["namespace"] = json!(session.namespace);
    match session.find(&path, &object).await? {
        Some(live) => {
            for field in ["uid", "resourceVersion", "generation", "creationTimestamp"] {
                manifest["metadata"][field] = live["metadata"][field].clone();
            }
            manifest["status"] = live["status"].clone();
        }
        None => manifest["metadata"]["uid"] = json!("not-yet-stored"),
    }
    Ok(manifest)
}

/// Plans a rollout as if these budgets were applied with it.
pub(super) async fn planned(
    session: &Session,
    object: &Value,
    budgets: &[CachedBudget],
) -> Result<StatefulsetRolloutPlan, Failure> {
    // Before the caches, which would only time out where this says what is wrong.
    let workload = StatefulsetRolloutFacts::fetch(session, object.clone()).await?.workload;
    let caches = filled(session).await?;
    let settings = Settings::default();
    let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default();
    let title = format!("statefulsetrollout {}/{}", session.namespace, text("name"));
    let unclear = |why: &str| Failure::Failed(format!("{title}: {why}"));
    let key = Key::new(session.namespace.as_str(), text("name"));
    // Dead and cordoned Nodes change the order. If the list does not come, the plan goes by the Pods.
    let _ = tokio::time::timeout(TIMEOUT, caches.list_nodes(session.client())).await;
    let mut candidate =
        cluster::observe::statefulset_rollout::candidate(&caches, object, &settings)
            .map_err(|why| unclear(&why))?;
    let desired = candidate.desired.as_ref().map_err(|why| unclear(why))?;
    let live = candidate.live.as_ref();
    for it in budgets {
        assume(&mut candidate.world, &it.budget);
    }
    let returns_to = workload.as_ref().and_then(|it| earlier_revision(it, desired));
    if let Some(revision) = &returns_to {
        return_to(&mut candidate.world, revision);
    }
    let mut plan = of(&key, &candidate.world, desired, live, returns_to);
    let rules = RulesView::of(object, workload.as_ref());
    (plan.ordering, plan.invalid_annotation) = (rules.order, rules.invalid_annotation);
    // Such a budget is worth knowing of even if it only blocks the next change.
    let reason =
        if budgets.len() > 1 { Reason::AmbiguousBudget } else { Reason::BudgetNeverAllows };
    plan.hold = plan.hold.or_else(|| {
        let message = block(Kind::StatefulSet, budgets)?;
        Some(Blocker { reason: reason.name().to_owned(), message, blocks: false })
    });
    Ok(plan)
}

/// The revision that has the desired template, unless that is the update revision.
fn earlier_revision(workload: &WorkloadFacts, desired: &Desired) -> Option<String> {
    let template = &desired.document()["spec"]["template"];
    let revision = workload.revisions.iter().find(|it| is_same(&it.template, template))?;
    (revision.hash != workload.update).then(|| revision.hash.clone())
}

/// Adds a new or changed budget, with the status that its controller would compute.
fn assume(world: &mut World, budget: &Budget) {
    let live = world.budgets.iter().find(|it| it.name == budget.name);
    if live.is_some_and(|it| it.limit == budget.limit) {
        return;
    }
    let replicas = world.workload.as_ref().map_or(0, |it| it.replicas);
    let ready = world.pods.iter().filter(|pod| pod.ready_since.is_some()).count();
    let expected = live.map_or(0, |it| it.expected).max(budget.expected).max(replicas);
    let current_healthy =
        expected - replicas.saturating_sub(u32::try_from(ready).unwrap_or(u32::MAX));
    let desired_healthy = budget.limit.needed(expected);
    let allowed = current_healthy.saturating_sub(desired_healthy);
    world.budgets.retain(|it| it.name != budget.name);
    world.budgets.push(Budget {
        observed: true,
        expected,
        current_healthy,
        desired_healthy,
        allowed,
        ..budget.clone()
    });
}

/// The caches of one namespace, listed once: the same world that the operator sees.
async fn filled(session: &Session) -> Result<Arc<Caches>, Failure> {
    let caches = Caches::new(Box::new(|_, _| {}));
    let watches = caches.watches(session.client(), Some(&session.namespace), 0);
    let watching = join_all(watches.into_iter().map(|(_, watch)| watch));
    let ready = async {
        while !caches.ready() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::select! { biased;
        () = ready => Ok(caches.clone()),
        () = tokio::time::sleep(TIMEOUT) => Err(Failure::Failed(format!(
            "cannot list everything in namespace {}: still waiting for {}",
            session.namespace,
            caches.waiting_for().join(", ")
        ))),
        _ = watching => Err(Failure::Failed("the watches ended".to_owned())),
    }
}

fn of(
    key: &Key,
    world: &World,
    desired: &Desired,
    live: Option<&Value>,
    returns_to: Option<String>,
) -> StatefulsetRolloutPlan {
    let differs = live.is_some_and(|live| {
        let paths = drift(live, desired.document());
        paths.iter().any(|path| path.starts_with("spec.template"))
    });
    let (applies, fresh) = (differs || returns_to.is_some(), differs && returns_to.is_none());
    let rollout = &world.rollout;
    let base = StatefulsetRolloutPlan {
        namespace: key.namespace.clone(),
        name: key.name.clone(),
        statefulset: rollout.workload_name.clone(),
        percent: rollout.percent.get(),
        paused: rollout.pause_requested,
        ..StatefulsetRolloutPlan::default()
    };
    let owned = world.other_owner().map(|owner| Blocker {
        reason: "OwnedByAnother".to_owned(),
        message: format!("StatefulSet {} belongs to {owner}", rollout.workload_name),
        blocks: true,
    });
    let changes = live.map(|live| immutable_changes(live, desired.document())).unwrap_or_default();
    let refused = changes.first().map(|change| Blocker {
        reason: Reason::InvalidStatefulSet.name().to_owned(),
        message: format!("{} {}", change.path, change.message),
        blocks: true,
    });
    let Some(plan) = plan(world, fresh, Clock::system().now()) else {
        let replicas = rollout.replicas.unwrap_or(1);
        return StatefulsetRolloutPlan {
            creates: true,
            replicas,
            target: replicas,
            pace: "all Pods come up at the new revision".to_owned(),
            hold: owned,
            ..base
        };
    };
    let Plan { replicas, percent, target, moved, order, at_once, now, hold, pace, guard } = plan;
    let needed = !order.is_empty();
    let open = world.status.check.as_ref().filter(|it| it.is_open() && !applies);
    let goes_back =
        returns_to.as_ref().is_some_and(|it| world.status.history.finished.contains(it));
    let compared = open.and_then(|it| it.baseline.clone()).unwrap_or_default().compared;
    StatefulsetRolloutPlan {
        compared: (open.is_some() || (applies && !goes_back)).then_some(compared),
        applies,
        returns_to,
        percent: percent.get(),
        domain: world
            .status
            .domains
            .current
            .clone()
            .filter(|_| !applies)
            .or_else(|| order.iter().find(|pod| !pod.unready && !pod.leader)?.domain.clone()),
        replicas,
        target,
        moved,
        order: order
            .into_iter()
            .map(|pod| PlannedPod {
                pod: pod.name,
                revision: pod.revision,
                unready: pod.unready,
                domain: pod.domain,
                leader: pod.leader,
            })
            .collect(),
        at_once,
        now,
        pace,
        guard,
        // What would hold a Pod back is of no interest when none is to move.
        hold: owned
            .or(refused)
            .or_else(|| hold.filter(|_| needed).map(|hold| Blocker::from(&hold))),
        ..base
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::show::paint::Paint;

    #[tokio::test(start_paused = true)]
    async fn the_template_that_all_pods_run_moves_none_and_the_annotations_are_shown() {
        let session = fakeapi::embedded::embedded().await;
        fakeapi::embedded::workload(&session, "StatefulSet").await;
        let path = "/apis/apps/v1/namespaces/default/statefulsets/web";
        let stable = session.get(path, "web").await.unwrap();
        fakeapi::embedded::release(&session, "StatefulSet", "web:v2").await;
        tokio::time::sleep(Duration::from_secs(5)).await;
        let text = fakeapi::rollout().to_string().replace("tester", "web");
        let mut rollout: Value = serde_json::from_str(&text).unwrap();
        rollout["status"] = Value::Null;
        rollout["spec"]["statefulset"]["spec"]["replicas"] = json!(3);
        rollout["spec"]["statefulset"]["spec"]["template"] = json!({
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [{"name": "a", "image": "web:v1"}]},
        });
        for (selector, expect) in
            [("role=primry", "none of the 3 Pods"), ("app=web", "all 3 Pods"), ("a b", "Invalid:")]
        {
            rollout["metadata"]["annotations"] =
                json!({resources::update_rules::UPDATE_LAST: selector});
            let plan = planned(&session, &rollout, &[]).await.unwrap();
            assert_eq!(plan.returns_to.as_deref(), stable["status"]["updateRevision"].as_str());
            assert!(plan.order.is_empty(), "{plan:?}");
            let text = render(&plan, Paint { on: false }, usize::MAX);
            assert!(text.contains(expect), "{text}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_pods_of_a_cordoned_node_go_first() {
        let session = fakeapi::embedded::embedded().await;
        fakeapi::embedded::workload(&session, "StatefulSet").await;
        let pod = session.get("/api/v1/namespaces/default/pods/web-0", "pod").await.unwrap();
        let node = format!("/api/v1/nodes/{}", pod["spec"]["nodeName"].as_str().unwrap());
        session.merge(&node, &json!({"spec": {"unschedulable": true}}), "node").await.unwrap();
        let text = fakeapi::rollout().to_string().replace("tester", "web");
        let mut rollout: Value = serde_json::from_str(&text).unwrap();
        rollout["status"] = Value::Null;
        assert_eq!(planned(&session, &rollout, &[]).await.unwrap().order[0].pod, "web-0");
    }

    #[tokio::test(start_paused = true)]
    async fn a_budget_in_the_files_sets_the_pace() {
        let session = fakeapi::embedded::embedded().await;
        fakeapi::embedded::workload(&session, "StatefulSet").await;
        let text = fakeapi::rollout().to_string().replace("tester", "web");
        let mut rollout: Value = serde_json::from_str(&text).unwrap();
        rollout["status"] = Value::Null;
        for (limit, hold) in [(0, Some("BudgetNeverAllows")), (1, None)] {
            let budget = json!({"metadata": {"name": "web"}, "spec": {"maxUnavailable": limit}});
            let budgets = [serde_json::from_value(budget).unwrap()];
            let plan = planned(&session, &rollout, &budgets).await.unwrap();
            assert_eq!((plan.now, plan.is_blocked()), (limit, hold.is_some()), "{plan:?}");
            assert_eq!(plan.hold.as_ref().map(|it| it.reason.as_str()), hold);
        }
    }
}
