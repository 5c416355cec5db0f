//! Counts what callers hold for a long time: streams, long polls and large bodies.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use release::{Caller, ErrorCode, limits};

use super::Server;
use crate::Problem;
use crate::access::Principal;

/// How many shares each holder has.
#[derive(Clone, Default)]
pub(super) struct Quota(Arc<Mutex<BTreeMap<String, usize>>>);

/// Given back when it is dropped.
pub(super) struct Share {
    quota: Quota,
    holder: String,
}

enum Exhausted {
    ByHolder,
    ByAll,
}

impl Quota {
    fn take(&self, holder: &str, each: usize, in_all: usize) -> Result<Share, Exhausted> {
        let mut counts = self.counts();
        if counts.get(holder).is_some_and(|count| *count >= each) {
            return Err(Exhausted::ByHolder);
        }
        if counts.values().sum::<usize>() >= in_all {
            return Err(Exhausted::ByAll);
        }
        *counts.entry(holder.to_owned()).or_default() += 1;
        Ok(Share { quota: self.clone(), holder: holder.to_owned() })
    }

    fn counts(&self) -> MutexGuard<'_, BTreeMap<String, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut counts = self.quota.counts();
        if let Some((holder, count @ 2..)) = counts.remove_entry(&self.holder) {
            counts.insert(holder, count - 1);
        }
    }
}

impl Server {
    /// Fits the limits of connections and streams to the process's limit of open files.
    #[must_use]
    pub fn with_open_files(self, open_files: usize) -> Self {
        let server = Self { open_files, ..self };
        let connections = server.most_connections();
        if connections < limits::CONNECTIONS {
            tracing::warn!(
                open_files,
                connections,
                "the limit of open files allows few connections"
            );
        }
        server
    }

    /// How many connections leave the clusters, the database and the probes their files.
    pub fn most_connections(&self) -> usize {
        limits::connections(self.open_files, self.releases.fleet().namespace_count())
    }

    /// Room for an event stream or a long poll.
    pub(super) fn admit_stream(&self, caller: &Caller) -> Result<Share, Problem> {
        let connections = self.most_connections();
        let in_all = limits::streams(connections);
        // Without sign-in, everybody is the same caller.
        let each =
            if self.requires_sign_in() { limits::streams_per_caller(connections) } else { in_all };
        self.streams.take(&caller.name, each, in_all).map_err(|exhausted| {
            let (holder, count, remedy) = match exhausted {
                Exhausted::ByHolder => (caller.name.as_str(), each, "Close some of them."),
                Exhausted::ByAll => ("This replica", in_all, "Try again later."),
            };
            let detail = format!("{holder} has {count} streams and long polls open already.");
            Problem::new(ErrorCode::TooManyRequests, detail).with_remedy(remedy)
        })
    }

    /// Room for a large body. Callers without a role share theirs.
    pub(super) fn admit_large_body(&self, principal: Option<Principal>) -> Result<Share, Problem> {
        let roles = principal.map(|it| it.roles).filter(|roles| !roles.grants.is_empty());
        let (holder, each) = match &roles {
            Some(roles) => (roles.holder.as_str(), limits::LARGE_BODIES),
            None => ("callers without a role", limits::LARGE_BODIES_WITHOUT_ROLE),
        };
        self.large_bodies.take(holder, each, usize::MAX).map_err(|_| {
            let detail = format!("{each} large requests of {holder} are in progress already.");
            Problem::new(ErrorCode::TooManyRequests, detail).with_remedy("Send fewer at once.")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_counts_until_it_is_dropped() {
        let quota = Quota::default();
        let take = |holder| quota.take(holder, 2, 3);
        let mut shares = vec![take("a").ok().unwrap(), take("a").ok().unwrap()];
        assert!(matches!(take("a"), Err(Exhausted::ByHolder)));
        shares.insert(0, take("b").ok().unwrap());
        assert!(matches!(take("b"), Err(Exhausted::ByAll)));
        shares.pop();
        assert!(take("a").is_ok());
        shares.clear();
        assert!(quota.counts().is_empty());
    }
}
