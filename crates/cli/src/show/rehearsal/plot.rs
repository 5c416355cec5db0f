//! The charts of the HTML page, as SVG paths. All have the same time axis, [`WIDTH`] units wide.

use std::collections::BTreeMap;
use std::fmt::Write;

use rehearsal::Report;
use rehearsal::report::{Counts, Outcome, PodLife, Time, WaitKind};

pub(super) const WIDTH: u32 = 1000;
/// More Pods than this lose their names.
const NAMED_ROWS: usize = 48;
/// Of more Pods than this, only some get a row.
const ROWS: usize = 160;
/// The distances of the axis' labels, in seconds.
const TICKS: [u32; 15] =
    [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 10_800, 21_600, 86_400, 604_800];

pub(super) struct Plot {
    pub(super) title: &'static str,
    /// Beside the chart, from top to bottom: one for each row, or the two ends of a scale.
    pub(super) labels: Vec<String>,
    pub(super) is_scale: bool,
    pub(super) pixels: usize,
    /// In the units of the paths.
    pub(super) height: usize,
    pub(super) shapes: Vec<Shape>,
}

pub(super) struct Shape {
    pub(super) class: &'static str,
    pub(super) legend: String,
    pub(super) path: String,
}

/// Places a time.
#[derive(Clone, Copy)]
pub(super) struct Axis(Time);

impl Axis {
    /// With some room after the end, where what lasts can be seen.
    pub(super) fn of(report: &Report) -> Self {
        let span = report.span().millis().max(1000);
        Self(Time::from_millis(span.saturating_add(span / 20)))
    }

    /// `None` is the end of the chart.
    fn x(self, at: Option<Time>) -> f64 {
        at.map_or(1.0, |at| (at.seconds() / self.0.seconds()).min(1.0)) * f64::from(WIDTH)
    }

    /// The labels, each with its place in percent.
    pub(super) fn ticks(self) -> Vec<(String, Time)> {
        let seconds = self.0.millis() / 1000;
        let step = TICKS.into_iter().find(|it| seconds / it <= 6).unwrap_or(seconds);
        let times = (0..=seconds / step).map(|it| Time::from_millis(it * step * 1000));
        let place = |at| self.x(Some(at)) * 100.0 / f64::from(WIDTH);
        times.filter(|at| place(*at) < 95.0).map(|at| (format!("{:.1}", place(at)), at)).collect()
    }

    /// A bar in a row, at least wide enough to be seen.
    fn bar(self, path: &mut String, row: usize, (from, until): (Time, Option<Time>), gap: f64) {
        let left = self.x(Some(from));
        let (width, top) = ((self.x(until) - left).max(1.5), row as f64 + gap);
        let _ = write!(path, "M{left:.1} {top}h{width:.1}v{}h-{width:.1}z", 1.0 - 2.0 * gap);
    }

    /// The area under a series of steps, in a chart whose top is `most`.
    fn area(self, series: impl Iterator<Item = (Time, u32)>, most: u32) -> String {
        let mut path = format!("M0 {most}");
        for (at, value) in series {
            let _ = write!(path, "H{:.1}V{}", self.x(Some(at)), most - value);
        }
        path + &format!("H{WIDTH}V{most}z")
    }
}

pub(super) fn all(report: &Report) -> Vec<Plot> {
    let axis = Axis::of(report);
    let all = [
        Some(availability(report, axis)),
        traffic(report, axis),
        waits(report, axis),
        pods(report, axis),
    ];
    all.into_iter().flatten().collect()
}

fn shape(class: &'static str, legend: &str, path: String) -> Shape {
    Shape { class, legend: legend.to_owned(), path }
}

fn scale(title: &'static str, top: String, most: u32, pixels: usize, shapes: Vec<Shape>) -> Plot {
    let labels = vec![top, "0".to_owned()];
    Plot { title, labels, is_scale: true, pixels, height: most as usize, shapes }
}

