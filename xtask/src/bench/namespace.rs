//! One case in a namespace of its own: set up, released again and again, and cleared away.

use super::case::{Case, Driver};
use super::clock::Clock;
use super::manifests;
use super::rehearsed::Rehearsed;
use super::timeline::Timeline;
use super::watch::Watches;
use crate::clock;
use crate::processes::{Plane, lines, output};
use anyhow::{Context, ensure};
use serde_json::Value;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// How often the timeline is looked at. No figure depends on it.
const POLL: Duration = Duration::from_millis(200);
/// After so many seconds without progress, a case has failed. A budget can count an evicted Pod as
/// disrupted for two minutes.
const PATIENCE: f64 = 150.0;

pub(super) struct Namespace<'a> {
    pub(super) name: String,
    pub(super) case: Case,
    pub(super) plane: &'a Plane,
    pub(super) watches: &'a Watches,
    pub(super) clock: Clock,
}

impl Namespace<'_> {
    /// Creates everything at revision 0.
    pub(super) fn set_up(&self) -> anyhow::Result<()> {
        self.plane.create_namespace(&self.name)?;
        self.apply(&manifests::workloads(self.case, 0))?;
        self.wait_for_pods(self.case.pods(), 0)?;
        self.apply(&manifests::companions(self.case))?;
        self.wait_for_rollouts()
    }

    /// Changes the template, and returns when nothing is left to do.
    pub(super) fn release(&self, revision: u32) -> anyhow::Result<()> {
        self.apply(&manifests::workloads(self.case, revision))?;
        self.wait_for_pods(self.case.pods(), revision)?;
        self.wait_for_rollouts()
    }

    /// Rehearses that release against the live objects, if the case asks for it.
    pub(super) fn rehearse(
        &self,
        sluice: &Path,
        revision: u32,
    ) -> anyhow::Result<Option<Rehearsed>> {
        if !self.case.is_rehearsed {
            return Ok(None);
        }
        let workloads = manifests::workloads(self.case, revision);
        let name = workloads[0]["metadata"]["name"].as_str().context("a workload has a name")?;
        let mut command = Command::new(sluice);
        command
            .args(["rehearse", name, "--filename=-", "--namespace", &self.name, "--output=json"])
            .arg(format!("--start-up={}s", self.case.start_seconds))
            .args(["--jitter=0", "--shut-down", manifests::SHUT_DOWN, "--kubeconfig"])
            .arg(self.plane.directory.join("kubeconfig"));
        let report: Value = output(&mut command, &lines(&workloads))?.parse()?;
        Rehearsed::of(&report).context("the rehearsal replaced no Pod").map(Some)
    }

    /// Removes the Pods and what would bring them back. Deleting the namespace would take longer.
    pub(super) fn clear(&self) -> anyhow::Result<()> {
        let rollouts = self.rollouts().map(|(kind, _)| kind);
        for kinds in rollouts.into_iter().chain(["deployments,statefulsets,poddisruptionbudgets"]) {
            self.kubectl(&["delete", kinds, "--all"], "")?;
        }
        self.wait_for_pods(0, 0)
    }

    pub(super) fn timeline(&self) -> anyhow::Result<Timeline> {
        self.watches.read(&self.name, Timeline::clone)
    }

    fn apply(&self, objects: &[Value]) -> anyhow::Result<()> {
        if !objects.is_empty() {
            let apply = ["apply", "--server-side", "--validate=false", "--filename", "-"];
            self.kubectl(&apply, &lines(objects))?;
        }
        Ok(())
    }

    fn wait_for_pods(&self, pods: usize, revision: u32) -> anyhow::Result<()> {
        let began = self.clock.now();
        loop {
            let look = |timeline: &Timeline| (timeline.has_only(pods, revision), timeline.changed);
            let (is_done, changed) = self.watches.read(&self.name, look)?;
            if is_done {
                return Ok(());
            }
            ensure!(
                self.clock.now() - changed.max(began) < PATIENCE,
                "{}: no Pod has changed for {PATIENCE} s, on the way to {pods} of revision {revision}\n{}",
                self.case,
                self.describe()?,
            );
            clock::sleep(POLL);
        }
    }

    /// Sluice's resource, and the phase in which it rests.
    fn rollouts(&self) -> Option<(&'static str, &'static str)> {
        match self.case.driver {
            Driver::Native => None,
            Driver::Rollout | Driver::MinReady => Some(("rollouts", "Healthy")),
            Driver::StatefulsetRollout => Some(("statefulsetrollouts", "RolloutDone")),
        }
    }

    fn wait_for_rollouts(&self) -> anyhow::Result<()> {
        let Some((kind, phase)) = self.rollouts() else { return Ok(()) };
        let rests = |rollout: &Value| {
            rollout["status"]["phase"] == phase
                && rollout["status"]["observedGeneration"] == rollout["metadata"]["generation"]
        };
        let began = self.clock.now();
        loop {
            // First, because kubectl would take CPU time from the operator's last steps.
            clock::sleep(2 * POLL);
            let list: Value = self.kubectl(&["get", kind, "--output=json"], "")?.parse()?;
            if list["items"].as_array().context("a list without items")?.iter().all(rests) {
                return Ok(());
            }
            ensure!(
                self.clock.now() - began < PATIENCE,
                "{}: the Pods are ready, but the phase is not {phase} after {PATIENCE} s\n{}",
                self.case,
                self.describe()?,
            );
        }
    }

    fn describe(&self) -> anyhow::Result<String> {
        let kinds = "deployments,statefulsets,poddisruptionbudgets";
        let rollouts = self.rollouts().map_or_else(String::new, |(kind, _)| format!(",{kind}"));
        self.kubectl(&["get", &format!("{kinds}{rollouts}"), "--output=wide"], "")
    }

    fn kubectl(&self, arguments: &[&str], input: &str) -> anyhow::Result<String> {
        output(self.plane.kubectl().args(["--namespace", &self.name]).args(arguments), input)
    }
}
