//! How a background task learns that a rollout may have changed.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use objects::Subject;
use tokio::sync::mpsc;

/// The subjects that were reconciled or deleted, for a task that talks to a system outside the cluster.
///
/// A subject is queued at most once, so a slow task skips to the latest state, which it reads from the caches.
/// Only the leader's inboxes are filled, and a new leader reconciles every subject: a task that compares the
/// status with what it has delivered misses nothing across restarts.
pub struct Inbox {
    queue: mpsc::UnboundedReceiver<Subject>,
    queued: Arc<Mutex<BTreeSet<Subject>>>,
}

/// The loop's end of an [`Inbox`].
pub(crate) struct InboxSender {
    queue: mpsc::UnboundedSender<Subject>,
    queued: Arc<Mutex<BTreeSet<Subject>>>,
}

pub(crate) fn channel() -> (InboxSender, Inbox) {
    let (sender, receiver) = mpsc::unbounded_channel();
    let queued = Arc::default();
    (InboxSender { queue: sender, queued: Arc::clone(&queued) }, Inbox { queue: receiver, queued })
}

impl Inbox {
    /// The next subject, or `None` once the operator is stopping and the queue is empty. Cancel safe.
    pub async fn next(&mut self) -> Option<Subject> {
        let subject = self.queue.recv().await?;
        self.queued.lock().unwrap_or_else(PoisonError::into_inner).remove(&subject);
        Some(subject)
    }
}

impl InboxSender {
    pub(crate) fn put(&self, subject: &Subject) {
        let mut queued = self.queued.lock().unwrap_or_else(PoisonError::into_inner);
        if !queued.contains(subject) && self.queue.send(subject.clone()).is_ok() {
            queued.insert(subject.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use objects::{Front, Key};

    use super::*;

    #[tokio::test]
    async fn a_subject_waits_once_and_the_queue_outlives_the_loop() {
        let [a, b] = ["a", "b"].map(|name| Subject::new(Front::Rollout, Key::new("shop", name)));
        let (sender, mut inbox) = channel();
        for subject in [&b, &a, &b] {
            sender.put(subject);
        }
        assert_eq!(inbox.next().await.as_ref(), Some(&b));
        sender.put(&b);
        drop(sender);
        for expect in [Some(a), Some(b), None] {
            assert_eq!(inbox.next().await, expect);
        }
    }
}
