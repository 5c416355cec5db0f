//! Measures where an app's requests go, and holds that against `status.trafficShare`.

use super::app::App;
use super::client::{Client, Request};
use serde_json::Value;
use std::collections::BTreeMap;
use std::mem::replace;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::thread::sleep;
use std::time::Duration;

const SAMPLE: u32 = 200;
/// In percent. Traefik splits exactly, but starts its round anew at each change in the cluster.
const TOLERANCE: u32 = 2;

impl App<'_> {
    /// Sends requests until the channel closes.
    pub(super) fn send_requests(&self, stop: &Receiver<()>) {
        while stop.recv_timeout(Duration::from_millis(100)) == Err(RecvTimeoutError::Timeout) {
            let mut client = self.client.lock().unwrap();
            for request in self.requests {
                self.get(&mut client, *request);
            }
        }
    }

    /// Waits until `new` answers this share of the requests and `v1` the others, and the status says so.
    #[track_caller]
    pub(super) fn splits(&self, request: Request, new: &str, percent: u32) {
        self.compare(request, new, percent, |status| {
            let share = &status["trafficShare"];
            share["updated"] == percent && share["stable"] == 100 - percent
        });
    }

    /// Waits until `new` answers all such requests, and the status says that the step's matches apply.
    #[track_caller]
    pub(super) fn matches(&self, request: Request, new: &str) {
        self.compare(request, new, 100, |status| {
            status["trafficShare"]["matchesOfStep"] == status["currentStepIndex"]
        });
    }

    /// Waits until one version answers all such requests, where no status tells of them.
    #[track_caller]
    pub(super) fn reaches(&self, request: Request, tag: &str) {
        let what = format!("{tag} answers all of {request}");
        self.until(&what, || self.sample(request, tag, 100).is_some());
    }

    /// How many such requests a version has answered so far.
    pub(super) fn answered(&self, request: Request, tag: &str) -> u32 {
        let client = self.client.lock().unwrap();
        client.answers.get(&(request, tag.to_owned())).copied().unwrap_or(0)
    }

    #[track_caller]
    pub(super) fn never_reached(&self, request: Request, tag: &str) {
        assert_eq!(self.answered(request, tag), 0, "{}: {request} has reached {tag}", self.name);
    }

    /// Reports the requests that fail during an outage that the story causes, without holding them against Sluice.
    pub(super) fn with_outage(&self, outage: impl FnOnce()) {
        let before = self.client.lock().unwrap().failures;
        let was_emptied = self.seen(|seen| seen.was_emptied);
        outage();
        self.seen(|seen| seen.was_emptied = was_emptied);
        let failed = replace(&mut self.client.lock().unwrap().failures, before) - before;
        self.measured.lock().unwrap().push(format!("{failed} failed in the outage"));
    }

    /// Prints the counts, and returns whether no request failed and the stable Service was never empty.
    pub(super) fn report(&self) -> bool {
        let client = self.client.lock().unwrap();
        let (answers, failures) = (client.answers.values().sum::<u32>(), client.failures);
        let was_emptied = self.seen(|seen| seen.was_emptied);
        let empty = if was_emptied { "; THE STABLE SERVICE WAS EMPTY" } else { "" };
        println!("{}: {answers} answered, {failures} failed{empty}", self.name);
        self.measured.lock().unwrap().iter().for_each(|line| println!("  {line}"));
        failures == 0 && !was_emptied
    }

    /// The status must agree both before and after the sample.
    #[track_caller]
    fn compare(&self, request: Request, new: &str, percent: u32, agrees: impl Fn(&Value) -> bool) {
        let status =
            || Some(self.seen(|seen| seen.statuses[request.workload].clone())).filter(&agrees);
        let line = || {
            let (_, measured, status) = (status()?, self.sample(request, new, percent)?, status()?);
            let (step, share) = (&status["currentStepIndex"], &status["trafficShare"]);
            Some(format!(
                "step {step} {request:<20} {new} measured {measured:>5.1}%, reported {share}"
            ))
        };
        self.until(&format!("{new} answers {percent}% of {request}, as reported"), || {
            line().map(|line| self.measured.lock().unwrap().push(line)).is_some()
        });
    }

    /// The percentage that `new` answers, if that is close to `percent` and `v1` answers the rest.
    fn sample(&self, request: Request, new: &str, percent: u32) -> Option<f64> {
        // Spares the proxy while samples are repeated.
        sleep(Duration::from_secs(1));
        let (mut client, mut counts) = (self.client.lock().unwrap(), BTreeMap::new());
        for tag in (0..SAMPLE).filter_map(|_| self.get(&mut client, request)) {
            *counts.entry(tag).or_insert(0_u32) += 1;
        }
        self.note(format!("{request} gets {counts:?}"));
        let [new, old] = [new, "v1"].map(|tag| counts.remove(tag).unwrap_or(0));
        let tolerance = if matches!(percent, 0 | 100) { 0 } else { TOLERANCE * SAMPLE / 100 };
        let fits = old + new == SAMPLE && new.abs_diff(percent * SAMPLE / 100) <= tolerance;
        fits.then(|| f64::from(new * 100) / f64::from(SAMPLE))
    }

    fn get(&self, client: &mut Client, request: Request) -> Option<String> {
        let failed = |error: &_| self.note(format!("A REQUEST FAILED: {request}: {error}"));
        client.get(request).inspect_err(failed).ok()
    }
}
