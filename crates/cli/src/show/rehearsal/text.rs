//! The report for a terminal.

use rehearsal::Report;
use rehearsal::report::{Event, EventKind, Outcome};
use verbs::diagnosis::Diagnosis;

use super::{answer, assumed, cells, chart, headings, left_out, remarks};
use crate::show::paint::{Paint, Tone};
use crate::show::table::{Cell, columns, pairs, toned};
use crate::show::{diagnosis, lines};

pub(crate) fn render(report: &Report, paint: Paint, room: usize) -> String {
    let is_good = report.outcome == Outcome::Finishes && !report.has_too_few();
    let tones = [if is_good { Tone::Good } else { Tone::Bad }, Tone::Plain, Tone::Plain];
    let mut head: Vec<(&str, Cell)> = answer(report)
        .into_iter()
        .zip(tones)
        .map(|((key, it), tone)| (key, toned(tone, it)))
        .collect();
    head.extend(remarks(report).into_iter().map(|(key, it)| (key, it.into())));
    head.extend(report.cause.as_deref().map(|it| ("Cause", it.into())));
    let mut text = pairs(paint, room, &head);
    text +=
        &diagnosis::next(&Diagnosis { next: report.next.clone(), ..Diagnosis::default() }, paint);
    let chart = chart::lines(report);
    if !chart.is_empty() {
        text += &format!("\n{}", lines(chart));
    }
    if !report.timeline.is_empty() {
        let headings: Vec<String> = headings(report).iter().map(|it| it.to_uppercase()).collect();
        let headings: Vec<&str> = headings.iter().map(String::as_str).collect();
        let rows: Vec<Vec<Cell>> = report.timeline.iter().map(|it| row(report, it)).collect();
        text += &format!("\n{}", columns(paint, &headings, &rows));
    }
    text += &format!("\n{}\n", paint.text(Tone::Strong, "Assumed:"));
    text += &lines(assumed(report).iter().map(|it| format!("  {it}")));
    for (key, words) in left_out(report) {
        text += &pairs(paint, room, &[(key, words.into())]);
    }
    text
}

fn row(report: &Report, event: &Event) -> Vec<Cell> {
    let tone = match event.kind {
        EventKind::Block | EventKind::Incident | EventKind::Rollback => Tone::Bad,
        EventKind::Wait => Tone::Busy,
        EventKind::Step | EventKind::End => Tone::Strong,
        EventKind::Domain | EventKind::Traffic | EventKind::Pods => Tone::Plain,
    };
    let mut cells = cells(report, event);
    let what = cells.pop().map(|it| toned(tone, it));
    cells.into_iter().map(Cell::from).chain(what).collect()
}
