//! The Leases by which operators elect their leader, as the server has read them.
//!
//! A time that an operator wrote is never compared with another clock. How long a Lease has stayed
//! the same is measured by the server, and when it was written is the API server's own record.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;

use super::metadata::time;
use super::{items, number};
use crate::model::Moment;
use crate::settings::ReleaseTimings;

/// Where `sluice install` and the manual's Helm command put the operator.
const DEFAULT_NAMESPACE: &str = "sluice-system";

/// What is known of one cluster's Leases.
#[derive(Clone, Debug, Default)]
pub struct OperatorLeases {
    /// The operator's namespace, if the settings name it.
    pub namespace: Option<String>,
    /// By namespace.
    readings: BTreeMap<String, LeaseReading>,
}

#[derive(Clone, Debug)]
pub(crate) enum LeaseReading {
    /// No read has had a clear answer yet.
    Failed,
    /// At this time there was none, or the server was not allowed to read it.
    Unavailable(Moment),
    Found(LiveLease),
}

#[derive(Clone, Debug)]
pub(crate) struct LiveLease {
    /// The holder and `renewTime`. Only a change of them means anything.
    renewal: [Value; 2],
    pub duration: Duration,
    /// When it was last written, by the API server's clock.
    pub written: Moment,
    /// How old that write was at the last read; zero if the API server did not tell its time.
    pub age: Duration,
    /// The first of an unbroken row of reads that found this renewal.
    pub unchanged_since: Moment,
    /// The read before that row found another renewal.
    pub was_renewed: bool,
    pub read: Moment,
}

/// What a cluster answered when it was asked for a Lease.
pub enum LeaseAnswer {
    /// The Lease, and the time of the answer by the API server's clock.
    Found(Value, Option<Moment>),
    /// There is none, or the server may not read it.
    Unavailable,
    Failed,
}

impl OperatorLeases {
    /// The namespaces in which the operator of `served` may have its Lease. A Lease does not say
    /// what its holder serves, so one anywhere else may be another team's.
    fn places<'a>(&'a self, served: &'a str) -> Vec<&'a str> {
        match &self.namespace {
            Some(namespace) => vec![namespace],
            None if served == DEFAULT_NAMESPACE => vec![served],
            None => vec![served, DEFAULT_NAMESPACE],
        }
    }

    /// Each of those places, with what was last read there.
    pub(crate) fn readings<'a>(
        &'a self,
        served: &'a str,
    ) -> impl Iterator<Item = (&'a str, Option<&'a LeaseReading>)> {
        self.places(served).into_iter().map(|place| (place, self.readings.get(place)))
    }

    /// The places that should be read now.
    pub fn due<'a>(
        &'a self,
        served: &'a str,
        timings: &ReleaseTimings,
        now: Moment,
    ) -> Vec<&'a str> {
        // Also after the clock was set back.
        let is_past = |read: Moment, wait| now < read || now.since(read) >= wait;
        let due = self.readings(served).filter(|(_, reading)| match reading {
            None | Some(LeaseReading::Failed) => true,
            // Each refusal is a line in the cluster's audit log.
            Some(LeaseReading::Unavailable(read)) => is_past(*read, timings.no_operator_after),
            Some(LeaseReading::Found(it)) => is_past(it.read, timings.lease_read_interval() / 2),
        });
        due.map(|(place, _)| place).collect()
    }

    /// Takes in the answer to a read.
    pub fn note(
        &mut self,
        place: &str,
        answer: &LeaseAnswer,
        timings: &ReleaseTimings,
        now: Moment,
    ) {
        let reading = self.readings.entry(place.to_owned()).or_insert(LeaseReading::Failed);
        let found = match answer {
            LeaseAnswer::Failed => return,
            LeaseAnswer::Unavailable => None,
            LeaseAnswer::Found(object, date) => LiveLease::read(object, *date, now),
        };
        *reading = match (found, &*reading) {
            (None, _) => LeaseReading::Unavailable(now),
            // After a gap the count starts again: the operator may have been cut off too.
            (Some(new), LeaseReading::Found(old)) if old.is_fresh(timings, now) => {
                LeaseReading::Found(new.following(old))
            }
            (Some(new), _) => LeaseReading::Found(new),
        };
    }
}

impl LiveLease {
    /// `None` without the API server's record of its writes, because it can't be judged then.
    fn read(object: &Value, date: Option<Moment>, now: Moment) -> Option<Self> {
        let spec = &object["spec"];
        let writers = items(&object["metadata"]["managedFields"]);
        let renewers = writers.filter(|it| it["fieldsV1"].get("f:spec").is_some());
        let written = renewers.filter_map(|it| time(&it["time"])).max()?;
        let seconds: u32 = number(&spec["leaseDurationSeconds"]).unwrap_or(0);
        Some(Self {
            renewal: [spec["holderIdentity"].clone(), spec["renewTime"].clone()],
            duration: Duration::from_secs(seconds.into()),
            written,
            // A proxy may have put its own time into the answer, so our clock must agree.
            age: date.map_or(Duration::ZERO, |date| date.min(now).since(written)),
            unchanged_since: now,
            was_renewed: false,
            read: now,
        })
    }

    fn following(self, old: &Self) -> Self {
        // A leader that stops shortens its Lease to a second; its successor needs longer.
        let is_released = self.renewal[0].as_str().is_none_or(str::is_empty);
        let duration = if is_released { old.duration.max(self.duration) } else { self.duration };
        match self.renewal == old.renewal {
            true => Self { age: self.age, read: self.read, ..old.clone() },
            false => Self { duration, was_renewed: true, ..self },
        }
    }

    /// Whether it was read lately, which allows for a lost read.
    pub(crate) fn is_fresh(&self, timings: &ReleaseTimings, now: Moment) -> bool {
        now.since(self.read) <= timings.lease_read_interval() * 3
    }
}
