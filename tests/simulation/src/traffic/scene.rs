//! One moment of a run: where requests go, what the user has asked for, and what the Rollout says.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use simcluster::behaviour::View;
use simcluster::json::Value;
use simcluster::object::{Object, PODS};

use super::entrance::{Entrance, MARKED, ORDINARY};
use super::network::{Destinations, exact};
use super::script::{Script, Step, Style, Traffic};
use super::store::{Backend, items, text};
use crate::pods::{self, NAMESPACE, count, image, is_ready, number};

/// The image of each revision that the status has named.
#[derive(Default)]
pub(super) struct Revisions(BTreeMap<String, String>);

impl Revisions {
    /// By a Pod of that revision, or else by the template when it was first named.
    fn image(&mut self, revision: &str, pods: &[Object], template: &str) -> String {
        if revision.is_empty() {
            return String::new();
        }
        let is_of = |pod: &&Object| {
            let keys = ["pod-template-hash", "controller-revision-hash"];
            keys.iter().any(|key| text(&pod["metadata"]["labels"][*key]).ends_with(revision))
        };
        let found = || pods.iter().find(is_of).map_or(template, |pod| image(&pod["spec"])).into();
        self.0.entry(revision.to_owned()).or_insert_with(found).clone()
    }
}

pub(super) struct Scene<'a> {
    /// With the user's edits so far.
    pub(super) script: &'a Script,
    /// The images of the template, of the revision in release, and of the stable one.
    pub(super) template: &'a str,
    pub(super) released: String,
    pub(super) stable: String,
    pub(super) ordinary: Destinations,
    pub(super) marked: Destinations,
    /// Those of the preview Service, if there is no route.
    pub(super) preview: Option<Destinations>,
    /// Whether the routes treat marked requests differently.
    pub(super) has_match: bool,
    /// The step, from 1. A jump back counts from when it is asked for.
    pub(super) index: usize,
    rollout: Object,
    pods: Vec<Object>,
}

impl<'a> Scene<'a> {
    pub(super) fn read(
        view: &impl View,
        entrance: Entrance,
        script: &'a Script,
        template: &'a str,
        revisions: &mut Revisions,
    ) -> Self {
        let rollout = pods::rollout(view).cloned().unwrap_or_default();
        let pods: Vec<Object> = view.list(&PODS, Some(NAMESPACE)).cloned().collect();
        let release = &rollout["status"][script.status_field()];
        let released = release["canaryRevision"].as_str().or(release["updatedRevision"].as_str());
        let steps = ["currentStepIndex", "nextStepIndex"].map(|it| number(&release[it]) as usize);
        let [ordinary, marked] = [ORDINARY, MARKED].map(|it| entrance.backends(view, it));
        let preview = script.provider.preview().map(Backend::service);
        Self {
            script,
            template,
            released: revisions.image(released.unwrap_or_default(), &pods, template),
            stable: revisions.image(text(&release["stableRevision"]), &pods, template),
            ordinary: Destinations::of(view, &ordinary),
            marked: Destinations::of(view, &marked),
            preview: preview.map(|it| Destinations::of(view, &[(it, 1.0)])),
            has_match: ordinary != marked,
            index: steps.into_iter().filter(|it| *it > 0).min().unwrap_or(1),
            rollout,
            pods,
        }
    }

    pub(super) fn status(&self) -> &Value {
        &self.rollout["status"]
    }

    /// The reason of a condition; empty unless it is true.
    pub(super) fn reason(&self, kind: &str) -> &str {
        reason(&self.rollout, kind)
    }

    /// Whether the user has taken the steps away.
    pub(super) fn is_disabled(&self) -> bool {
        self.rollout["spec"]["disabled"] == true
    }

    /// The step in force. There is none while a release starts, ends, or gives way to another template.
    pub(super) fn step(&self) -> Option<Step> {
        let is_held = self.script.style == Style::BlueGreen && self.template != self.stable;
        let rolls = self.reason("Progressing") == "InRolling"
            && !self.is_disabled()
            && self.released != self.stable
            && (self.released == self.template || is_held);
        self.script.steps.get(self.index - 1).copied().filter(|_| rolls)
    }

