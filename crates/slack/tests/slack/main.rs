//! The notifier against a fake Slack, in virtual time.

mod block_kit;
mod crashes;
mod errors;
mod limits;
mod messages;

use std::collections::BTreeMap;
use std::time::Duration;

use fakeservices::slack::{FakeSlack, Mishap, TOKEN};
use outbound::{Client, Secret};
use serde_json::Value;
use slack::{MovingPod, Notifier, Observation, Receipt, Report, ReportState, Workspace};
use tokio::time::{Instant, timeout_at};

const CHANNEL: &str = "#rollouts";
const POST: &str = "chat.postMessage";
const UPDATE: &str = "chat.update";

/// A rollout of 1,000 Pods, of which `moving` are in motion.
fn report(state: ReportState, moving: u32) -> Report {
    let pod = |ordinal: u32| MovingPod {
        name: format!("web-{ordinal}"),
        state: "Starting".into(),
        version: "v2".into(),
        node: format!("node-{}", ordinal % 7),
    };
    Report {
        rollout: Some("first".into()),
        channel: CHANNEL.into(),
        name: "web".into(),
        place: "eu-1/shop".into(),
        state,
        from: "v1".into(),
        to: "v2".into(),
        percent: 100,
        replicas: 1000,
        updated: 1000 - moving,
        pods: (0..moving).map(pod).collect(),
        ..Report::default()
    }
}

fn second(report: Report) -> Report {
    Report { rollout: Some("second".into()), ..report }
}

/// Stands in for the control loop: it stores each receipt and shows the object again.
struct Operator {
    slack: FakeSlack,
    workspace: Workspace,
    notifier: Notifier<String>,
    objects: BTreeMap<String, (Report, Receipt)>,
    /// Whether status writes succeed.
    writes: bool,
}

impl Operator {
    fn new() -> Self {
        let slack = FakeSlack::default();
        let client = Client::over(slack.router());
        let workspace = Workspace::new(client, "http://slack.invalid/api", Secret::value(TOKEN));
        let notifier = Notifier::new(workspace.clone());
        Self { slack, workspace, notifier, objects: BTreeMap::new(), writes: true }
    }

    fn observe(&mut self, report: Report) {
        let (known, receipt) = self.objects.entry(report.name.clone()).or_default();
        known.clone_from(&report);
        self.notifier.observe(
            known.name.clone(),
            Observation::Report(report.into()),
            receipt,
            true,
        );
    }

    async fn run(&mut self, seconds: u64) {
        let end = Instant::now() + Duration::from_secs(seconds);
        while let Ok((name, receipt)) = timeout_at(end, self.notifier.next()).await {
            if let Some(object) = self.objects.get_mut(&name).filter(|_| self.writes) {
                object.1 = receipt;
                let report = object.0.clone();
                self.observe(report);
            }
        }
    }

    /// Observes `report` and lets 20 seconds pass, which is less than a call's timeout.
    async fn show(&mut self, report: Report) {
        self.observe(report);
        self.run(20).await;
    }

    fn restart(&mut self) {
        self.notifier = Notifier::new(self.workspace.clone());
        for (report, _) in self.objects.clone().into_values() {
            self.observe(report);
        }
    }

    fn fail_once(&self, method: &'static str, mishap: Mishap) {
        let mut mishap = Some(mishap);
        self.slack.script(move |called, _| mishap.take_if(|_| called == method));
    }

    fn count(&self, method: &str) -> usize {
        self.slack.calls().iter().filter(|call| call.method == method).count()
    }

    fn problem(&self) -> Option<&str> {
        self.objects["web"].1.problem.as_ref().map(|problem| &*problem.reason)
    }

    #[track_caller]
    fn assert_channel(&self, expect: &[&str]) {
        assert_texts(&self.slack.messages(CHANNEL), expect);
    }

    /// Checks the replies to the latest message.
    #[track_caller]
    fn assert_thread(&self, expect: &[&str]) {
        let parent = self.slack.messages(CHANNEL).pop().expect("a message");
        assert_texts(&self.slack.replies(CHANNEL, &parent), expect);
    }
}

#[track_caller]
fn assert_texts(messages: &[Value], expect: &[&str]) {
    let texts: Vec<String> = messages.iter().map(|it| it["text"].to_string()).collect();
    let same = texts.iter().zip(expect).all(|(text, part)| text.contains(part));
    assert!(same && texts.len() == expect.len(), "expected {expect:?} in {texts:#?}");
}
