//! `--wait`: follows a release until it needs a person or is over.

use std::num::NonZeroUsize;
use std::time::Duration;

use release::model::{ReleaseState, ReleaseView, Repeat};
use server::client::{ReleaseClient, StreamItem};
use server::http::printable;
use tokio::time::{Instant, timeout, timeout_at};

use super::goal::{Goal, Verdict};
use super::list::note_connection;
use crate::exit::{CommandResult, Exit};
use crate::out::{Out, PlainFormat};
use crate::release_server::ReleaseServer;
use crate::show::{freezes, releases as show};
use crate::stderr::print_error;

#[derive(clap::Args, Debug)]
pub(crate) struct WaitFlags {
    /// Wait until every cluster has reached the phase, or the release is blocked, has failed or is over
    #[arg(long)]
    wait: bool,

    /// How long to wait, such as 90s or 10m; 0 waits forever
    #[arg(long, value_name = "DURATION", default_value = "0", requires = "wait")]
    #[arg(value_parser = process::flags::go::duration)]
    timeout: Duration,

    /// How long a cluster may be blocked or silent before the wait ends with code 3
    #[arg(long, value_name = "DURATION", default_value = "30s", requires = "wait")]
    #[arg(value_parser = process::flags::go::duration)]
    blocked_after: Duration,

    /// Succeed if this many clusters got there, and the others have stopped without failing
    #[arg(long, value_name = "NUMBER", requires = "wait")]
    min_clusters: Option<NonZeroUsize>,
}

impl WaitFlags {
    /// Waits if asked to, and prints the release.
    pub(crate) async fn finish(
        &self,
        server: &ReleaseServer,
        mut release: ReleaseView,
        goal: &Goal,
        format: PlainFormat,
        out: &mut Out,
    ) -> CommandResult {
        let mut exit = Exit::Done;
        // The release that brought a version may have fared otherwise in clusters not asked for.
        let waits = self.wait && release.repeat != Some(Repeat::AlreadyRuns);
        if waits {
            let progress =
                if format == PlainFormat::Text { &mut *out } else { &mut Out::nowhere() };
            let limit = if self.timeout.is_zero() { Duration::MAX } else { self.timeout };
            let client = server.client()?;
            let following = timeout(limit, self.follow(&client, &mut release, goal, progress));
            exit = following.await.unwrap_or(Ok(Exit::TimedOut))?;
            progress.line("")?;
        }
        out.document(format.into(), &release, |_| show::details(&release, server))?;
        if exit == Exit::TimedOut {
            let outlook = match release.state {
                ReleaseState::Paused => {
                    format!(
                        "is paused; to go on: sluice releases resume {}",
                        printable(&release.id)
                    )
                }
                _ => "goes on".to_owned(),
            };
            print_error(&format!(
                "error: timed out after {:?}; the release {outlook}",
                self.timeout
            ));
        } else if waits && let Some(words) = shortfall(&release, goal, exit) {
            let level = if exit == Exit::Done { "warning" } else { "error" };
            print_error(&format!("{level}: {}", printable(&words)));
        }
        if goal.goes_on()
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
        goal: &Goal,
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
            give_up = match goal.judge(release, self.min_clusters.map(NonZeroUsize::get)) {
                Verdict::Reached => return Ok(Exit::Done),
                Verdict::Failed => return Ok(Exit::Failed),
                Verdict::StoppedShort => return Ok(Exit::Blocked),
                Verdict::UnderWay => None,
                Verdict::Stalled => give_up.or(Instant::now().checked_add(self.blocked_after)),
            };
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
                    read => *release = ReleaseView { repeat: release.repeat, ..read? },
                }
            }
        }
    }
}

/// Why a wait has ended before its goal, or without some clusters.
fn shortfall(release: &ReleaseView, goal: &Goal, exit: Exit) -> Option<String> {
    let ReleaseView { version, phase, rolled_back_for, why_manual, .. } = release;
    let lagging = show::lagging(&goal.lagging(release))
        .map(|clusters| format!("not every cluster has {}: {clusters}", goal.words(release)));
    let stopped = |why: &str| Some(format!("{version} has stopped at {phase}%. {why}"));
    match (exit, rolled_back_for, why_manual) {
        _ if !goal.goes_on() => lagging,
        (Exit::Failed, Some(cause), _) if release.state != ReleaseState::Failed => {
            Some(format!("{version} was rolled back: {cause}"))
        }
        (Exit::Blocked, _, Some(why)) => stopped(why),
        (Exit::Blocked, ..) => lagging.or_else(|| stopped("The server has not promoted it.")),
        _ => lagging,
    }
}
