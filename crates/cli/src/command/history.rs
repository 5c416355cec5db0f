//! `sluice history`: the revisions of a rollout's workload and who runs them; of a Rollout its releases
//! as well, where they are recorded.

use cluster::Clock;
use jiff::Timestamp;
use verbs::Session;
use verbs::find::find;
use verbs::history::{History, ReleaseEntry, RevisionEntry, history};
use verbs::name::RolloutName;
use view::age::age;

use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit};
use crate::out::{Format, Out};
use crate::show::paint::{Paint, Tone};
use crate::show::table::{Cell, columns, toned};

/// List the revisions of a rollout, and its recorded releases
#[derive(clap::Args, Debug)]
pub(crate) struct HistoryArgs {
    /// The rollout, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    name: RolloutName,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: Format,

    #[command(flatten)]
    connection: ConnectionArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &HistoryArgs, out: &mut Out) -> CommandResult {
    show(&flags.connection.open().await?, flags, out, &Clock::system()).await
}

async fn show(
    session: &Session,
    flags: &HistoryArgs,
    out: &mut Out,
    clock: &Clock,
) -> CommandResult {
    let found = find(session, &flags.name).await?;
    let history = history(session, &found).await?;
    let wide = flags.output == Format::Wide;
    out.document(flags.output, &history, |paint| table(&history, wide, paint, clock.now()))?;
    Ok(Exit::Done)
}

fn table(history: &History, wide: bool, paint: Paint, now: Timestamp) -> String {
    let mut text = revisions(&history.revisions, wide, paint, now);
    if !history.releases.is_empty() {
        text.push('\n');
        text.push_str(&recorded(&history.releases, paint, now));
    }
    text
}

fn revisions(rows: &[RevisionEntry], wide: bool, paint: Paint, now: Timestamp) -> String {
    if rows.is_empty() {
        return "no revisions: the workload does not exist yet\n".to_owned();
    }
    let mut heading = vec!["REVISION", "VERSION", "PODS", "AGE", "IMAGE", "MARK"];
    if wide {
        heading.push("NAME");
    }
    let cells = |row: &RevisionEntry| -> Vec<Cell> {
        let mark = match (row.update, row.stable) {
            _ if row.rejected => "rejected",
            (true, true) => "update, stable",
            (true, false) => "update",
            (false, true) => "stable",
            (false, false) => "",
        };
        let mut cells = vec![
            row.revision.to_string().into(),
            row.version.as_str().into(),
            row.pods.to_string().into(),
            row.created.map(|created| age(created, now)).unwrap_or_default().into(),
            row.image.as_str().into(),
            toned(if row.rejected { Tone::Bad } else { Tone::Good }, mark),
        ];
        if wide {
            cells.push(row.name.as_str().into());
        }
        cells
    };
    columns(paint, &heading, &rows.iter().map(cells).collect::<Vec<_>>())
}

fn recorded(releases: &[ReleaseEntry], paint: Paint, now: Timestamp) -> String {
    let cells = |release: &ReleaseEntry| -> Vec<Cell> {
        let steps: Vec<String> = release.steps.iter().map(ToString::to_string).collect();
        let phase = if release.phase.is_empty() { "in progress" } else { &release.phase };
        vec![
            release.name.as_str().into(),
            release.version.as_str().into(),
            phase.into(),
            steps.join(" + ").into(),
            release.created.map(|created| age(created, now)).unwrap_or_default().into(),
            release.rollout_id.as_str().into(),
        ]
    };
    let heading = ["RELEASE", "VERSION", "PHASE", "PODS", "AGE", "ID"];
    columns(paint, &heading, &releases.iter().map(cells).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {

    use fakeapi::{FakeApi, noon};

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    #[tokio::test(start_paused = true)]
    async fn each_revision_is_listed_with_who_runs_it() {
        let buffer = OutputBuffer::default();
        let session = FakeApi::rolling_out().session();
        let flags = flags(&["tester", "-o", "wide"]);
        show(&session, &flags, &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn a_rollout_by_steps_has_revisions_and_recorded_releases() {
        let buffer = OutputBuffer::default();
        let session = FakeApi::in_steps().session();
        show(&session, &flags(&["web"]), &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn text_from_the_cluster_stays_text() {
        crate::testing::check_printable(async |session, out| {
            show(session, &flags(&["tester", "-o", "wide"]), out, &noon()).await
        })
        .await;
    }
}
