//! Users' Lua scripts, run within limits in a child process.
//!
//! A script is a function from JSON to JSON. `interpreter` gives it Lua 5.1 without files, network or
//! environment, and limits its memory. No interpreter can limit its time, because one call of `string.find` may
//! backtrack for years. So `parent` starts this program again as a `child`, which the kernel ends after one second
//! of CPU. A busy or throttled machine does not use up that second.

mod child;
mod failure;
mod interpreter;
mod json;
mod parent;
#[cfg(test)]
mod tests;

use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;

pub use self::failure::{Cause, Failure};

/// How many lines a script may execute where there is no child to end.
const LINES_IN_PROCESS: usize = 200_000;

static CAN_BE_CHILD: AtomicBool = AtomicBool::new(false);

/// To be called first in `main`. If this process was started to run a script, it does so, and `main` must return
/// the code.
pub fn serve_if_child() -> Option<ExitCode> {
    CAN_BE_CHILD.store(true, Ordering::Relaxed);
    std::env::args_os().nth(1).is_some_and(|it| it == child::ARGUMENT).then(child::serve)
}

/// Runs `source` with `input` as the global `obj`, and blocks until it returns its table. An empty table that the
/// script has made is `null`, since it may be a list or an object.
///
/// A test binary has no `main` that calls [`serve_if_child`], so there the script runs in this process.
///
/// # Errors
/// The script fails or exceeds a limit, or the child cannot run.
pub fn run(source: &str, input: &Value) -> Result<Value, Failure> {
    match CAN_BE_CHILD.load(Ordering::Relaxed) {
        true => parent::run(source, input),
        false => interpreter::run(source, input, &Arc::default(), LINES_IN_PROCESS),
    }
}
