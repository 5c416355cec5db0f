//! Sluice's own resources. [`resources::progress`] reads their statuses.

use bedrock::ATTEMPT_ANNOTATION;
use engine::Named;
use engine::checks::CheckStatus;
use engine::front::rollout;
use engine::front::statefulset_rollout::{self, ConditionKind};
use engine::reason::Reason;
use resources::group::GroupStatus;
use resources::progress::{Condition, RolloutProgress, StatefulsetRolloutProgress, Stranded};
use serde_json::Value;
use view::grid::Colour;
use view::state::RolloutState;

use super::metadata::time;
use super::{LiveCondition, LiveMetadata, LiveObject, ObjectKind, PodSet, items, number, text};
use crate::model::{CheckView, Moment, ReasonCode};

/// What both resources have.
#[derive(Clone, Debug)]
pub struct RolloutCommon {
    pub metadata: LiveMetadata,
    /// The name of its workload.
    pub manages: Box<str>,
    /// The id of the attempt that wrote it.
    pub attempt: Option<Box<str>>,
    pub paused: bool,
    /// What its status reports.
    pub state: RolloutState,
    /// `spec.percent`, or the size of the current step unless that is a number of Pods.
    pub percent: Option<u8>,
    /// An operator has written a phase.
    pub has_phase: bool,
    /// When an operator last changed the status, by the API server's clock.
    pub reported: Option<Moment>,
    pub blocked: Option<LiveCondition>,
    pub stranded: Option<Box<Stranded>>,
    pub group: Option<Box<GroupStatus>>,
    pub slack_url: Option<Box<str>>,
    /// The revision that finished last: a ControllerRevision's name, or a ReplicaSet's hash.
    pub stable_revision: Option<Box<str>>,
    pub check: Option<Box<CheckStatus>>,
    /// The stable revision of `check` is among those that the operator has seen finish.
    pub compares_with_finished: bool,
}

impl RolloutCommon {
    /// Whose turn it waits for, and the Pods that it does without.
    pub(crate) fn notes(&self) -> Vec<String> {
        let own = &self.metadata.name;
        let group = self.group.as_ref().filter(|it| it.turn_of_another(own).is_some());
        let stranded = self.stranded.as_ref().filter(|_| self.blocked.is_none());
        let turn = group.map(|it| format!("group {}", it.words(own)));
        turn.into_iter().chain(stranded.map(|it| it.message.clone())).collect()
    }
}

#[derive(Clone, Debug)]
pub struct LiveStatefulsetRollout {
    pub common: RolloutCommon,
    pub phase: Option<statefulset_rollout::Phase>,
    /// Why it has paused or failed.
    pub stopped: Option<LiveCondition>,
    pub set: PodSet,
    /// Its template may be a rejected one, although the StatefulSet has the stable one.
    pub holds_rejected: bool,
    /// The colour of each Pod.
    pub colours: Box<[Colour]>,
    pub leaked: Box<[String]>,
    /// The domain that is being updated.
    pub domain: Option<Box<str>>,
}

#[derive(Clone, Debug)]
pub struct LiveRollout {
    pub common: RolloutCommon,
    pub phase: Option<rollout::Phase>,
    /// How far the release is: the reason of the condition `Progressing`.
    pub stage: Option<Reason>,
    pub stuck: Option<LiveCondition>,
    /// The percentage of each step; `None` for a number of Pods.
    pub steps: Box<[Option<u8>]>,
    /// The current step, from 1.
    pub step: Option<i64>,
    /// The generation of the Deployment that the status is about.
    pub workload_generation: Option<i64>,
}

