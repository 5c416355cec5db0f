//! One workload in a namespace of its own: what its user does, and what must hold then.

use super::FIXTURES;
use super::observer::{Observer, Seen, Taken};
use super::pool::SIZE;
use crate::shell::{Shell, items, text};
use serde_json::{Value, json};
use std::thread::sleep;
use std::time::{Duration, Instant};
use support::wall_clock;

const PATIENCE: Duration = Duration::from_secs(180);
const POLL: Duration = Duration::from_millis(100);

/// In seconds. The short one is set only while nothing can move, so a busy machine misses neither.
pub(super) const SHORT_DEADLINE: u64 = 5;
pub(super) const LONG_DEADLINE: u64 = 600;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Kind {
    /// A StatefulsetRollout. All others have a Rollout.
    Percent,
    /// A StatefulSet under `RollingUpdate`.
    Partition,
    /// A StatefulSet under `OnDelete`.
    OnDelete,
    /// It tolerates all taints.
    DaemonSet,
    Deployment,
}

impl Kind {
    /// Whether Sluice chooses the Pods. Lost Pods of these kinds return at the new revision.
    pub(super) fn is_chosen(self) -> bool {
        !matches!(self, Self::Partition | Self::Deployment)
    }
}

/// Values of the chart.
#[derive(Clone, Copy)]
pub(super) struct Plan {
    pub(super) step: usize,
    pub(super) pace: usize,
    /// As for `--set`.
    pub(super) more: &'static str,
}

pub(super) struct App<'a> {
    pub(super) kind: Kind,
    name: String,
    plan: Plan,
    shell: &'a Shell,
    observer: &'a Observer,
}

impl<'a> App<'a> {
    pub(super) fn new(
        shell: &'a Shell,
        observer: &'a Observer,
        pool: &str,
        kind: Kind,
        plan: Plan,
    ) -> Self {
        Self { kind, name: format!("{pool}-{kind:?}").to_lowercase(), plan, shell, observer }
    }

    pub(super) fn install(&self, pool: &str) {
        let Self { name, plan: Plan { step, pace, more }, .. } = self;
        let kind = format!("{:?}", self.kind).to_lowercase();
        // The API server may not trust the webhook yet.
        self.shell.eventually(&format!(
            "helm template {FIXTURES}/web -n {name} \
                --set pool={pool},kind={kind},step={step},pace={pace},{more} \
                | kubectl apply --server-side --validate=false -n {name} -f -"
        ));
        self.ends_with(SIZE, "v1");
        self.until("v1 is recorded", |seen| {
            seen.rollout["status"]["history"]["finished"].is_array()
        });
        self.seen(|seen| seen.journal.clear());
    }

    /// Runs a command of the user's in the namespace.
    #[track_caller]
    pub(super) fn run(&self, command: &str) -> String {
        self.seen(|seen| seen.note(format!("$ {command}")));
        self.shell.run(&format!("{command} -n {}", self.name))
    }

    /// Sets a field of the Pod template's spec, and returns kubectl's output with the warnings.
    pub(super) fn change(&self, field: &str, value: &str) -> String {
        let (resource, spec) = match self.kind {
            Kind::Percent => ("statefulsetrollout", "/spec/statefulset/spec"),
            Kind::Partition | Kind::OnDelete => ("statefulset", "/spec"),
            Kind::DaemonSet => ("daemonset", "/spec"),
            Kind::Deployment => ("deployment", "/spec"),
        };
        let path = format!("{spec}/template/spec/{field}");
        let patch = json!([{"op": "add", "path": path, "value": value}]);
        self.run(&format!("kubectl patch {resource} web --type json -p '{patch}' 2>&1"))
    }

    fn set(&self, field: &str, value: u64) {
        let resource = if self.kind == Kind::Percent { "statefulsetrollout" } else { "rollout" };
        let patch = json!({"spec": {field: value}});
        self.run(&format!("kubectl patch {resource} web --type merge -p '{patch}'"));
        self.until("the operator has seen the change", |seen| {
            seen.rollout["spec"][field] == value && !seen.status("phase").is_empty()
        });
    }

    pub(super) fn set_deadline(&self, seconds: u64) {
        self.set("progressDeadlineSeconds", seconds);
    }

