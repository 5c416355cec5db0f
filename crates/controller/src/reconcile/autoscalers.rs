//! Looks after the autoscalers of a running release, and gives them back when it is over. See
//! [`cluster::act::autoscaler`].

use std::collections::{BTreeMap, BTreeSet};

use cluster::act::autoscaler::{self, Demand, Hold};
use cluster::{Error, Event, Regarding};
use engine::event::EventReason;
use jiff::{SignedDuration, Timestamp};
use objects::WorkloadKey;
use serde_json::Value;

use super::Scope;
use crate::backoff::{after, retry_after};

/// Shorter than the 15 s between an autoscaler's own decisions.
const PERIOD: SignedDuration = SignedDuration::from_secs(10);
/// While there is no autoscaler, or no permission.
const IDLE_PERIOD: SignedDuration = SignedDuration::from_secs(60);
/// A hold that is missing at more looks in a row is being undone by another controller.
const REPAIRS: u32 = 3;
/// It is then written only at one of this many looks, in case the webhook is back.
const RETRY_EVERY: u32 = 30;

/// By default, an autoscaler remembers its wishes for five minutes.
const MEMORY: SignedDuration = SignedDuration::from_secs(330);

/// The reason and the note of an Event.
type Remark = (EventReason, String);

/// What the last looks have found.
#[derive(Debug, Default)]
pub(crate) struct Autoscalers {
    demand: Option<Demand>,
    /// `None` once they are given back.
    next_look: Option<Timestamp>,
    /// By name, at how many looks in a row the hold was missing.
    missing: BTreeMap<String, u32>,
    told: BTreeSet<Remark>,
}

impl Autoscalers {
    /// Looks if that is due, and returns when to look next.
    pub(super) async fn tend(&mut self, scope: &Scope<'_>) -> Option<Timestamp> {
        let demand = autoscaler::demand(scope.caches(), &scope.subject.key);
        if self.demand != demand {
            *self =
                Self { demand: demand.clone(), next_look: Some(scope.now()), ..Self::default() };
        }
        let demand = demand.filter(|_| scope.context().is_leader())?;
        if self.next_look? > scope.now() {
            return self.next_look;
        }
        let mut remarks = BTreeSet::new();
        let looked = self.look(scope, &demand, &mut remarks).await;
        self.next_look = match looked {
            Ok(pause) => pause.map(|pause| after(scope.now(), pause)),
            Err(error @ Error::Refused { .. }) => {
                remarks.insert(refused(&demand, &error));
                demand.hold.map(|_| after(scope.now(), IDLE_PERIOD))
            }
            Err(error) => {
                scope.log_failure(&error, "cannot look after the autoscalers");
                remarks.extend(self.told.iter().cloned());
                Some(after(after(scope.now(), retry_after(&error)), PERIOD))
            }
        };
        for remark in remarks.difference(&self.told) {
            tell(scope, &demand, remark);
        }
        self.told = remarks;
        self.next_look
    }

    /// Returns the time until the next look.
    async fn look(
        &mut self,
        scope: &Scope<'_>,
        Demand { workload, hold, .. }: &Demand,
        remarks: &mut BTreeSet<Remark>,
    ) -> Result<Option<SignedDuration>, Error> {
        let client = &scope.api_client().client;
        if hold.is_none() {
            return autoscaler::set_all(client, workload, None).await.map(|()| None);
        }
        let all = autoscaler::list(client, workload).await?;
        for found in &all {
            let (name, wanted) = (autoscaler::name(found), autoscaler::wanted(found, *hold));
            let is_missing = wanted != *found && Hold::on(&wanted).is_some();
            let missing = self.missing.entry(name.to_owned()).or_default();
            let looks = if is_missing { *missing + 1 } else { 0 };
            let is_due = looks <= REPAIRS || looks.is_multiple_of(RETRY_EVERY);
            if wanted != *found && is_due && scope.context().is_leader() {
                autoscaler::set(client, workload, name, *hold).await?;
            }
            *missing = looks;
            remarks.extend(remark(&wanted, looks > REPAIRS));
        }
        Ok(Some(if all.is_empty() { IDLE_PERIOD } else { PERIOD }))
    }
}

/// The one look after a release, which falls to the Rollout because the BatchRelease is gone by then. If a restart
/// loses it, an autoscaler keeps Kubernetes' defaults spelled out until after the next release.
#[derive(Debug, Default)]
pub(crate) struct LastLook {
    workload: Option<WorkloadKey>,
    due: Option<Timestamp>,
}

impl LastLook {
    /// Looks if that is due, and otherwise returns when it is.
    pub(super) async fn tend(&mut self, scope: &Scope<'_>) -> Option<Timestamp> {
        if let Some(demand) = autoscaler::demand(scope.caches(), &scope.subject.key) {
            *self = Self { workload: Some(demand.workload), due: None };
            return None;
        }
        let workload = self.workload.as_ref().filter(|_| scope.context().is_leader())?;
        if *self.due.get_or_insert(after(scope.now(), MEMORY)) <= scope.now() {
            match autoscaler::settle(&scope.api_client().client, workload).await {
                Err(error) if error.is_transient() || error.is_conflict() => {
                    self.due = Some(after(scope.now(), IDLE_PERIOD));
                }
                _ => *self = Self::default(),
            }
        }
        self.due
    }
}

/// What people should know of an autoscaler.
fn remark(wanted: &Value, is_undone: bool) -> Option<Remark> {
    let (reason, words) = match Hold::on(wanted) {
        Some(_) if is_undone => (
            EventReason::AutoscalerNotHeld,
            "may scale up for the release's extra Pods, because another writer keeps undoing its hold; \
             turn the operator's webhook on, or pause that writer",
        ),
        Some(Hold::Off) => (
            EventReason::AutoscalerHeld,
            "is off until the release ends; if the load grows, scale the workload yourself",
        ),
        Some(Hold::NoGrowth) if autoscaler::is_limited(wanted) => (
            EventReason::AutoscalerLimited,
            "asks for more replicas, but is held: it counts the canary's Pods too, and no metric is above \
             its target; if some Pods are overloaded, scale the workload yourself",
        ),
        Some(Hold::NoGrowth) => (
            EventReason::AutoscalerHeld,
            "scales up only while a metric is above its target, until the release ends",
        ),
        None if autoscaler::is_overloaded(wanted) => (
            EventReason::AutoscalerAboveTarget,
            "is free to scale up, because a metric is above its target; if the new version causes that, \
             roll back",
        ),
        None => return None,
    };
    Some((reason, format!("HorizontalPodAutoscaler {} {words}", autoscaler::name(wanted))))
}

fn refused(demand: &Demand, error: &Error) -> Remark {
    match demand.hold {
        Some(_) => (
            EventReason::AutoscalerNotHeld,
            format!("an autoscaler may scale up for the release's extra Pods: {error}"),
        ),
        None => (
            EventReason::AutoscalerNotRestored,
            format!("if an autoscaler was held, it still is: {error}"),
        ),
    }
}

/// The Event is in no status: the next leader finds the same, and tells it again.
fn tell(scope: &Scope<'_>, demand: &Demand, (reason, note): &Remark) {
    let (subject, uid) = &demand.regarding;
    let event = Event {
        warning: *reason != EventReason::AutoscalerHeld,
        reason: reason.name().to_owned(),
        action: "Release".to_owned(),
        note: note.clone(),
    };
    let about = Regarding::from(subject);
    let notice = scope.outbox().prepare(&about, uid, event);
    scope.outbox().put(about, uid.clone(), notice);
}
