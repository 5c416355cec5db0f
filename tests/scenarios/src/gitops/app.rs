//! An application in a repository. Its tool goes on syncing during every wait, and a watch records its Pods.

use serde_json::{Value, json};
use tokio::time::Instant;

use super::shape::{FIXED, STABLE, Shape};
use super::syncer::{INTERVAL, Syncer, Tool, is_current, is_held, stalled};
use crate::backup::Backup;
use crate::env::{
    EVENTS, Env, Failure, Outcome, PODS, RELEASED, RELEASES, REPLICASETS, ensure, same, says,
};
use crate::kit::{DONE, FAILED, PodHistory, condition, phase, pods};

/// A rollout and its workload, both of one name.
pub struct App {
    /// The tool that applies it.
    pub syncer: Syncer,
    /// Its manifests.
    pub shape: Shape,
    name: &'static str,
    /// The image and the number of Pods in the repository.
    image: &'static str,
    size: usize,
    history: PodHistory,
    /// The rejected image, and how many Pods it has had. There may be no more.
    rejected: Option<(&'static str, usize)>,
}

impl App {
    /// Installs the stable version with three Pods, or one on each Node.
    pub async fn install(
        env: &Env,
        name: &'static str,
        tool: Tool,
        shape: Shape,
    ) -> Result<Self, Failure> {
        let history = PodHistory::begin(env, &format!("app={name}")).await?;
        let syncer = Syncer::new(env, tool);
        let mut app = Self { syncer, shape, name, image: STABLE, size: 3, history, rejected: None };
        app.commit(STABLE).await?;
        app.is_healthy().await?;
        let known = |it: &Value| it["status"]["history"]["finished"][0].is_string();
        app.until_rollout("a revision is stable", |it| phase(it) != DONE || known(it)).await?;
        Ok(app)
    }

    /// Commits this image, and syncs.
    pub async fn commit(&mut self, image: &'static str) -> Outcome {
        self.image = image;
        let [wanted, good] =
            [image, STABLE].map(|it| self.shape.manifests(self.name, it, self.size));
        self.syncer.commit(wanted, good);
        Ok(self.syncer.sync().await?)
    }

    /// Waits for the rollback of the committed image, and syncs at once. From here on, it may get no Pod.
    pub async fn is_rejected(&mut self) -> Outcome {
        self.until("the rejection is recorded", async |app| {
            let owner = app.env().get(app.shape.template_owner(), app.name).await?;
            let record = owner["metadata"]["annotations"]["sluice.dev/rejected"].as_str();
            Ok(record.is_some_and(|it| it.starts_with('{')))
        })
        .await?;
        self.rejected = Some((self.image, self.history.read().await?.ever_of(self.image)));
        Ok(self.syncer.sync().await?)
    }

    /// The rollback finishes, and the rollout reads as failed, with revision, cause and the way on.
    pub async fn is_held(&mut self) -> Outcome {
        self.all_run(STABLE).await?;
        let is_over = |it: &Value| ["Healthy", FAILED].contains(&phase(it));
        let rollout = self.until_rollout("it is held", |it| is_held(it) && is_over(it)).await?;
        let rejected = &rollout["status"]["rejected"];
        let [revision, cause] = ["revision", "cause"].map(|it| rejected[it].as_str().unwrap_or(""));
        ensure(!revision.is_empty() && !cause.is_empty(), || format!("incomplete: {rejected}"))?;
        let message = stalled(&rollout).and_then(|it| it["message"].as_str()).unwrap_or_default();
        says("Stalled", message, &[revision, cause, "sluice retry"])?;
        same("Reconciling", condition(&rollout, "Reconciling"), None)
    }

    /// The Pod that a release would take first is lost, and comes back stable.
    pub async fn loses_a_pod(&mut self) -> Outcome {
        if let Some(pod) = pods(self.env(), self.name).await?.last() {
            self.env().delete(PODS, &pod.name).await?;
        }
        self.is_held().await
    }

    /// The workload is scaled as by an autoscaler, the repository follows, and all Pods are stable.
    pub async fn scales_to(&mut self, size: usize) -> Outcome {
        if !self.shape.workload.facts().replicas {
            return Ok(());
        }
        let (patch, content) =
            (json!({"spec": {"replicas": size}}), "application/merge-patch+json");
        self.until("it is scaled", async |app| {
            match app.env().patch_sub(app.shape.workload, app.name, "scale", content, &patch).await
            {
                Err(refused) if refused.code == 503 => Ok(false),
                answer => Ok(answer.map(|_| true)?),
            }
        })
        .await?;
        self.size = size;
        self.commit(self.image).await?;
        self.is_held().await
    }

    /// Continues in a copy from a backup.
    pub async fn restore(&mut self) -> Outcome {
        let backup = Backup::take(self.env(), self.shape.workload).await?;
        let copy =
            Env { namespace: format!("{}-copy", self.env().namespace), ..self.env().clone() };
        self.history = PodHistory::begin(&copy, &format!("app={}", self.name)).await?;
        self.rejected = self.rejected.map(|(image, _)| (image, 0));
        self.syncer.env = backup.restore(self.env(), "copy").await?;
        Ok(())
    }

