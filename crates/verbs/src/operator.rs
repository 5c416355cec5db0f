//! Whether the operator is silent, by its Lease.

use cluster::lease::elector;
use cluster::lease::{Durations, LeaseRecord};
use jiff::Timestamp;
use serde_json::Value;
use view::warning::Warning;

use crate::commands::Commands;
use crate::{Session, VerbError};

/// Where `sluice install` puts the operator.
const DEFAULT_NAMESPACE: &str = "sluice-system";

/// Reads the Leases, and warns if the operator of this namespace is silent.
pub(crate) async fn operator_silence(session: &Session, namespace: &str) -> Option<Warning> {
    OperatorLeases::read(session).await.silence(namespace)
}

/// The leader election Leases of the cluster's operators.
pub struct OperatorLeases {
    leases: Vec<Value>,
    commands: Commands,
    now: Timestamp,
}

impl OperatorLeases {
    /// Reads those that the user may see.
    pub(crate) async fn read(session: &Session) -> Self {
        Self::read_for(session, &[session.namespace.as_str()]).await
    }

    /// The same for the rollouts of these namespaces, each of which may have an operator of its own.
    pub async fn read_for(session: &Session, served: &[&str]) -> Self {
        let (group, name) = ("/apis/coordination.k8s.io/v1", elector::NAME);
        let path = format!("{group}/leases?fieldSelector=metadata.name%3D{name}");
        let (mut leases, homes) = match session.operator_namespace.as_deref() {
            Some(home) => (Vec::new(), vec![home]),
            None => match session.list(&path, "leases").await {
                Err(VerbError::Forbidden(_)) => {
                    (Vec::new(), [served, &[DEFAULT_NAMESPACE]].concat())
                }
                listed => (listed.unwrap_or_default(), Vec::new()),
            },
        };
        for namespace in homes {
            let path = format!("{group}/namespaces/{namespace}/leases/{name}");
            leases.extend(session.get(&path, "lease").await);
        }
        Self { leases, commands: session.commands.clone(), now: session.now() }
    }

    /// A warning if the Lease of this namespace's operator has expired. Without a Lease nothing is known.
    pub fn silence(&self, namespace: &str) -> Option<Warning> {
        let leases = self.leases.iter().filter_map(|raw| {
            let (home, lease) = (raw["metadata"]["namespace"].as_str()?, LeaseRecord::read(raw));
            // A Lease does not say what its holder serves; one elsewhere may be another team's.
            let usual = [namespace, DEFAULT_NAMESPACE].contains(&home);
            Some((usual, lease.renewed.parse::<Timestamp>().ok()?, lease.seconds, home))
        });
        let (_, renewed, seconds, home) = leases.max()?;
        // A leader that stops shortens its Lease to a second; its successor needs longer.
        let limit = seconds.max(Durations::default().lease.as_secs());
        (self.now.duration_since(renewed).as_secs() > limit).then(|| Warning {
            reason: "OperatorSilent".to_owned(),
            message: "no rollout advances until it is back".to_owned(),
            command: Some(self.commands.kubectl(home, &["get", "pods"])),
            silent_since: Some(renewed),
        })
    }
}
