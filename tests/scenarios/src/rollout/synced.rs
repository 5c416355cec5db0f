//! A rollback stays although Argo CD or Flux applies the rejected manifests every 5 s.

use std::time::Duration;

use futures::future::try_join_all;

use crate::env::{DAEMONSETS, DEPLOYMENTS, Env, Failure, Outcome, SETS, same};
use crate::gitops::{App, BROKEN, STABLE, Shape, Tool};

pub(crate) async fn a_rollback_outlasts_argo_cds_client_side_applies(env: Env) -> Outcome {
    outlasts(env, Tool::ArgoClientSide).await
}

pub(crate) async fn a_rollback_outlasts_argo_cds_server_side_applies(env: Env) -> Outcome {
    outlasts(env, Tool::ArgoServerSide).await
}

pub(crate) async fn a_rollback_outlasts_argo_cds_replacements(env: Env) -> Outcome {
    outlasts(env, Tool::ArgoReplace).await
}

pub(crate) async fn a_rollback_outlasts_fluxs_kustomization(env: Env) -> Outcome {
    outlasts(env, Tool::Kustomize).await
}

pub(crate) async fn a_rollback_outlasts_fluxs_helm_retries(env: Env) -> Outcome {
    outlasts(env, Tool::HelmRetrying).await
}

/// Neither write changes the stored template, so only the request tells what it means.
pub(crate) async fn a_revert_or_a_persons_repeat_ends_the_hold(env: Env) -> Outcome {
    let env = Env { look: Duration::from_secs(1), ..env };
    let (mut reverted, mut repeated) = futures::try_join!(
        held(&env, "reverted", Tool::Kustomize, Shape::steps(DAEMONSETS)),
        held(&env, "repeated", Tool::Kustomize, Shape::steps(DEPLOYMENTS))
    )?;
    reverted.commit(STABLE).await?;
    reverted.is_healthy().await?;
    repeated.forgive();
    repeated.syncer.tool = Tool::Kubectl;
    repeated.commit(BROKEN).await?;
    repeated
        .until_rollout("it is released", |it| it["status"]["phase"] == "Progressing")
        .await
        .map(drop)
}

/// The applications mostly wait, so they run side by side and look seldom.
async fn outlasts(env: Env, tool: Tool) -> Outcome {
    let env = Env { look: Duration::from_secs(1), ..env };
    let shapes = [
        ("deployment", Shape::steps(DEPLOYMENTS)),
        ("statefulset", Shape::steps(SETS)),
        ("daemonset", Shape::steps(DAEMONSETS)),
        ("on-delete", Shape::on_delete(SETS)),
        ("percent", Shape::percent("Report")),
    ];
    try_join_all(shapes.map(|(name, shape)| stays_back(&env, name, tool, shape))).await.map(drop)
}

async fn stays_back(env: &Env, name: &'static str, tool: Tool, shape: Shape) -> Outcome {
    let mut app = held(env, name, tool, shape).await?;
    app.loses_a_pod().await?;
    for size in [4, 0, 3] {
        app.scales_to(size).await?;
    }
    same(&format!("{name}: Events about the hold"), app.reports().await?, 1)?;
    app.is_fixed().await
}

async fn held(env: &Env, name: &'static str, tool: Tool, shape: Shape) -> Result<App, Failure> {
    let mut app = App::install(env, name, tool, shape).await?;
    app.commit(BROKEN).await?;
    app.is_rejected().await?;
    app.is_held().await?;
    app.comes_to_rest().await?;
    Ok(app)
}
