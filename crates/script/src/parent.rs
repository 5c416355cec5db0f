//! Starts the child, and reads how it has ended.

use std::io::{self, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::child::{ARGUMENT, Report};
use crate::failure::{Cause, Failure};

/// A child that is still there after this has not got its second of CPU.
const PATIENCE: Duration = Duration::from_secs(30);

pub(crate) fn run(source: &str, input: &Value) -> Result<Value, Failure> {
    // On Linux, this still works after the file was replaced.
    let program = if cfg!(target_os = "linux") {
        Ok("/proc/self/exe".into())
    } else {
        std::env::current_exe()
    };
    let request = json!([source, input]).to_string();
    ask(Command::new(program.map_err(machine)?).arg(ARGUMENT), request, PATIENCE)
}

pub(crate) fn ask(
    command: &mut Command,
    request: String,
    patience: Duration,
) -> Result<Value, Failure> {
    command.env_clear().current_dir("/");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().map_err(machine)?;
    let output = exchange(&mut child, request, patience);
    if output.is_err() {
        // It may have ended meanwhile.
        let _ = child.kill();
    }
    let status = child.wait().map_err(machine)?;
    let line =
        match output.map_err(machine)?.lines().rev().find_map(|it| serde_json::from_str(it).ok()) {
            Some(Report::Done(result)) => return result,
            Some(Report::Line(line)) => line,
            None => 0,
        };
    let cause = match status.signal().and_then(Signal::from_named_raw) {
        Some(Signal::XCPU) => Cause::Time,
        Some(Signal::SEGV | Signal::BUS | Signal::ABORT) => {
            Cause::Script("it crashes the interpreter, as a very long pattern does".to_owned())
        }
        _ => Cause::Machine(format!("its process ended with {status}")),
    };
    Err(Failure { line, cause })
}

/// Sends the request, and returns all that the child writes.
fn exchange(child: &mut Child, request: String, patience: Duration) -> io::Result<String> {
    let (mut stdin, stdout) =
        child.stdin.take().zip(child.stdout.take()).ok_or(io::ErrorKind::BrokenPipe)?;
    let (sender, output) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        // If the child is gone, its status says why.
        let _ = stdin.write_all(request.as_bytes());
        drop(stdin);
        sender.send(io::read_to_string(stdout))
    })?;
    let late = |_| io::Error::other(format!("its process got too little CPU in {patience:?}"));
    output.recv_timeout(patience).map_err(late)?
}

#[expect(clippy::needless_pass_by_value, reason = "for map_err")]
fn machine(error: io::Error) -> Failure {
    Failure { line: 0, cause: Cause::Machine(error.to_string()) }
}
