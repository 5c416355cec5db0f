//! Messages as pure functions of a report. Sizes stay a tenth below Slack's limits.

use jiff::{SignedDuration, Timestamp};

use crate::message::{Block, Message};
use crate::report::{CheckLine, MovingPod, Report, ReportState};
use crate::text::{clean, code, link, safe};

const PAGE_PODS: usize = 50;
const PAGE_BYTES: usize = 9_000;
/// More pages than this could not be kept current.
const PAGES: usize = 40;
const SECTION_BYTES: usize = 2_700;
const TEXT_BYTES: usize = 3_600;
const REASON_BYTES: usize = 1_500;
/// For a name, version or branch.
const NAME_BYTES: usize = 90;
/// The share comes after its matches, which may be long.
const TRAFFIC_BYTES: usize = 600;
/// As many as a RolloutCheck has at most. Their lines fit into one section.
const CHECKS: usize = 10;
/// As many as fit into one section.
const WARNINGS: usize = 4;
const BAR_CELLS: u32 = 20;

/// The rollout's message in the channel.
pub fn overview(report: &Report, started: Timestamp) -> Message {
    let name = safe(&report.name, NAME_BYTES);
    let fields = [
        ("Version", versions(report, " → ", code)),
        ("Where", safe(&report.place, 2 * NAME_BYTES)),
        ("Style", safe(&report.style, NAME_BYTES)),
        ("Target", target(report)),
        ("Traffic to the new Pods", safe(traffic(report), TRAFFIC_BYTES)),
        ("Routes", safe(if report.state.is_final() { "" } else { &report.routes }, TRAFFIC_BYTES)),
        ("Updating", safe(domain(report), NAME_BYTES)),
    ];
    let fields = fields.iter().filter(|(_, value)| !value.is_empty());
    let mut blocks = vec![
        Block::Header(format!("{} {name}: {}", symbol(report.state), headline(report))),
        Block::Fields(fields.map(|(label, value)| format!("*{label}*\n{value}")).collect()),
        Block::Section(format!("{}\n{}", bar(report), counts(report))),
    ];
    let checks = join(report.checks.iter().take(CHECKS).map(check_line), "\n");
    blocks.extend((!checks.is_empty()).then_some(Block::Section(checks)));
    let reason = safe(&report.reason, REASON_BYTES);
    blocks.extend((!reason.is_empty()).then_some(Block::Section(reason)));
    let warnings = warnings(report, safe, "\n");
    blocks.extend((!warnings.is_empty()).then_some(Block::Section(warnings)));
    let link = link(&report.release_url).unwrap_or_default();
    let text = join([safe(&summary(report), TEXT_BYTES - link.len() - 1), link.clone()], " ");
    let context = [origin(report, code), times(report, started), link];
    blocks.push(Block::Context(context.into_iter().filter(|it| !it.is_empty()).collect()));
    Message { text, blocks }
}

/// The Pods in motion, for the thread. Only a failure keeps them at the end, where they show what broke.
pub fn pages(report: &Report) -> Vec<Message> {
    let (title, mut pods) = match report.state {
        ReportState::Failed => ("Pods in motion at the failure", &report.pods[..]),
        state if state.is_final() => return Vec::new(),
        _ => ("Pods in motion", &report.pods[..]),
    };
    let lines: Vec<String> = pods.iter().map(pod_line).collect();
    let pages = split(&lines, PAGE_PODS, PAGE_BYTES).take(PAGES).zip(1..).map(|(lines, number)| {
        let title = format!("{title}, page {number}");
        let listed = pods.split_off(..lines.len()).unwrap_or_default();
        let listed = join(listed.iter().map(|pod| format!("{} {}", pod.name, pod.state)), ", ");
        let sections =
            split(lines, PAGE_PODS, SECTION_BYTES).map(|it| Block::Section(it.join("\n")));
        Message {
            text: safe(&format!("{title}: {listed}"), TEXT_BYTES),
            blocks: [Block::Context(vec![title])].into_iter().chain(sections).collect(),
        }
    });
    pages.collect()
}

/// A page that is kept for the next group of Pods.
pub(crate) fn spare_page() -> Message {
    let text = "No more Pods in motion.".to_owned();
    Message { blocks: vec![Block::Context(vec![text.clone()])], text }
}

/// The whole message as sentences, not yet escaped.
pub(crate) fn summary(report: &Report) -> String {
    let domain = clean(domain(report), NAME_BYTES);
    let traffic = clean(traffic(report), TRAFFIC_BYTES);
    let verdict = |it: &CheckLine| clean(&format!("{} {}", it.name, it.verdict), NAME_BYTES);
    let checks = join(report.checks.iter().take(CHECKS).map(verdict), ", ");
    let sentences = [
        format!("{}: {}", subject(report), headline(report)),
        format!("Target {}", target(report)),
        counts(report),
        if traffic.is_empty() { traffic } else { format!("Traffic to the new Pods: {traffic}") },
        if domain.is_empty() { domain } else { format!("Updating {domain}") },
        if checks.is_empty() { checks } else { format!("Checks: {checks}") },
        clean(&report.reason, REASON_BYTES),
        warnings(report, clean, ". "),
        origin(report, clean),
    ];
    join(sentences.map(|it| it.trim_end_matches('.').to_owned()), ". ") + "."
}

/// What remains true of a rollout whose end nobody saw, not yet escaped.
pub(crate) fn summary_without_result(report: &Report) -> String {
    format!("{}: {}.", subject(report), ReportState::Closed.words())
}

/// A message of a summary alone.
pub(crate) fn short(summary: &str) -> Message {
    Message::plain(safe(summary, TEXT_BYTES))
}

