//! Brings up what only the files have: an earlier version of the workload, and the rollout.

use manifests::Manifest;
use objects::Front;
use simcluster::behaviour::View;
use simcluster::object::Collection;

use crate::change::{has_image, with_tag};
use crate::stage::{GATHER, REST, Stage};
use crate::{Error, Rehearsal};

impl Stage<'_> {
    /// Brings up the workloads that need no operator.
    pub(crate) async fn install_workloads(&mut self) -> Result<(), Error> {
        let own = self.rehearsal;
        for member in own.members().into_iter().filter(|it| it.subject.front == Front::Rollout) {
            self.rehearsal = member;
            self.install().await?;
        }
        self.rehearsal = own;
        Ok(())
    }

    /// Adds the rollouts that are missing. A StatefulsetRollout brings its workload along.
    pub(crate) async fn install_rollouts(&mut self) -> Result<(), Error> {
        let own = self.rehearsal;
        for member in own.members() {
            self.rehearsal = member;
            if self.workload().is_none() {
                self.lead();
                self.install().await?;
            }
            if self.rollout().is_none() {
                self.add_rollout().await?;
            }
        }
        self.rehearsal = own;
        Ok(())
    }

    /// Runs an earlier version of the files on all Pods.
    async fn install(&mut self) -> Result<(), Error> {
        let Rehearsal { subject, files, replicas, options, .. } = self.rehearsal;
        let Some(owner) = files.template_owner(subject) else { return Ok(()) };
        // A StatefulsetRollout's template would only be refused once the operator writes it.
        self.defaulted_template(owner).await?;
        let mut earlier = owner.object.clone();
        if let Some(spec) =
            earlier.pointer_mut(subject.spec()).filter(|it| has_image(&it["template"]))
        {
            spec["template"] = with_tag(&spec["template"], "previous");
            if options.replicas.is_some() && !subject.kind.is_on_nodes() {
                spec["replicas"] = (*replicas).into();
            }
            // A paused Deployment makes no first Pods.
            spec.as_object_mut().map(|it| it.remove("paused"));
        } else {
            return Err(Error::at(owner, "its Pod template has no container with an image"));
        }
        if subject.front == Front::StatefulsetRollout {
            earlier["spec"]["percent"] = 100.into();
        }
        for manifest in files.neighbours.iter().chain([&owner.with(earlier)]) {
            self.apply(manifest, &[]).await?;
        }
        self.await_pods(owner).await?;
        for manifest in &files.companions {
            self.apply_companion(manifest).await?;
        }
        self.pass_until(self.now() + REST + self.min_ready(), |_| false).await
    }

    async fn await_pods(&mut self, owner: &Manifest) -> Result<(), Error> {
        let ready = match self.rehearsal.subject.kind.is_on_nodes() {
            true => "numberReady",
            false => "readyReplicas",
        };
        let wanted = Some(u64::from(self.rehearsal.replicas));
        let count = |it: &Self| it.workload().map(|it| it["status"][ready].as_u64().unwrap_or(0));
        while count(self) < wanted {
            let before = count(self);
            self.pass_until(self.now() + REST + self.min_ready(), |it| count(it) > before).await?;
            if count(self) <= before {
                return Err(Error::at(
                    owner,
                    format!(
                        "only {} of {} Pods come up in the embedded cluster{}",
                        before.unwrap_or(0),
                        self.rehearsal.replicas,
                        self.obstacle().map(|it| format!(": {it}")).unwrap_or_default()
                    ),
                ));
            }
        }
        Ok(())
    }

    /// What the cluster's controllers complained of last.
    fn obstacle(&self) -> Option<String> {
        let view = self.server().view();
        let events = view.list(&Collection::known("", "events"), None);
        let warning = events.filter(|it| it["type"] == "Warning").last()?;
        warning["message"].as_str().map(str::to_owned)
    }

    async fn add_rollout(&mut self) -> Result<(), Error> {
        let Some(manifest) = &self.rehearsal.files.rollout else { return Ok(()) };
        self.lead();
        self.apply(manifest, &[]).await?;
        self.pass_until(self.now() + REST, |it| it.status().is_ok_and(|it| it.is_seen)).await?;
        // The webhook answers from the caches, which show that status a moment later.
        self.pass_until(self.now() + GATHER, |_| false).await
    }
}
