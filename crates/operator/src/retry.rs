//! Retries startup steps, so that the operator waits for a missing dependency instead of exiting.

use crate::ready::Handle;
use cluster::backoff::Backoff;
use std::fmt::Display;
use std::future::Future;
use std::time::Duration;
use tracing::{debug, info, warn};

/// The timeout of one attempt; kube has no read timeout of its own.
const PER_TRY: Duration = Duration::from_secs(10);

/// Calls `attempt` until it succeeds. Failures are logged and, given a handle, shown by `/readyz`.
/// A repeated message is logged at debug level.
pub(crate) async fn until_ok<T, E: Display, F>(
    handle: Option<&Handle>,
    what: &str,
    // Not `AsyncFnMut`: its futures cannot be required to be `Send`.
    mut attempt: impl FnMut() -> F,
) -> T
where
    F: Future<Output = Result<T, E>>,
{
    let mut last = String::new();
    // A fixed seed is fine: there are no concurrent retries to spread out.
    let mut backoff = Backoff::new(0);
    loop {
        let said = match tokio::time::timeout(PER_TRY, attempt()).await {
            Ok(Ok(value)) => {
                if !last.is_empty() {
                    info!("{what}: recovered");
                }
                return value;
            }
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("no answer within {} s", PER_TRY.as_secs()),
        };
        if let Some(handle) = handle {
            handle.set_state(said.clone());
        }
        let pause = backoff.pause();
        if said == last {
            debug!("{what}: {said}; next try in {pause:.1?}");
        } else {
            warn!("{what}: {said}; retrying");
        }
        last = said;
        tokio::time::sleep(pause).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ready::Readiness;
    use std::future::ready;
    use tokio::time::Instant;

    #[tokio::test(start_paused = true)]
    async fn retries_until_success_and_reports_the_error_in_readiness() {
        let readiness = Readiness::default();
        let handle = readiness.wait_for("API server");
        let begun = Instant::now();
        let mut tries = 0;
        let answer = until_ok(Some(&handle), "API server", || {
            tries += 1;
            ready(if tries < 4 { Err(format!("refused {tries}")) } else { Ok("up") })
        })
        .await;
        assert_eq!(answer, "up");
        let most = Duration::from_secs(1 + 2 + 4);
        assert!(begun.elapsed() <= most && begun.elapsed() >= most / 2, "{:?}", begun.elapsed());
        assert_eq!(readiness.waiting(), ["API server: refused 3"]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_hanging_attempt_times_out() {
        let readiness = Readiness::default();
        let handle = readiness.wait_for("API server");
        let mut tries = 0;
        until_ok(Some(&handle), "API server", || {
            tries += 1;
            let hangs = tries == 1;
            async move {
                if hangs {
                    std::future::pending::<()>().await;
                }
                Ok::<_, String>(())
            }
        })
        .await;
        assert_eq!(readiness.waiting(), ["API server: no answer within 10 s"]);
    }
}