    pub(super) fn is_paused(&self) -> bool {
        let release = &self.status()[self.script.status_field()];
        release["currentStepState"] == "StepPaused"
            && number(&release["currentStepIndex"]) as usize == self.index
    }

    /// The percent of the ordinary requests that reach the revision in release.
    pub(super) fn updated(&self) -> f64 {
        self.ordinary.to(|it| it == self.released && it != self.stable)
    }

    pub(super) fn is_abandoned(&self, image: &str) -> bool {
        image != self.released && image != self.stable
    }

    /// How many Pods of these images exist, and are not being deleted.
    pub(super) fn live(&self, is_meant: impl Fn(&str) -> bool) -> u32 {
        count(self.pods.iter().filter(|pod| is_meant(image(&pod["spec"])) && pods::is_live(pod)))
    }

    /// How many Pods of these images are ready.
    pub(super) fn ready(&self, is_meant: impl Fn(&str) -> bool) -> u32 {
        count(self.pods.iter().filter(|pod| is_meant(image(&pod["spec"])) && is_ready(pod)))
    }

    /// The percent that these images would get without any routing.
    pub(super) fn by_pods(&self, is_meant: impl Fn(&str) -> bool) -> f64 {
        exact(100.0 * f64::from(self.ready(is_meant)) / f64::from(self.ready(|_| true).max(1)))
    }

    /// The most that `step` gives the revision in release. Without routing, that is the part of its Pods.
    pub(super) fn allowed(&self, step: Step) -> f64 {
        step.traffic.percent().unwrap_or_else(|| {
            let size = 100.0 * f64::from(self.size(step)) / f64::from(self.script.replicas);
            exact(size).max(self.by_pods(|it| it == self.released))
        })
    }

    /// Whether requests flow exactly as `step` says.
    pub(super) fn is_in_effect(&self, step: Step) -> bool {
        let Some(share) = step.traffic.percent() else {
            return self.updated() == self.by_pods(|it| it == self.released) && !self.has_match;
        };
        let marked = if step.traffic == Traffic::Header { 100.0 } else { share };
        self.updated() == share
            && self.ordinary.to(|it| it == self.stable) == 100.0 - share
            && self.marked.to(|it| it == self.released) == marked
    }

    /// Whether `step` replaces every Pod, as with one replica.
    pub(super) fn leaves_no_old_pod(&self, step: Step) -> bool {
        self.script.style == Style::Partition && self.size(step) == self.script.replicas
    }

    /// Whether fewer than `part` in `whole` replicas are ready at the stable revision.
    pub(super) fn has_fewer_stable_than(&self, part: u32, whole: u32) -> bool {
        whole * self.ready(|it| it == self.stable) < part * self.script.replicas
    }

    fn size(&self, step: Step) -> u32 {
        (step.percent * self.script.replicas).div_ceil(100)
    }
}

impl fmt::Display for Scene<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (stage, state) = (self.reason("Progressing"), text(&self.status()["currentStepState"]));
        write!(f, "{} to {}, {stage} {} {state}", self.stable, self.released, self.index)?;
        for name in BTreeSet::from_iter(self.pods.iter().map(|pod| image(&pod["spec"]))) {
            let (ready, share) = (self.ready(|it| it == name), self.ordinary.to(|it| it == name));
            write!(f, "; {ready} of {name} get {share:.0}%")?;
        }
        write!(f, " {}", self.reason("TrafficDiverged"))
    }
}

/// The reason of a Rollout's condition; empty unless it is true.
pub(super) fn reason<'a>(rollout: &'a Value, kind: &str) -> &'a str {
    let mut conditions = items(&rollout["status"]["conditions"]);
    let found = conditions.find(|it| it["type"] == kind && it["status"] == "True");
    found.map_or("", |it| text(&it["reason"]))
}
