//! Runs one script, and judges the Pods and the status twice a second.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use fakeservices::Service;
use simcluster::json::{Value, json};
use simcluster::object::Object;
use tokio::time::Instant;

use super::fleet::Fleet;
use super::script::{Mishap, PERCENTS, Release, Script, Version, WATCHED_SECONDS};
use crate::pods::{NAME, count, image, is_live, is_ready};
use crate::runner::Runner;
use crate::statefulset_rollout;
use crate::testbed::{FaultMode, Report, Testbed};

/// A Pod's times are cut to seconds, and it is seen up to a tick late.
const SLACK_SECONDS: i64 = 2;

struct Run<'a> {
    script: &'a Script,
    testbed: Testbed,
    fleet: Fleet,
    mishaps: VecDeque<(Instant, Mishap)>,
    /// The image of the last release that passed.
    stable: String,
    /// The release under way.
    watched: Option<Watched>,
}

/// What has been seen of a release.
struct Watched {
    image: String,
    version: Version,
    /// When each step's Pods were first ready, in Unix seconds.
    reached: Vec<i64>,
    /// Whether a status has been about this release; until then it may show the last one's.
    began: bool,
    /// The verdicts that are final, by step.
    decided: BTreeMap<u64, String>,
}

/// Runs a script, with these faults in the requests to the cluster.
pub async fn run_script(seed: u64, script: &Script, faults: &FaultMode) -> Report {
    let began = Instant::now();
    let kruise = script.kind.is_some_and(|kind| kind.is_kruise());
    let testbed = Testbed::new(seed, kruise, faults, |_, _, _| None).await;
    let mut run = Run {
        script,
        fleet: Fleet::serve(&testbed.services.prometheus),
        testbed,
        mishaps: VecDeque::new(),
        stable: "app:v1".to_owned(),
        watched: None,
    };
    run.testbed.gates.min_ready_seconds_strategy = script.min_ready;
    run.testbed.start_operator();
    for (collection, object) in script.objects(&run.stable) {
        run.testbed.send_as_user("POST", &collection, object).await;
    }
    run.testbed.register_webhooks().await;
    run.until("the first version comes up", Run::is_at_rest).await;
    for (number, release) in (2..).zip(&script.releases) {
        if run.testbed.broken.is_empty() {
            run.release(number, release).await;
        }
    }
    if script.rests {
        run.testbed.stop_faults();
        // The last retry after a fault can be a minute away.
        run.testbed.advance(Duration::from_secs(90)).await;
        run.testbed.expect_idle().await;
    }
    run.testbed.report(began, run.stable)
}

impl Runner for Run<'_> {
    const TICK: Duration = Duration::from_millis(500);
    const PATIENCE: Duration = Duration::from_secs(1800);

    fn testbed(&mut self) -> &mut Testbed {
        &mut self.testbed
    }

    async fn tick(&mut self, span: Duration) {
        while let Some((_, mishap)) = self.mishaps.pop_front_if(|(at, _)| *at <= Instant::now()) {
            self.inject(mishap).await;
        }
        self.testbed.serve_webhook(true);
        self.testbed.advance(span).await;
        let (pods, now) = (self.testbed.pods(), self.testbed.recorder.now());
        self.fleet.truth().scrape(&pods, now.as_second());
        if let Some(mut watched) = self.watched.take() {
            let broken =
                [self.check_passes(&mut watched, &pods), self.check_verdicts(&mut watched)];
            self.testbed
                .broken
                .extend(broken.into_iter().flatten().map(|it| format!("{now} {it}")));
            self.go_on(watched.reached.len()).await;
            self.watched = Some(watched);
        }
    }
}

