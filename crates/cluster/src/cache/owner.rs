//! What a BatchRelease learns from the Rollout that owns it.

use engine::reason::Reason;
use objects::key::Key;
use resources::rollout::{BatchRelease, Rollout};

use super::Stores;
use super::resource::Resource;

impl Stores {
    /// Whether the Rollout that wrote this BatchRelease is paused, or has just jumped back.
    pub(crate) fn is_paused_by_rollout(&self, release: &Resource<BatchRelease>) -> bool {
        self.owner_of(release).is_some_and(|rollout| rollout.spec.strategy.paused == Some(true))
            || self.is_ahead_of_owner(release)
    }

    /// Whether the Rollout has jumped back, and is about to lower `batchPartition`.
    fn is_ahead_of_owner(&self, release: &Resource<BatchRelease>) -> bool {
        let plan = release.object.as_ref().ok().map(|it| &it.spec.release_plan);
        let status = self.status_of_owner(release).and_then(|it| it.release());
        let both = plan.and_then(|it| it.batch_partition).zip(status);
        both.is_some_and(|(partition, it)| (1..=partition).contains(&it.current_step_index))
            && self.stage_of_owner(release) == Some(Reason::InRolling)
    }

    /// How far the owning Rollout's release is.
    pub(crate) fn stage_of_owner(&self, release: &Resource<BatchRelease>) -> Option<Reason> {
        let status = self.status_of_owner(release).filter(|it| it.phase == "Progressing")?;
        Reason::of(&status.conditions.iter().find(|it| it.type_ == "Progressing")?.reason)
    }

    /// The Rollout that owns this BatchRelease.
    pub(crate) fn owner_of(&self, release: &Resource<BatchRelease>) -> Option<&Rollout> {
        self.cached_owner_of(release)?.object.as_deref().ok()
    }

    /// The status of that Rollout, including a write that its watch has not shown yet.
    pub(crate) fn status_of_owner(
        &self,
        release: &Resource<BatchRelease>,
    ) -> Option<&resources::rollout::RolloutStatus> {
        let written = self.written.rollouts.newer_than(&self.cached_owner_of(release)?.meta);
        written.map(|it| &it.status).or(self.owner_of(release)?.status.as_ref())
    }

    pub(super) fn cached_owner_of(
        &self,
        release: &Resource<BatchRelease>,
    ) -> Option<&Resource<Rollout>> {
        let owner = release.meta.owner.as_ref()?;
        let key = Key::new(release.meta.namespace.as_str(), owner.name.as_str());
        self.rollouts.get(&key).filter(|rollout| rollout.meta.uid == owner.uid)
    }
}
