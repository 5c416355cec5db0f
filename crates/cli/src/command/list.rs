//! `sluice list`: the rollouts of a namespace, or of all.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::Clock;
use jiff::Timestamp;
use verbs::facts::require_namespace;
use verbs::view::RolloutSummary;
use verbs::view::age::age;
use verbs::warning::Warning;
use verbs::{Session, VerbError};

use crate::connection::Connection;
use crate::exit::{CommandResult, Exit};
use crate::out::{Format, Out};
use crate::screen::Screen;
use crate::show::paint::{Paint, Tone};
use crate::show::row::Row;
use crate::show::table::{Cell, columns, toned};

/// List StatefulsetRollouts, Rollouts and standalone BatchReleases
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    /// List all namespaces
    #[arg(short = 'A', long)]
    all_namespaces: bool,

    /// Watch for changes
    #[arg(short, long)]
    watch: bool,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: Format,

    #[command(flatten)]
    connection: Connection,
}

/// Time between two polls when following.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Runs the command.
pub(crate) async fn run(flags: &ListArgs, out: &mut Out) -> CommandResult {
    show(&flags.connection.open().await?, flags, out, &Clock::system()).await
}

async fn show(session: &Session, flags: &ListArgs, out: &mut Out, clock: &Clock) -> CommandResult {
    let namespace = (!flags.all_namespaces).then_some(session.namespace.as_str());
    let mut rows = verbs::list::list(session, namespace).await?;
    if !flags.watch {
        if rows.is_empty() && !flags.all_namespaces {
            require_namespace(session).await?;
        }
        out.document(flags.output, &rows, |paint| table(&rows, flags, paint, clock.now()))?;
        return Ok(Exit::Done);
    }
    let mut screen = Screen::default();
    let mut shown: Option<Vec<RolloutSummary>> = None;
    loop {
        let text = matches!(flags.output, Format::Text | Format::Wide);
        if text && out.is_terminal() {
            let text = table(&rows, flags, out.paint(), clock.now());
            screen.draw(out, &text)?;
        } else if shown.as_ref() != Some(&rows) {
            let before = shown.take().unwrap_or_default();
            let changed: Vec<RolloutSummary> =
                rows.iter().filter(|row| !before.contains(row)).cloned().collect();
            write_changes(&changed, flags, out, clock.now())?;
            shown = Some(rows);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        rows = match verbs::list::list(session, namespace).await {
            Ok(rows) => rows,
            Err(VerbError::Unreachable(_)) => shown.clone().unwrap_or_default(),
            Err(failure) => return Err(failure.into()),
        };
    }
}

fn write_changes(
    rows: &[RolloutSummary],
    flags: &ListArgs,
    out: &mut Out,
    now: Timestamp,
) -> std::io::Result<()> {
    for row in rows {
        out.change(flags.output, row)?;
    }
    if matches!(flags.output, Format::Text | Format::Wide) && !rows.is_empty() {
        out.text(&table(rows, flags, out.paint(), now))?;
    }
    Ok(())
}

fn table(rows: &[RolloutSummary], flags: &ListArgs, paint: Paint, now: Timestamp) -> String {
    if rows.is_empty() {
        return "no rollouts\n".to_owned();
    }
    let wide = flags.output == Format::Wide;
    let mut heading =
        vec!["NAME", "PHASE", "PROGRESS", "UPDATED", "READY", "VERSION", "AGE", "REASON"];
    if flags.all_namespaces {
        heading.insert(0, "NAMESPACE");
    }
    if wide {
        heading.extend(["WORKLOAD", "IDENTITY", "LEAKED", "GENERATION"]);
    }
    let footer = warnings(rows, paint, now);
    let rows: Vec<Row> = rows.iter().map(Row::of).collect();
    // Where there are several kinds, names alone do not say what is meant.
    let mixed = rows.iter().any(|row| row.kind != rows[0].kind);
    let rows: Vec<Vec<Cell>> = rows.iter().map(|row| cells(row, flags, mixed, now)).collect();
    columns(paint, &heading, &rows) + &footer
}

/// One line for each reason, so that a missing webhook is not repeated for 200 rollouts.
fn warnings(rows: &[RolloutSummary], paint: Paint, now: Timestamp) -> String {
    let mut by_reason: BTreeMap<&str, (&Warning, Vec<String>)> = BTreeMap::new();
    for row in rows {
        for warning in row.warnings() {
            let (_, titles) = by_reason.entry(&warning.reason).or_insert((warning, Vec::new()));
            titles.push(Row::of(row).title());
        }
    }
    let mut text = String::new();
    for (first, titles) in by_reason.values() {
        let others = match &titles[1..] {
            [] => String::new(),
            few if few.len() <= 5 => format!(" (also {})", few.join(", ")),
            many => format!(" (also {} other rollouts)", many.len()),
        };
        let line = match first.silent_since {
            Some(_) => first.text(now),
            None => format!("{}: {}{others}", titles[0], first.text(now)),
        };
        text.push_str(&format!("{}: {line}\n", paint.text(Tone::Bad, "warning")));
    }
    text
}

fn cells(row: &Row, flags: &ListArgs, mixed: bool, now: Timestamp) -> Vec<Cell> {
    let (mark, tone) = row.mark;
    let reason = row.blocked.as_ref().unwrap_or(&row.reason);
    let tone_reason = if row.blocked.is_some() { Tone::Bad } else { Tone::Plain };
    let short: String = reason.chars().take(60).collect();
    let cut = if short.len() < reason.len() && flags.output != Format::Wide {
        short + "…"
    } else {
        reason.to_owned()
    };
    let name = if mixed { format!("{}/{}", row.kind, row.name) } else { row.name.clone() };
    let mut cells: Vec<Cell> = vec![
        name.into(),
        toned(tone, format!("{mark} {}", row.phase)),
        row.progress.as_str().into(),
        row.updated.as_str().into(),
        row.ready.as_str().into(),
        row.version.as_str().into(),
        row.created.map(|created| age(created, now)).unwrap_or_default().into(),
        toned(tone_reason, cut),
    ];
    if flags.all_namespaces {
        cells.insert(0, row.namespace.as_str().into());
    }
    if flags.output == Format::Wide {
        cells.extend([
            row.workload.as_str().into(),
            row.id.as_str().into(),
            row.leaked.as_str().into(),
            format!("{}/{}", row.observed_generation, row.generation).into(),
        ]);
    }
    cells
}

#[cfg(test)]
mod tests {

    use cluster::Front;
    use fakeapi::{FakeApi, noon};
    use verbs::resource;

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    #[tokio::test(start_paused = true)]
    async fn rollouts_are_listed_with_where_they_are_and_why() {
        let buffer = OutputBuffer::default();
        let session = FakeApi::rolling_out().session();
        let flags = flags(&["-o", "wide"]);
        show(&session, &flags, &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn a_namespace_that_does_not_exist_is_no_empty_list() {
        let none = serde_json::json!({"items": []});
        let api = FakeApi::default()
            .with(&resource::collection(Front::StatefulsetRollout, Some("default")), &none)
            .with(&resource::collection(Front::Rollout, Some("default")), &none);
        let failure =
            show(&api.session(), &flags(&[]), &mut Out::nowhere(), &noon()).await.unwrap_err();
        assert_eq!(failure.exit(), Exit::Absent);
        assert!(failure.to_string().contains("namespace default does not exist"), "{failure}");
    }

    #[tokio::test(start_paused = true)]
    async fn rollouts_by_percent_and_by_steps_are_in_one_list() {
        let buffer = OutputBuffer::default();
        let percent = resource::collection(Front::StatefulsetRollout, Some("default"));
        let list = serde_json::json!({"items": [fakeapi::rollout()]});
        let releases = resource::collection(Front::BatchRelease, Some("default"));
        let own = serde_json::json!({"items": [fakeapi::web::standalone_release()]});
        let session = FakeApi::in_steps().with(&percent, &list).with(&releases, &own).session();
        let flags = flags(&["-o", "wide"]);
        show(&session, &flags, &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn one_of_the_two_resources_is_enough() {
        let path_unknown = serde_json::json!({"kind": "Status", "apiVersion": "v1",
            "status": "Failure", "code": 404, "reason": "NotFound", "message": "no such path"});
        let percent = resource::collection(Front::StatefulsetRollout, Some("default"));
        let buffer = OutputBuffer::default();
        let session = FakeApi::in_steps().with(&percent, &path_unknown).session();
        show(&session, &flags(&[]), &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        assert!(buffer.text().contains("\nweb "), "{}", buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn warnings_are_shown() {
        crate::testing::check_warnings(async |session, out| {
            show(session, &flags(&[]), out, &noon()).await
        })
        .await;
    }
}
