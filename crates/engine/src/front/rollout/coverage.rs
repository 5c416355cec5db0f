//! How a DaemonSet's template covers the Nodes.

use std::fmt;

use crate::explain::listed;

/// Accepts the loss: `true`, or the revision that loses the Nodes.
pub const ACCEPT_LOST_NODES: &str = "sluice.dev/accept-lost-nodes";

/// How a DaemonSet's template covers the Nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeCoverage {
    /// Whether Nodes cannot be read, so that only a fall of their number tells of a loss.
    pub by_count: bool,
    /// What it has lost against the stable revision.
    pub lost: Option<LostNodes>,
    /// Whether [`ACCEPT_LOST_NODES`] accepts that.
    pub accepted: bool,
}

/// The Nodes that a template has lost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostNodes {
    /// How many.
    pub count: usize,
    /// How many the template before it fits.
    pub of: usize,
    /// Their names, if Nodes can be read.
    pub names: Vec<String>,
}

impl fmt::Display for LostNodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of its {} Nodes", self.count, self.of)?;
        if self.names.is_empty() { Ok(()) } else { write!(f, " ({})", listed(&self.names)) }
    }
}
