//! Makes a rehearsal with the other members of its `sluice.dev/group`, on which its time depends.

use std::collections::BTreeMap;

use manifests::{Manifest, ManifestSet};
use objects::Front;
use verbs::name::{NamedKind, RolloutName};
use verbs::{Session, group};

use crate::files::{as_workload, text};
use crate::report::Group;
use crate::{Error, MAX_PODS, Options, Rehearsal};

fn as_neighbour(manifest: &Manifest) -> Manifest {
    manifest.with(as_workload(&manifest.object))
}

/// How many objects of each kind play no part in any of the rehearsals.
fn ignored(rehearsals: &[&Rehearsal], all: &ManifestSet) -> BTreeMap<String, usize> {
    let playing = rehearsals.iter().flat_map(|it| it.files.applied().chain(&it.files.neighbours));
    let playing = Vec::from_iter(playing.map(as_neighbour));
    let mut ignored = BTreeMap::new();
    for manifest in all.manifests().filter(|it| !playing.contains(&as_neighbour(it))) {
        *ignored.entry(text(&manifest.object["kind"]).to_owned()).or_default() += 1;
    }
    ignored
}

impl Rehearsal {
    /// The release of a rollout's manifests, from an earlier version that runs on all Pods.
    ///
    /// Here and in [`Self::of_cluster`], the set is [`ManifestSet::applied`].
    pub fn of_files(
        rollout: &Manifest,
        all: &ManifestSet,
        options: Options,
    ) -> Result<Self, Error> {
        let mut own = Self::alone_of_files(rollout, all, options)?;
        for peer in own.other_rollouts(all.rollouts()).into_values() {
            if own.shares_group(peer) {
                own.peers.push(Self::alone_of_files(peer, all, own.peer_options())?);
            }
        }
        own.joined(all)
    }

    /// A live rollout, with the manifests applied to it. It writes nothing to the cluster.
    pub async fn of_cluster(
        session: &Session,
        name: &RolloutName,
        all: &ManifestSet,
        options: Options,
    ) -> Result<Self, Error> {
        let mut own = Self::alone_of_cluster(session, name, all, options).await?;
        for name in own.live_peers(session, all).await? {
            let mut peer = match Self::alone_of_cluster(session, &name, all, own.peer_options())
                .await
            {
                // Without Pods it holds nobody up.
                Err(Error::NoWorkload(_) | Error::Read(verbs::VerbError::NotFound(_))) => continue,
                read => read?,
            };
            if let Some((live, other)) = own.live.as_mut().zip(peer.live.as_mut()) {
                live.absorb(other);
            }
            own.peers.push(peer);
        }
        if own.files.applied().next().is_none() && all.manifests().next().is_some() {
            return Err(Error::Option(format!(
                "the files have neither {}, nor its {}, nor a budget in its namespace; check their \
                 names and namespaces",
                own.subject.title(),
                own.subject.workload_title()
            )));
        }
        own.joined(all)
    }

    /// For rehearsals that are reported together: what plays in one is not called ignored in another.
    pub fn together(mut rehearsals: Vec<Self>, all: &ManifestSet) -> Vec<Self> {
        if rehearsals.len() > 1 {
            let ignored = ignored(&Vec::from_iter(rehearsals.iter().flat_map(Self::members)), all);
            for it in &mut rehearsals {
                it.files.ignored.clone_from(&ignored);
            }
        }
        rehearsals
    }

    /// This rollout and its peers, in the order of their turns.
    pub(crate) fn members(&self) -> Vec<&Self> {
        let mut members: Vec<&Self> = self.peers.iter().chain([self]).collect();
        members.sort_by_key(|it| &it.subject.name);
        members
    }

    pub(crate) fn group(&self) -> Option<Group> {
        let members = self.members().iter().map(|it| it.subject.name.clone()).collect();
        Some(Group { name: group::name(&self.rollout)?.to_owned(), members })
    }

    /// The other members once the files are applied.
    async fn live_peers(
        &self,
        session: &Session,
        all: &ManifestSet,
    ) -> Result<Vec<RolloutName>, Error> {
        let Some(name) = group::name(&self.rollout) else { return Ok(Vec::new()) };
        let mut rollouts = Vec::new();
        for (front, mut object) in group::members(session, name).await? {
            (object["apiVersion"], object["kind"]) =
                (front.api_version().into(), front.kind().into());
            rollouts.push(Manifest::new("the cluster", object).applied(&session.namespace));
        }
        let peers = self
            .other_rollouts(rollouts.iter().chain(all.rollouts()))
            .into_iter()
            .filter(|(_, it)| self.shares_group(it));
        Ok(peers.map(|((name, front), _)| rollout_name(front, name)).collect())
    }

    /// The other rollouts of its namespace. As with kubectl, the last of two wins.
    fn other_rollouts<'a>(
        &self,
        all: impl Iterator<Item = &'a Manifest>,
    ) -> BTreeMap<(&'a str, Front), &'a Manifest> {
        let subject = &self.subject;
        let near = all.filter(|it| it.namespace() == subject.namespace);
        let rollouts = near.filter_map(|it| Some(((it.name(), it.front()?), it)));
        rollouts.filter(|(key, _)| *key != (subject.name.as_str(), subject.front)).collect()
    }

    fn shares_group(&self, other: &Manifest) -> bool {
        let is_disabled = other.object["spec"]["disabled"] == true;
        !is_disabled
            && group::name(&self.rollout).is_some_and(|it| group::name(&other.object) == Some(it))
    }

    /// Sizes and incidents are meant for the rollout that is reported on.
    fn peer_options(&self) -> Options {
        Options {
            replicas: None,
            incidents: Vec::new(),
            phases: Vec::new(),
            ..self.options.clone()
        }
    }

    /// Makes sure that no member's object counts as a neighbour, or as ignored.
    fn joined(mut self, all: &ManifestSet) -> Result<Self, Error> {
        if self.peers.is_empty() {
            return Ok(self);
        }
        let members = self.members();
        let applied: Vec<Manifest> =
            members.iter().flat_map(|it| it.files.applied()).map(as_neighbour).collect();
        self.files.ignored = ignored(&members, all);
        for files in self.peers.iter_mut().map(|it| &mut it.files).chain([&mut self.files]) {
            files.neighbours.retain(|it| !applied.contains(it));
        }
        if self.most_pods() <= MAX_PODS as usize {
            return Ok(self);
        }
        Err(Error::TooManyPods {
            object: format!("with its group, {}", self.subject.title()),
            pods: self.most_pods() as u64,
            remedy: "rehearse manifests with fewer members or replicas",
        })
    }
}

pub(crate) fn rollout_name(front: Front, name: &str) -> RolloutName {
    let kind = match front {
        Front::StatefulsetRollout => NamedKind::StatefulsetRollout,
        Front::Rollout | Front::BatchRelease | Front::TrafficRouting => NamedKind::Rollout,
    };
    RolloutName { kind: Some(kind), name: name.to_owned() }
}
