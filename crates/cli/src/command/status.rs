//! `sluice status`: waits until a rollout is where it is wanted, and says every change on the way.

use std::time::Duration;

use cluster::Front;
use jiff::Timestamp;
use serde::Serialize;
use tokio::time::Instant;
use verbs::find::{FoundRollout, find};
use verbs::name::RolloutName;
use verbs::observe::{Direction, Observation};
use verbs::view::RolloutSummary;
use verbs::wait::{Goal, WaitState};
use verbs::warning::Warning;
use verbs::{Session, VerbError};

use crate::connection::Connection;
use crate::exit::{Exit, Failure, Outcome};
use crate::out::{Format, Out, PlainFormat, complain};
use crate::show::line::line;
use crate::show::row::Row;

/// Wait for a rollout
///
/// Never judges by an old status: it waits until the operator has seen what is asked for now, by the
/// rollout and by its workload. A release by steps that is rolled back while it is waited for has failed.
#[derive(clap::Args, Debug)]
pub(crate) struct Flags {
    /// The rollout, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    name: RolloutName,

    /// What to wait for: done, paused (by steps: or waiting for an approval), percent=N (N percent of
    /// the Pods updated and available), or step=N (the Pods of that step updated and ready); several:
    /// whichever comes first
    #[arg(long = "for", value_name = "STATE", default_value = "done")]
    goals: Vec<Goal>,

    /// How long to wait, as in 90s or 10m; 0 is without end
    #[arg(long, value_name = "DURATION", default_value = "0", value_parser = operator::flags::go::duration)]
    timeout: Duration,

    /// How long a rollout may be blocked before the wait ends with code 3
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = operator::flags::go::duration)]
    blocked_after: Duration,

    /// Wait on, however long it is blocked
    #[arg(long, conflicts_with = "blocked_after")]
    keep_waiting: bool,

    /// How the result is written; in JSON and YAML the end alone
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    connection: Connection,
}

/// Time between two looks.
const EVERY: Duration = Duration::from_millis(500);

/// How long a block that only a person can lift is given: it may have been true for a moment only.
const LASTING: Duration = Duration::from_secs(5);

/// How long a change may be unseen without a word.
const MOMENT: Duration = Duration::from_secs(2);

/// After how long without an operator's look its absence is worth a word.
const UNSEEN: Duration = Duration::from_secs(10);

/// The end of the wait.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct End {
    /// `reached`, `failed`, `blocked` or `timeout`.
    result: &'static str,
    exit_code: u8,
    message: String,
    #[serde(flatten)]
    rollout: RolloutSummary,
}

/// Runs it.
pub(crate) async fn run(flags: &Flags, out: &mut Out) -> Outcome {
    wait(&flags.connection.open().await?, flags, out).await
}

async fn wait(session: &Session, flags: &Flags, out: &mut Out) -> Outcome {
    let mut watch = Watch::new(flags);
    let mut found = find(session, &flags.name).await?;
    let by_step = flags.goals.iter().any(|goal| matches!(goal, Goal::Step(_)));
    if by_step && found.front == Front::StatefulsetRollout {
        return Err(Failure::Usage(format!("{} has no steps: wait for percent=N", found.title())));
    }
    let mut seen = Observation::at(session, &found, &flags.goals).await?;
    loop {
        watch.tell(&seen, out)?;
        watch.warn(seen.summary.warnings(), session.now(), out)?;
        if let Some((exit, message)) = watch.judge(&seen) {
            return end(flags, exit, message, seen.summary, out);
        }
        tokio::time::sleep(watch.pause()).await;
        let again = async {
            let found = found.again(session).await?;
            let seen = Observation::at(session, &found, &flags.goals).await?;
            Ok::<(FoundRollout, Observation), VerbError>((found, seen))
        };
        match again.await {
            Ok(now) => {
                watch.lost = None;
                (found, seen) = now;
            }
            Err(VerbError::Unreachable(why)) => watch.lost(&why),
            Err(failure) => return Err(failure.into()),
        }
    }
}

