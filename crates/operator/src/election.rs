//! Runs leader election alongside the controller and releases the Lease afterwards.

use crate::Error;
use crate::flags::Flags;
use crate::identity;
use cluster::Clock;
use cluster::lease::Durations;
use cluster::lease::elector::{self, Elector, Leadership};
use jiff::SignedDuration;
use kube::Client;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tracing::info;

/// This process's part in the leader election.
pub(crate) enum Election {
    /// Election is off and this process is always the leader. The sender keeps the channel open.
    Off(watch::Sender<Leadership>),
    /// This process competes for the Lease.
    On {
        receiver: watch::Receiver<Leadership>,
        /// `namespace/name` of the Lease, for messages.
        lease: String,
        task: JoinHandle<()>,
        release: CancellationToken,
    },
}

impl Election {
    /// Joins the election as `me`; nothing is sent with `--leader-elect=false`.
    pub(crate) fn join(
        flags: &Flags,
        client: &Client,
        clock: &Clock,
        me: &str,
        namespace: &str,
    ) -> Self {
        if !flags.leader_elect {
            info!("leader election is off; acting as the leader");
            return Self::Off(watch::channel(Leadership::ALONE).0);
        }
        let lease = format!("{namespace}/{}", elector::NAME);
        info!("lease {lease}: joining the leader election as {me}");
        let durations = Durations {
            lease: signed(flags.leader_elect_lease_duration),
            renew_deadline: signed(flags.leader_elect_renew_deadline),
            retry: signed(flags.leader_elect_retry_period),
        };
        let (elector, receiver) = Elector::new(
            client.clone(),
            clock.clone(),
            me,
            namespace,
            durations,
            identity::seed(me),
        );
        let release = CancellationToken::new();
        // A separate task, so that a slow reconcile cannot delay a renewal.
        let task = tokio::spawn(elector.run(release.clone().cancelled_owned()));
        Self::On { receiver, lease, task, release }
    }

    /// The channel that tells the controller whether it is the leader.
    pub(crate) fn leadership(&self) -> watch::Receiver<Leadership> {
        match self {
            Self::Off(sender) => sender.subscribe(),
            Self::On { receiver, .. } => receiver.clone(),
        }
    }

    /// The error for a lost Lease.
    pub(crate) fn lost(&self) -> Error {
        let lease = match self {
            Self::Off(_) => "none".to_owned(),
            Self::On { lease, .. } => lease.clone(),
        };
        Error::LeaseLost { lease }
    }

    /// Releases the Lease. Call this only after all work has stopped: a standby takes over at once.
    pub(crate) async fn leave(self) -> Result<(), Error> {
        let Self::On { task, release, .. } = self else { return Ok(()) };
        release.cancel();
        task.await.map_err(Error::Task)
    }
}

fn signed(duration: Duration) -> SignedDuration {
    SignedDuration::try_from(duration).unwrap_or(SignedDuration::MAX)
}