/// The debug line for Pods that began to move together.
pub(crate) fn group(names: &[&str], at: Timestamp) -> String {
    let (seconds, fallback) = (at.as_second(), at.strftime("%H:%M:%S UTC"));
    let (count, names) = (names.len(), safe(&names.join(", "), 250));
    format!("<!date^{seconds}^{{time_secs}}|{fallback}> group of {count}: {names}")
}

/// Takes as many debug lines as fit into one message.
pub(crate) fn take_groups(lines: &mut Vec<String>) -> Message {
    let count = split(lines, usize::MAX, TEXT_BYTES).next().map_or(0, <[_]>::len);
    Message::plain(join(lines.drain(..count), "\n"))
}

fn symbol(state: ReportState) -> &'static str {
    match state {
        ReportState::Running => "🚀",
        ReportState::Paused => "⏸️",
        ReportState::AwaitingApproval => "✋",
        ReportState::Blocked | ReportState::CheckInconclusive => "🚧",
        ReportState::RollingBack | ReportState::RolledBack => "⏪",
        ReportState::Done => "✅",
        ReportState::Failed | ReportState::CheckFailed => "❌",
        ReportState::Closed => "⏹️",
    }
}

fn headline(report: &Report) -> String {
    match report.state {
        ReportState::Done if report.percent < 100 => format!("done at {}%", report.percent),
        state => state.words().to_owned(),
    }
}

fn subject(report: &Report) -> String {
    let object = clean(&format!("{} in {}", report.name, report.place), 3 * NAME_BYTES);
    join([object, versions(report, " to ", clean)], ", ")
}

fn versions(report: &Report, arrow: &str, show: fn(&str, usize) -> String) -> String {
    match (report.from.as_str(), report.to.as_str()) {
        (_, "") => String::new(),
        ("", to) => show(to, NAME_BYTES),
        (from, to) => format!("{}{arrow}{}", show(from, NAME_BYTES), show(to, NAME_BYTES)),
    }
}

fn target(report: &Report) -> String {
    let step = report.step.map(|(step, steps)| format!(" (step {step} of {steps})"));
    format!("{}%{}", report.percent, step.unwrap_or_default())
}

fn traffic(report: &Report) -> &str {
    if report.state.is_final() { "" } else { &report.traffic }
}

fn warnings(report: &Report, text: fn(&str, usize) -> String, separator: &str) -> String {
    let shown = report.warnings.iter().take(if report.state.is_final() { 0 } else { WARNINGS });
    join(shown.map(|it| format!("Warning: {}", text(it, TRAFFIC_BYTES))), separator)
}

fn domain(report: &Report) -> &str {
    if report.state.is_final() { "" } else { &report.domain }
}

/// Rounds down, so that the bar is full only when every Pod is updated.
fn bar(report: &Report) -> String {
    let percent = (u64::from(report.updated) * 100 / u64::from(report.replicas.max(1))).min(100);
    let cell = |at: u32| if u64::from(at * 100 / BAR_CELLS) <= percent { '█' } else { '░' };
    format!("`{}` {percent}%", String::from_iter((1..=BAR_CELLS).map(cell)))
}

fn counts(report: &Report) -> String {
    let what = match report.state {
        ReportState::RollingBack | ReportState::RolledBack => "ready at the previous version",
        ReportState::Closed => "updated and ready when last seen",
        _ => "updated and ready",
    };
    let pods = if report.replicas == 1 { "Pod" } else { "Pods" };
    let counts = format!("{} of {} {pods} {what}", report.updated, report.replicas);
    match report.pods.len() {
        moving @ 1.. if !report.state.is_final() => format!("{counts}, {moving} in motion"),
        _ => counts,
    }
}

fn origin(report: &Report, show: fn(&str, usize) -> String) -> String {
    let commit = report.commit.get(..12).unwrap_or(&report.commit);
    let parts =
        [("Launched by", &*report.launched_by), ("Branch", &report.branch), ("Commit", commit)];
    let known = parts.into_iter().filter(|(_, value)| !value.trim().is_empty());
    join(known.map(|(label, value)| format!("{label} {}", show(value, NAME_BYTES))), " · ")
}

/// Absolute times, which are still right a week later.
fn times(report: &Report, started: Timestamp) -> String {
    let date = |at: Timestamp| {
        let fallback = at.strftime("%Y-%m-%d %H:%M UTC");
        format!("<!date^{}^{{date_short}} {{time}}|{fallback}>", at.as_second())
    };
    if !report.state.is_final() || report.state == ReportState::Closed {
        return format!("Started {}", date(started));
    }
    match SignedDuration::from_secs(report.at.duration_since(started).as_secs()) {
        took if took.is_positive() => format!("Ended {} after {took:#}", date(report.at)),
        _ => format!("Ended {}", date(report.at)),
    }
}

fn check_line(check: &CheckLine) -> String {
    let (name, verdict) = (code(&check.name, NAME_BYTES), safe(&check.verdict, 20));
    join([format!("{name} *{verdict}*"), safe(&check.detail, 140)], " · ")
}

fn pod_line(pod: &MovingPod) -> String {
    let details = [&pod.state, &pod.version, &pod.node].map(|it| safe(it, NAME_BYTES));
    format!("{} {}", code(&pod.name, 253), join(details, " · "))
}

/// Joins the parts that are not empty.
fn join(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join(separator)
}

/// Splits `lines` into runs of at most `count` lines and `bytes` bytes.
fn split(mut lines: &[String], count: usize, bytes: usize) -> impl Iterator<Item = &[String]> {
    std::iter::from_fn(move || {
        let fitting = lines
            .iter()
            .take(count)
            .scan(bytes, |room, line| room.checked_sub(line.len() + 1).map(|left| *room = left));
        let fitting = fitting.count().max(1);
        lines.split_off(..fitting)
    })
}
