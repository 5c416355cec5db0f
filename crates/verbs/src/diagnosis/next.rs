//! Turns remedies into commands.

use engine::analysis::{self, Verdict};
use engine::explain::{Details, HeldBy};
use engine::history::ReleaseHistory;
use engine::quantity::IntOrPercent;
use engine::reason::Reason;
use engine::remedy::Remedy;
use engine::rollback::old_pods_down;
use engine::world::BudgetLimit;
use objects::{Front, Kind};
use resources::checks::impossible_name;
use resources::update_rules::{
    ANNOTATIONS, GROUP, MAX_UNAVAILABLE, UPDATE_BY, UPDATE_LAST, UpdateRules,
};
use serde_json::{Value, json};
use view::check::CheckView;
use view::kind;
use view::warning::Warning;

use super::evidence::Evidence;
use super::fleet::down;
use super::{NextStep, Purpose};
use crate::facts::revision::{Revision, describe};
use crate::facts::workload::WorkloadFacts;
use crate::find::FoundRollout;

/// Collects the commands for one rollout, in the order of the calls.
pub(super) struct NextSteps<'a> {
    pub(super) found: &'a FoundRollout,
    pub(super) operator_down: bool,
    steps: Vec<NextStep>,
    /// A rollback that is possible, but probably not what the user needs.
    last_resort: Option<NextStep>,
}

impl<'a> NextSteps<'a> {
    pub(super) fn new(found: &'a FoundRollout, warnings: &[Warning]) -> Self {
        let silence = warnings.iter().find(|it| it.silent_since.is_some());
        let mut next =
            Self { found, operator_down: silence.is_some(), steps: Vec::new(), last_resort: None };
        if let Some(command) = silence.and_then(|it| it.command.clone()) {
            next.push("check the operator", command);
        }
        next
    }

    pub(super) fn finish(self) -> Vec<NextStep> {
        self.steps.into_iter().chain(self.last_resort).collect()
    }

    pub(super) fn push(&mut self, why: &str, command: String) {
        let step = NextStep { why: why.to_owned(), command, purpose: Purpose::Other };
        if !self.steps.contains(&step) {
            self.steps.push(step);
        }
    }

    /// A verb that has no effect without the operator.
    pub(super) fn advance(&mut self, why: &str, verb: &str) {
        if !self.operator_down {
            self.push(why, self.found.command(verb));
        }
    }

    pub(super) fn kubectl(&mut self, why: &str, arguments: &[&str]) {
        self.push(why, self.found.kubectl(arguments));
    }

    pub(super) fn patch(&mut self, why: &str, object: &str, spec: &Value) {
        self.kubectl(
            why,
            &["patch", object, "--type", "merge", "-p", &json!({"spec": spec}).to_string()],
        );
    }

