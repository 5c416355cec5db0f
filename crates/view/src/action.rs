//! The buttons of a rollout. `Rollback` is `abort` during a release, and `undo` after one.

use crate::named_enum;

named_enum! {
    /// Something a person does with a rollout.
    RolloutAction {
        Approve = "approve",
        Pause = "pause",
        Resume = "resume",
        Retry = "retry",
        Rollback = "rollback",
        SkipChecks = "skipChecks",
    }
}
