//! A user who works on the rollout `web` through the `verbs` crate.

use std::time::Duration;

use scenarios::env::Kind;
use serde_json::Value;
use simulation::{Harness, wait_for};
use verbs::change::undo::{UndoOptions, UndoResult, undo};
use verbs::change::{RolloutVerb, VerbResult, apply};
use verbs::name::RolloutName;
use verbs::observe::Observation;
use verbs::{Session, VerbError};
use view::wait::{Goal, WaitState};

use super::stage::{NAMESPACE, image, path};

pub(crate) struct User {
    pub(crate) session: Session,
    name: RolloutName,
}

impl User {
    pub(crate) fn of(harness: &Harness) -> Self {
        Self::in_namespace(harness, NAMESPACE)
    }

    pub(crate) fn in_namespace(harness: &Harness, namespace: &str) -> Self {
        let session = Session::new(harness.client(), namespace, "embedded", harness.clock.clone());
        Self { session, name: RolloutName { kind: None, name: "web".to_owned() } }
    }

    pub(crate) async fn apply(&self, verb: RolloutVerb) -> Result<VerbResult, VerbError> {
        // Spawned, because a server that calls the verbs needs their futures to be `Send`.
        let (session, name) = (self.session.clone(), self.name.clone());
        tokio::spawn(async move { apply(&session, &name, verb).await }).await.expect("no panic")
    }

    pub(crate) async fn undo(&self) -> Result<UndoResult, VerbError> {
        undo(&self.session, &self.name, UndoOptions::default()).await
    }

    pub(crate) async fn undo_to(&self, revision: i64) -> Result<UndoResult, VerbError> {
        let options = UndoOptions { to_revision: Some(revision), dry_run: false };
        undo(&self.session, &self.name, options).await
    }

    pub(crate) async fn set_image(&self, kind: Kind, name: &str) {
        self.session.merge(&path(kind), &image(name), "web").await.expect("the change is admitted");
    }

    pub(crate) async fn workload(&self, kind: Kind) -> Value {
        self.session.get(&path(kind), "web").await.expect("the workload exists")
    }

    pub(crate) async fn observe(&self, goal: Goal) -> Observation {
        let found = verbs::find::find(&self.session, &self.name).await.expect("it exists");
        Observation::at(&self.session, &found, &[goal]).await.expect("it is readable")
    }

    pub(crate) async fn wait(&self, goal: Goal) {
        let reached =
            || async { matches!(self.observe(goal).await.verdict, WaitState::Reached(_)) };
        let waited = wait_for(Duration::from_secs(300), reached).await;
        assert!(waited.is_ok(), "never {goal:?}: {:#?}", self.observe(goal).await.summary);
    }

    /// Approves the first of two steps, and waits for the end.
    pub(crate) async fn finish(&self) {
        self.wait(Goal::Paused).await;
        self.apply(RolloutVerb::Approve { step: None }).await.expect("a step waits");
        self.wait(Goal::Done).await;
    }

    /// The image that `history` marks as stable.
    pub(crate) async fn stable(&self) -> Option<String> {
        let found = verbs::find::find(&self.session, &self.name).await.expect("it exists");
        let history = verbs::history::history(&self.session, &found).await.expect("it is readable");
        history.revisions.into_iter().find(|one| one.stable).map(|one| one.image)
    }

    /// Waits until this many Pods run the image, and returns their UIDs.
    pub(crate) async fn pods(&self, image: &str, count: usize) -> Vec<Value> {
        let running = || async {
            let path = format!("/api/v1/namespaces/{}/pods", self.session.namespace);
            let pods = self.session.list(&path, "pods").await.expect("Pods are listed");
            let pods = pods.iter().filter(|pod| pod["spec"]["containers"][0]["image"] == image);
            pods.map(|pod| pod["metadata"]["uid"].clone()).collect::<Vec<_>>()
        };
        let waited =
            wait_for(Duration::from_secs(120), || async { running().await.len() == count }).await;
        assert!(
            waited.is_ok(),
            "never {count} of {image}: {:#?}",
            self.observe(Goal::Done).await.summary
        );
        running().await
    }
}
