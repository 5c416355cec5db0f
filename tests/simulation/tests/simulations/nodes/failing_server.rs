//! An API server that fails at random slows a rollout in proportion, and gets the pauses that it asks for.

use std::ops::Range;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use simcluster::fault::{Fate, Rates, When};
use simulation::testbed::Testbed;
use simulation::{FaultMode, in_virtual_time};
use tokio::time::Instant;

use super::ledger::Ledger;
use super::shape::Shape;

/// The percentage of updates that fail, and the most seconds for the median and for the slowest rollout.
const BOUNDS: [(u8, u64, u64); 3] = [(0, 30, 30), (25, 40, 90), (50, 110, 240)];
/// What a throttled request is told.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Five faults, equally likely. Only updates meet all five, so other requests fail a little less often.
fn rates(percent: u8) -> Rates {
    let each = 1.0 - (1.0 - f64::from(percent) / 100.0).powf(0.2);
    let [conflict, throttled, server_error, unavailable, lost_answer] = [each; 5];
    Rates { conflict, throttled, server_error, unavailable, lost_answer, ..Rates::NONE }
}

/// Seconds until the rollout is done, an hour at most.
async fn finish(testbed: &mut Testbed, ledger: &mut Ledger) -> u64 {
    let began = ledger.now();
    loop {
        testbed.advance(Duration::from_secs(1)).await;
        ledger.look();
        if ledger.members[0].is_done() || ledger.now() >= began + 3600 {
            return ledger.now() - began;
        }
    }
}

/// Updates 16 Pods under a budget of 2. Returns the seconds, and the writes that were repeated too early.
async fn roll(seed: u64, percent: u8) -> (u64, Vec<String>) {
    let shape =
        Shape { name: "web", on_delete: true, replicas: 16, budget: Some(2), ..Shape::default() };
    let mut testbed = Testbed::new(seed, false, &FaultMode::None, |_, _, _| None).await;
    let server = Arc::clone(&testbed.recorder.server);
    let mut ledger = Ledger::new(server, std::slice::from_ref(&shape), false);
    testbed.start_operator();
    for (collection, object) in shape.objects() {
        testbed.send_as_user("POST", &collection, object).await;
    }
    finish(&mut testbed, &mut ledger).await;

    let ((sender, writes), faults) = (mpsc::channel(), testbed.faults.clone());
    testbed.faults.on_write(move |moment| {
        // The path does not tell one new Event from another.
        if moment.when == When::Before && !moment.path.ends_with("/events") {
            let request = format!("{} {}", moment.method, moment.path);
            let _ = sender.send((faults.requests(), request, Instant::now()));
        }
        Fate::Continue
    });
    testbed.faults.set_rates(rates(percent));
    let (path, patch) = shape.change("app:v2", 100);
    ledger.members[0].approved.insert("app:v2".to_owned());
    testbed.send_as_user("PATCH", &path, patch).await;
    let seconds = finish(&mut testbed, &mut ledger).await;
    assert_eq!(ledger.members[0].stable, "app:v2", "seed {seed} at {percent} %");

    let (writes, log): (Vec<_>, _) = (writes.try_iter().collect(), testbed.faults.log());
    let early = writes.iter().filter_map(|(number, request, at)| {
        log.contains(&format!("#{number} {request}: Throttled")).then_some(())?;
        let pause = writes.iter().find(|it| it.0 > *number && it.1 == *request)?.2 - *at;
        (pause < RETRY_AFTER)
            .then(|| format!("seed {seed} at {percent} %: {request} after {pause:?}"))
    });
    (seconds, early.collect())
}

fn check(usual: Range<u64>) {
    let mut broken = Vec::new();
    for (percent, most_median, most) in BOUNDS {
        let mut runs = Vec::new();
        for seed in super::seeds(usual.clone()) {
            let (seconds, early) = in_virtual_time(roll(seed, percent));
            runs.push((seconds, seed));
            broken.extend(early.iter().map(|it| format!("Retry-After: {it}")));
        }
        runs.sort_unstable();
        let ((median, _), (slowest, seed)) = (runs[runs.len() / 2], runs[runs.len() - 1]);
        println!("{percent} % fail: median {median} s, slowest {slowest} s (seed {seed})");
        if median > most_median || slowest > most {
            broken.push(format!("at {percent} %, the bounds are {most_median} s and {most} s"));
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn a_rollout_slows_in_proportion() {
    check(0..7);
}

#[test]
#[ignore = "slow"]
fn more_seeds() {
    check(7..22);
}

#[test]
#[ignore = "very slow"]
fn many_seeds() {
    check(22..100);
}
