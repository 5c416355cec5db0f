//! What the clusters would refuse, asked before anybody presses a button.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use tokio::time::{Instant, timeout};
use verbs::Session;
use verbs::permission::Permission;

/// How long an answer is used, and so how long a new permission takes to show.
const LIFETIME: Duration = Duration::from_secs(30);
/// A page does not wait long for what only saves a press.
const PATIENCE: Duration = Duration::from_secs(2);

/// Cluster, namespace and permission.
type Question = (String, String, Permission);

/// The clusters' recent answers.
#[derive(Default)]
pub(super) struct Reviews(Mutex<BTreeMap<Question, Answer>>);

#[derive(Clone, Copy)]
struct Answer {
    is_denied: bool,
    at: Instant,
}

impl Reviews {
    /// Those that the cluster denies. What it does not answer counts as allowed: the request itself is
    /// still checked there, and a failed review must not take the way back from anybody.
    pub(super) async fn denied(
        &self,
        cluster: &str,
        session: &Session,
        wanted: BTreeSet<Permission>,
    ) -> BTreeSet<Permission> {
        let ask = |permission: Permission| async move {
            let question = (cluster.to_owned(), session.namespace.clone(), permission.clone());
            let known = self.recent().get(&question).copied();
            if let Some(answer) = known {
                return answer.is_denied.then_some(permission);
            }
            let review = timeout(PATIENCE, permission.is_denied(session)).await;
            let is_denied = matches!(review, Ok(Ok(true)));
            self.recent().insert(question, Answer { is_denied, at: Instant::now() });
            is_denied.then_some(permission)
        };
        join_all(wanted.into_iter().map(ask)).await.into_iter().flatten().collect()
    }

    /// After a refusal that no answer has foreseen.
    pub(super) fn forget(&self, cluster: &str) {
        self.recent().retain(|question, _| question.0 != cluster);
    }

    fn recent(&self) -> MutexGuard<'_, BTreeMap<Question, Answer>> {
        let mut answers = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        answers.retain(|_, it| it.at.elapsed() < LIFETIME);
        answers
    }
}