/// Either resource.
#[derive(Clone, Copy)]
pub enum AnyRollout<'a> {
    StatefulsetRollout(&'a LiveStatefulsetRollout),
    Rollout(&'a LiveRollout),
}

impl<'a> AnyRollout<'a> {
    pub fn common(self) -> &'a RolloutCommon {
        match self {
            Self::StatefulsetRollout(rollout) => &rollout.common,
            Self::Rollout(rollout) => &rollout.common,
        }
    }

    pub(crate) fn kind(self) -> ObjectKind {
        match self {
            Self::StatefulsetRollout(_) => ObjectKind::StatefulsetRollout,
            Self::Rollout(_) => ObjectKind::Rollout,
        }
    }

    /// The names of the Pods that were updated early. A Rollout does not list them.
    pub(crate) fn leaked(self) -> &'a [String] {
        match self {
            Self::StatefulsetRollout(rollout) => &rollout.leaked,
            Self::Rollout(_) => &[],
        }
    }

    /// The domain that is being updated. A Deployment has none.
    pub(crate) fn domain(self) -> Option<&'a str> {
        match self {
            Self::StatefulsetRollout(rollout) => rollout.domain.as_deref(),
            Self::Rollout(_) => None,
        }
    }

    /// Its `status.check`.
    pub fn check(self) -> Option<CheckView> {
        let status = self.common().check.as_ref()?;
        let step = status.watch.step;
        let phase = match self {
            Self::StatefulsetRollout(_) => step.try_into().ok(),
            Self::Rollout(it) => (1..).zip(&it.steps).find(|it| it.0 == step).and_then(|it| *it.1),
        };
        Some(CheckView::new(status, phase))
    }

    /// Whether no release is under way.
    pub fn is_idle(self) -> bool {
        match self {
            Self::StatefulsetRollout(it) => {
                it.phase == Some(statefulset_rollout::Phase::Done)
                    && it.common.percent.is_none_or(|percent| percent == 100)
            }
            Self::Rollout(it) => {
                matches!(it.phase, Some(rollout::Phase::Healthy | rollout::Phase::Disabled))
            }
        }
    }
}

impl LiveObject for LiveStatefulsetRollout {
    fn read(object: &Value) -> Self {
        let (metadata, spec) = (LiveMetadata::read(object), &object["spec"]);
        let (progress, unreadable) = or_unreadable(StatefulsetRolloutProgress::read(object));
        let mut set = PodSet::asked_by(object, &spec["statefulset"]["spec"]);
        set.update_revision = progress.update_revision.as_deref().map(Box::from);
        if let Some(counts) = progress.counts {
            set.replicas.get_or_insert(counts.replicas);
            (set.updated, set.ready) = (counts.updated, counts.ready);
        }
        let stopped = progress.conditions.if_false(ConditionKind::Progressing);
        let leaked = progress.pods.iter().filter(|pod| pod.leaked);
        Self {
            common: RolloutCommon {
                manages: text(&spec["statefulset"]["metadata"]["name"])
                    .unwrap_or_else(|| metadata.name.clone()),
                metadata,
                attempt: text(&spec["bapi"]["stageId"]).or_else(|| attempt(object)),
                paused: spec["pauseRequested"] == true,
                state: RolloutState::of_statefulset_rollout(
                    &progress,
                    spec["percent"].as_i64().unwrap_or(100),
                ),
                // The default, also under a CRD that does not fill it in.
                percent: number(&spec["percent"]).or(Some(100)),
                has_phase: progress.phase.is_some(),
                reported: reported(object),
                blocked: unreadable.or_else(|| progress.blocked().map(problem)),
                stranded: progress.stranded().map(Box::new),
                group: progress.group.clone().map(Box::new),
                slack_url: slack_url(object),
                stable_revision: stable_revision(object),
                check: progress.check.clone().map(Box::new),
                compares_with_finished: compares_with_finished(object),
            },
            phase: progress.known_phase(),
            stopped: stopped.filter(|it| it.known_reason() != Some(Reason::Completed)).map(problem),
            set,
            holds_rejected: object["status"]["rejected"]["held"] == true,
            colours: progress.pods.iter().map(Colour::of_reported).collect(),
            leaked: leaked.map(|pod| pod.name.clone()).collect(),
            domain: progress.domain.as_deref().map(Box::from),
        }
    }

    fn metadata(&self) -> &LiveMetadata {
        &self.common.metadata
    }
}