    pub(super) fn deploy(&self) {
        self.change("containers/0/image", "web:v2");
    }

    pub(super) fn approve(&self) {
        match self.kind {
            Kind::Percent => self.set("percent", 100),
            _ => drop(self.run("sluice approve web")),
        }
    }

    #[track_caller]
    pub(super) fn reaches_the_step(&self) {
        self.until("the first step is done", |seen| {
            let waits = seen.status("currentStepState") == "StepPaused"
                || seen.status("phase") == "RolloutDone";
            waits && seen.ready("v2") == self.plan.step
        });
    }

    /// Waits until the rollout is over, so many Pods of this version are ready, and no other is.
    #[track_caller]
    pub(super) fn ends_with(&self, ready: usize, tag: &str) {
        self.until(&format!("it ends with {ready} ready Pods of {tag}"), |seen| {
            matches!(seen.status("phase"), "Healthy" | "RolloutDone")
                && seen.ready(tag) == ready
                && seen.pods.values().all(|pod| pod.tag == tag || !pod.ready)
        });
    }

    #[track_caller]
    pub(super) fn has_stable(&self, tag: &str) {
        let history: Value = serde_json::from_str(&self.run("sluice history web -o json")).unwrap();
        let stable = items(&history["revisions"]).iter().filter(|it| it["stable"] == true);
        let images: Vec<_> = stable.map(|it| text(&it["image"])).collect();
        assert_eq!(images, [format!("web:{tag}")], "{}: {history}", self.name);
    }

    #[track_caller]
    pub(super) fn says(&self, condition: &str, reason: &str, words: &str) {
        self.until(&format!("{condition} is {reason} and says {words:?}"), |seen| {
            let condition = seen.condition(condition);
            condition
                .is_some_and(|it| it["reason"] == reason && text(&it["message"]).contains(words))
        });
    }

    #[track_caller]
    pub(super) fn outlasts_its_deadline(&self) {
        self.set_deadline(SHORT_DEADLINE);
        self.stays("it has not failed", 2 * SHORT_DEADLINE, |seen| {
            matches!(seen.status("phase"), "Progressing" | "RolloutInProgress")
                && ["Stuck", "RolledBack"].iter().all(|it| seen.condition(it).is_none())
        });
        self.set_deadline(LONG_DEADLINE);
    }

    #[track_caller]
    pub(super) fn took_no(&self, what: &str, wrong: impl Fn(&Taken) -> bool) {
        let wrong = self.seen(|seen| seen.taken.iter().find(|it| wrong(it)).cloned());
        assert!(wrong.is_none(), "{} took a {what}: {wrong:?}", self.name);
    }

    pub(super) fn kept_the_pace(&self) {
        // A ReplicaSet deletes without asking the budget, so a drain may take a Pod at the same moment.
        if self.kind != Kind::Deployment {
            self.took_no("Pod beyond the pace", |it| {
                it.pod.ready && it.left + self.plan.pace < SIZE
            });
        }
    }

    pub(super) fn seen<T>(&self, look: impl FnOnce(&mut Seen) -> T) -> T {
        self.observer.with(&self.name, look)
    }

    #[track_caller]
    pub(super) fn until(&self, what: &str, holds: impl Fn(&Seen) -> bool) {
        let held = wall_clock::within(PATIENCE, POLL, || self.seen(|seen| holds(seen)));
        assert!(held, "{}: waited in vain until {what}", self.name);
    }

    /// For what one of the operator's timers must not change.
    #[track_caller]
    pub(super) fn stays(&self, what: &str, seconds: u64, holds: impl Fn(&Seen) -> bool) {
        let began = Instant::now();
        while began.elapsed().as_secs() < seconds {
            assert!(self.seen(|seen| holds(seen)), "{}: no longer true: {what}", self.name);
            sleep(POLL);
        }
    }

    pub(super) fn print_journal(&self) {
        let name = &self.name;
        let (Ok(shown) | Err(shown)) = self.shell.try_run(&format!("sluice get web -n {name}"));
        self.seen(|seen| {
            for (at, line) in &seen.journal {
                eprintln!("{name} {:.1?} {line}", *at - self.observer.started);
            }
            eprintln!("{name} {}\n{shown}", seen.rollout["status"]);
        });
    }
}
