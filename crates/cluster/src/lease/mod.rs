//! The pure logic of leader election.
//!
//! A lease expires when *we* have seen it unchanged for its duration, on our own clock. As in
//! client-go, its timestamps are never compared with ours, because clocks may differ.

pub mod elector;
pub mod kruise_manager;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

/// The times of an election. The defaults are those of Kubernetes' own controllers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Durations {
    /// How long other candidates wait after the last renewal.
    pub lease: SignedDuration,
    /// How long a leader keeps acting after its last renewal. Shorter than `lease`.
    pub renew_deadline: SignedDuration,
    /// The time between two attempts.
    pub retry: SignedDuration,
}

impl Default for Durations {
    fn default() -> Self {
        Self {
            lease: SignedDuration::from_secs(15),
            renew_deadline: SignedDuration::from_secs(10),
            retry: SignedDuration::from_secs(2),
        }
    }
}

/// A Lease as it was read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaseRecord {
    /// `metadata.resourceVersion`.
    pub resource_version: String,
    /// `spec.holderIdentity`; empty when it was released.
    pub holder: String,
    /// `spec.leaseDurationSeconds`.
    pub seconds: i64,
    /// `spec.acquireTime`, as written.
    pub acquired: String,
    /// `spec.renewTime`, as written: a new one means that its holder is alive.
    pub renewed: String,
    /// `spec.leaseTransitions`.
    pub transitions: i64,
}

impl LeaseRecord {
    /// Reads a Lease. Absent fields are empty.
    pub fn read(lease: &Value) -> Self {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let spec = &lease["spec"];
        Self {
            resource_version: text(&lease["metadata"]["resourceVersion"]),
            holder: text(&spec["holderIdentity"]),
            seconds: spec["leaseDurationSeconds"].as_i64().unwrap_or_default(),
            acquired: text(&spec["acquireTime"]),
            renewed: text(&spec["renewTime"]),
            transitions: spec["leaseTransitions"].as_i64().unwrap_or_default(),
        }
    }

    /// Whether the lease was renewed or has changed hands.
    pub fn differs(&self, other: &Self) -> bool {
        Self { resource_version: String::new(), ..self.clone() }
            != Self { resource_version: String::new(), ..other.clone() }
    }

    /// The record that `me` writes to acquire or renew the lease.
    pub fn held_by(
        current: Option<&Self>,
        me: &str,
        now: Timestamp,
        durations: &Durations,
    ) -> Self {
        let now = stamp(now);
        let ours = current.filter(|lease| lease.holder == me);
        Self {
            resource_version: current
                .map(|lease| lease.resource_version.clone())
                .unwrap_or_default(),
            holder: me.to_owned(),
            seconds: durations.lease.as_secs().max(1),
            acquired: ours.map_or_else(|| now.clone(), |lease| lease.acquired.clone()),
            renewed: now,
            transitions: match (current, ours) {
                (_, Some(ours)) => ours.transitions,
                (Some(theirs), None) => theirs.transitions + 1,
                (None, None) => 0,
            },
        }
    }

    /// The record that releases the lease, so that the next leader need not wait.
    pub fn released(&self, now: Timestamp) -> Self {
        let now = stamp(now);
        Self {
            holder: String::new(),
            seconds: 1,
            acquired: now.clone(),
            renewed: now,
            ..self.clone()
        }
    }

    /// The Lease to be written.
    pub fn document(&self, namespace: &str, name: &str) -> Value {
        let mut metadata = json!({ "name": name, "namespace": namespace });
        if !self.resource_version.is_empty() {
            metadata["resourceVersion"] = json!(self.resource_version);
        }
        let mut spec = json!({
            "leaseDurationSeconds": self.seconds,
            "acquireTime": self.acquired,
            "renewTime": self.renewed,
            "leaseTransitions": self.transitions,
        });
        // A Lease that nobody holds has no holderIdentity.
        if !self.holder.is_empty() {
            spec["holderIdentity"] = json!(self.holder);
        }
        json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": metadata,
            "spec": spec,
        })
    }
}

/// `metav1.MicroTime`: six decimals, or the API server refuses it.
pub(crate) fn stamp(time: Timestamp) -> String {
    format!("{time:.6}")
}

/// What to do about a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseAction {
    /// The lease is free or has expired.
    Acquire,
    /// We hold the lease.
    Renew,
    /// Another candidate holds the lease.
    Yield {
        /// When the lease expires unless it is renewed.
        until: Timestamp,
    },
}

/// Decides what to do with a lease that has been unchanged since `seen_since`.
pub fn evaluate(
    lease: Option<&LeaseRecord>,
    seen_since: Timestamp,
    me: &str,
    now: Timestamp,
) -> LeaseAction {
    let Some(lease) = lease.filter(|lease| !lease.holder.is_empty()) else {
        return LeaseAction::Acquire;
    };
    if lease.holder == me {
        return LeaseAction::Renew;
    }
    let length = SignedDuration::from_secs(lease.seconds.max(1));
    let until = seen_since.saturating_add(length).unwrap_or(Timestamp::MAX);
    if now >= until { LeaseAction::Acquire } else { LeaseAction::Yield { until } }
}
