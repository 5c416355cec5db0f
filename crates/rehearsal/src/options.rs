//! What a rehearsal assumes, and what goes wrong in it.

use std::time::Duration;

use controller::Gates;
use engine::quantity::{IntOrPercent, Percent};

/// Larger rehearsals would take minutes and gigabytes.
pub const MAX_PODS: u32 = 20_000;

#[derive(Clone, Debug)]
pub struct Options {
    /// Names, latencies, start-up times and the failing Pods follow from it.
    pub seed: u64,
    /// How many seeds to play, counting up from `seed`.
    pub runs: u32,
    /// In place of the manifest's replicas, or a DaemonSet's number of Nodes.
    pub replicas: Option<u32>,
    /// From a Pod's creation until it is ready; by default as the live Pods did.
    pub start_up: Option<Duration>,
    /// By how much a start-up may be shorter or longer.
    pub jitter: Option<Percent>,
    /// How long a Pod takes to stop, unless its grace period is shorter.
    pub shut_down: Duration,
    /// How many new Pods never get ready.
    pub fail: Option<IntOrPercent>,
    pub incidents: Vec<Incident>,
    /// How long people take to approve a step.
    pub approve_after: Duration,
    /// The fewest ready Pods that are acceptable.
    pub min_available: Option<IntOrPercent>,
    /// The percentages that a StatefulsetRollout goes through; by default its own, then 100.
    pub phases: Vec<u8>,
    /// The operator's feature gates.
    pub gates: Gates,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            seed: 1,
            runs: 1,
            replicas: None,
            start_up: None,
            jitter: None,
            shut_down: Duration::from_secs(1),
            fail: None,
            incidents: Vec::new(),
            approve_after: Duration::ZERO,
            min_available: None,
            phases: Vec::new(),
            gates: Gates::default(),
        }
    }
}

/// Something that happens during the rollout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incident {
    /// Counted from the change.
    pub at: Duration,
    pub kind: IncidentKind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IncidentKind {
    /// The Pod of this name is deleted without grace; `None` for any ready one.
    LosePod(Option<String>),
    /// The Node of this name falls silent for good; `None` for that of any ready Pod.
    LoseNode(Option<String>),
    /// The workload gets this many replicas.
    Scale(u32),
}

impl Options {
    /// The sizes that the workload is scaled to.
    pub(crate) fn scales(&self) -> impl Iterator<Item = u32> {
        self.incidents.iter().filter_map(|it| match it.kind {
            IncidentKind::Scale(replicas) => Some(replicas),
            IncidentKind::LosePod(_) | IncidentKind::LoseNode(_) => None,
        })
    }
}
