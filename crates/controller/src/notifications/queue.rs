//! Which changes of a rollout's report are messages.

use engine::world::Uid;
use jiff::Timestamp;
use objects::Subject;
use resources::canonical::fingerprint;
use resources::notifications::{Notification, Notifications};
use serde_json::json;
use slack::{Observation, Report, ReportState};

/// Bounds the status while the receiver is down. A gap in `sequence` tells it of what is lost.
const MOST_PENDING: usize = 50;
/// In characters.
const LONGEST_TEXT: usize = 500;

/// The rollout that messages are about.
pub(super) struct Origin {
    pub(super) cluster: String,
    pub(super) subject: Subject,
    pub(super) uid: Uid,
}

/// Queues what is new in `observation`, and returns whether anything is.
pub(super) fn observe(
    queue: &mut Notifications,
    origin: &Origin,
    observation: Observation,
    now: Timestamp,
) -> bool {
    let before = queue.sequence;
    match observation {
        Observation::Report(report) => update(queue, origin, &report, now),
        Observation::Closed(why) => close(queue, origin, why, now),
        Observation::Nothing => {}
    }
    queue.sequence != before
}

fn is_open(queue: &Notifications) -> bool {
    !queue.release.is_empty() && queue.result.is_empty()
}

fn update(queue: &mut Notifications, origin: &Origin, report: &Report, now: Timestamp) {
    let open = Some(&queue.release).filter(|_| is_open(queue));
    let Some(release) = report.rollout.as_ref().or(open).cloned() else { return };
    if release != queue.release {
        close(queue, origin, "A newer rollout followed.", now);
        (queue.release, queue.situation) = (release, String::new());
        (queue.from_version, queue.to_version) = (report.from.clone(), report.to.clone());
    } else if queue.result == event(ReportState::Done) {
        // A scaling moves Pods too, but is no release.
        return;
    }
    if report.situation() != queue.situation {
        push(queue, origin, report, now);
    }
}

fn close(queue: &mut Notifications, origin: &Origin, why: &str, now: Timestamp) {
    if is_open(queue) {
        let report =
            Report { state: ReportState::Closed, reason: why.to_owned(), ..Report::default() };
        push(queue, origin, &report, now);
    }
}

fn push(queue: &mut Notifications, origin: &Origin, report: &Report, now: Timestamp) {
    let short = |text: &str| String::from_iter(text.chars().take(LONGEST_TEXT));
    queue.sequence += 1;
    queue.situation = report.situation();
    queue.result =
        if report.state.is_final() { event(report.state).to_owned() } else { String::new() };
    let checks = report.checks.iter();
    let checks = checks
        .map(|it| json!({"name": it.name, "verdict": it.verdict, "detail": short(&it.detail)}));
    let id = fingerprint(&json!([origin.uid.0, queue.sequence, queue.release, queue.situation]));
    let name = event(report.state);
    let mut body = json!({
        "id": id,
        "sequence": queue.sequence,
        "cluster": origin.cluster,
        "kind": origin.subject.front.kind(),
        "namespace": origin.subject.key.namespace,
        "name": origin.subject.key.name,
        "release": queue.release,
        "event": name,
        "time": Timestamp::from_second(now.as_second()).unwrap_or(now),
        "message": short(&report.reason),
        "fromVersion": queue.from_version,
        "toVersion": queue.to_version,
        "percent": report.percent,
        "replicas": report.replicas,
        "updated": report.updated,
        "checks": Vec::from_iter(checks),
    });
    if let Some((step, _)) = report.step {
        body["step"] = step.into();
    }
    queue.pending.push(Notification { id, event: name.to_owned(), body: body.to_string() });
    if queue.pending.len() > MOST_PENDING {
        let is_progress = |it: &Notification| it.event == event(ReportState::Running);
        let least = queue.pending[..MOST_PENDING].iter().position(is_progress).unwrap_or(0);
        queue.pending.remove(least);
    }
}

/// Released names never change.
fn event(state: ReportState) -> &'static str {
    match state {
        ReportState::Running => "Running",
        ReportState::Paused => "Paused",
        ReportState::AwaitingApproval => "AwaitingApproval",
        ReportState::Blocked => "Blocked",
        ReportState::CheckInconclusive => "CheckInconclusive",
        ReportState::CheckFailed => "CheckFailed",
        ReportState::RollingBack => "RollingBack",
        ReportState::Done => "Done",
        ReportState::Failed => "Failed",
        ReportState::RolledBack => "RolledBack",
        ReportState::Closed => "Closed",
    }
}

#[cfg(test)]
mod tests {
    use objects::{Front, Key};

    use super::*;

    fn see(queue: &mut Notifications, release: Option<&str>, state: ReportState, step: u32) {
        let rollout = release.map(str::to_owned);
        let report = Report { rollout, state, step: Some((step, 99)), ..Report::default() };

        let subject = Subject::new(Front::Rollout, Key::new("shop", "web"));
        observe(
            queue,
            &Origin { cluster: String::new(), subject, uid: Uid::from("u") },
            Observation::Report(Box::new(report)),
            Timestamp::UNIX_EPOCH,
        );
    }

    fn bodies(queue: &Notifications) -> impl Iterator<Item = serde_json::Value> {
        queue.pending.iter().map(|it| serde_json::from_str(&it.body).unwrap())
    }

    fn events(queue: &Notifications) -> String {
        Vec::from_iter(bodies(queue).map(|it| format!("{} {}", it["release"], it["event"])))
            .join(", ")
            .replace('"', "")
    }

    #[test]
    fn each_situation_is_sent_once_and_each_release_gets_an_end() {
        use ReportState::{Done, RolledBack, Running};
        let mut queue = Notifications::default();
        let seen = [
            (None, Done),
            (Some("a"), Running),
            (Some("a"), Running),
            (Some("b"), Running),
            (None, RolledBack),
            (None, RolledBack),
            (Some("c"), Done),
            (Some("c"), Running),
        ];
        seen.into_iter().for_each(|(release, state)| see(&mut queue, release, state, 1));
        assert_eq!(events(&queue), "a Running, a Closed, b Running, b RolledBack, c Done");
    }

    #[test]
    fn a_full_queue_loses_progress_first() {
        let mut queue = Notifications::default();
        see(&mut queue, Some("a"), ReportState::Blocked, 1);
        (1..=60).for_each(|step| see(&mut queue, Some("a"), ReportState::Running, step));
        let numbers = Vec::from_iter(bodies(&queue).map(|it| it["sequence"].as_i64().unwrap()));
        assert_eq!(
            (numbers.len(), &numbers[..2], numbers.last()),
            (MOST_PENDING, &[1, 13][..], Some(&61))
        );
    }
}
