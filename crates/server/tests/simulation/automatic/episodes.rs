//! What happens to the service. Each episode begins and ends with a good version on all Pods.

use bedrock::OnFailure;
use release::model::ReleaseVerb::{Promote, Resume, Retry, Rollback};
use release::model::{LiftRequest, NewFreeze, ReasonCode, ReleaseOutcome, ReleaseState};
use resources::rejection::SYNCERS;
use tokio::time::Instant;

use super::stage::{Stage, Syncer};
use super::{CLUSTERS, Outcome, require};
use crate::run::call;

/// Three durations of the checks.
const HISTORY_SECONDS: u64 = 30;

#[derive(Clone, Copy, Debug)]
enum Episode {
    Repeats,
    Freeze,
    Sync,
}

impl Stage {
    pub(super) async fn play(&mut self) -> Outcome {
        self.launch("first", &CLUSTERS).await?;
        self.ends(ReleaseOutcome::Succeeded).await?;
        self.wait(HISTORY_SECONDS).await?;
        let mut episodes = [Episode::Repeats, Episode::Freeze, Episode::Sync];
        self.rng.shuffle(&mut episodes);
        for episode in episodes {
            match episode {
                Episode::Repeats => self.repeats().await?,
                Episode::Freeze => self.freeze().await?,
                Episode::Sync => self.sync().await?,
            }
        }
        // A server that held everything would keep all invariants.
        self.launch("fixed", &CLUSTERS).await?;
        self.ends(ReleaseOutcome::Succeeded).await?;
        let mut pods = self.clusters.iter().flat_map(|it| it.workload.pods());
        require(pods.all(|it| it == "fixed"), "old Pods are left")
    }

    /// A job launches the same bad version again and again, until most of the recent past is its own.
    async fn repeats(&mut self) -> Outcome {
        for _ in 0..4 {
            let release = self.launch("bad", &CLUSTERS).await?;
            require(release.repeat.is_none(), "a repeated launch started no release")?;
            self.fails().await?;
        }
        Ok(())
    }

    /// A freeze begins at any moment of a good release, whose job is repeated afterwards.
    async fn freeze(&mut self) -> Outcome {
        let id = self.launch("good", &CLUSTERS).await?.id;
        let delay = self.rng.u64(..20);
        self.wait(delay).await?;
        self.tell("a freeze begins");
        let [stage, reason, end] = ["prod", "Sale", "1h"].map(str::to_owned);
        let freeze = NewFreeze { stage, reason, end, ..NewFreeze::default() };
        let freeze = self.server.releases.create_freeze(&call(), &freeze).await.unwrap();
        self.frozen_at = Some(self.view().await.targets.iter().map(|it| it.phase).collect());
        self.until("a standstill", |_, it| it.state != ReleaseState::Running).await?;

        self.tell("the freeze is lifted");
        let lift = LiftRequest::default();
        self.server.releases.lift_freeze(&call(), &freeze.id, &lift, &|_| true).await.unwrap();
        require(self.launch("good", &CLUSTERS).await?.id == id, "the job has not joined")?;
        let release = self.wait(5).await?;
        self.frozen_at = None;
        if release.targets.iter().any(|it| it.reason.code == ReasonCode::FreezeEnded) {
            self.verb(Resume).await?;
        } else if release.outcome.is_none() {
            let why = release.why_manual.unwrap_or_default();
            require(why.contains("Sale"), "it stands still without naming the freeze")?;
            self.verb(Promote).await?;
        }
        self.ends(ReleaseOutcome::Succeeded).await?;
        self.wait(HISTORY_SECONDS).await.map(drop)
    }

    /// Somebody aborts a bad version in its cluster, and a syncer keeps applying it. The server must still
    /// be able to go either way.
    async fn sync(&mut self) -> Outcome {
        self.launch("bad-synced", &CLUSTERS[..1]).await?;
        self.until("a bad Pod", |stage, _| stage.bad_pods(0) > 0).await?;
        let (manager, cluster) = (self.rng.choice(SYNCERS).unwrap(), &self.clusters[0]);
        let template = cluster.workload.whole_template();
        cluster.abort().await;
        self.tell(&format!("an abort, and syncs by {manager}"));
        self.syncer = Some(Syncer { manager, template, next: Instant::now() });
        self.until("the abort", |stage, _| stage.bad_pods(0) == 0).await?;
        self.is_rejected = true;
        let release = self.wait(20).await?;
        require(release.state <= ReleaseState::Blocked, "the release shows no trouble")?;

        self.syncer = None;
        match self.rng.u8(..3) {
            0 => {
                self.verb(Rollback).await?;
                self.ends(ReleaseOutcome::RolledBack).await?;
                self.is_rejected = false;
                return Ok(());
            }
            1 => self.verb(Retry).await?,
            _ => drop(self.launch("bad-synced", &CLUSTERS[..1]).await?),
        }
        self.is_rejected = false;
        self.fails().await
    }

    /// The release must fail its comparison, come back, and say why.
    async fn fails(&mut self) -> Outcome {
        if self.shape.on_failure == OnFailure::Hold {
            self.until("the failure", |_, it| it.reason.code == ReasonCode::CheckFailed).await?;
            let delay = self.rng.u64(..HISTORY_SECONDS);
            self.wait(delay).await?;
            self.verb(Rollback).await?;
        }
        self.ends(ReleaseOutcome::RolledBack).await?;
        let cause = self.view().await.rolled_back_for.unwrap_or_default();
        require(cause.contains("check errors failed"), "the rollback does not name the check")?;
        require(self.bad_pods(0) + self.bad_pods(1) == 0, "bad Pods are left")
    }

    async fn ends(&mut self, outcome: ReleaseOutcome) -> Outcome {
        self.until(outcome.name(), |_, it| it.outcome == Some(outcome)).await.map(drop)
    }
}
