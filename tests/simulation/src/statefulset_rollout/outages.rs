//! Seeded outages of the systems outside the cluster, and what must hold despite them.

use std::collections::BTreeSet;
use std::ops::Range;

use fakeservices::{Outage, Service};
use jiff::{SignedDuration, Timestamp};
use serde::Serialize;
use serde_json::json;

use super::script::{Script, Step};
use super::snapshot::Snapshot;
use crate::pods::NAME;
use crate::testbed::Testbed;

/// A blocking query that gets no response times out within this time.
const DETECTION: SignedDuration = SignedDuration::from_secs(45);

/// The script of `seed`, with one outage of each service that it uses.
pub fn script(seed: u64) -> Script {
    let mut script = Script::of(seed);
    let (steps, mut rng) = (&mut script.steps, fastrand::Rng::with_seed(!seed));
    for service in [Service::Consul, Service::Releases, Service::Slack] {
        let outage = rng.choice([Outage::Away, Outage::Slow, Outage::Nonsense]);
        let start = rng.usize(..steps.len());
        steps.insert(rng.usize(start + 1..=steps.len()), Step::Outage(service, None));
        steps.splice(start..start, [Step::Outage(service, outage), Step::Wait(rng.u32(..90))]);
    }
    script
}

/// The result in a status or in a callback's body, if the rollout has ended.
pub(super) fn result(source: &impl Serialize) -> Option<String> {
    let source = json!(source);
    let [phase, identity, revision] = ["phase", "rolloutIdentity", "updateRevision"]
        .map(|field| source[field].as_str().unwrap_or_default());
    let percent = source.get("percent").unwrap_or(&source["percentDeployed"]);
    matches!(phase, "RolloutDone" | "RolloutFailed")
        .then(|| format!("{phase} {identity} {revision} {percent}"))
}

/// No Pod is evicted while Consul is down.
pub(super) fn check_gate(testbed: &mut Testbed, outage: Range<Timestamp>) {
    let known = outage.start + DETECTION..outage.end;
    for line in testbed.recorder.recording().log.iter().filter(|line| line.contains("/eviction")) {
        let at: Timestamp = line.split(' ').next().and_then(|at| at.parse().ok()).expect("a time");
        if known.contains(&at) {
            testbed.broken.push(format!("gate: Consul was down at {line}"));
        }
    }
}

/// Every result was called back, and nothing else.
pub(super) fn check_callbacks(testbed: &mut Testbed) {
    let received = testbed.services.releases.received(NAME);
    let received: BTreeSet<String> =
        received.iter().map(|callback| result(&callback.body).unwrap_or_default()).collect();
    let results = &testbed.recorder.recording().results;
    if received != *results {
        testbed.broken.push(format!("callbacks: {received:?} for the results {results:?}"));
    }
}

/// No Slack message is there twice or still open, and the last rollout's says that it is done.
pub(super) fn check_messages(testbed: &mut Testbed) {
    let messages = testbed.services.slack.messages(NAME);
    let ids: BTreeSet<String> = messages.iter().map(|it| it["metadata"].to_string()).collect();
    let texts: Vec<String> = messages.iter().map(|it| it["text"].to_string()).collect();
    let ended =
        |text: &String| [": done", ": failed", ": no longer"].iter().any(|it| text.contains(it));
    let snapshot = Snapshot::rollout(testbed.harness.cluster.server());
    let last = messages
        .iter()
        .find(|it| it["ts"] == json!(snapshot.rollout["status"]["slackMessage"]["ts"]));
    let done = last.is_some_and(|it| it["text"].to_string().contains(": done"));
    if ids.len() < messages.len() || !texts.iter().all(ended) || !done {
        testbed.broken.push(format!("Slack: {} distinct messages in {texts:?}", ids.len()));
    }
}
