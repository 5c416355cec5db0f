//! Handles SIGTERM and SIGINT.

use std::future::Future;
use tokio::signal::unix::{SignalKind, signal};
use tracing::warn;

/// The exit code after a second stop signal: 128 + SIGINT, by shell convention.
const FORCED_EXIT: i32 = 130;

/// Resolves at the first SIGTERM or SIGINT; the second one ends the process at once.
///
/// # Errors
/// When the operating system refuses the handlers.
pub fn shutdown() -> std::io::Result<impl Future<Output = ()> + Send> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut next = async move || {
        tokio::select! { biased;
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    };
    Ok(async move {
        next().await;
        tokio::spawn(async move {
            next().await;
            warn!("second stop signal; exiting immediately");
            std::process::exit(FORCED_EXIT);
        });
    })
}
