//! The time that a rollout's checks add to each of its steps.

use api::checks::{CHECK_ANNOTATION, KIND, RolloutCheck};
use serde::Serialize;
use serde_json::Value;
use verbs::{Session, resource};

use crate::show;

/// The checks of a planned rollout.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PlannedChecks {
    /// Of the RolloutCheck.
    name: String,
    /// How long a step is watched after its Pods are ready; absent if that is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    seconds_per_step: Option<i64>,
    pub(super) message: String,
}

/// `None` if the rollout has no checks. Its RolloutCheck is one of `objects`, or else that of the cluster.
pub(super) async fn planned(
    rollout: &Value,
    objects: &[Value],
    session: Option<&Session>,
) -> Option<PlannedChecks> {
    let name = rollout["metadata"]["annotations"][CHECK_ANNOTATION]
        .as_str()
        .filter(|it| !it.is_empty())?;
    let (seconds_per_step, words) =
        match find(rollout, name, objects, session).await.and_then(timing) {
            Ok((seconds, words)) => (Some(seconds), words),
            Err(why) => (None, why),
        };
    let message = format!("RolloutCheck {name} {words}");
    Some(PlannedChecks { name: name.to_owned(), seconds_per_step, message })
}

/// The error follows the RolloutCheck's name in a sentence.
async fn find(
    rollout: &Value,
    name: &str,
    objects: &[Value],
    session: Option<&Session>,
) -> Result<Value, String> {
    let namespace = &rollout["metadata"]["namespace"];
    let in_files = objects.iter().find(|it| {
        let meta = &it["metadata"];
        let is_beside = meta["namespace"].is_null() || meta["namespace"] == *namespace;
        it["kind"] == KIND && meta["name"] == name && is_beside
    });
    match (in_files, session) {
        (Some(object), _) => Ok(object.clone()),
        (None, None) => Err("is not in the files, so the time that it adds is unknown".to_owned()),
        (None, Some(session)) => {
            let path = format!("{}/{name}", resource::rollout_checks(&session.namespace));
            match session.find(&path, &format!("rolloutcheck {}/{name}", session.namespace)).await {
                Ok(Some(object)) => Ok(object),
                Ok(None) => Err("does not exist, and a release waits until it does".to_owned()),
                Err(failure) => Err(format!("adds an unknown time: {failure}")),
            }
        }
    }
}

fn timing(object: Value) -> Result<(i64, String), String> {
    let invalid =
        |why: String| format!("is invalid, and a release waits until it is corrected: {why}");
    let check: RolloutCheck =
        serde_json::from_value(object).map_err(|it| invalid(it.to_string()))?;
    let spec =
        check.spec.to_engine().map_err(|it| invalid(format!("{}: {}", it.path, it.message)))?;
    Ok((spec.time_per_step().as_secs(), show::checks::timing(&spec, "step")))
}

#[cfg(test)]
mod tests {

    use fakeapi::FakeApi;
    use serde_json::json;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_time_comes_from_the_files_or_else_from_the_cluster() {
        let example =
            api::parse(include_str!("../../../../../examples/rolloutcheck.yaml")).unwrap();
        let mut short = example[0].clone();
        short["spec"] = json!({"durationSeconds": 60, "warmUpSeconds": 0,
            "checks": [{"name": "cpu", "query": "cpu{$pods}"}]});
        let path = format!("{}/web", resource::rollout_checks("default"));
        let (with, without) = (FakeApi::default().with(&path, &short), FakeApi::default());
        let (with, without) = (with.session(), without.session());
        let rollout = json!({"metadata": {"annotations": {CHECK_ANNOTATION: "web"}}});
        for (objects, session, seconds, says) in [
            (
                &example[..],
                Some(&with),
                Some(780),
                "error-limit) holds each step for about 13m after",
            ),
            (&[], Some(&with), Some(60), "a step that leaves no stable Pod is not checked"),
            (&[], Some(&without), None, "RolloutCheck web does not exist"),
            (&[], None, None, "RolloutCheck web is not in the files"),
        ] {
            let plan = planned(&rollout, objects, session).await.unwrap();
            assert_eq!(plan.seconds_per_step, seconds);
            assert!(plan.message.contains(says), "{}", plan.message);
        }
        assert!(planned(&json!({}), &example, None).await.is_none());
    }
}
