//! Real time, which the rest of the workspace may not read.

use std::time::{Duration, Instant};

#[expect(clippy::disallowed_methods, reason = "xtask measures real time")]
pub(crate) fn now() -> Instant {
    Instant::now()
}

#[expect(clippy::disallowed_methods, reason = "xtask polls other processes, and may block")]
pub(crate) fn sleep(time: Duration) {
    std::thread::sleep(time);
}
