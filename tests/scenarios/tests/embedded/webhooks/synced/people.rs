//! What a person's writes do once a sync has brought the rejected template back.

use scenarios::env::{RELEASED, ensure};
use scenarios::gitops::Tool;
use serde_json::json;

use super::{common_cases, play, release};

#[test]
fn a_repeat_of_the_manifest_starts_a_release() {
    for person in [Tool::Kubectl, Tool::Helm] {
        play(common_cases(), &[Tool::Kustomize, Tool::ArgoClientSide], async |cluster, app| {
            cluster.abort(app).await?;
            app.forgive();
            app.syncer.tool = person;
            release(app).await
        });
    }
}

#[test]
fn a_label_or_a_restart_releases_nothing() {
    play(common_cases(), &[Tool::Kustomize], async |cluster, app| {
        cluster.abort(app).await?;
        let (env, owner) = (app.syncer.env.clone(), app.shape.template_owner());
        env.patch(owner, "web", &json!({"metadata": {"labels": {"team": "a"}}})).await?;
        if app.shape.resource == RELEASED {
            let metadata = json!({"annotations": {"kubectl.kubernetes.io/restartedAt": "now"}});
            let answer = env
                .patch(owner, "web", &json!({"spec": {"template": {"metadata": metadata}}}))
                .await;
            let refused = answer.is_err_and(|it| it.message.contains("cannot be restarted"));
            ensure(refused, || "the restart is not refused".to_owned())?;
        }
        app.comes_to_rest().await
    });
}