    /// The change of a budget or workload that lifts a block.
    pub(super) fn unblock(&mut self, reason: Option<Reason>, workload: &WorkloadFacts) {
        let budget =
            workload.budgets.first().map(|it| (format!("pdb/{}", it.budget.name), &it.budget));
        match (reason.and_then(Reason::remedy), budget) {
            (Some(Remedy::RaiseMaxUnavailable), Some((name, budget))) => {
                // A DaemonSet's budget only works with minAvailable as a number.
                let absolute = workload.kind.is_on_nodes()
                    || matches!(budget.limit, BudgetLimit::MinAvailable(IntOrPercent::Int(_)));
                let spec = match (absolute, budget.limit) {
                    (true, _) => {
                        json!({"minAvailable": budget.expected.max(workload.replicas()).saturating_sub(1)})
                    }
                    (false, BudgetLimit::MinAvailable(_)) => {
                        json!({"maxUnavailable": 1, "minAvailable": null})
                    }
                    (false, _) => json!({"maxUnavailable": 1}),
                };
                self.patch("let the budget allow one disruption", &name, &spec);
            }
            (Some(Remedy::AllowUnhealthyOrDelete), Some((name, _))) => {
                self.patch(
                    "let unready Pods be replaced",
                    &name,
                    &json!({"unhealthyPodEvictionPolicy": "AlwaysAllow"}),
                );
            }
            (_, Some((name, _)))
                if matches!(reason, Some(Reason::BudgetExhausted | Reason::BudgetNotReady)) =>
            {
                self.kubectl("see the budget", &["describe", &name]);
            }
            (Some(Remedy::KeepOneBudget), _) => {
                let names = workload.budgets.iter().map(|it| it.budget.name.as_str());
                let arguments: Vec<&str> = ["describe", "pdb"].into_iter().chain(names).collect();
                self.kubectl("choose the budget to keep", &arguments);
            }
            (Some(Remedy::NameTarget), _) => {
                let pods = |it: &Revision| {
                    workload.pods.iter().filter(|pod| it.is_called(&pod.revision)).count()
                };
                let mut running: Vec<_> =
                    workload.revisions.iter().filter(|it| pods(it) > 0).collect();
                // The template's revision comes last: it is probably the canary.
                running.sort_by_key(|it| it.number);
                for revision in running {
                    let (undo, to) = (self.found.command("undo"), describe(revision));
                    let (running, all) = (pods(revision), workload.pods.len());
                    let why = format!(
                        "move all Pods without steps to {to}, which {running} of {all} run"
                    );
                    self.push(&why, format!("{undo} --to-revision {}", revision.number));
                }
            }
            (Some(Remedy::ScaleUpOrRollBack), _)
                if self.found.front == Front::Rollout && !workload.kind.is_on_nodes() =>
            {
                let name = format!("{}/{}", kind::word(workload.kind), workload.name);
                self.kubectl("make room for a canary", &["scale", &name, "--replicas", "2"]);
            }
            (Some(Remedy::UnpauseWorkload), _) if workload.kind == Kind::Deployment => {
                let name = format!("deployment/{}", workload.name);
                self.kubectl("resume the Deployment", &["rollout", "resume", &name]);
            }
            (Some(Remedy::UnpauseWorkload), _) => {
                let flat = workload.kind == Kind::CloneSet
                    && workload.raw["spec"]["updateStrategy"]["paused"] == true;
                let strategy = if flat {
                    json!({"paused": false})
                } else {
                    json!({"rollingUpdate": {"paused": false}})
                };
                let name = format!("{}/{}", kind::word(workload.kind), workload.name);
                self.patch("unpause the workload", &name, &json!({"updateStrategy": strategy}));
            }
            _ => {}
        }
    }

    /// The way past a held revision. The better one, a change in Git, is no command.
    pub(super) fn rejected(&mut self) {
        if view::rejected::held(&self.found.raw).is_some() {
            self.advance(
                "go on with what Git has, if it is reverted or the revision is not to blame (else fix it there)",
                "retry",
            );
        }
    }

    /// The ways past checks that have failed or come to no conclusion.
    pub(super) fn checks(&mut self, check: Option<&CheckView>) {
        use analysis::Reason::{BadQuery, NoData, NotConfigured};
        let Some(check) = check.filter(|it| it.holds_step() && it.unseen.is_none()) else { return };
        if let Some(approval) = check.status.awaited_approval() {
            return self.advance(&format!("approve {}", approval.when.words()), "approve");
        }
        let again = check.failed_run().map(|name| format!("run {name} again"));
        let why = match check.status.verdict {
            Verdict::Failed => {
                let again = again.as_deref().unwrap_or("watch the step again");
                self.advance(&format!("{again}, if the version is not to blame"), "retry");
                "go on although the checks failed"
            }
            Verdict::Inconclusive => {
                again.iter().for_each(|again| self.advance(again, "retry"));
                let object = format!("rolloutcheck/{}", check.status.watch.name);
                match check.status.worst().map(|it| it.reason) {
                    Some(BadQuery) => self.kubectl("correct the query", &["edit", &object]),
                    Some(NotConfigured) if impossible_name(&self.found.raw).is_none() => {
                        self.kubectl("see what the checks need", &["get", &object, "-o", "yaml"]);
                    }
                    Some(NoData) => {
                        let command =
                            format!("{} --prometheus-url URL", self.found.command("check"));
                        self.push("see the queries and what they return", command);
                    }
                    _ => {}
                }
                "go on without the checks, if you cannot wait for them"
            }
            Verdict::Watching | Verdict::Passed | Verdict::Skipped => return,
        };
        if !self.operator_down {
            self.push(why, self.found.skip_command());
        }
    }

