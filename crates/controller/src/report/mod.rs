//! Describes a rollout for people elsewhere: in Slack, and behind `--notify-url`.

mod checks;
mod rejected;
mod rollout;
mod statefulset_rollout;

use std::collections::BTreeMap;

use jiff::SignedDuration;
use kube::core::ObjectMeta;
use objects::{Front, Subject};
use resources::slack::{LAUNCHED_BY, RELEASE_URL, Subscription};
use resources::statefulset_rollout::BuildMetadata;
use slack::{Observation, Report};

use crate::context::Context;

/// Switching messages on must not announce every rollout that ever finished.
const OLD_NEWS: SignedDuration = SignedDuration::from_mins(10);

/// Reads rollouts from the caches.
pub(crate) struct Reporter<'a> {
    pub(crate) context: &'a Context,
    /// The cluster's name; may be empty.
    pub(crate) cluster: &'a str,
}

/// A change of a Pod wakes only the BatchRelease, which has its Rollout's name.
pub(crate) fn reported_subject(mut subject: Subject) -> Subject {
    if subject.front == Front::BatchRelease {
        subject.front = Front::Rollout;
    }
    subject
}

impl Reporter<'_> {
    /// `None` while there is nothing to say. `generation` is that of a StatefulsetRollout which was last reported.
    pub(crate) fn observe(
        &self,
        subject: &Subject,
        to: Option<Subscription>,
        generation: &mut Option<i64>,
    ) -> Option<Observation> {
        match subject.front {
            Front::Rollout => rollout::observe(self, &subject.key, to),
            _ => statefulset_rollout::observe(self, &subject.key, to, generation),
        }
    }

    pub(crate) fn is_old_news(&self, observation: &Observation) -> bool {
        let Observation::Report(report) = observation else { return false };
        report.state.is_final() && self.context.clock.now().duration_since(report.at) > OLD_NEWS
    }

    /// The part of a report that both resources have in their metadata.
    fn report(&self, meta: &ObjectMeta, to: Option<Subscription>) -> Report {
        let (channel, debug) = to.map(|it| (it.channel, it.debug)).unwrap_or_default();
        let annotation = |name| meta.annotations.as_ref()?.get(name).cloned();
        let BuildMetadata { branch, commit, .. } = BuildMetadata::of(meta);
        let namespace = meta.namespace.clone().unwrap_or_default();
        Report {
            channel,
            debug,
            name: meta.name.clone().unwrap_or_default(),
            place: match self.cluster {
                "" => namespace,
                cluster => format!("{cluster}/{namespace}"),
            },
            launched_by: annotation(LAUNCHED_BY).unwrap_or_default(),
            release_url: annotation(RELEASE_URL).unwrap_or_default(),
            branch,
            commit,
            ..Report::default()
        }
    }
}

/// The most common of the Pods' versions, other than `to`.
fn replaced_version<'a>(versions: impl Iterator<Item = &'a str>, to: &str) -> String {
    let mut counts = BTreeMap::<&str, usize>::new();
    for version in versions.filter(|it| !it.is_empty() && *it != to) {
        *counts.entry(version).or_default() += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count).unwrap_or_default().0.to_owned()
}

fn count<T>(items: impl Iterator<Item = T>) -> u32 {
    u32::try_from(items.count()).unwrap_or(u32::MAX)
}