impl LiveObject for LiveRollout {
    fn read(object: &Value) -> Self {
        let (metadata, spec) = (LiveMetadata::read(object), &object["spec"]);
        let (progress, unreadable) = or_unreadable(RolloutProgress::read(object));
        let percent = |step: &Value| step["replicas"].as_str()?.strip_suffix('%')?.parse().ok();
        let steps: Box<[_]> =
            items(&resources::rollout::settings_of(object)["steps"]).map(percent).collect();
        let current = (1..).zip(&steps).find(|(step, _)| *step == progress.step().unwrap_or(1));
        Self {
            common: RolloutCommon {
                manages: text(&spec["workloadRef"]["name"])
                    .unwrap_or_else(|| metadata.name.clone()),
                metadata,
                attempt: attempt(object),
                paused: spec["strategy"]["paused"] == true,
                // A release treats every pause of a step as the end of a phase.
                state: RolloutState::of_status(&progress, false, None, None),
                // After the last step, all Pods are updated.
                percent: current.map_or(Some(100), |(_, percent)| *percent),
                has_phase: progress.phase.is_some(),
                reported: reported(object),
                blocked: unreadable.or_else(|| progress.blocked().map(problem)),
                stranded: progress.stranded().map(Box::new),
                group: progress.group.clone().map(Box::new),
                slack_url: slack_url(object),
                stable_revision: stable_revision(object),
                check: progress.check.clone().map(Box::new),
                compares_with_finished: compares_with_finished(object),
            },
            phase: progress.known_phase(),
            stage: progress.stage(),
            stuck: progress.stuck().map(problem),
            steps,
            step: progress.step(),

            workload_generation: progress.canary.and_then(|it| it.observed_workload_generation),
        }
    }

    fn metadata(&self) -> &LiveMetadata {
        &self.common.metadata
    }
}

/// A status that can't be read says nothing, and blocks the release.
fn or_unreadable<T: Default>(read: serde_json::Result<T>) -> (T, Option<LiveCondition>) {
    match read {
        Ok(progress) => (progress, None),
        Err(error) => {
            let message = format!("The release server can't read the status: {error}").into();
            (T::default(), Some(LiveCondition { code: ReasonCode::Other, message, since: None }))
        }
    }
}

fn problem<K: Named>(condition: &Condition<K>) -> LiveCondition {
    LiveCondition {
        code: condition.known_reason().map_or(ReasonCode::Other, ReasonCode::from),
        message: condition.message.as_str().into(),
        since: condition.since.map(Moment::from),
    }
}

fn attempt(rollout: &Value) -> Option<Box<str>> {
    text(&rollout["metadata"]["annotations"][ATTEMPT_ANNOTATION])
}

/// Others write to the status too, as an approval does, but only an operator says what it has observed.
fn reported(rollout: &Value) -> Option<Moment> {
    let writers = items(&rollout["metadata"]["managedFields"]);
    let operators =
        writers.filter(|it| it["fieldsV1"]["f:status"].get("f:observedGeneration").is_some());
    operators.filter_map(|it| time(&it["time"])).max()
}

fn stable_revision(rollout: &Value) -> Option<Box<str>> {
    let status = &rollout["status"];
    // Another operator keeps no history.
    text(&status["history"]["finished"][0])
        .or_else(|| text(&status[resources::rollout::release_field(status)]["stableRevision"]))
}

fn compares_with_finished(rollout: &Value) -> bool {
    let status = &rollout["status"];
    items(&status["history"]["finished"]).any(|it| *it == status["check"]["stableRevision"])
}

fn slack_url(rollout: &Value) -> Option<Box<str>> {
    let message = &rollout["status"]["slackMessage"];
    let (channel, ts) = (message["channel"].as_str()?, message["ts"].as_str()?.replace('.', ""));
    let is_id = |id: &str| !id.is_empty() && id.chars().all(|c| c.is_ascii_alphanumeric());
    (is_id(channel) && is_id(&ts))
        .then(|| format!("https://slack.com/archives/{channel}/p{ts}").into())
}
