//! A release and the requests that it has accepted.

use bedrock::{ServiceKind, workload_name};
use serde::{Deserialize, Serialize};

use super::{Freeze, TargetRecord};
use crate::model::{
    GitLinks, Moment, ReasonCode, ReleaseEvent, ReleaseOutcome, ReleaseState, ReleaseVerb, Through,
};

#[derive(Clone, Debug, PartialEq)]
pub struct ReleaseRecord {
    pub id: String,
    pub service: String,
    pub stage: String,
    pub version: String,
    pub phases: Vec<u8>,
    /// The launch, then every verb. Never empty.
    pub asked: Vec<AcceptedRequest>,
    pub details: ReleaseDetails,
    pub targets: Vec<TargetRecord>,
    /// The freezes that cover it and were not over at its launch. They are stored on their own, and
    /// loaded with an active release so that no decision can overlook one.
    pub freezes: Vec<Freeze>,
    pub event_count: u32,
    /// Events that the next save will store.
    pub new_events: Vec<ReleaseEvent>,
}

/// An accepted request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AcceptedRequest {
    /// `None` for the launch.
    pub verb: Option<ReleaseVerb>,
    pub by: String,
    pub through: Through,
    pub at: Moment,
    /// The release's phase afterwards.
    pub phase: u8,
    pub note: Option<String>,
}

/// Facts that are fixed at launch.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReleaseDetails {
    #[serde(rename = "is_deployment", with = "stored_kind")]
    pub kind: ServiceKind,
    pub title: Option<String>,
    pub run: Option<String>,
    pub channel: Option<String>,
    pub git: GitLinks,
    pub images: Vec<String>,
    /// The hash of the document with its changes. Releases from before version 0.5.0 have none.
    pub changes: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy: Option<crate::model::ReleasePolicy>,
}

/// The database has a flag for the kind.
mod stored_kind {
    use bedrock::ServiceKind;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(kind: &ServiceKind, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_bool(match kind {
            ServiceKind::Deployment => true,
            ServiceKind::StatefulSet => false,
        })
    }

    pub(super) fn deserialize<'a, D: Deserializer<'a>>(from: D) -> Result<ServiceKind, D::Error> {
        Ok(if bool::deserialize(from)? {
            ServiceKind::Deployment
        } else {
            ServiceKind::StatefulSet
        })
    }
}

impl AcceptedRequest {
    pub(crate) fn verb_name(&self) -> &'static str {
        self.verb.map_or("launch", ReleaseVerb::name)
    }
}

impl ReleaseRecord {
    pub fn workload(&self) -> String {
        workload_name(&self.service, &self.stage)
    }

    pub fn launch(&self) -> &AcceptedRequest {
        &self.asked[0]
    }

    pub(crate) fn last_ask(&self) -> &AcceptedRequest {
        &self.asked[self.asked.len() - 1]
    }

    pub fn phase(&self) -> u8 {
        self.last_ask().phase
    }

    pub fn next_phase(&self) -> Option<u8> {
        self.phases.iter().copied().find(|phase| *phase > self.phase())
    }

    pub(crate) fn promotes_itself(&self) -> bool {
        self.details.policy.as_ref().is_some_and(crate::model::ReleasePolicy::promotes)
    }

    pub fn target(&self, cluster: &str) -> Option<&TargetRecord> {
        self.targets.iter().find(|target| target.cluster == cluster)
    }

    pub fn unfinished(&self) -> impl Iterator<Item = &TargetRecord> {
        self.targets.iter().filter(|target| target.outcome.is_none())
    }

    /// `None` while any target is unfinished.
    pub fn outcome(&self) -> Option<ReleaseOutcome> {
        self.targets.iter().map(|target| target.outcome).min().flatten()
    }

    /// The outcome for people, which never claims a version that no longer runs.
    pub fn shown_outcome(&self) -> Option<ReleaseOutcome> {
        self.targets.iter().map(TargetRecord::shown_outcome).min().flatten()
    }

    /// Whether the driver still has work to do.
    pub fn is_active(&self) -> bool {
        self.targets.iter().any(|target| target.outcome.is_none() || target.needs_write())
    }

    /// The clusters that a cancellation has stopped on their way, with nothing launched since.
    pub fn abandoned(&self) -> impl Iterator<Item = &TargetRecord> {
        self.targets.iter().filter(|it| it.is_abandoned())
    }

    /// Whether a rollback has to name this cluster. It ran the version before, and the launch was for
    /// the others: their failure is no reason to replace all its Pods.
    pub(crate) fn spares(&self, target: &TargetRecord) -> bool {
        target.setup.already_runs && self.targets.iter().any(|it| !it.setup.already_runs)
    }

    pub(crate) fn is_rolling_back(&self) -> bool {
        self.outcome().is_none() && self.unfinished().all(|target| target.rolling_back)
    }

    pub fn state(&self) -> ReleaseState {
        use ReleaseState::{Blocked, Done, Failed, Held, Paused, Running, Silent, Waiting};
        let any = |state| self.targets.iter().any(|target| target.state() == state);
        // Nobody is asked to promote while checks can't tell. They go on by themselves.
        let is_unjudged = self.targets.iter().any(|target| {
            target.state() == Blocked
                && target.known_reason().is_some_and(|it| it.code == ReasonCode::CheckInconclusive)
        });
        [Failed, Waiting, Paused, Blocked, Running, Silent, Held]
            .into_iter()
            .filter(|state| !(*state == Waiting && is_unjudged))
            .find(|state| any(*state) && !(matches!(state, Waiting | Paused) && any(Running)))
            .unwrap_or(Done)
    }

    /// Adds an event, and returns it for further details.
    pub(crate) fn emit(&mut self, kind: &str, time: Moment, message: String) -> &mut ReleaseEvent {
        self.event_count += 1;
        self.new_events.push(ReleaseEvent {
            kind: kind.to_owned(),
            time,
            release: Some(self.id.clone()),
            service: Some(self.service.clone()),
            stage: Some(self.stage.clone()),
            version: Some(self.version.clone()),
            phase: Some(self.phase()),
            message,
            ..ReleaseEvent::default()
        });
        self.new_events.last_mut().expect("just pushed")
    }

    /// Adds the event for a request.
    pub(crate) fn emit_ask(&mut self, kind: &str, ask: &AcceptedRequest, message: String) {
        let event = self.emit(kind, ask.at, message);
        event.by = Some(ask.by.clone());
        event.through = Some(ask.through);
        event.note.clone_from(&ask.note);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kind_is_stored_as_a_flag() {
        for (kind, flag) in [(ServiceKind::Deployment, true), (ServiceKind::StatefulSet, false)] {
            let details = ReleaseDetails { kind, ..ReleaseDetails::default() };
            let stored = serde_json::to_value(&details).unwrap();
            assert_eq!(stored["is_deployment"], flag);
            assert_eq!(ReleaseDetails::deserialize(stored).unwrap(), details);
        }
    }
}
