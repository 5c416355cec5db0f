//! A rejected revision under Argo CD and Flux, in every kind and style: what its hold outlasts, and what ends it.

mod people;
mod races;

use std::sync::Arc;
use std::time::Duration;

use controller::ControllerSettings;
use futures::FutureExt;
use scenarios::env::{CLONESETS, DAEMONSETS, DEPLOYMENTS, RELEASED, SETS, ensure};
use scenarios::gitops::{App, BROKEN, STABLE, Shape, Tool};
use scenarios::{Env, Outcome, kinds};
use serde_json::json;
use simulation::{Harness, Operator, in_virtual_time};
use tokio::time::sleep;
use verbs::change::RolloutVerb;
use view::wait::{Goal, WaitState};

use super::abort::remove_webhooks;
use super::user::User;

/// It gets ready, so only a person rejects it.
const UNWANTED: &str = "app:v2";

/// A shape with its name.
type Case = (String, Shape);
const MIN_READY: &str = "MinReadySeconds";

/// One for each way to hold.
fn common_cases() -> Vec<Case> {
    let mut cases =
        Vec::from([DEPLOYMENTS, SETS, DAEMONSETS].map(|it| named("steps", Shape::steps(it))));
    cases.extend(["Report", "Prevent"].map(|leak| named(leak, Shape::percent(leak))));
    cases
}

fn all_cases() -> Vec<Case> {
    let mut cases = common_cases();
    let kruise = kinds::all().filter(|it| it.group() != "apps");
    cases.extend(kruise.map(|it| named("steps", Shape::steps(it))));
    let on_delete = kinds::that(|facts| facts.on_delete.is_some());
    cases.extend(on_delete.map(|it| named("OnDelete", Shape::on_delete(it))));
    cases.extend([DEPLOYMENTS, CLONESETS].map(|it| named("blue-green", Shape::blue_green(it))));
    cases.push(named("canary", Shape::canary(DEPLOYMENTS)));
    cases.push(named(MIN_READY, Shape::steps(DEPLOYMENTS)));
    cases
}

fn named(style: &str, shape: Shape) -> Case {
    (format!("{style} of {}", shape.workload.facts().letter), shape)
}

struct Cluster {
    harness: Harness,
    settings: ControllerSettings,
    operator: Option<Operator>,
    user: User,
}

impl Cluster {
    async fn start_operator(&mut self, identity: &str) {
        let operator =
            self.harness.operator(self.harness.router(), identity, self.settings.clone());
        self.harness.admit_by(operator.admission.clone()).await;
        self.operator = Some(operator);
    }

    async fn kill_operator(&mut self) {
        self.operator.take().unwrap().kill().await;
        let gone = |_| async { Err("connection refused".to_owned()) }.boxed();
        self.harness.cluster.register_webhook_service(Arc::new(gone));
    }

    async fn start_next_operator(&mut self) {
        remove_webhooks(&self.harness).await;
        self.start_operator("second").await;
    }

    async fn run(&self, verb: RolloutVerb) -> Outcome {
        let result = self.user.apply(verb.clone()).await;
        ensure(result.as_ref().is_ok_and(|it| it.changed), || format!("{verb:?}: {result:?}"))
    }

    /// Aborts a release at its first step, and waits until its repeat is held for good.
    async fn abort(&self, app: &mut App) -> Outcome {
        release(app).await?;
        self.run(RolloutVerb::Abort).await?;
        stays_back(app).await
    }
}

async fn release(app: &mut App) -> Outcome {
    app.commit(UNWANTED).await?;
    app.reaches_its_first_step().await
}

async fn stays_back(app: &mut App) -> Outcome {
    app.is_rejected().await?;
    app.is_held().await?;
    app.comes_to_rest().await?;
    app.is_held().await
}