fn end(
    flags: &Flags,
    exit: Exit,
    message: String,
    rollout: RolloutSummary,
    out: &mut Out,
) -> Outcome {
    let result = match exit {
        Exit::Done => "reached",
        Exit::Blocked => "blocked",
        Exit::TimedOut => "timeout",
        Exit::Failed | Exit::Usage | Exit::Absent => "failed",
    };
    let text = format!("{}: {message}", Row::of(&rollout).title());
    let end = End { result, exit_code: exit.code(), message, rollout };
    match Format::from(flags.output) {
        Format::Text | Format::Wide if exit == Exit::Done => out.line(&text)?,
        Format::Text | Format::Wide => complain(&format!("error: {text}")),
        format => out.document(format, &end, |_| String::new())?,
    }
    Ok(exit)
}

/// What has been seen so far.
struct Watch<'a> {
    flags: &'a Flags,
    began: Instant,
    told: Option<Row>,
    /// The warnings that are printed already.
    warned: Vec<Warning>,
    /// A release by steps was seen to go forward.
    forward: bool,
    uid: Option<String>,
    blocked_since: Option<Instant>,
    /// Since when the status does not speak of what is asked for.
    unseen_since: Option<Instant>,
    unseen_told: bool,
    /// Why the cluster cannot be reached just now.
    lost: Option<String>,
    hinted: bool,
}

impl<'a> Watch<'a> {
    fn new(flags: &'a Flags) -> Self {
        Self {
            flags,
            began: Instant::now(),
            told: None,
            warned: Vec::new(),
            forward: false,
            uid: None,
            blocked_since: None,
            unseen_since: None,
            unseen_told: false,
            lost: None,
            hinted: false,
        }
    }

    /// A line for each change.
    fn tell(&mut self, seen: &Observation, out: &mut Out) -> std::io::Result<()> {
        let text = self.flags.output == PlainFormat::Text;
        let anew = self.uid.is_some() && self.uid != seen.uid;
        self.uid.clone_from(&seen.uid);
        if anew {
            complain("the rollout was deleted and created again; waiting for the new one");
            self.blocked_since = None;
        }
        let all = &Row::of(&seen.summary);
        match &all.unseen {
            None => {
                (self.unseen_since, self.unseen_told) = (None, false);
                if self.told.as_ref().is_none_or(|told| told != all) && text {
                    out.line(&line(all, out.paint()))?;
                }
            }
            Some(unseen) => self.tell_unseen(unseen, out)?,
        }
        self.told = Some(all.clone());
        Ok(())
    }

    /// Prints each warning when it appears.
    fn warn(&mut self, warnings: &[Warning], now: Timestamp, out: &mut Out) -> std::io::Result<()> {
        if self.flags.output == PlainFormat::Text {
            for warning in warnings.iter().filter(|it| !self.warned.contains(it)) {
                out.line(&format!("warning: {}", warning.text(now)))?;
            }
        }
        warnings.clone_into(&mut self.warned);
        Ok(())
    }

    /// The first look, or one of several in a row: a change of the operator's own is not seen for a moment
    /// either.
    fn tell_unseen(&mut self, unseen: &str, out: &mut Out) -> std::io::Result<()> {
        let first = self.told.is_none();
        let since = *self.unseen_since.get_or_insert_with(Instant::now);
        if !self.unseen_told && (first || since.elapsed() >= MOMENT) {
            self.unseen_told = true;
            if self.flags.output == PlainFormat::Text {
                out.line(&format!("waiting for the operator to see {unseen}"))?;
            }
        }
        if !self.hinted && since.elapsed() >= UNSEEN {
            self.hinted = true;
            complain("no operator has looked at it yet: is `sluice operator` running?");
        }
        Ok(())
    }

    /// Whether the wait is over, how and why.
    fn judge(&mut self, seen: &Observation) -> Option<(Exit, String)> {
        let verdict = seen.verdict.clone();
        self.forward |= seen.direction == Direction::Forward;
        if self.forward && seen.direction == Direction::Back {
            return Some((Exit::Failed, "the release was rolled back".to_owned()));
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
                let message = format!("not there after {timeout:?}: {why}");
                (Exit::TimedOut, message)
            }),
        }
    }

    /// Until the next look, or until the time-out if that comes first.
    fn pause(&self) -> Duration {
        let timeout = self.flags.timeout;
        if timeout.is_zero() {
            return EVERY;
        }
        EVERY.min(timeout.saturating_sub(self.began.elapsed()))
    }

    fn lost(&mut self, why: &str) {
        if self.lost.is_none() {
            complain(&format!("{why}; trying on"));
        }
        self.lost = Some(why.to_owned());
    }
}

#[cfg(test)]
mod tests;
