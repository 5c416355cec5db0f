//! A rollout as one person saw it, for callers that show it first and act later.

use objects::template::{ROLLOUT_TEMPLATE, WORKLOAD_TEMPLATE};
use resources::checks::{CHECK_ANNOTATION, CheckSpec, RolloutCheck};
use resources::progress::RolloutProgress;
use serde_json::{Value, json};
use view::blocked::name_of;
use view::warning::Warning;
use view::{RolloutAction, Summary};

use crate::detail::AnyView;
use crate::detail::rollout::RolloutView;
use crate::detail::statefulset_rollout::StatefulsetRolloutView;
use crate::facts::any::AnyFacts;
use crate::find::{FoundRollout, find, workload};
use crate::name::{self, RolloutName};
use crate::operator::operator_silence;
use crate::read::decoded;
use crate::{Session, VerbError, resource};

/// A Rollout or StatefulsetRollout, with as much around it as the session may read.
pub struct ShownRollout {
    pub found: FoundRollout,
    pub facts: AnyFacts,
    /// Why `facts` lacks the workload's Pods and revisions.
    pub denial: Option<VerbError>,
    /// The warning about a silent operator.
    pub silence: Option<Warning>,
    /// A Rollout's workload, if `facts` lacks it.
    lone_workload: Option<Value>,
}

impl ShownRollout {
    /// Reads a rollout with its Pods and revisions.
    pub async fn read(session: &Session, name: &RolloutName) -> Result<Self, VerbError> {
        let silence = operator_silence(session, &session.namespace).await;
        let found = find(session, name).await?;
        match AnyFacts::fetch(session, &found).await {
            Ok(facts) => Ok(Self { found, facts, denial: None, silence, lone_workload: None }),
            Err(denial @ VerbError::Forbidden(_)) => {
                Ok(Self { denial: Some(denial), ..Self::bare(session, found, silence).await? })
            }
            Err(error) => Err(error),
        }
    }

    /// Reads only the rollout and its workload, which leaves less time for a conflict.
    pub(crate) async fn read_without_pods(
        session: &Session,
        name: &RolloutName,
    ) -> Result<Self, VerbError> {
        let silence = operator_silence(session, &session.namespace).await;
        Self::bare(session, find(session, name).await?, silence).await
    }

    async fn bare(
        session: &Session,
        found: FoundRollout,
        silence: Option<Warning>,
    ) -> Result<Self, VerbError> {
        let facts = AnyFacts::bare(&found)?;
        let lone_workload = match &facts {
            AnyFacts::Rollout(it) => {
                match workload(session, &found.namespace, &it.rollout.spec.workload_ref).await {
                    Err(VerbError::Forbidden(_)) => None,
                    other => other?,
                }
            }
            AnyFacts::StatefulsetRollout(_) => None,
        };
        Ok(Self { found, facts, denial: None, silence, lone_workload })
    }

    pub(crate) fn workload(&self) -> Option<&Value> {
        self.facts.workload().map(|it| &it.raw).or(self.lone_workload.as_ref())
    }

    /// What `sluice list` says about it.
    pub fn summary(&self) -> Summary {
        let mut summary = match &self.facts {
            AnyFacts::StatefulsetRollout(it) => Summary::of_statefulset_rollout(&it.rollout),
            AnyFacts::Rollout(it) => {
                Summary::of_rollout(&it.rollout, self.workload(), it.release.as_ref())
            }
        };
        summary.warnings.extend(self.silence.clone());
        summary
    }

    /// What `sluice get` says about it. This may read Events.
    pub async fn view(&mut self, session: &Session) -> AnyView {
        match &mut self.facts {
            AnyFacts::StatefulsetRollout(it) => AnyView::StatefulsetRollout(
                StatefulsetRolloutView::diagnosed(session, &self.found, it).await.into(),
            ),
            AnyFacts::Rollout(it) => {
                AnyView::Rollout(RolloutView::diagnosed(session, &self.found, it).await.into())
            }
        }
    }

    /// The checks of the RolloutCheck that it names; none if there is no such object.
    pub async fn checks(&self, session: &Session) -> Result<Vec<CheckSpec>, VerbError> {
        let named = self.found.raw["metadata"]["annotations"][CHECK_ANNOTATION].as_str();
        // The annotation is free text, and must not lead the request to another path.
        let is_name = |it: &&str| matches!(name::object(it), Ok(RolloutName { kind: None, .. }));
        let Some(name) = named.filter(is_name) else { return Ok(Vec::new()) };
        let path = format!("{}/{name}", resource::rollout_checks(&session.namespace));
        let title = format!("rolloutcheck {}/{name}", session.namespace);
        let Some(object) = session.find(&path, &title).await? else { return Ok(Vec::new()) };
        Ok(decoded::<RolloutCheck>(&object, "rolloutcheck")?.spec.expanded_checks())
    }

    /// A hash of all that the decision to take this action rests on. Counts, messages and times are
    /// no part of it, and a step that passes stops nobody from pausing or rolling back.
    pub(crate) fn token(&self, action: RolloutAction) -> String {
        let rollout = &self.found.raw;
        let (generation, spec) = (&rollout["metadata"]["generation"], &rollout["spec"]);
        let template = match &self.facts {
            AnyFacts::StatefulsetRollout(_) => rollout.pointer(ROLLOUT_TEMPLATE),
            AnyFacts::Rollout(_) => self.workload().and_then(|it| it.pointer(WORKLOAD_TEMPLATE)),
        };
        let facts = match (action, &self.facts) {
            (RolloutAction::Approve | RolloutAction::SkipChecks, AnyFacts::Rollout(it)) => {
                let canary = RolloutProgress::of(&it.rollout).canary.unwrap_or_default();
                let state = name_of(canary.state.as_ref());
                json!([generation, canary.canary_revision, canary.step, state, self.attempt()])
            }
            (RolloutAction::Approve | RolloutAction::SkipChecks | RolloutAction::Retry, _) => {
                json!([generation, self.attempt(), rollout["status"]["rejected"]])
            }
            (RolloutAction::Resume, _) => json!(generation),
            (RolloutAction::Pause, _) => {
                json!([spec["pauseRequested"], spec["strategy"]["paused"]])
            }
            (RolloutAction::Rollback, facts) => json!(facts.stable().map(|it| &it.hash)),
        };
        let uid = &rollout["metadata"]["uid"];
        resources::canonical::fingerprint(&json!([action as u8, uid, template, facts]))
    }

    /// Which attempt the checks watch, and whether it has failed. A retry or a waiver raises no
    /// generation, and whoever saw a step being watched has not agreed to pass over its failure.
    fn attempt(&self) -> Value {
        let summary = self.summary();
        let check = summary.check.filter(|it| it.status.is_open());
        json!(check.map(|it| (it.status.watch.since, it.has_failed(), it.status.waiver_id())))
    }
}