fn availability(report: &Report, axis: Axis) -> Plot {
    let budgets =
        report.budgets.iter().map(|it| ("budget", format!("budget {}", it.name), it.needs));
    let limit =
        report.min_available.iter().map(|it| ("limit", "--min-available".to_owned(), it.pods));
    let lines: Vec<_> = budgets.chain(limit).collect();
    let present = |it: Counts| (it.ready() + it.unready).max(it.replicas);
    let sizes = report.samples.iter().map(|it| present(it.counts));
    let most = sizes.chain(lines.iter().map(|(.., pods)| *pods)).fold(1, u32::max);
    let area = |count: fn(Counts) -> u32| {
        axis.area(report.samples.iter().map(|it| (it.at, count(it.counts))), most)
    };
    let mut shapes = vec![
        shape("unready", "not ready", area(present)),
        shape("old", "ready, old version", area(Counts::ready)),
        shape("new", "ready, new version", area(|it| it.new_ready)),
    ];
    shapes.extend(lines.into_iter().map(|(class, name, pods)| {
        shape(class, &format!("{name} asks for {pods}"), format!("M0 {}H{WIDTH}", most - pods))
    }));
    scale("Availability", crate::show::counted(most as usize, "Pod"), most, 180, shapes)
}

fn traffic(report: &Report, axis: Axis) -> Option<Plot> {
    let shares = report.timeline.iter().map(|it| (it.at, it.traffic.unwrap_or(0).min(100).into()));
    let shapes = vec![shape("new", "routed to the new version", axis.area(shares, 100))];
    super::has_traffic(report).then(|| scale("Traffic", "100%".to_owned(), 100, 72, shapes))
}

fn waits(report: &Report, axis: Axis) -> Option<Plot> {
    let mut shapes =
        [("old", "paced by a limit"), ("starting", "approval or pause"), ("bad", "blocked")]
            .map(|(class, legend)| shape(class, legend, String::new()));
    let mut labels: Vec<String> = Vec::new();
    for wait in &report.waits {
        let row = labels.iter().position(|it| *it == wait.reason).unwrap_or(labels.len());
        if row == labels.len() {
            labels.push(wait.reason.clone());
        }
        let shape = match wait.kind {
            WaitKind::Pace => 0,
            WaitKind::Approval | WaitKind::Pause | WaitKind::Turn => 1,
            WaitKind::Block => 2,
        };
        axis.bar(&mut shapes[shape].path, row, (wait.from, wait.until), 0.125);
    }
    rows("What holds it", labels.len(), labels, shapes.into())
}

/// A row for each name, in the order in which they change.
fn pods(report: &Report, axis: Axis) -> Option<Plot> {
    let mut by_name: BTreeMap<&str, Vec<&PodLife>> = BTreeMap::new();
    for pod in &report.pods {
        by_name.entry(&pod.name).or_default().push(pod);
    }
    let mut all: Vec<_> = by_name.into_iter().collect();
    all.sort_by_key(|(_, lives)| {
        lives[0].created.or(lives[0].stopping).map_or(u32::MAX, Time::millis)
    });
    let shown: Vec<_> = all.iter().step_by(all.len().div_ceil(ROWS).max(1)).collect();
    let is_named = shown.len() <= NAMED_ROWS;
    let mut shapes = [
        ("old", "old version"),
        ("unready", "stopping"),
        ("starting", "starting"),
        ("new", "new version"),
        ("bad", "stays unready"),
    ]
    .map(|(class, legend)| shape(class, legend, String::new()));
    for (row, pod) in (0..).zip(&shown).flat_map(|(row, it)| it.1.iter().map(move |pod| (row, pod)))
    {
        let created = pod.created.unwrap_or_default();
        let fails = pod.ready.is_none() && report.outcome != Outcome::Finishes;
        let parts = [
            (if fails { 4 } else { 2 }, Some(created), pod.ready.or(pod.stopping)),
            (if pod.new { 3 } else { 0 }, pod.ready, pod.down.or(pod.stopping)),
            (4, pod.down, pod.stopping),
            (1, pod.stopping, pod.gone),
        ];
        for (shape, from, until) in parts.into_iter().filter(|(_, from, until)| from != until) {
            let Some(from) = from else { continue };
            axis.bar(
                &mut shapes[shape].path,
                row,
                (from, until),
                if is_named { 0.125 } else { 0.0 },
            );
        }
    }
    let labels = match is_named {
        true => shown.iter().map(|(name, _)| (*name).to_owned()).collect(),
        false => vec![format!("{} of {} Pods", shown.len(), all.len())],
    };
    rows("Pods", shown.len(), labels, shapes.into())
}

fn rows(
    title: &'static str,
    rows: usize,
    labels: Vec<String>,
    mut shapes: Vec<Shape>,
) -> Option<Plot> {
    shapes.retain(|it| !it.path.is_empty());
    let pixels = if labels.len() == rows { rows * 18 } else { rows * (360 / rows) };
    (rows > 0).then_some(Plot { title, labels, is_scale: false, pixels, height: rows, shapes })
}
