//! A guard runs a command and stops its whole process tree when xtask exits, even on SIGKILL.
//!
//! The guard is a second xtask process whose standard input is a pipe from the first, and it acts on EOF. On Linux
//! it is also a subreaper, so it finds descendants that have started their own session.

use crate::clock;
use anyhow::Context;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{Child, ChildStdin, Command, ExitCode, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Time between SIGTERM and SIGKILL. A control plane stops its components one by one.
const GRACE: Duration = Duration::from_secs(20);
const POLL: Duration = Duration::from_millis(50);

/// The guards' standard inputs, by PID. Closing one stops that guard's command.
static LIFELINES: Mutex<BTreeMap<u32, ChildStdin>> = Mutex::new(BTreeMap::new());
static STOPPING: AtomicBool = AtomicBool::new(false);

fn lifelines() -> MutexGuard<'static, BTreeMap<u32, ChildStdin>> {
    LIFELINES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A command that runs under a guard. Dropping it stops the command and its descendants.
pub(crate) struct Guarded {
    guard: Child,
    ended: bool,
}

impl Guarded {
    /// Starts a command with empty input.
    pub(crate) fn start(
        command: &Command,
        out: impl Into<Stdio>,
        errors: impl Into<Stdio>,
    ) -> anyhow::Result<Self> {
        let named = || format!("{command:?}");
        let mut guard = wrap(this_program()?, &[TASK], command);
        guard.stdin(Stdio::piped()).stdout(out).stderr(errors);
        own_process_group(&mut guard);
        // Checked under the lock, so that no command starts after `stop_all`.
        let mut lifelines = lifelines();
        anyhow::ensure!(!is_stopping(), "the run is stopping");
        let mut guard = guard.spawn().with_context(named)?;
        let lifeline = guard.stdin.take().expect("it was piped a moment ago");
        lifelines.insert(guard.id(), lifeline);
        Ok(Self { guard, ended: false })
    }

    /// Waits until the command and its descendants have exited; the status is the command's.
    pub(crate) fn wait(mut self) -> anyhow::Result<ExitStatus> {
        let status = self.guard.wait().context("waiting for a command")?;
        self.ended = true;
        lifelines().remove(&self.guard.id());
        Ok(status)
    }
}

impl Drop for Guarded {
    fn drop(&mut self) {
        lifelines().remove(&self.guard.id());
        if !self.ended {
            let _ = self.guard.wait();
        }
    }
}

/// Stops every guarded command, and refuses new ones.
pub(crate) fn stop_all() {
    STOPPING.store(true, Ordering::SeqCst);
    lifelines().clear();
}

pub(crate) fn is_stopping() -> bool {
    STOPPING.load(Ordering::SeqCst)
}

/// The hidden task that runs a guard.
pub(crate) const TASK: &str = "guard";

/// The running xtask binary, even if cargo has since replaced the file.
pub(crate) fn this_program() -> anyhow::Result<PathBuf> {
    let running = PathBuf::from("/proc/self/exe");
    if running.exists() {
        return Ok(running);
    }
    std::env::current_exe().context("the program that runs")
}

/// Keeps Ctrl-C from reaching the command, so that xtask can stop everything in order.
fn own_process_group(command: &mut Command) {
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(command, 0);
    #[cfg(not(unix))]
    let _ = command;
}

/// The guard's main function. Returns the command's exit code.
pub(crate) fn run(words: &[OsString]) -> anyhow::Result<ExitCode> {
    let [program, arguments @ ..] = words else { anyhow::bail!("{TASK} takes a command") };
    process_tree::adopt();
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null());
    own_process_group(&mut command);
    let mut child = command.spawn().with_context(|| program.display().to_string())?;
    let alone = Arc::new(AtomicBool::new(false));
    let closed = Arc::clone(&alone);
    std::thread::spawn(move || {
        let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
        closed.store(true, Ordering::Relaxed);
    });
    let mut asked = None;
    let code = loop {
        if let Some(code) = process_tree::ended(&mut child)? {
            break code;
        }
        match asked {
            None if alone.load(Ordering::Relaxed) => {
                process_tree::terminate(child.id());
                asked = Some(clock::now());
            }
            Some(since) if since.elapsed() > GRACE => process_tree::kill(child.id()),
            _ => {}
        }
        clock::sleep(POLL);
    };
    process_tree::sweep(child.id());
    Ok(ExitCode::from(code))
}