impl Run<'_> {
    async fn release(&mut self, number: u32, Release { version, mishaps }: &Release) {
        let image = format!("app:{version:?}{number}").to_lowercase();
        self.annotate(Some(NAME)).await;
        self.roll(&image).await;
        let (reached, decided) = Default::default();
        self.watched = Some(Watched {
            image: image.clone(),
            version: *version,
            reached,
            began: false,
            decided,
        });
        let now = Instant::now();
        self.mishaps =
            mishaps.iter().map(|(at, it)| (now + Duration::from_secs(*at), *it)).collect();
        if *version == Version::Good {
            self.stable = image;
        } else {
            let failed = |run: &Self| {
                run.watched.iter().any(|it| it.decided.values().any(|it| it == "Failed"))
            };
            self.until("a bad version fails", failed).await;
            if !self.script.rolls_back {
                self.hold().await;
            }
        }
        self.until("the release ends", Self::is_at_rest).await;
        self.watched = None;
        self.mishaps.clear();
        self.inject(Mishap::Prometheus(None)).await;
    }

    /// A failure outlasts a restart, a recovery and its annotation. The way back needs no Prometheus.
    async fn hold(&mut self) {
        self.fleet.truth().recovered = true;
        self.annotate(None).await;
        self.inject(Mishap::Kill).await;
        self.pass(Duration::from_secs(120)).await;
        self.fleet.truth().recovered = false;
        self.watched = None;
        self.mishaps.clear();
        self.inject(Mishap::Prometheus(Some(fakeservices::Outage::Away))).await;
        self.roll(&self.stable.clone()).await;
    }

    async fn annotate(&mut self, name: Option<&str>) {
        if self.script.drops_annotation {
            let patch = json!({"metadata": {"annotations": {"sluice.dev/check": name}}});
            self.patch(self.script.rollouts(), &patch).await;
        }
    }

    async fn roll(&mut self, image: &str) {
        let mut patch = statefulset_rollout::script::image(image);
        if image.contains("restarting") {
            patch["spec"]["statefulset"]["spec"]["template"]["metadata"] =
                json!({"annotations": {"simcluster.sluice.dev/crash-after": "14s"}});
        }
        let collection = if let Some(kind) = self.script.kind {
            patch = patch["spec"]["statefulset"].take();
            kind.path()
        } else {
            patch["spec"]["percent"] = json!(PERCENTS[0]);
            self.script.rollouts().to_owned()
        };
        self.patch(&collection, &patch).await;
    }

    async fn patch(&mut self, collection: &str, patch: &Value) {
        self.send_patch(&format!("{collection}/{NAME}"), patch).await;
    }

    async fn inject(&mut self, mishap: Mishap) {
        match mishap {
            Mishap::Kill => self.testbed.restart_operator().await,
            Mishap::Prometheus(outage) => {
                self.fleet.truth().outage = outage.is_some();
                self.testbed.services.set_outage(Service::Prometheus, outage);
            }
        }
    }

    /// No step ends without its pass. This does not trust the status: Prometheus must have answered for a time
    /// at which the step could pass.
    fn check_passes(&self, watched: &mut Watched, pods: &[Object]) -> Option<String> {
        let updated =
            || pods.iter().filter(|pod| is_live(pod) && image(&pod["spec"]) == watched.image);
        let (updated, ready) = (count(updated()), count(updated().filter(|pod| is_ready(pod))));
        let sizes = PERCENTS.map(|percent| (percent * self.script.replicas()).div_ceil(100));
        let reached = sizes.iter().filter(|size| ready >= **size).count();
        watched
            .reached
            .resize(reached.max(watched.reached.len()), self.testbed.recorder.now().as_second());
        let done = ready == self.script.replicas() && self.is_at_rest();
        // Under the MinReadySeconds strategy, the surge runs ahead of the step.
        let ahead = u32::from(self.script.min_ready);
        let ended =
            sizes.iter().filter(|size| updated > **size + ahead).count() + usize::from(done);
        let last = ended.checked_sub(1)?;
        if watched.version != Version::Good {
            return Some(format!("pass: {} got past step {ended}", watched.image));
        }
        let earliest = watched.reached.get(last).map(|at| at + WATCHED_SECONDS - SLACK_SECONDS);
        let unwatched = earliest.is_none_or(|at| self.fleet.truth().answered_until < at);
        unwatched.then(|| format!("pass: step {ended} of {} ended unwatched", watched.image))
    }

    /// No verdict is lost, and missing data fails nothing.
    fn check_verdicts(&self, watched: &mut Watched) -> Option<String> {
        let check = self.testbed.rollout()["status"]["check"].clone();
        watched.began |= check["state"] == "Looking";
        if !watched.began {
            return None;
        }
        let (step, verdict) =
            (check["step"].as_u64().unwrap_or(0), check["verdict"].as_str().unwrap_or("none"));
        let failed = watched.decided.values().find(|it| *it == "Failed");
        if let Some(before) = failed.or(watched.decided.get(&step)).filter(|it| *it != verdict) {
            return Some(format!("verdict: {before} became {verdict} in step {step}"));
        }
        if verdict == "Failed" || check["state"] == "Decided" {
            watched.decided.insert(step, verdict.to_owned());
        }
        let wrong =
            watched.version == Version::Good && ["Failed", "Skipped", "none"].contains(&verdict);
        wrong.then(|| format!("verdict: {} is {verdict} in step {step}", watched.image))
    }

    /// The user approves, or raises `percent`, once so many steps have been reached.
    async fn go_on(&mut self, reached: usize) {
        let (rollout, path) =
            (self.testbed.rollout(), format!("{}/{NAME}", self.script.rollouts()));
        let (status, check) = (&rollout["status"], &rollout["status"]["check"]);
        if self.script.kind.is_some() {
            let waits =
                status["currentStepIndex"] == 2 && status["currentStepState"] == "StepPaused";
            if waits && (self.script.eager || check["verdict"] == "Passed") {
                let patch = json!({"status": {"canaryStatus": {"currentStepState": "StepReady"}}});
                self.testbed.send_as_user("PATCH", &format!("{path}/status"), patch).await;
            }
        } else if let Some([this, next, ..]) = reached.checked_sub(1).map(|step| &PERCENTS[step..])
            && rollout["spec"]["percent"] == *this
            && (self.script.eager || status["phase"] == "RolloutDone")
        {
            self.testbed.send_as_user("PATCH", &path, json!({"spec": {"percent": next}})).await;
        }
    }

    /// Every Pod is ready at the stable image, and the status knows.
    fn is_at_rest(&self) -> bool {
        let (rollout, pods) = (self.testbed.rollout(), self.testbed.pods());
        let status = &rollout["status"];
        let stable = |pod: &Object| is_ready(pod) && image(&pod["spec"]) == self.stable;
        let rolled_back = |it: &Value| it["reason"] == "RolledBack";
        let mut conditions = status["conditions"].as_array().into_iter().flatten();
        count(pods.iter()) == self.script.replicas()
            && pods.iter().all(stable)
            && status["observedGeneration"] == rollout["metadata"]["generation"]
            && (status["phase"] == "Healthy"
                || status["phase"] == "RolloutDone"
                || (status["phase"] == "RolloutFailed" && conditions.any(rolled_back)))
    }
}
