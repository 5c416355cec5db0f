//! Plays sessions on one control plane.

use super::audit::{self, Request};
use super::case::{Case, Driver};
use super::clock::Clock;
use super::namespace::Namespace;
use super::rows::Session;
use super::run::Run;
use super::usage::Usage;
use super::watch::Watches;
use crate::processes::{Operator, Paths, Plane, Scope};
use crate::{clock, command};
use anyhow::Context;
use std::fs::File;
use std::io::{Read, Seek};
use std::panic::resume_unwind;
use std::time::Duration;
use support::process::tail;

/// The time between the first Pods of cases that run side by side. Five fit into a wave of 20 s.
pub(super) const STAGGER: Duration = Duration::from_secs(4);
/// How long a Rollout waits on purpose before its first Pod.
const ROLLOUT_DELAY: Duration = Duration::from_secs(3);
/// Lets the control plane write its last statuses and Events before a run.
const REST: Duration = Duration::from_millis(500);
/// The start of every case's namespace.
const PREFIX: &str = "bench-";

/// A control plane with Sluice's resources and roles, and the watches on it.
pub(super) struct Stand<'a> {
    paths: &'a Paths,
    clock: Clock,
    // Before the control plane, so that they end first.
    watches: Watches,
    plane: Plane,
    /// Read as far as the last run.
    audit: File,
}

impl<'a> Stand<'a> {
    pub(super) fn up(paths: &'a Paths) -> anyhow::Result<Self> {
        let clock = Clock::start();
        let gate = |name| format!("--arg={name}:--feature-gates=MaxUnavailableStatefulSet=true");
        let flags = ["kube-apiserver", "kube-controller-manager"].map(gate).to_vec();
        let plane = Plane::up(paths, &[Scope::cluster().account()], flags)?;
        plane.install(&paths.sluice, &Scope::cluster())?;
        let watches = Watches::start(&plane, clock);
        let audit = plane.directory.join("audit.jsonl");
        let audit = File::open(&audit).with_context(|| audit.display().to_string())?;
        Ok(Self { paths, clock, watches, plane, audit })
    }

    /// Returns each case with its median run. Each session has a new operator, so that the peak of its
    /// memory is its own; native cases alone have none.
    pub(super) fn play(
        &self,
        number: usize,
        session: &Session,
    ) -> anyhow::Result<Vec<(Case, Run)>> {
        let has = |driver| session.cases.iter().any(|case| case.driver == driver);
        if session.cases.iter().all(|case| case.driver == Driver::Native) {
            return self.measure(number, session, None);
        }
        let gate = has(Driver::MinReady).then_some("--feature-gates=MinReadySecondsStrategy=true");
        let scope = Scope::cluster().without_services();
        let operator = Operator::start_with(self.paths, &self.plane, &scope, gate.as_slice())?;
        let measured = self
            .measure(number, session, Some(operator.pid()))
            .with_context(|| format!("the end of the operator's log:\n{}", tail(&operator.log)))?;
        drop(operator);
        self.plane.forget_operator()?;
        Ok(measured)
    }

    fn measure(
        &self,
        number: usize,
        session: &Session,
        operator: Option<u32>,
    ) -> anyhow::Result<Vec<(Case, Run)>> {
        let namespace = |(place, &case)| Namespace {
            name: format!("{PREFIX}{number}-{place}"),
            case,
            plane: &self.plane,
            watches: &self.watches,
            clock: self.clock,
        };
        let namespaces: Vec<Namespace> = session.cases.iter().enumerate().map(namespace).collect();
        side_by_side(&namespaces, |_, namespace| namespace.set_up())?;

        let usage = || operator.filter(|_| namespaces.len() == 1).map(Usage::of).transpose();
        let mut runs = vec![Vec::new(); namespaces.len()];
        for revision in 1..=session.runs {
            let began = clock::now();
            let rehearse = |it: &Namespace| it.rehearse(&self.paths.sluice, revision);
            let rehearsed = namespaces.iter().map(rehearse).collect::<anyhow::Result<Vec<_>>>()?;
            clock::sleep(REST);
            let (since, before) = (self.clock.now(), usage()?);
            side_by_side(&namespaces, |place, namespace| {
                clock::sleep(head_start(place, namespace.case));
                namespace.release(revision)
            })?;
            let used = usage()?.zip(before).map(|(after, before)| after.since(before));
            let requests = self.requests(since)?;
            for ((namespace, runs), rehearsed) in namespaces.iter().zip(&mut runs).zip(rehearsed) {
                // A request outside of the cases' namespaces counts for each of them.
                let own = |request: &&Request| {
                    request.namespace == namespace.name || !request.namespace.starts_with(PREFIX)
                };
                let (case, own) = (namespace.case, requests.iter().filter(own).cloned().collect());
                let run = Run::new(case, &namespace.timeline()?, revision, own, used);
                let run = run.with_context(|| format!("{case}: no Pod was replaced"))?;
                command::progress(began, &format!("{case}: {:.2} s", run.span.seconds()));
                if self.watches.had_gap(run.span) {
                    command::print(
                        "  the API server closed a watch, so some events were timed late",
                    );
                }
                runs.push(Run { rehearsed, ..run });
            }
        }
        side_by_side(&namespaces, |_, namespace| namespace.clear())?;
        let cases = session.cases.iter().zip(runs);
        Ok(cases.filter_map(|(&case, runs)| Some((case, Run::median(&runs)?))).collect())
    }

    fn requests(&self, since: f64) -> anyhow::Result<Vec<Request>> {
        let mut log = String::new();
        (&self.audit).read_to_string(&mut log).context("the audit log")?;
        // Half a line is read again next time.
        let unread = log.len() - log.rfind('\n').map_or(0, |end| end + 1);
        (&self.audit).seek_relative(-i64::try_from(unread)?)?;
        let mut requests = audit::requests(&log, self.clock)?;
        requests.retain(|request| request.sent >= since);
        Ok(requests)
    }
}

/// How long a case lets those before it in its session go ahead.
fn head_start(place: u32, case: Case) -> Duration {
    match case.driver {
        Driver::Rollout | Driver::MinReady => (STAGGER * place).saturating_sub(ROLLOUT_DELAY),
        Driver::Native | Driver::StatefulsetRollout => STAGGER * place,
    }
}

fn side_by_side(
    namespaces: &[Namespace],
    work: impl Fn(u32, &Namespace) -> anyhow::Result<()> + Sync,
) -> anyhow::Result<()> {
    let work = &work;
    std::thread::scope(|scope| {
        let start = |(place, namespace)| scope.spawn(move || work(place, namespace));
        let threads: Vec<_> = (0..).zip(namespaces).map(start).collect();
        threads
            .into_iter()
            .try_for_each(|it| it.join().unwrap_or_else(|panic| resume_unwind(panic)))
    })
}