/// Signals and reaps a command's descendants.
#[cfg(target_os = "linux")]
mod process_tree {
    use super::{GRACE, POLL};
    use crate::clock;
    use anyhow::Context;
    use rustix::process::{
        Pid, Signal, WaitOptions, kill_process, kill_process_group, set_child_subreaper, wait,
    };
    use std::process::Child;

    /// Makes this process the parent of its orphaned descendants.
    pub(super) fn adopt() {
        // If this fails, only the command's process group is stopped.
        let _ = set_child_subreaper(Some(rustix::process::getpid()));
    }

    /// The command's exit code, or 128 plus its signal, once it has exited. Also reaps orphans, as `init` would.
    pub(super) fn ended(child: &mut Child) -> anyhow::Result<Option<u8>> {
        while let Some((process, status)) =
            wait(WaitOptions::NOHANG).context("waiting for a child")?
        {
            if u32::try_from(process.as_raw_nonzero().get()) == Ok(child.id()) {
                let signal = status.terminating_signal().map(|signal| 128 + signal);
                let code = status.exit_status().or(signal).unwrap_or(1);
                return Ok(Some(u8::try_from(code).unwrap_or(1)));
            }
        }
        Ok(None)
    }

    pub(super) fn terminate(group: u32) {
        to_group(group, Signal::TERM);
        // A stopped process handles the signal only once it continues.
        to_group(group, Signal::CONT);
    }

    pub(super) fn kill(group: u32) {
        to_group(group, Signal::KILL);
    }

    fn to_group(group: u32, signal: Signal) {
        if let Some(group) = i32::try_from(group).ok().and_then(Pid::from_raw) {
            let _ = kill_process_group(group, signal);
        }
    }

    /// Stops the remaining descendants, with SIGTERM first so that they can stop their own.
    pub(super) fn sweep(_group: u32) {
        let begun = clock::now();
        let mut asked = Vec::new();
        loop {
            while let Ok(Some(_)) = wait(WaitOptions::NOHANG) {}
            let left = children();
            if left.is_empty() {
                return;
            }
            let late = begun.elapsed() > GRACE;
            for process in left {
                if late {
                    let _ = kill_process(process, Signal::KILL);
                } else if !asked.contains(&process) {
                    let _ = kill_process(process, Signal::TERM);
                    let _ = kill_process(process, Signal::CONT);
                    asked.push(process);
                }
            }
            clock::sleep(POLL);
        }
    }

    /// The children of this process, including orphans and zombies.
    fn children() -> Vec<Pid> {
        let own = rustix::process::getpid().as_raw_nonzero().get();
        let all = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        let numbers = all.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
        numbers.filter(|id| parent(*id) == Some(own)).filter_map(Pid::from_raw).collect()
    }

    fn parent(id: i32) -> Option<i32> {
        let stat = std::fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
        // `ID (NAME) STATE PARENT`; a name may hold anything.
        stat.rsplit_once(')')?.1.split_whitespace().nth(1)?.parse().ok()
    }
}

/// Other systems reach only the command's process group.
#[cfg(not(target_os = "linux"))]
mod process_tree {
    use std::process::Child;

    pub(super) fn adopt() {}

    pub(super) fn ended(child: &mut Child) -> anyhow::Result<Option<u8>> {
        let Some(status) = child.try_wait()? else { return Ok(None) };
        let code = status.code().and_then(|code| u8::try_from(code).ok());
        Ok(Some(code.unwrap_or(1)))
    }

    pub(super) fn terminate(group: u32) {
        signal("-TERM", group);
    }

    pub(super) fn kill(group: u32) {
        signal("-KILL", group);
    }

    pub(super) fn sweep(group: u32) {
        signal("-TERM", group);
    }

    fn signal(name: &str, group: u32) {
        let group = format!("-{group}");
        let _ = std::process::Command::new("kill").args([name, "--", &group]).output();
    }
}

/// Runs `command` through a program such as `nice`, with the same directory and environment.
pub(crate) fn wrap(program: impl AsRef<OsStr>, arguments: &[&str], command: &Command) -> Command {
    let mut wrapper = Command::new(program);
    wrapper.args(arguments).arg(command.get_program()).args(command.get_args());
    if let Some(directory) = command.get_current_dir() {
        wrapper.current_dir(directory);
    }
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => wrapper.env(name, value),
            None => wrapper.env_remove(name),
        };
    }
    wrapper
}
