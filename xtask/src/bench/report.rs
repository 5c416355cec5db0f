//! The results as Markdown.

use super::case::{Case, Driver};
use super::play::STAGGER;
use super::requests;
use super::rows::{Question, Row};
use super::run::Run;
use std::collections::BTreeMap;

/// The operator's memory for one rollout of 100 Pods, at most.
const MEGABYTES: f64 = 35.0;
/// By how many percent a rehearsal may miss the real time.
const PERCENT_OFF: f64 = 10.0;
/// For a figure that a row does not have.
const NONE: &str = "–";

/// The median run of each case that has been measured.
pub(super) type Results = BTreeMap<Case, Run>;

/// All tables that have a row.
pub(super) fn tables(rows: &[Row], results: &Results) -> String {
    let sluice = measured(rows.iter().map(|row| row.case), results);
    let all = measured(rows.iter().flat_map(Row::cases), results);
    [
        ratios(rows, results),
        scale(rows, results),
        rehearsals(&sluice),
        counts(&sluice),
        phases(&all),
    ]
    .concat()
}

/// For each of Sluice's cases, its requests by verb and resource, and its timeline.
pub(super) fn details(rows: &[Row], results: &Results) -> String {
    let cases = measured(rows.iter().map(|row| row.case), results);
    let section = |(case, run): &(Case, &Run)| {
        format!("### {case}\n\n{}```text\n{}```\n\n", by_resource(run), timeline(run))
    };
    cases.iter().map(section).collect()
}

/// Each case once, with its run.
fn measured(cases: impl Iterator<Item = Case>, results: &Results) -> Vec<(Case, &Run)> {
    let mut measured: Vec<(Case, &Run)> = Vec::new();
    for case in cases {
        if measured.iter().all(|(earlier, _)| *earlier != case) {
            measured.extend(results.get(&case).map(|run| (case, run)));
        }
    }
    measured
}

fn ratios(rows: &[Row], results: &Results) -> String {
    let line = |row: &Row| {
        let Question::Ratio(target) = row.question else { return None };
        let (native, run) = (results.get(&row.case.native())?, results.get(&row.case)?);
        let ratio = run.span.seconds() / native.span.seconds();
        Some([
            row.case.to_string(),
            seconds(native.span.seconds()),
            seconds(run.span.seconds()),
            judged(format!("{ratio:.2}"), target.is_none_or(|target| ratio <= target)),
            or_none(target.map(|target| target.to_string())),
            format!("{} / {}", native.most_down, run.most_down),
            or_none(run.usage.map(|it| seconds(it.cpu_seconds))),
            or_none(run.usage.map(|it| judged(megabytes(it.megabytes), it.megabytes <= MEGABYTES))),
        ])
    };
    let mut note = format!(
        "From the first Pod that changes to the last one ready, in the median run. A case is named with \
         the time in which its Pods start. Pods down (native / Sluice) and the operator's memory (at most \
         {MEGABYTES} MB) are the peaks of all runs."
    );
    if results.keys().any(|case| case.driver == Driver::MinReady) {
        note += " With MinReadySeconds the surge starts at once, so the time includes the 3 s that a \
            Rollout waits first.";
    }
    if results.keys().any(|case| case.is_mostly_idle()) {
        note += &format!(
            " The cases of 20 s ran side by side, {} s apart and each in its own namespace, by which their \
             requests are told apart. They shared an operator, so they have no CPU time and memory.",
            STAGGER.as_secs()
        );
    }
    let head = ["", "native", "Sluice", "ratio", "target", "most Pods down", "CPU", "memory"];
    table(head, rows.iter().filter_map(line), &note)
}

fn scale(rows: &[Row], results: &Results) -> String {
    let cases = rows.iter().filter(|row| row.question == Question::Scale).map(|row| row.case);
    let line = |(case, run): (Case, &Run)| {
        let pods = case.pods() as f64;
        [
            case.to_string(),
            seconds(run.span.seconds()),
            milliseconds(run.span.seconds() / pods),
            run.most_down.to_string(),
            run.counts.total().to_string(),
            format!("{:.2}", run.counts.total() as f64 / pods),
            or_none(run.usage.map(|it| seconds(it.cpu_seconds))),
            or_none(run.usage.map(|it| megabytes(it.megabytes))),
        ]
    };
    let head =
        ["", "time", "for each Pod", "most Pods down", "requests", "for each Pod", "CPU", "memory"];
    let note = "How the figures grow with the Pods. A case that only this table has ran once.";
    table(head, measured(cases, results).into_iter().map(line), note)
}

fn rehearsals(cases: &[(Case, &Run)]) -> String {
    let line = |&(case, run): &(Case, &Run)| {
        let rehearsed = run.rehearsed?;
        let off = (rehearsed.seconds / run.span.seconds() - 1.0) * 100.0;
        Some([
            case.to_string(),
            seconds(run.span.seconds()),
            seconds(rehearsed.seconds),
            judged(format!("{off:+.1}%"), off.abs() <= PERCENT_OFF),
            run.most_down.to_string(),
            judged(
                rehearsed.most_down.to_string(),
                rehearsed.most_down == i64::from(run.most_down),
            ),
        ])
    };
    let head = ["", "real", "rehearsed", "difference", "most Pods down", "rehearsed"];
    let note = format!(
        "`sluice rehearse` played each release first, from the live objects. The targets are \
         {PERCENT_OFF}% and as many Pods down."
    );
    table(head, cases.iter().filter_map(line), &note)
}

