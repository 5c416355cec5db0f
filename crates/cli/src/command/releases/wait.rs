//! `--wait`: follows a release until it needs a person or is over.

use std::time::Duration;

use release::model::{ReleaseOutcome, ReleaseState, ReleaseVerb, ReleaseView};
use server::client::{ReleaseClient, StreamItem};
use tokio::time::{Instant, timeout, timeout_at};

use super::list::note_connection;
use crate::exit::{CommandResult, Exit};
use crate::out::{Out, PlainFormat, print_error};
use crate::release_server::ReleaseServer;
use crate::show::{freezes, releases as show};

#[derive(clap::Args, Debug)]
pub(crate) struct WaitFlags {
    /// Wait until the phase is reached, or the release is blocked, has failed or is over
    #[arg(long)]
    wait: bool,

    /// How long to wait, such as 90s or 10m; 0 waits forever
    #[arg(long, value_name = "DURATION", default_value = "0", requires = "wait")]
    #[arg(value_parser = process::flags::go::duration)]
    timeout: Duration,

    /// How long the release may be blocked before the wait ends with code 3
    #[arg(long, value_name = "DURATION", default_value = "30s", requires = "wait")]
    #[arg(value_parser = process::flags::go::duration)]
    blocked_after: Duration,
}

impl WaitFlags {
    /// Waits if asked to, and prints the release. `verb` is what this command asked of it.
    pub(crate) async fn finish(
        &self,
        server: &ReleaseServer,
        mut release: ReleaseView,
        verb: Option<ReleaseVerb>,
        format: PlainFormat,
        out: &mut Out,
    ) -> CommandResult {
        let mut exit = Exit::Done;
        if self.wait {
            let progress =
                if format == PlainFormat::Text { &mut *out } else { &mut Out::nowhere() };
            let limit = if self.timeout.is_zero() { Duration::MAX } else { self.timeout };
            let client = server.client()?;
            let following = timeout(limit, self.follow(&client, &mut release, verb, progress));
            exit = following.await.unwrap_or(Ok(Exit::TimedOut))?;
            progress.line("")?;
        }
        out.document(format.into(), &release, |_| show::details(&release, server))?;
        if exit == Exit::TimedOut {
            print_error(&format!("error: timed out after {:?}; the release goes on", self.timeout));
        }
        if verb.is_none_or(ReleaseVerb::goes_on)
            && let Some(words) = freezes::standstill(&release, server)
        {
            print_error(&format!(
                "{}: {words}",
                if exit == Exit::Done { "warning" } else { "error" }
            ));
        }
        Ok(exit)
    }

    async fn follow(
        &self,
        client: &ReleaseClient,
        release: &mut ReleaseView,
        verb: Option<ReleaseVerb>,
        out: &mut Out,
    ) -> CommandResult {
        let path = format!("/v1/releases/{}", release.id);
        let mut stream = client.follow(&[("release", &release.id)]).await?;
        let (mut connected, mut printed, mut give_up) = (true, String::new(), None);
        loop {
            let line = show::progress(release);
            if line != printed {
                out.line(&line)?;
                printed = line;
            }
            // No wait would help: after a freeze, nothing starts by itself.
            if verb.is_none_or(ReleaseVerb::goes_on)
                && !matches!(release.state, ReleaseState::Running | ReleaseState::Failed)
                && release.targets.iter().any(|it| it.reason.code.is_freeze())
            {
                return Ok(Exit::Blocked);
            }
            let seen = release.asked.seen_by == release.asked.of;
            if let Some(exit) = ending(verb, release.state, release.outcome, seen) {
                return Ok(exit);
            }
            let blocked = release.state == ReleaseState::Blocked;
            give_up = blocked.then(|| give_up.unwrap_or(Instant::now() + self.blocked_after));
            let item = match give_up {
                Some(deadline) => timeout_at(deadline, stream.next()).await.ok(),
                None => Some(stream.next().await),
            };
            let Some(item) = item.transpose()? else { return Ok(Exit::Blocked) };
            note_connection(&mut connected, &item);
            // Progress follows every change, and a ping every connect. Events would be one read per cluster.
            if matches!(item, StreamItem::Progress | StreamItem::Ping | StreamItem::Reset) {
                match client.get(&path, &[]).await {
                    Err(error) if error.is_temporary() => {}
                    read => *release = read?,
                }
            }
        }
    }
}

/// How a wait ends, or `None` to keep waiting. `seen` says that every operator has seen the verb.
fn ending(
    verb: Option<ReleaseVerb>,
    state: ReleaseState,
    outcome: Option<ReleaseOutcome>,
    seen: bool,
) -> Option<Exit> {
    let wanted = match verb {
        Some(ReleaseVerb::Pause) if seen => return Some(Exit::Done),
        Some(ReleaseVerb::Rollback) => ReleaseOutcome::RolledBack,
        Some(ReleaseVerb::Cancel) => ReleaseOutcome::Cancelled,
        _ => ReleaseOutcome::Succeeded,
    };
    match state {
        ReleaseState::Waiting => Some(Exit::Done),
        ReleaseState::Done if outcome == Some(wanted) => Some(Exit::Done),
        ReleaseState::Done | ReleaseState::Failed => Some(Exit::Failed),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wait_succeeds_only_with_what_was_asked_for() {
        use {ReleaseOutcome::*, ReleaseState::*, ReleaseVerb::*};
        for (verb, state, outcome, seen, code) in [
            (None, Waiting, None, true, Some(0)),
            (None, Done, Some(Succeeded), true, Some(0)),
            (None, Done, Some(RolledBack), true, Some(1)),
            (None, Done, Some(Superseded), true, Some(1)),
            (None, Failed, None, true, Some(1)),
            (None, Paused, None, true, None),
            (None, Silent, None, true, None),
            (Some(Rollback), Done, Some(RolledBack), true, Some(0)),
            (Some(Pause), Paused, None, false, None),
            (Some(Pause), Paused, None, true, Some(0)),
        ] {
            assert_eq!(
                ending(verb, state, outcome, seen).map(Exit::code),
                code,
                "{verb:?} {state}"
            );
        }
    }
}
