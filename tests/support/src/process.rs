//! Waiting for a child process that writes a log.

use std::io;
use std::path::Path;
use std::process::Child;
use std::time::Duration;

use crate::wall_clock::poll;

/// A start or a stop takes seconds; a busy machine gets minutes.
pub(crate) const LIMIT: Duration = Duration::from_secs(180);
pub(crate) const PAUSE: Duration = Duration::from_millis(100);

/// Polls `is_ready`. Fails with the end of the log if the process exits or takes too long.
pub fn wait_until_ready(
    what: &str,
    process: &mut Child,
    log: &Path,
    is_ready: impl Fn() -> bool,
) -> io::Result<()> {
    let exit = poll(LIMIT, PAUSE, || match process.try_wait() {
        Ok(None) if !is_ready() => Err(()),
        exit => Ok(exit),
    });
    let why = match exit {
        Ok(Ok(None)) => return Ok(()),
        Ok(Ok(Some(status))) => format!("ended with {status} before it was ready"),
        Ok(Err(error)) => format!("cannot be waited for: {error}"),
        Err(()) => format!("is not ready after {LIMIT:?}"),
    };
    Err(io::Error::other(format!("{what} {why}:\n{}", tail(log))))
}

/// The last lines of a log.
pub fn tail(log: &Path) -> String {
    let text = std::fs::read(log).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(30)..].join("\n")
}
