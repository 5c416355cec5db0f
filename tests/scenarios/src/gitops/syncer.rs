//! A tool that applies the manifests of a repository again and again, with its own field manager and requests.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::Instant;

use crate::env::{APPLY, Env, Kind, RELEASED, ROLLOUTS, Refused};
use crate::kit::condition;

/// Between two syncs.
pub(super) const INTERVAL: Duration = Duration::from_secs(5);
const JSON: &str = "application/json";
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The objects of one commit in the order of their applies, the rollout last. No commit may drop a field.
pub type Manifests = Vec<(Kind, Value)>;

/// Who applies, and how.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tool {
    /// Argo CD's default: a patch that also records the manifest in an annotation.
    ArgoClientSide,
    /// Argo CD with `ServerSideApply=true`, which always forces.
    ArgoServerSide,
    /// Argo CD with `Replace=true`, for objects that differ. Only its User-Agent names it.
    ArgoReplace,
    /// kustomize-controller: a forced apply, if its dry run changes anything.
    Kustomize,
    /// helm-controller with drift correction and `RetryOnFailure`: each retry has a higher change ID.
    HelmRetrying,
    /// The same with client-side patches, and a rollback to the last good release before each retry.
    HelmRemediating,
    /// A job that runs `kubectl apply`, which Sluice does not take for a syncer.
    Kubectl,
    /// The same with Helm 4, which applies server-side.
    Helm,
}

impl Tool {
    /// Those whose repeats Sluice holds.
    pub const SYNCERS: [Self; 6] = [
        Self::ArgoClientSide,
        Self::ArgoServerSide,
        Self::ArgoReplace,
        Self::Kustomize,
        Self::HelmRetrying,
        Self::HelmRemediating,
    ];

    /// Whether it changes the rollout for as long as that reads as failed.
    pub fn retries(self) -> bool {
        matches!(self, Self::HelmRetrying | Self::HelmRemediating)
    }

    fn manager(self) -> &'static str {
        match self {
            Self::ArgoClientSide | Self::ArgoServerSide => "argocd-controller",
            Self::ArgoReplace => "argocd-application-controller",
            Self::Kustomize => "kustomize-controller",
            Self::HelmRetrying | Self::HelmRemediating => "helm-controller",
            Self::Helm => "helm",
            Self::Kubectl => "kubectl-client-side-apply",
        }
    }
}

/// One tool with its repository.
pub struct Syncer {
    /// Where it applies.
    pub env: Env,
    /// How it applies.
    pub tool: Tool,
    wanted: Manifests,
    last_good: Manifests,
    /// Helm's revision, which the chart uses as the change ID.
    revision: u32,
    /// Whether Helm's last release is another than the wanted one.
    outdated: bool,
    due: Instant,
}

impl Syncer {
    /// With an empty repository.
    pub fn new(env: &Env, tool: Tool) -> Self {
        let (wanted, last_good) = Default::default();
        let (env, due) = (env.clone(), Instant::now());
        Self { env, tool, wanted, last_good, revision: 0, outdated: false, due }
    }

    /// A new commit, and what a remediation would roll back to.
    pub fn commit(&mut self, wanted: Manifests, last_good: Manifests) {
        (self.wanted, self.last_good, self.outdated) = (wanted, last_good, true);
    }

    /// Syncs if the interval has passed.
    pub async fn poll(&mut self) -> Result<(), Refused> {
        if Instant::now() < self.due { Ok(()) } else { self.sync().await }
    }

    /// Syncs now.
    pub async fn sync(&mut self) -> Result<(), Refused> {
        self.due = Instant::now() + INTERVAL;
        if self.tool.retries() {
            return self.reconcile_release().await;
        }
        for (kind, manifest) in &self.wanted {
            self.write(*kind, manifest.clone()).await?;
        }
        Ok(())
    }

    async fn reconcile_release(&mut self) -> Result<(), Refused> {
        let Some((kind, rollout)) = self.wanted.last() else { return Ok(()) };
        let failed =
            !self.outdated && stalled(&self.env.get(*kind, name(rollout)).await?).is_some();
        if !failed && !self.outdated {
            for (kind, manifest) in rendered(&self.wanted, self.revision) {
                self.correct_drift(kind, &manifest).await?;
            }
            return Ok(());
        }
        self.revision += 1;
        let remediates = failed && self.tool == Tool::HelmRemediating;
        let release = match remediates {
            true => rendered(&self.last_good, 1),
            false => rendered(&self.wanted, self.revision),
        };
        for (kind, manifest) in release {
            self.write(kind, manifest).await?;
        }
        self.outdated = remediates;
        Ok(())
    }

