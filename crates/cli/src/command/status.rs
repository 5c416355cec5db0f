//! `sluice status`: waits for a rollout to reach a state, and prints each change.

use std::time::Duration;

use engine::analysis::Verdict;
use jiff::Timestamp;
use objects::Front;
use serde::Serialize;
use server::http::printable;
use tokio::time::Instant;
use verbs::detail::AnyView;
use verbs::diagnosis::Diagnosis;
use verbs::find::{FoundRollout, find};
use verbs::name::RolloutName;
use verbs::observe::{Direction, Observation};
use verbs::{Session, VerbError};
use view::Summary;
use view::wait::{Goal, WaitState};
use view::warning::Warning;

use crate::advice::with_advice;
use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Format, Out, PlainFormat};
use crate::show::line::{line, title};
use crate::show::paint::Paint;
use crate::stderr::print_error;

/// Wait for a rollout
///
/// Ignores the status until the operator has seen the latest change of the rollout and its workload.
/// Fails if a check fails, or a Rollout is rolled back during the wait.
#[derive(clap::Args, Debug)]
pub(crate) struct StatusArgs {
    /// The rollout, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    name: RolloutName,

    /// State to wait for: done, paused (includes waiting for only an approval), percent=N (N percent of the
    /// Pods updated and available), or step=N (that step's Pods updated and ready); if repeated, the
    /// first one reached. A release that has finished counts as paused, and as every step
    #[arg(long = "for", value_name = "STATE", default_value = "done")]
    goals: Vec<Goal>,

    /// How long to wait, such as 90s or 10m; 0 waits forever
    #[arg(long, value_name = "DURATION", default_value = "0", value_parser = process::flags::go::duration)]
    timeout: Duration,

    /// How long a rollout may be blocked before the wait ends with code 3
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = process::flags::go::duration)]
    blocked_after: Duration,

    /// Keep waiting while the rollout is blocked
    #[arg(long, conflicts_with = "blocked_after")]
    keep_waiting: bool,

    /// Output format; JSON and YAML print only the result
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    connection: ConnectionArgs,
}

/// Time between two polls.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How long a block that only a person can lift is given: it may have been true for a moment only.
const LASTING: Duration = Duration::from_secs(5);

/// How long a change may be unseen without a word.
const MOMENT: Duration = Duration::from_secs(2);

/// After how long without an operator's look its absence is worth a word.
const UNSEEN: Duration = Duration::from_secs(10);

/// How long a failed wait may take to look up the cause and the ways out.
const DIAGNOSIS_TIMEOUT: Duration = Duration::from_secs(10);

/// The output of `status` in JSON and YAML.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct WaitResult {
    /// `reached`, `failed`, `blocked` or `timeout`.
    result: &'static str,
    exit_code: u8,
    message: String,
    #[serde(flatten)]
    rollout: Summary,
    #[serde(flatten)]
    diagnosis: Diagnosis,
}

/// Runs the command.
pub(crate) async fn run(flags: &StatusArgs, out: &mut Out) -> CommandResult {
    wait(&flags.connection.open().await?, flags, out).await
}

async fn wait(session: &Session, flags: &StatusArgs, out: &mut Out) -> CommandResult {
    let mut waiter = Waiter::new(flags);
    let mut found = find(session, &flags.name).await?;
    let by_step = flags.goals.iter().any(|goal| matches!(goal, Goal::Step(_)));
    if by_step && found.front == Front::StatefulsetRollout {
        return Err(Failure::Usage(format!("{} has no steps: wait for percent=N", found.title())));
    }
    let mut seen = Observation::at(session, &found, &flags.goals).await?;
    loop {
        waiter.print_change(&seen, out)?;
        waiter.warn(&seen.summary.warnings, session.now(), out)?;
        if let Some((exit, message)) = waiter.check_goals(&seen) {
            let mut diagnosis = Diagnosis::default();
            // After a rollback the workload's Pods are the stable ones, which did not cause it.
            if exit != Exit::Done
                && !waiter.is_rolled_back(&seen)
                && waiter.lost.is_none()
                && let Ok(Ok(view)) =
                    tokio::time::timeout(DIAGNOSIS_TIMEOUT, AnyView::read(session, &found)).await
            {
                diagnosis = view.diagnosis().clone();
            }
            return end(flags, exit, message, seen.summary, diagnosis, out);
        }
        tokio::time::sleep(waiter.pause()).await;
        let again = async {
            let found = found.reload(session).await?;
            let seen = Observation::at(session, &found, &flags.goals).await?;
            Ok::<(FoundRollout, Observation), VerbError>((found, seen))
        };
        match again.await {
            Ok(now) => {
                waiter.lost = None;
                (found, seen) = now;
            }
            Err(error @ VerbError::Unreachable(_)) => waiter.lost(&with_advice(&error)),
            Err(failure) => return Err(failure.into()),
        }
    }
}

fn end(
    flags: &StatusArgs,
    exit: Exit,
    message: String,
    rollout: Summary,
    diagnosis: Diagnosis,
    out: &mut Out,
) -> CommandResult {
    let result = match exit {
        Exit::Done => "reached",
        Exit::Blocked => "blocked",
        Exit::TimedOut => "timeout",
        Exit::Failed | Exit::Usage | Exit::Absent => "failed",
    };
    let text = printable(&format!("{}: {message}", title(&rollout)));
    let end = WaitResult { result, exit_code: exit.code(), message, rollout, diagnosis };
    match Format::from(flags.output) {
        Format::Text | Format::Wide if exit == Exit::Done => out.line(&text)?,
        Format::Text | Format::Wide => {
            let cause = end
                .diagnosis
                .cause
                .as_ref()
                .map(|it| format!("\ncause: {}", printable(it)))
                .unwrap_or_default();
            let next = crate::show::diagnosis::next(&end.diagnosis, Paint::default());
            print_error(format!("error: {text}{cause}{next}").trim_end());
        }
        format => out.document(format, &end, |_| String::new())?,
    }
    Ok(exit)
}

