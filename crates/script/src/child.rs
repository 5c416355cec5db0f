//! The process that runs one script. It reads the source and the input, and writes one [`Report`] a line.

use std::io::{self, Write};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use rustix::process::{Resource, Rlimit, setrlimit};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::failure::{CPU_SECONDS, Cause, Failure};
use crate::interpreter;

/// The argument that makes the program a child.
pub(crate) const ARGUMENT: &str = "__script";

/// Patterns recurse in C, so this limits their memory.
const STACK: usize = 8 << 20;

const REPORT_EVERY: Duration = Duration::from_millis(50);

#[derive(Serialize, Deserialize)]
pub(crate) enum Report {
    /// The script is at this line. A child that the kernel ends has no last word.
    Line(usize),
    Done(Result<Value, Failure>),
}

pub(crate) fn serve() -> ExitCode {
    let result = run()
        .unwrap_or_else(|error| Err(Failure { line: 0, cause: Cause::Machine(error.to_string()) }));
    send(&Report::Done(result)).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

fn run() -> io::Result<Result<Value, Failure>> {
    let (source, input): (String, Value) = serde_json::from_str(&io::read_to_string(io::stdin())?)?;
    confine()?;
    let (line, (sender, result)) = (Arc::<AtomicUsize>::default(), mpsc::channel());
    let reached = Arc::clone(&line);
    thread::Builder::new()
        .stack_size(STACK)
        .spawn(move || sender.send(interpreter::run(&source, &input, &reached, usize::MAX)))?;
    loop {
        match result.recv_timeout(REPORT_EVERY) {
            Err(RecvTimeoutError::Timeout) => send(&Report::Line(line.load(Ordering::Relaxed)))?,
            ended => return ended.map_err(io::Error::other),
        }
    }
}

/// Limits the CPU time. Without descriptors, not even a bug in the interpreter opens a file or a socket.
fn confine() -> io::Result<()> {
    let limits = [
        (Resource::Cpu, CPU_SECONDS, CPU_SECONDS + 1),
        (Resource::Nofile, 0, 0),
        (Resource::Core, 0, 0),
    ];
    for (resource, soft, hard) in limits {
        setrlimit(resource, Rlimit { current: Some(soft), maximum: Some(hard) })?;
    }
    // A Node that pipes core dumps to a program ignores their limit.
    #[cfg(target_os = "linux")]
    rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable)?;
    Ok(())
}

fn send(report: &Report) -> io::Result<()> {
    writeln!(io::stdout(), "{}", serde_json::to_string(report)?)
}
