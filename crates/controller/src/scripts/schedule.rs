//! Whose scripts run next.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use objects::Subject;
use script::Cause;
use tokio::time::Instant;

/// Each child may use about 64 MiB of the operator's container: Lua's 32, the stack and JSON.
const AT_ONCE: usize = 4;
/// Many Rollouts share a script, and an endless one must leave room for the others.
const AT_ONCE_PER_SCRIPT: usize = 2;

const FIRST_RETRY: Duration = Duration::from_secs(10);
const LAST_RETRY: Duration = Duration::from_secs(3600);

/// Subjects, each with the key of its first script.
#[derive(Default)]
pub(super) struct Schedule {
    waiting: VecDeque<(Subject, String)>,
    running: BTreeMap<Subject, String>,
    /// Those whose last run had a setback: the time of the next, until that is queued, and the pause before it.
    retries: BTreeMap<Subject, (Option<Instant>, Duration)>,
}

impl Schedule {
    /// One that is running is left out: its results cause a reconcile, which adds it again.
    pub(super) fn add(&mut self, subject: Subject, script: String) {
        if let Some((at, _)) = self.retries.get_mut(&subject) {
            *at = None;
        }
        if !self.running.contains_key(&subject) && self.waiting.iter().all(|it| it.0 != subject) {
            self.waiting.push_back((subject, script));
        }
    }

    /// The script with the fewest runs goes first, and a subject that was slow before goes last.
    pub(super) fn start(&mut self) -> Option<Subject> {
        let runs = |script: &String| self.running.values().filter(|it| *it == script).count();
        let has_room = |script| self.running.len() < AT_ONCE && runs(script) < AT_ONCE_PER_SCRIPT;
        let ready = self.waiting.iter().enumerate().filter(|(_, it)| has_room(&it.1));
        let (index, _) =
            ready.min_by_key(|(_, it)| (self.retries.contains_key(&it.0), runs(&it.1)))?;
        let (subject, script) = self.waiting.remove(index)?;
        self.running.insert(subject.clone(), script);
        Some(subject)
    }

    /// A starved machine is tried again soon. Even CPU time varies with the load, so a slow script is too, but ever
    /// more rarely.
    pub(super) fn finish(&mut self, subject: &Subject, setback: Option<&Cause>, now: Instant) {
        self.running.remove(subject);
        let pause = match (setback, self.retries.remove(subject)) {
            (None, _) => return,
            (Some(Cause::Time), Some((_, last))) => LAST_RETRY.min(4 * last),
            _ => FIRST_RETRY,
        };
        self.retries.insert(subject.clone(), (Some(now + pause), pause));
    }

    pub(super) fn next_retry(&self) -> Option<(Instant, Subject)> {
        let (at, subject) =
            self.retries.iter().filter_map(|(subject, it)| Some((it.0?, subject))).min()?;
        Some((at, subject.clone()))
    }

    pub(super) fn forget(&mut self, subject: &Subject) {
        self.retries.remove(subject);
    }
}

#[cfg(test)]
mod tests {
    use objects::{Front, Key};

    use super::*;

    fn subject(name: &str) -> Subject {
        Subject::new(Front::Rollout, Key::new("shop", name))
    }

    #[test]
    fn an_endless_script_of_many_rollouts_leaves_room_for_another() {
        let mut schedule = Schedule::default();
        (0..100).for_each(|it| schedule.add(subject(&it.to_string()), "endless".into()));
        assert_eq!(std::iter::from_fn(|| schedule.start()).count(), 2);
        schedule.add(subject("other"), "good".into());
        assert_eq!(schedule.start(), Some(subject("other")));
    }

    #[test]
    fn a_setback_is_retried_until_it_ends() {
        let (mut schedule, now) = (Schedule::default(), Instant::now());
        let mut pause_after = |setback: Option<Cause>| {
            schedule.add(subject("web"), "script".into());
            assert_eq!((schedule.start(), schedule.next_retry()), (Some(subject("web")), None));
            schedule.finish(&subject("web"), setback.as_ref(), now);
            schedule.next_retry().map(|it| (it.0 - now).as_secs())
        };
        for seconds in [10, 40, 160, 640, 2560, 3600, 3600] {
            assert_eq!(pause_after(Some(Cause::Time)), Some(seconds));
        }
        assert_eq!(pause_after(Some(Cause::Machine(String::new()))), Some(10));
        assert_eq!(pause_after(None), None);
    }
}