/// The state of a wait, kept between polls.
struct Waiter<'a> {
    flags: &'a StatusArgs,
    began: Instant,
    printed: Option<String>,
    /// The warnings that are printed already.
    warned: Vec<Warning>,
    /// A release by steps was seen to go forward.
    forward: bool,
    uid: Option<String>,
    blocked_since: Option<Instant>,
    /// Since when the status does not speak of what is asked for.
    unseen_since: Option<Instant>,
    unseen_printed: bool,
    /// Why the cluster cannot be reached just now.
    lost: Option<String>,
    hinted: bool,
}

impl<'a> Waiter<'a> {
    fn new(flags: &'a StatusArgs) -> Self {
        Self {
            flags,
            began: Instant::now(),
            printed: None,
            warned: Vec::new(),
            forward: false,
            uid: None,
            blocked_since: None,
            unseen_since: None,
            unseen_printed: false,
            lost: None,
            hinted: false,
        }
    }

    /// A line for each change.
    fn print_change(&mut self, seen: &Observation, out: &mut Out) -> std::io::Result<()> {
        let text = self.flags.output == PlainFormat::Text;
        let recreated = self.uid.is_some() && self.uid != seen.uid;
        self.uid.clone_from(&seen.uid);
        if recreated {
            print_error("the rollout was deleted and created again; waiting for the new one");
            self.blocked_since = None;
        }
        let unseen = seen.summary.unseen();
        let shown = unseen.clone().unwrap_or_else(|| line(&seen.summary, out.paint()));
        match &unseen {
            None => {
                (self.unseen_since, self.unseen_printed) = (None, false);
                if self.printed.as_ref() != Some(&shown) && text {
                    out.line(&shown)?;
                }
            }
            Some(unseen) => self.print_unseen(unseen, out)?,
        }
        self.printed = Some(shown);
        Ok(())
    }

    /// Prints each warning when it appears.
    fn warn(&mut self, warnings: &[Warning], now: Timestamp, out: &mut Out) -> std::io::Result<()> {
        if self.flags.output == PlainFormat::Text {
            for warning in warnings.iter().filter(|it| !self.warned.contains(it)) {
                out.line(&format!("warning: {}", crate::show::warning(warning, now)))?;
            }
        }
        warnings.clone_into(&mut self.warned);
        Ok(())
    }

    /// The first look, or one of several in a row: a change of the operator's own is not seen for a moment
    /// either.
    fn print_unseen(&mut self, unseen: &str, out: &mut Out) -> std::io::Result<()> {
        let first = self.printed.is_none();
        let since = *self.unseen_since.get_or_insert_with(Instant::now);
        if !self.unseen_printed && (first || since.elapsed() >= MOMENT) {
            self.unseen_printed = true;
            if self.flags.output == PlainFormat::Text {
                out.line(&format!("waiting for the operator to see {}", printable(unseen)))?;
            }
        }
        if !self.hinted && since.elapsed() >= UNSEEN {
            self.hinted = true;
            print_error("the operator has not seen the change yet: is `sluice operator` running?");
        }
        Ok(())
    }

    /// Whether the wait is over, how and why.
    fn check_goals(&mut self, seen: &Observation) -> Option<(Exit, String)> {
        let verdict = seen.verdict.clone();
        self.forward |= seen.direction == Direction::Forward;
        if self.is_rolled_back(seen) {
            let failed =
                seen.summary.check.as_ref().filter(|it| it.status.verdict == Verdict::Failed);
            let why = failed.map(|it| format!(": {}", it.status.summary())).unwrap_or_default();
            return Some((Exit::Failed, format!("the release was rolled back{why}")));
        }
        let blocked = matches!(verdict, WaitState::Blocked { .. });
        self.blocked_since = blocked.then(|| self.blocked_since.unwrap_or_else(Instant::now));
        let blocked_for = self.blocked_since.map(|since| since.elapsed());
        let timeout = self.flags.timeout;
        let over = !timeout.is_zero() && self.began.elapsed() >= timeout;
        match verdict {
            WaitState::Reached(message) => Some((Exit::Done, message)),
            WaitState::Failed(message) => Some((Exit::Failed, message)),
            WaitState::Blocked { message, lasting } => {
                let patience = if lasting {
                    self.flags.blocked_after.min(LASTING)
                } else {
                    self.flags.blocked_after
                };
                let stuck = !self.flags.keep_waiting && blocked_for >= Some(patience);
                (stuck || over).then_some((Exit::Blocked, format!("blocked: {message}")))
            }
            WaitState::Waiting(message) => over.then(|| {
                let why = self.lost.clone().unwrap_or(message);
                let message = format!("timed out after {timeout:?}: {why}");
                (Exit::TimedOut, message)
            }),
        }
    }

    /// Whether a release that went forward during this wait now goes back.
    fn is_rolled_back(&self, seen: &Observation) -> bool {
        self.forward && seen.direction == Direction::Back
    }

    /// Until the next look, or until the time-out if that comes first.
    fn pause(&self) -> Duration {
        let timeout = self.flags.timeout;
        if timeout.is_zero() {
            return POLL_INTERVAL;
        }
        POLL_INTERVAL.min(timeout.saturating_sub(self.began.elapsed()))
    }

    fn lost(&mut self, why: &str) {
        if self.lost.is_none() {
            print_error(&format!("{why}; retrying"));
        }
        self.lost = Some(why.to_owned());
    }
}

#[cfg(test)]
mod tests;