    /// Waits for three intervals in a row without a write, in which the rollout never reads as successful.
    pub async fn comes_to_rest(&mut self) -> Outcome {
        let (mut last, mut since) = (Vec::<Value>::new(), Instant::now());
        let mut written = String::new();
        let rest = self.until("the writes stop", async |app| {
            let rollout = app.rollout().await?;
            let excused = !is_current(&rollout) || app.syncer.tool == Tool::HelmRemediating;
            ensure(excused || is_held(&rollout), || format!("not failed: {}", rollout["status"]))?;
            let objects = app.objects().await?;
            if objects != last {
                written =
                    json!(last.iter().zip(&objects).find(|(old, new)| old != new)).to_string();
                (last, since) = (objects, Instant::now());
            }
            Ok(since.elapsed() > 3 * INTERVAL)
        });
        rest.await.map_err(|failure| match failure {
            Failure::Late(words) => Failure::Late(format!("{words}\nthe last write: {written}")),
            broken @ Failure::Broken(_) => broken,
        })
    }

    /// How many Events have reported the hold.
    pub async fn reports(&self) -> Result<usize, Failure> {
        let events = self.env().list(EVENTS, "").await?;
        let own = events.iter().filter(|it| it["regarding"]["name"] == self.name);
        Ok(own.filter(|it| it["reason"] == "RevisionRejected").count())
    }

    /// Lets the rejected image have Pods again.
    pub fn forgive(&mut self) {
        self.rejected = None;
    }

    /// The committed image gets its first step, and no rejection is left.
    pub async fn reaches_its_first_step(&mut self) -> Outcome {
        self.until("the first step waits", async |app| {
            let (rollout, pods) = (app.rollout().await?, pods(app.env(), app.name).await?);
            let status = &rollout["status"];
            let waits =
                status["currentStepIndex"] == 1 && status["currentStepState"] == "StepPaused";
            let runs = |image| pods.iter().any(|pod| pod.image == image && pod.healthy());
            Ok((waits || phase(&rollout) == DONE)
                && is_sound(&rollout)
                && status["rejected"].is_null()
                && runs(app.image)
                && runs(STABLE))
        })
        .await
    }

    /// A fixed version is committed, and goes through its steps to all Pods.
    pub async fn is_fixed(&mut self) -> Outcome {
        self.commit(FIXED).await?;
        if self.shape.resource == RELEASED {
            self.reaches_its_first_step().await?;
            let blue_green = self.rollout().await?["spec"]["strategy"]["blueGreen"].is_object();
            let field = if blue_green { "blueGreenStatus" } else { "canaryStatus" };
            let approval = json!({"status": {field: {"currentStepState": "StepReady"}}});
            let content = "application/merge-patch+json";
            self.env().patch_sub(RELEASED, self.name, "status", content, &approval).await?;
        }
        self.is_healthy().await?;
        same("status.rejected", &self.rollout().await?["status"]["rejected"], &Value::Null)
    }

    /// All Pods run the committed image, and the rollout reads as successful.
    pub async fn is_healthy(&mut self) -> Outcome {
        self.all_run(self.image).await?;
        let healthy = |it: &Value| is_sound(it) && ["Healthy", DONE].contains(&phase(it));
        self.until_rollout("it is healthy", healthy).await.map(drop)
    }

    async fn all_run(&mut self, image: &str) -> Outcome {
        self.until(&format!("all Pods run {image}"), async |app| {
            let (kind, pods) = (app.shape.workload, pods(app.env(), app.name).await?);
            let wanted = match kind.facts().replicas {
                true => app.size as u64,
                false => kind.wanted(&app.env().get(kind, app.name).await?).max(1),
            };
            Ok(pods.len() as u64 == wanted
                && pods.iter().all(|it| it.image == image && it.healthy()))
        })
        .await
    }

    /// Its objects, except those that each sync changes by itself.
    async fn objects(&self) -> Result<Vec<Value>, Failure> {
        let mut kinds = vec![PODS];
        let settles = self.shape.survives_conversion();
        if settles && self.syncer.tool != Tool::HelmRemediating {
            kinds.extend([self.shape.workload, REPLICASETS, RELEASES]);
        }
        if settles && !self.syncer.tool.retries() {
            kinds.push(self.shape.resource);
        }
        let mut objects = Vec::new();
        for kind in kinds {
            objects.extend(self.env().list(kind, "").await?);
        }
        let own = |it: &Value| it["name"] == self.name || it["labels"]["app"] == self.name;
        objects.retain(|it| own(&it["metadata"]));
        Ok(objects)
    }

    pub(crate) async fn until_rollout(
        &mut self,
        claim: &str,
        holds: impl Fn(&Value) -> bool,
    ) -> Result<Value, Failure> {
        let mut seen = Value::Null;
        self.until(claim, async |app| {
            seen = app.rollout().await?;
            Ok(holds(&seen))
        })
        .await?;
        Ok(seen)
    }

    async fn until(
        &mut self,
        claim: &str,
        mut holds: impl AsyncFnMut(&Self) -> Result<bool, Failure>,
    ) -> Outcome {
        let mut patience = self.env().patience(self.env().limit(120));
        while !holds(self).await? {
            if let Err(late) = patience.rest(|| format!("{}: {claim}", self.name)).await {
                self.has_no_rejected_pod(claim).await?;
                let status = self.rollout().await?["status"].take();
                return Err(Failure::Late(format!("{}: {status}", late.words())));
            }
            self.syncer.poll().await?;
        }
        self.has_no_rejected_pod(claim).await
    }

    async fn has_no_rejected_pod(&self, before: &str) -> Outcome {
        let Some((image, had)) = self.rejected else { return Ok(()) };
        let ever = self.history.read().await?.ever_of(image);
        same(&format!("{}: Pods that ever ran {image}, before {before}", self.name), ever, had)
    }

    async fn rollout(&self) -> Result<Value, Failure> {
        Ok(self.env().get(self.shape.resource, self.name).await?)
    }

    fn env(&self) -> &Env {
        &self.syncer.env
    }
}

fn is_sound(rollout: &Value) -> bool {
    is_current(rollout) && stalled(rollout).is_none()
}
