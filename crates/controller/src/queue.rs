//! The work queue.
//!
//! Entries are ordered by time and then by subject, which keeps runs deterministic. A subject is
//! never reconciled twice at once: a new request waits until the running reconcile has finished.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use objects::Subject;

/// Subjects that are due, now or later.
#[derive(Debug, Default)]
pub struct Queue {
    due: BTreeSet<(Timestamp, Subject)>,
    at: BTreeMap<Subject, Timestamp>,
    running: BTreeSet<Subject>,
}

impl Queue {
    /// Schedules a reconcile of `subject` at `at`, unless an earlier one is scheduled.
    pub fn schedule(&mut self, subject: &Subject, at: Timestamp) {
        match self.at.get(subject) {
            Some(earlier) if *earlier <= at => {}
            Some(later) => {
                self.due.remove(&(*later, subject.clone()));
                self.put(subject, at);
            }
            None => self.put(subject, at),
        }
    }

    fn put(&mut self, subject: &Subject, at: Timestamp) {
        self.due.insert((at, subject.clone()));
        self.at.insert(subject.clone(), at);
    }

    /// Takes the next subject that is due and not running, and marks it as running.
    pub fn take(&mut self, now: Timestamp) -> Option<Subject> {
        let subject = self
            .due
            .iter()
            .take_while(|(at, _)| *at <= now)
            .find(|(_, subject)| !self.running.contains(subject))
            .map(|(_, subject)| subject.clone())?;
        let at = self.at.remove(&subject)?;
        self.due.remove(&(at, subject.clone()));
        self.running.insert(subject.clone());
        Some(subject)
    }

    /// Whether `subject` is being reconciled.
    pub fn is_running(&self, subject: &Subject) -> bool {
        self.running.contains(subject)
    }

    /// Marks the reconcile of `subject` as finished.
    pub fn finish(&mut self, subject: &Subject) {
        self.running.remove(subject);
    }

    /// When the next subject is due, ignoring the running ones.
    pub fn next(&self) -> Option<Timestamp> {
        self.due.iter().find(|(_, subject)| !self.running.contains(subject)).map(|(at, _)| *at)
    }

    /// How many rollouts are in the queue.
    pub fn len(&self) -> usize {
        self.at.len()
    }

    /// Whether the queue is empty.
    pub fn is_empty(&self) -> bool {
        self.at.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use objects::{Front, Key};

    use super::*;

    fn subject(name: &str) -> Subject {
        Subject::new(Front::Rollout, Key::new("ns", name))
    }

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    #[test]
    fn rollouts_come_out_by_time_and_then_by_name() {
        let mut queue = Queue::default();
        queue.schedule(&subject("b"), at(1));
        queue.schedule(&subject("a"), at(1));
        queue.schedule(&subject("c"), at(0));
        let order: Vec<_> =
            std::iter::from_fn(|| queue.take(at(1))).map(|subject| subject.key.name).collect();
        assert_eq!(order, ["c", "a", "b"]);
    }

    #[test]
    fn the_earlier_of_two_requests_wins() {
        let mut queue = Queue::default();
        queue.schedule(&subject("a"), at(5));
        queue.schedule(&subject("a"), at(9));
        assert_eq!(queue.next(), Some(at(5)));
        queue.schedule(&subject("a"), at(2));
        assert_eq!((queue.next(), queue.len()), (Some(at(2)), 1));
    }

    #[test]
    fn a_subject_is_never_reconciled_twice_at_once() {
        let mut queue = Queue::default();
        queue.schedule(&subject("a"), at(0));
        assert_eq!(queue.take(at(0)), Some(subject("a")));
        queue.schedule(&subject("a"), at(0));
        assert_eq!((queue.take(at(9)), queue.next()), (None, None));
        assert!(queue.is_running(&subject("a")));
        queue.finish(&subject("a"));
        assert_eq!(queue.take(at(0)), Some(subject("a")));
    }
}