    /// The commands that lift the annotations which hold the rollout. `object` is the rollout for kubectl.
    pub(super) fn lift(
        &mut self,
        object: &str,
        reason: Option<Reason>,
        details: &Details,
        workload: &WorkloadFacts,
    ) {
        let rollout = &self.found.raw;
        let invalid = UpdateRules::read(rollout).err().unwrap_or_default();
        // Without the annotation, one stranded Pod uses up the pace.
        let applies = |name: &&str| {
            rollout["metadata"]["annotations"][name].is_string()
                || (*name == MAX_UNAVAILABLE && details.held_by == Some(HeldBy::Annotation))
        };
        let holds = |name: &&str| match reason {
            Some(Reason::InvalidAnnotation) => invalid.iter().any(|it| it.annotation == *name),
            _ => details.annotations.iter().any(|it| it == name),
        };
        for name in ANNOTATIONS.into_iter().filter(applies).filter(holds) {
            let remove = ["annotate", object, &format!("{name}-")];
            match name {
                _ if invalid.iter().any(|it| it.annotation == name) => {
                    self.kubectl("go on without the invalid annotation", &remove);
                }
                UPDATE_BY => self.kubectl("go on in all domains at once", &remove),
                UPDATE_LAST => self.kubectl("go on without keeping the leader for last", &remove),
                // `Self::turn` has that.
                GROUP => {}
                _ => {
                    let raise = format!("{name}={}", down(workload) + 1);
                    self.kubectl(
                        "let one more Pod be down",
                        &["annotate", object, &raise, "--overwrite"],
                    );
                }
            }
        }
    }

    /// The way back from an unfinished release of the revision `current`. It is only recommended if
    /// that revision has `failed`.
    pub(super) fn abort(
        &mut self,
        workload: &WorkloadFacts,
        history: &ReleaseHistory,
        current: Option<&Revision>,
        failed: bool,
    ) {
        let stable = history.stable().and_then(|name| workload.revision(name));
        let Some(stable) = stable.filter(|it| current != Some(it)).map(describe) else { return };
        let is_undo =
            current.is_some_and(|it| history.finished.iter().any(|name| it.is_called(name)));
        let is_fix = old_pods_down(&workload.pods, &workload.update);
        let why = match (is_undo, is_fix) {
            (true, _) => format!("cancel the undo and return to {stable}"),
            (false, true) => format!("give up and return to {stable}, whose Pods are down"),
            (false, false) => format!("roll back to {stable}"),
        };
        let step =
            NextStep { why, command: self.found.command("abort"), purpose: Purpose::RollBack };
        if is_undo || is_fix || !failed {
            self.last_resort = Some(step);
        } else {
            self.steps.push(step);
        }
    }

    /// The way back from a finished release. Its Pods may be down for any reason, so looking comes first.
    pub(super) fn undo(
        &mut self,
        workload: &WorkloadFacts,
        history: &ReleaseHistory,
        current: Option<&Revision>,
    ) {
        let target = history.undo(|name| current.is_some_and(|it| it.is_called(name)));
        let target =
            target.ok().and_then(|name| workload.revision(name)).filter(|_| !self.operator_down);
        self.last_resort = target.map(|to| NextStep {
            why: format!("roll back to {}", describe(to)),
            command: self.found.command("undo"),
            purpose: Purpose::RollBack,
        });
    }

    /// Where to read more about the worst Pod.
    pub(super) fn inspect(&mut self, workload: &WorkloadFacts, evidence: &Evidence) {
        let Some(problem) = &evidence.problem else { return };
        let Some(pod) = workload.pods.iter().find(|pod| pod.name == problem.name()) else {
            return self
                .kubectl("see the namespace's limits", &["describe", "resourcequota,limitrange"]);
        };
        let logs = ["logs", &pod.name, "--tail", "50", "-c"];
        if let Some(restart) = &pod.restart {
            // Until the first restart, the container that ended is still the current one.
            let previous = (restart.count > 0).then_some("--previous");
            let logs: Vec<&str> =
                logs.into_iter().chain([restart.container.as_str()]).chain(previous).collect();
            self.inspect_pod("read the log of the crash", &logs);
        } else if let Some(container) = &pod.init_container {
            let logs: Vec<&str> = logs.into_iter().chain([container.as_str()]).collect();
            self.inspect_pod("read the log of the init container", &logs);
        }
        self.inspect_pod("see the Pod's Events", &["describe", "pod", &pod.name]);
    }

    fn inspect_pod(&mut self, why: &str, arguments: &[&str]) {
        let (why, command) = (why.to_owned(), self.found.kubectl(arguments));
        self.steps.push(NextStep { why, command, purpose: Purpose::InspectPod });
    }
}