    async fn write(&self, kind: Kind, mut manifest: Value) -> Result<(), Refused> {
        match self.tool {
            Tool::ArgoServerSide | Tool::HelmRetrying | Tool::Helm => {
                self.apply(kind, &manifest, "").await.map(drop)
            }
            Tool::Kustomize => self.correct_drift(kind, &manifest).await,
            Tool::ArgoReplace => self.replace(kind, manifest).await,
            Tool::HelmRemediating => self.patch(kind, &manifest).await,
            Tool::ArgoClientSide | Tool::Kubectl => {
                manifest["metadata"]["annotations"][LAST_APPLIED] = json!(manifest.to_string());
                self.patch(kind, &manifest).await
            }
        }
    }

    async fn apply(&self, kind: Kind, manifest: &Value, query: &str) -> Result<Value, Refused> {
        let path = format!("{}&force=true{query}", self.path(kind, name(manifest)));
        self.env.send("PATCH", &path, APPLY, manifest).await
    }

    async fn correct_drift(&self, kind: Kind, manifest: &Value) -> Result<(), Refused> {
        let live = self.live(kind, manifest).await?.unwrap_or_default();
        let tried = self.apply(kind, manifest, "&dryRun=All").await?;
        let compared = ["/spec", "/metadata/labels", "/metadata/annotations"];
        if compared.iter().any(|part| live.pointer(part) != tried.pointer(part)) {
            self.apply(kind, manifest, "").await?;
        }
        Ok(())
    }

    /// With no field to delete, a three-way patch has the same effect as the whole manifest.
    async fn patch(&self, kind: Kind, manifest: &Value) -> Result<(), Refused> {
        let content = match kind.group() {
            "apps" => "application/strategic-merge-patch+json",
            _ => "application/merge-patch+json",
        };
        match self.env.send("PATCH", &self.path(kind, name(manifest)), content, manifest).await {
            Err(refused) if refused.code == 404 => self.create(kind, manifest).await,
            answer => answer.map(drop),
        }
    }

    async fn replace(&self, kind: Kind, mut manifest: Value) -> Result<(), Refused> {
        let Some(live) = self.live(kind, &manifest).await? else {
            return self.create(kind, &manifest).await;
        };
        if contains(&live, &manifest) {
            return Ok(());
        }
        manifest["metadata"]["resourceVersion"] = live["metadata"]["resourceVersion"].clone();
        let request = http::Request::put(self.env.path(kind, name(&manifest)))
            .header(http::header::USER_AGENT, format!("{}/v0.0.0", self.tool.manager()));
        match self.env.send_once(request, JSON, &manifest).await {
            // The next sync tries again.
            Err(refused) if refused.code == 409 => Ok(()),
            answer => answer.map(drop),
        }
    }

    async fn create(&self, kind: Kind, manifest: &Value) -> Result<(), Refused> {
        self.env.send("POST", &self.path(kind, ""), JSON, manifest).await.map(drop)
    }

    async fn live(&self, kind: Kind, manifest: &Value) -> Result<Option<Value>, Refused> {
        match self.env.get(kind, name(manifest)).await {
            Err(refused) if refused.code == 404 => Ok(None),
            answer => answer.map(Some),
        }
    }

    fn path(&self, kind: Kind, name: &str) -> String {
        format!("{}?fieldManager={}", self.env.path(kind, name), self.tool.manager())
    }
}

/// Whether the status is about the rollout's current spec.
pub(super) fn is_current(rollout: &Value) -> bool {
    rollout["status"]["observedGeneration"] == rollout["metadata"]["generation"]
}

/// The condition by which the tools take a rollout to have failed.
pub(super) fn stalled(rollout: &Value) -> Option<&Value> {
    condition(rollout, "Stalled").filter(|_| is_current(rollout))
}

/// Whether a rollout reads as failed because it holds a rejected revision.
pub fn is_held(rollout: &Value) -> bool {
    rollout["status"]["rejected"]["held"] == true
        && stalled(rollout).is_some_and(|it| it["reason"] == "RevisionRejected")
}

fn name(manifest: &Value) -> &str {
    manifest["metadata"]["name"].as_str().unwrap_or_default()
}

/// The manifests of a chart at this revision.
fn rendered(chart: &Manifests, revision: u32) -> Manifests {
    let mut manifests = chart.clone();
    for (kind, manifest) in &mut manifests {
        let field = match *kind {
            RELEASED => "changeID",
            ROLLOUTS => "rolloutIdentity",
            _ => continue,
        };
        manifest["spec"][field] = json!(revision.to_string());
    }
    manifests
}

/// Whether `live` has all that `wanted` states. The API server drops some zeros.
fn contains(live: &Value, wanted: &Value) -> bool {
    match wanted {
        Value::Object(fields) => fields.iter().all(|(key, it)| contains(&live[key], it)),
        Value::Array(items) => items.iter().enumerate().all(|(at, it)| contains(&live[at], it)),
        _ => live == wanted || (live.is_null() && *wanted == 0),
    }
}