fn counts(cases: &[(Case, &Run)]) -> String {
    let line = |&(case, run): &(Case, &Run)| {
        let (counts, limit) = (run.counts, requests::limit(case));
        let excess = counts.excess(case, run.span.seconds());
        [
            case.to_string(),
            format!("{} ({})", counts.evictions, counts.refused),
            counts.labels.to_string(),
            counts.statuses.to_string(),
            counts.patches.to_string(),
            counts.others.to_string(),
            counts.groups.to_string(),
            judged(format!("{excess} of {limit}"), excess <= limit),
        ]
    };
    let head = [
        "",
        "evictions (refused)",
        "labels",
        "status writes",
        "patches",
        "others",
        "groups",
        "excess",
    ];
    let note = "The operator's requests from the change until it rests, without watches and the Lease. \
        Patches are those of the StatefulSet or the ReplicaSets, and with MinReadySeconds of the Deployment. \
        The excess is all beyond one eviction and one label for each Pod, and one status write and one patch \
        for each group, at four groups a second at most.";
    table(head, cases.iter().map(line), note)
}

fn phases(cases: &[(Case, &Run)]) -> String {
    let line = |&(case, run): &(Case, &Run)| {
        let phases = run.phases.in_order();
        let sum: f64 = phases.iter().sum();
        let [budget, waiting, evicting, stopping, creating, starting] =
            phases.map(|phase| format!("{} ({:.0}%)", milliseconds(phase), 100.0 * phase / sum));
        [case.to_string(), budget, waiting, evicting, stopping, creating, starting]
    };
    let head = ["", "budget's status", "own waits", "eviction", "stopping", "creating", "starting"];
    let note = "The mean time of a Pod, from when there is room for it until it is ready. First the \
        budget's status has to show the room. Own waits are the rest until the eviction is sent or the \
        ReplicaSet resized; in a native case they are its controller's. An eviction lasts from its first \
        request until the Pod stops. Creating is the workload's controller, until the new Pod exists.";
    table(head, cases.iter().map(line), note)
}

fn by_resource(run: &Run) -> String {
    let mut counts = BTreeMap::new();
    for request in &run.requests {
        *counts.entry((&request.resource, &request.verb, request.code)).or_insert(0) += 1;
    }
    let line = |((resource, verb, code), count): ((&String, &String, u64), u32)| {
        [format!("{verb} {resource}"), code.to_string(), count.to_string()]
    };
    let note =
        "The requests of the median run. Below, seconds count from its first Pod that changes.";
    table(["request", "code", "count"], counts.into_iter().map(line), note)
}

fn timeline(run: &Run) -> String {
    let requests = run.requests.iter().map(|it| {
        let took = milliseconds(it.answered - it.sent);
        (it.sent, format!("{took:>8} {} {} {} {}", it.code, it.verb, it.resource, it.name))
    });
    let ready = run.ready.iter().map(|(at, pod)| (*at, format!("{:13}{pod} is ready", "")));
    let mut lines: Vec<(f64, String)> = requests.chain(ready).collect();
    lines.sort_by(|a, b| a.0.total_cmp(&b.0));
    lines.iter().map(|(at, text)| format!("{:8.3} {text}\n", at - run.span.start)).collect()
}

/// With a note below it; nothing if it has no lines.
fn table<const N: usize>(
    head: [&str; N],
    lines: impl Iterator<Item = [String; N]>,
    note: &str,
) -> String {
    let lines: String = lines.map(|cells| format!("| {} |\n", cells.join(" | "))).collect();
    if lines.is_empty() {
        return lines;
    }
    format!("| {} |\n| --- |{}\n{lines}\n{note}\n\n", head.join(" | "), " ---: |".repeat(N - 1))
}

fn judged(figure: String, is_within: bool) -> String {
    if is_within { figure } else { format!("**{figure}, over**") }
}

fn or_none(figure: Option<String>) -> String {
    figure.unwrap_or_else(|| NONE.to_owned())
}

fn seconds(seconds: f64) -> String {
    format!("{seconds:.2} s")
}

fn milliseconds(seconds: f64) -> String {
    format!("{:.0} ms", seconds * 1000.0)
}

fn megabytes(megabytes: f64) -> String {
    format!("{megabytes:.1} MB")
}

#[cfg(test)]
mod tests {
    use super::super::rows::ROWS;
    use super::*;

    #[test]
    fn figures_over_their_target_stand_out_and_unmeasured_rows_are_left_out() {
        let case = |name| ROWS.iter().find(|row| row.name == name).unwrap().case;
        let (rollout, ssr) = (case("statefulset-1s"), case("ssr-1s"));
        let results = [(ssr.native(), 4.0, 0.0), (rollout, 6.0, 36.0), (ssr, 7.0, 30.0)]
            .map(|(case, seconds, megabytes)| (case, Run::lasting(case, seconds, megabytes)));
        let text = ratios(&ROWS, &results.into());
        let lines: Vec<&str> = text.lines().skip(2).take_while(|line| !line.is_empty()).collect();
        assert_eq!(
            lines,
            [
                "| StatefulSet under a Rollout, 100 Pods, 1 s | 4.00 s | 6.00 s | 1.50 | 1.5 | 1 / 1 | 0.50 s | **36.0 MB, over** |",
                "| StatefulsetRollout, 100 Pods, 1 s | 4.00 s | 7.00 s | **1.75, over** | 1.5 | 1 / 1 | 0.50 s | 30.0 MB |",
            ]
        );
    }
}
