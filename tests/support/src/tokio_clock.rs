//! Waiting on tokio's clock, which is virtual in a paused runtime.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

/// Repeats `attempt` after each `pause` until it succeeds. Past `limit`, returns its last error.
pub async fn poll<T, E>(
    limit: Duration,
    pause: Duration,
    mut attempt: impl AsyncFnMut() -> Result<T, E>,
) -> Result<T, E> {
    let began = Instant::now();
    loop {
        match attempt().await {
            Err(_) if began.elapsed() < limit => {}
            result => return result,
        }
        sleep(pause).await;
    }
}

/// Whether `holds` comes true within `limit`. A call that hangs is cut off.
#[must_use]
pub async fn within(
    limit: Duration,
    pause: Duration,
    mut holds: impl AsyncFnMut() -> bool,
) -> bool {
    let attempts = poll(limit, pause, async || holds().await.then_some(()).ok_or(()));
    timeout(limit, attempts).await == Ok(Ok(()))
}
