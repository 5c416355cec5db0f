//! A revision that `onFailure` or an abort has taken back. It is remembered, because Argo CD and Flux would
//! apply it again within seconds.

use jiff::Timestamp;

use crate::reason::Reason;

/// The cause of a rejection by a person.
pub const ABORTED: &str = "its release was aborted";

/// The last rejected revision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    /// The revision, as the status of its release named it.
    pub revision: String,
    /// The image that tells it from the stable revision; empty until it is recorded with the templates.
    pub image: String,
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
        let (revision, cause) = (revision.to_owned(), cause.to_owned());
        Self { revision, image: String::new(), cause, since, held: false }
    }

    /// `revision 6f9c (web:2)`.
    pub fn title(&self) -> String {
        match self.image.as_str() {
            "" => format!("revision {}", self.revision),
            image => format!("revision {} ({image})", self.revision),
        }
    }

    /// The revision, the way on and the cause. The cause is last, because warnings are cut short.
    ///
    /// The manifest may be reverted already: a tool that sees no difference sends nothing.
    pub fn message(&self) -> String {
        format!(
            "{} was rejected and is held back: apply a fix or a revert, or run `sluice retry` to go on with \
             what the manifest has now; the cause: {}",
            self.title(),
            self.cause
        )
    }
}

/// Whether a release that is stalled for this reason is one that `onFailure` rejects.
pub fn is_failure(reason: Reason) -> bool {
    matches!(
        reason,
        Reason::ProgressDeadlineExceeded
            | Reason::CheckFailed
            | Reason::NodesLost
            | Reason::RolledBack
    )
}
