//! Runs one script, and judges the Services and routes twice a second.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use simcluster::behaviour::View;
use simcluster::json::{Value, json};
use simcluster::object::DEPLOYMENTS;
use simcluster::server::Server;
use tokio::time::Instant;

use super::entrance::Entrance;
use super::network::{self, used_backends};
use super::promises::Promises;
use super::provider::edited;
use super::proxy::Proxy;
use super::reaction::ReactionClock;
use super::scene::{Revisions, Scene};
use super::script::{FIRST_IMAGE, Script, Style};
use super::store::{self, Backend, NETWORK};
use crate::pods::{NAME, NAMESPACE, count, image, is_ready};
use crate::runner::Runner;
use crate::testbed::{FaultMode, Report, Testbed};

/// For how many ticks a proxy may go on using routes that have changed.
const PROXY_LAG: usize = 4;
/// The last retry after a fault can be a minute away.
pub(super) const REPAIR: Duration = Duration::from_secs(90);

pub(super) struct Run {
    /// With the user's edits so far.
    pub(super) script: Script,
    pub(super) testbed: Testbed,
    pub(super) proxy: Proxy,
    pub(super) promises: Vec<(Entrance, Promises)>,
    /// While the objects are away, or the operator has to leave them alone.
    pub(super) is_suspended: bool,
    /// How often the user has edited the Services and routes.
    pub(super) edits: u32,
    pub(super) clock: ReactionClock,
    pub(super) has_faults: bool,
    /// The image of the template, and the one to roll back to.
    pub(super) image: String,
    pub(super) stable: String,
    pub(super) versions: u32,
    /// Since when the Rollout has waited for the user.
    pub(super) waits_since: Option<Instant>,
    pub(super) server: Arc<Server>,
    revisions: Revisions,
    last_scene: String,
    /// What got requests at the last ticks; empty until the first Pods are up.
    recent: VecDeque<Vec<Backend>>,
}

/// Runs a script, with these faults in the requests to the cluster.
pub async fn run_script(seed: u64, script: &Script, faults: &FaultMode) -> Report {
    let began = Instant::now();
    let testbed = Testbed::new(seed, script.kind.is_kruise(), faults, network::check_write).await;
    let mut run = Run {
        script: script.clone(),
        server: Arc::clone(&testbed.recorder.server),
        testbed,
        has_faults: !matches!(faults, FaultMode::None),
        image: FIRST_IMAGE.to_owned(),
        stable: FIRST_IMAGE.to_owned(),
        versions: 1,
        last_scene: String::new(),
        recent: VecDeque::new(),
        waits_since: None,
        proxy: Proxy::default(),
        promises: Vec::new(),
        is_suspended: false,
        edits: 0,
        clock: ReactionClock::default(),
        revisions: Revisions::default(),
    };
    for (collection, object) in script.provider.setup() {
        run.testbed.send_as_user("POST", collection, object).await;
    }
    run.testbed.start_operator();
    for (collection, object) in script.objects() {
        run.testbed.send_as_user("POST", &collection, object).await;
    }
    run.testbed.register_webhooks().await;
    run.pass(Duration::from_secs(2)).await;
    run.apply().await;
    let (users, deployments) = (run.network(), run.deployments());
    let entrances = Entrance::all(&*run.server.view());
    run.promises = entrances.into_iter().map(|it| (it, Promises::default())).collect();
    run.until("the first version comes up", Run::is_at_rest).await;
    run.recent.push_back(Vec::new());
    run.judge();
    for release in &script.releases {
        run.release(release).await;
        let wanted =
            (Vec::from_iter(users.iter().map(|it| edited(it, run.edits))), deployments.clone());
        let left = (run.network(), run.deployments());
        if run.testbed.broken.is_empty() && left != wanted {
            run.testbed.fail(&format!("restore: {left:?} is left of {wanted:?}"));
        }
    }
    let (free, all) = (run.clock.now.as_secs(), began.elapsed().as_secs());
    run.log(&format!("the operator was unhindered for {free} of {all} s"));
    if run.testbed.broken.is_empty() {
        run.testbed.stop_faults();
        run.testbed.advance(REPAIR).await;
        run.testbed.expect_idle().await;
        // The styles that hold autoscalers look at them once more, five minutes after a release.
        let is_look = |it: &String| it.contains("GET /apis/autoscaling/");
        let look = run.testbed.broken.iter().position(is_look);
        if let Some(look) = look.filter(|_| script.style != Style::Partition) {
            run.testbed.broken.remove(look);
        }
    }
    run.testbed.report(began, run.stable)
}