/// Plays each case on a cluster of its own. The tools take turns.
fn play(
    cases: Vec<Case>,
    tools: &[Tool],
    story: impl AsyncFn(&mut Cluster, &mut App) -> Outcome + Copy,
) {
    let mut failures = Vec::new();
    for ((name, shape), tool) in cases.into_iter().zip(tools.iter().cycle()) {
        let outcome = in_virtual_time(async {
            let harness = Harness::with(1, |it| it.kruise = shape.workload.group() != "apps").await;
            let mut settings = ControllerSettings::default();
            settings.gates.min_ready_seconds_strategy = name.starts_with(MIN_READY);
            let (client, namespace) = (harness.client(), "default".to_owned());
            let (user, look) = (User::in_namespace(&harness, &namespace), Duration::from_secs(2));
            let env = Env { client, namespace, look, services: Default::default(), patience: 1 };
            let mut cluster = Cluster { harness, settings, operator: None, user };
            cluster.start_operator("first").await;
            sleep(look).await;
            story(&mut cluster, &mut App::install(&env, "web", *tool, shape).await?).await
        });
        failures.extend(outcome.err().map(|it| format!("{name}, {tool:?}: {}", it.words())));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// All syncers, from this one on, so that the tests pair them with different cases.
fn syncers(first: usize) -> [Tool; 6] {
    let mut tools = Tool::SYNCERS;
    tools.rotate_left(first);
    tools
}

#[test]
#[ignore = "slow"]
fn an_automatic_rollback_outlasts_lost_pods_and_scaling_from_zero() {
    play(all_cases(), &syncers(5), async |_, app| {
        app.commit(BROKEN).await?;
        stays_back(app).await?;
        app.loses_a_pod().await?;
        for size in [4, 0, 3] {
            app.scales_to(size).await?;
        }
        app.is_fixed().await
    });
}

#[test]
#[ignore = "slow"]
fn an_abort_outlasts_a_restart_and_a_restore() {
    play(all_cases(), &syncers(1), async |cluster, app| {
        cluster.abort(app).await?;
        cluster.kill_operator().await;
        cluster.start_next_operator().await;
        sleep(Duration::from_secs(20)).await;
        app.loses_a_pod().await?;
        app.restore().await?;
        app.is_held().await?;
        app.loses_a_pod().await?;
        app.is_fixed().await
    });
}

#[test]
fn an_abort_without_the_operator_is_remembered() {
    let cases = common_cases().into_iter().filter(|(_, shape)| shape.resource == RELEASED);
    play(cases.collect(), &syncers(3), async |cluster, app| {
        release(app).await?;
        cluster.kill_operator().await;
        cluster.run(RolloutVerb::Abort).await?;
        cluster.start_next_operator().await;
        sleep(Duration::from_secs(1)).await;
        stays_back(app).await
    });
}

#[test]
fn an_undo_in_mid_release_is_held_and_cannot_be_approved() {
    play(common_cases(), &syncers(0), async |cluster, app| {
        release(app).await?;
        cluster.user.undo().await.unwrap();
        stays_back(app).await?;
        let verdict = cluster.user.observe(Goal::Done).await.verdict;
        let fails =
            matches!(verdict, WaitState::Failed(_) | WaitState::Blocked { lasting: true, .. });
        ensure(fails, || format!("a wait gives {verdict:?}"))?;
        let approval = cluster.user.apply(RolloutVerb::ApproveUnlessIdle).await;
        ensure(approval.is_err(), || format!("an approval gives {approval:?}"))
    });
}

#[test]
#[ignore = "slow"]
fn a_retry_releases_the_revision_from_its_first_step_until_the_next_abort() {
    play(all_cases(), &syncers(3), async |cluster, app| {
        cluster.abort(app).await?;
        app.forgive();
        cluster.run(RolloutVerb::Retry { seed: 1 }).await?;
        app.reaches_its_first_step().await?;
        cluster.run(RolloutVerb::Abort).await?;
        stays_back(app).await
    });
}

#[test]
fn a_change_id_from_a_person_releases_the_revision() {
    play(common_cases(), &[Tool::Kustomize, Tool::ArgoClientSide], async |cluster, app| {
        cluster.abort(app).await?;
        app.forgive();
        let resource = app.shape.resource;
        let field = if resource == RELEASED { "changeID" } else { "rolloutIdentity" };
        app.syncer.env.patch(resource, "web", &json!({"spec": {field: "again"}})).await?;
        app.reaches_its_first_step().await
    });
}

#[test]
#[ignore = "slow"]
fn a_revert_is_healthy_and_the_revision_stays_rejected() {
    play(all_cases(), &[Tool::Kustomize, Tool::ArgoClientSide], async |_, app| {
        app.commit(BROKEN).await?;
        stays_back(app).await?;
        app.commit(STABLE).await?;
        app.is_healthy().await?;
        app.commit(BROKEN).await?;
        app.is_held().await
    });
}

#[test]
fn a_revert_that_the_tool_does_not_apply_is_healthy_after_a_retry() {
    play(
        vec![named("steps", Shape::steps(DAEMONSETS))],
        &[Tool::ArgoReplace],
        async |cluster, app| {
            app.commit(BROKEN).await?;
            stays_back(app).await?;
            app.commit(STABLE).await?;
            cluster.run(RolloutVerb::Retry { seed: 1 }).await?;
            app.is_healthy().await
        },
    );
}

#[test]
fn a_repeat_by_kubectl_starts_a_release() {
    play(common_cases(), &[Tool::Kubectl], async |cluster, app| {
        release(app).await?;
        cluster.run(RolloutVerb::Abort).await?;
        sleep(Duration::from_secs(60)).await;
        release(app).await
    });
}

#[test]
fn the_annotation_holds_a_repeat_by_kubectl() {
    play(common_cases(), &[Tool::Kubectl], async |cluster, app| {
        app.shape.annotations = json!({"sluice.dev/hold-rejected": "true"});
        cluster.abort(app).await?;
        app.loses_a_pod().await?;
        app.forgive();
        cluster.run(RolloutVerb::Retry { seed: 1 }).await?;
        app.reaches_its_first_step().await
    });
}
