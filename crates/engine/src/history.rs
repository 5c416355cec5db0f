//! Which revisions of a workload finished rolling out, and so where `undo` may go.
//!
//! Kubernetes numbers revisions by last use, so after a rollback "the previous revision" is the one that
//! failed. Rollouts keep this record in their status instead.

/// How many finished revisions are kept: the default `revisionHistoryLimit`.
const LIMIT: usize = 10;

/// The revisions that finished, and the last one that was tried.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReleaseHistory {
    /// Revisions that reached all Pods and were not rolled back afterwards, newest first.
    pub finished: Vec<String>,
    /// The last new revision that was released, whether it finished or not. A rollback leaves it as it is.
    pub attempted: String,
}

/// Why `undo` has no revision to go to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoUndo {
    /// The last change was a rollback already.
    RolledBack,
    /// No other revision has finished.
    NoneFinished,
}

impl ReleaseHistory {
    /// Whether nothing is recorded: the rollout is new, or another operator wrote its status.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The revision that finished last.
    pub fn stable(&self) -> Option<&str> {
        self.finished.first().map(String::as_str)
    }

    /// Whether `revision` finished before, and another one was tried since.
    pub fn is_rollback(&self, revision: &str) -> bool {
        self.attempted != revision && self.finished.iter().any(|known| known == revision)
    }

    /// Whether `revision` finished, and another one has since.
    pub fn is_outdated(&self, revision: &str) -> bool {
        self.finished.iter().skip(1).any(|known| known == revision)
    }

    /// Records the revision of the workload's template, and whether it has finished rolling out.
    pub fn record(&mut self, revision: &str, finished: bool) {
        if revision.is_empty() {
            return;
        }
        match self.finished.iter().position(|known| known == revision) {
            // A rollback: the revisions after this one were rejected.
            Some(index) if finished => drop(self.finished.drain(..index)),
            Some(_) => {}
            None => {
                revision.clone_into(&mut self.attempted);
                if finished {
                    self.finished.insert(0, revision.to_owned());
                    self.finished.truncate(LIMIT);
                }
            }
        }
    }

    /// The revision that `undo` goes to. `is_current` recognises the revision of the template.
    ///
    /// # Errors
    /// A second `undo` goes neither forth again nor further back: it is usually typed by mistake.
    pub fn undo(&self, is_current: impl Fn(&str) -> bool) -> Result<&str, NoUndo> {
        let index = match self.finished.iter().position(|known| is_current(known)) {
            None => 0,
            Some(0) if is_current(&self.attempted) => 1,
            Some(_) => return Err(NoUndo::RolledBack),
        };
        self.finished.get(index).map(String::as_str).ok_or(NoUndo::NoneFinished)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `templates` in the order of their release; one with `?` did not finish.
    fn check(templates: &str, stable: Option<&str>, undo: Result<&str, NoUndo>) {
        let (mut history, mut current) = (ReleaseHistory::default(), "");
        for template in templates.split(' ') {
            current = template.trim_end_matches('?');
            history.record(current, false);
            history.record(current, current == template);
        }
        assert_eq!(history.stable(), stable, "{templates}");
        assert_eq!(history.undo(|it| it == current), undo, "{templates}");
    }

    #[test]
    fn undo_goes_to_the_last_other_revision_that_finished() {
        check("a b?", Some("a"), Ok("a"));
        check("a b? c?", Some("a"), Ok("a"));
        check("a b", Some("b"), Ok("a"));
        check("a b? c", Some("c"), Ok("a"));
        check("a b a c", Some("c"), Ok("a"));
        check("a b? a b", Some("b"), Ok("a"));
        check("a", Some("a"), Err(NoUndo::NoneFinished));
        check("a? b?", None, Err(NoUndo::NoneFinished));
    }

    #[test]
    fn a_rollback_is_not_undone() {
        check("a b? a?", Some("a"), Err(NoUndo::RolledBack));
        check("a b c? b", Some("b"), Err(NoUndo::RolledBack));
        check("a b a?", Some("b"), Err(NoUndo::RolledBack));
        check("a b c a", Some("a"), Err(NoUndo::RolledBack));
    }

    #[test]
    fn the_record_is_bounded() {
        let mut history = ReleaseHistory::default();
        (0..30).for_each(|revision| history.record(&revision.to_string(), true));
        assert_eq!((history.finished.len(), history.stable()), (LIMIT, Some("29")));
    }
}
