//! The order of turns in a rollout's `sluice.dev/group`.

use manifests::ManifestSet;
use serde::Serialize;
use serde_json::Value;
use verbs::{Session, group};

/// A group as it is once the files are applied.
#[derive(Debug, Serialize)]
pub(super) struct PlannedGroup {
    name: String,
    /// In the order of their turns.
    members: Vec<String>,
    /// Whose turn it is in the cluster now.
    #[serde(skip_serializing_if = "Option::is_none")]
    turn: Option<String>,
}

impl PlannedGroup {
    pub(super) fn words(&self) -> String {
        let now = self.turn.as_ref().map(|it| format!("; now it is the turn of {it}"));
        crate::show::turns(&self.name, &self.members) + &now.unwrap_or_default()
    }
}

/// The members are those of the files, and those in the cluster that the files do not replace.
pub(super) async fn planned(
    rollout: &Value,
    set: &ManifestSet,
    session: Option<&Session>,
) -> Option<PlannedGroup> {
    let name = group::name(rollout)?;
    let default = session.map_or("default", |it| &it.namespace);
    let field =
        |it: &Value, field: &str| it["metadata"][field].as_str().unwrap_or(default).to_owned();
    let live = match session {
        Some(session) => group::members(session, name).await.unwrap_or_default(),
        None => Vec::new(),
    };
    let mut members: Vec<String> = live.iter().map(|(_, it)| field(it, "name")).collect();
    for object in set.rollouts().map(|it| &it.object).chain([rollout]) {
        if field(object, "namespace") == field(rollout, "namespace") {
            let member = field(object, "name");
            members.retain(|it| *it != member);
            members.extend((group::name(object) == Some(name)).then_some(member));
        }
    }
    members.sort();
    let turn =
        live.iter().map(|(_, it)| it).chain([rollout]).find_map(|it| group::status(it)?.turn);
    Some(PlannedGroup { name: name.to_owned(), members, turn })
}

#[cfg(test)]
mod tests {
    use fakeapi::{FakeApi, web};
    use serde_json::json;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_members_of_the_files_and_of_the_cluster_take_turns_by_name() {
        let member = |name: &str, namespace: &str, group: &str| {
            let mut rollout = web::rollout();
            rollout["metadata"] = json!({"name": name, "namespace": namespace, "annotations": {"sluice.dev/group": group}});
            rollout
        };
        let mut live = member("b", "default", "db");
        live["status"]["group"] = json!({"name": "db", "turn": "b"});
        let session = FakeApi::in_steps_with(&live, &web::deployment("v2")).session();
        let files = [
            member("c", "default", "db"),
            member("a", "default", "db"),
            member("d", "other", "db"),
            member("e", "default", "other"),
        ];
        for (session, expected) in [
            (None, ": a, then c"),
            (Some(&session), ": a, then b, then c; now it is the turn of b"),
        ] {
            let words =
                planned(&files[0], &ManifestSet::rendered("a.yaml", files.to_vec()), session)
                    .await
                    .unwrap()
                    .words();
            assert!(words.ends_with(expected), "{words}");
        }
    }
}
