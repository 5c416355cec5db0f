//! Waiting in real time, which blocks the thread.

use std::time::{Duration, Instant};

/// Repeats `attempt` after each `pause` until it succeeds. Past `limit`, returns its last error.
#[expect(clippy::disallowed_methods, reason = "other processes run in real time")]
pub fn poll<T, E>(
    limit: Duration,
    pause: Duration,
    mut attempt: impl FnMut() -> Result<T, E>,
) -> Result<T, E> {
    let began = Instant::now();
    loop {
        match attempt() {
            Err(_) if began.elapsed() < limit => std::thread::sleep(pause),
            result => return result,
        }
    }
}

/// Whether `holds` comes true within `limit`.
#[must_use]
pub fn within(limit: Duration, pause: Duration, mut holds: impl FnMut() -> bool) -> bool {
    poll(limit, pause, || holds().then_some(()).ok_or(())).is_ok()
}
