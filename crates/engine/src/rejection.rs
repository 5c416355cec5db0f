//! A revision that `onFailure` or an abort has taken back. It is remembered, because Argo CD and Flux would
//! apply it again within seconds.

use jiff::Timestamp;

/// The cause of a rejection by a person.
pub const ABORTED: &str = "its release was aborted";

/// The last rejected revision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    /// The revision, as the status of its release named it.
    pub revision: String,
    /// Why, in words.
    pub cause: String,
    /// When it was taken back.
    pub since: Timestamp,
    /// Whether it has been applied again, and is kept from the Pods.
    pub held: bool,
}

impl Rejection {
    /// A rejection that happens `now`.
    pub fn new(revision: &str, cause: &str, now: Timestamp) -> Self {
        // Statuses keep whole seconds.
        let since = Timestamp::from_second(now.as_second()).unwrap_or(now);
        Self { revision: revision.to_owned(), cause: cause.to_owned(), since, held: false }
    }

    /// The revision, the way on and the cause. The cause is last, because warnings are cut short.
    pub fn message(&self) -> String {
        let Self { revision, cause, .. } = self;
        format!(
            "revision {revision} was rejected and is held back: apply a fixed or the stable template, or \
             release it again with `sluice retry`; the cause: {cause}"
        )
    }
}