impl Runner for Run {
    const TICK: Duration = Duration::from_millis(500);
    const PATIENCE: Duration = Duration::from_secs(1200);

    fn testbed(&mut self) -> &mut Testbed {
        &mut self.testbed
    }

    async fn tick(&mut self, span: Duration) {
        self.testbed.serve_webhook(true);
        self.testbed.advance(span).await;
        self.clock.advance(&self.testbed, span);
        if !self.recent.is_empty() {
            self.recent.push_front(used_backends(&*self.server.view()));
            self.recent.truncate(PROXY_LAG);
        }
        self.judge();
        let writes = self.proxy.writes(&*self.server.view());
        for (path, patch) in writes {
            self.testbed.send_as_user("PATCH", &path, patch).await;
        }
    }

    async fn while_waiting(&mut self) {
        self.attend().await;
    }
}

impl Run {
    pub(super) fn judge(&mut self) {
        if self.recent.is_empty() || !self.testbed.broken.is_empty() {
            return;
        }
        let (mut broken, mut lines) = (Vec::new(), Vec::new());
        for (entrance, promises) in &mut self.promises {
            let view = self.server.view();
            let scene =
                Scene::read(&*view, *entrance, &self.script, &self.image, &mut self.revisions);
            let found = promises.check(&scene, self.clock.now);
            broken.extend(found.into_iter().map(|it| format!("{it}, through {entrance:?}")));
            lines.push(scene.to_string());
            if scene.step().is_some() {
                self.stable = scene.stable;
            }
        }
        if self.is_suspended {
            broken.retain(|it| it.starts_with("kept: "));
        }
        lines.dedup();
        let line = lines.join(" | ");
        if line != self.last_scene {
            self.log(&line);
            self.last_scene = line;
        }
        for broken in broken.into_iter().chain(self.check_requests()) {
            self.testbed.fail(&broken);
        }
    }

    pub(super) fn tell_promises(&mut self, tell: impl Fn(&mut Promises)) {
        self.promises.iter_mut().for_each(|(_, promises)| tell(promises));
    }

    /// Adds a line between the operator's requests.
    pub(super) fn log(&self, line: &str) {
        let recorder = &self.testbed.recorder;
        recorder.recording().log.push(format!("{} # {line}", recorder.now()));
    }

    /// No request fails, even through a proxy that lags.
    fn check_requests(&self) -> Option<String> {
        // Replacing a lone Pod that has an ordinal takes it down first.
        let lone = self.script.replicas == 1 && self.script.kind.ordinals;
        let view = self.server.view();
        let empty = self.recent.iter().flatten().find(|it| it.endpoints(&*view).is_empty())?;
        (self.testbed.recorder.is_undisturbed() && !lone).then(|| format!("empty: {empty:?}"))
    }

    pub(super) fn is_updated(&self) -> bool {
        let pods = self.testbed.pods();
        count(pods.iter()) == self.script.replicas
            && pods.iter().all(|pod| is_ready(pod) && image(&pod["spec"]) == self.image)
    }

    pub(super) fn is_at_rest(&self) -> bool {
        let rollout = self.testbed.rollout();
        let status = &rollout["status"];
        let held = store::get(&*self.server.view(), self.script.kind.collection.clone(), NAME)
            .is_some_and(|it| {
                !it["metadata"]["annotations"]["rollouts.kruise.io/in-progressing"].is_null()
            });
        self.is_updated() && !held && status["phase"] == "Healthy" && status["traffic"].is_null()
    }

    /// The Services and routes, as far as users write them.
    pub(super) fn network(&self) -> Vec<Value> {
        let view = self.server.view();
        let all = NETWORK.into_iter().flat_map(|kind| view.list(&kind, Some(NAMESPACE)));
        all.map(|it| {
            let fields = ["name", "labels", "annotations", "finalizers", "ownerReferences"];
            let metadata = Value::from_iter(fields.map(|key| (key, it["metadata"][key].clone())));
            json!({"kind": it["kind"], "metadata": metadata, "spec": it["spec"]})
        })
        .collect()
    }

    fn deployments(&self) -> Vec<Value> {
        let view = self.server.view();
        view.list(&DEPLOYMENTS, Some(NAMESPACE)).map(|it| it["metadata"]["name"].clone()).collect()
    }
}
