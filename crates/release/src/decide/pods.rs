//! What the Pods of a workload show: trouble, start-up time, and the grid.

use std::collections::BTreeMap;
use std::time::Duration;

use bedrock::ServiceKind;
use engine::explain::PodFault;
use engine::health::Probation;
use engine::shell::quoted;
use engine::world::{Pod, PodPhase, Restart};
use view::grid::{Colour, GridCell};
use view::pod::PodHealth;

use super::reasons::ReasonScope;
use super::{listed, narrow};
use crate::live::{AnyRollout, WorkloadObjects};
use crate::model::{Moment, PodGrid, ReasonCode, StateReason};
use crate::record::TargetRecord;

/// How long a Pod may be late, starting or terminating, before it counts as trouble.
const PATIENCE: Duration = Duration::from_secs(60);

/// Kubernetes supports no more Pods in a cluster, whatever `replicas` says.
const MAX_PODS: u32 = 150_000;

/// The median time from creation to readiness.
pub(super) fn startup_seconds(live: WorkloadObjects<'_>) -> Option<u32> {
    let startup =
        |pod: &Pod| Some(Moment::from(pod.ready_since?).since(pod.created.into()).as_secs());
    // A Pod that was unready in between says nothing about its start.
    let mut times: Vec<u64> = live
        .pods()
        .filter(|pod| pod.restart.is_none())
        .filter_map(startup)
        .filter(|seconds| *seconds < 3600)
        .collect();
    times.sort_unstable();
    times.get(times.len() / 2).copied().map(narrow)
}

/// How long a workload's Pods may take to start, and must stay ready after a restart.
#[derive(Clone, Copy)]
struct Patience {
    start: Duration,
    probation: Duration,
}

impl Patience {
    fn of(live: WorkloadObjects<'_>) -> Self {
        let restarted = live.workload.filter(|_| live.pods().any(|pod| pod.restart.is_some()));
        let min_ready =
            restarted.and_then(|it| it.metadata.manifest()["spec"]["minReadySeconds"].as_u64());
        let least = Probation::DEFAULT.period.unsigned_abs();
        Self {
            start: PATIENCE + 2 * Duration::from_secs(startup_seconds(live).unwrap_or(0).into()),
            probation: least.max(Duration::from_secs(min_ready.unwrap_or(0))),
        }
    }

    /// When the operator will trust a Pod that is ready after a restart, if it doesn't yet.
    fn trusted_at(self, pod: &Pod, now: Moment) -> Option<Moment> {
        let since = pod.ready_since?.max(pod.restart.as_ref()?.at);
        Some(Moment::from(since) + self.probation).filter(|end| *end > now)
    }
}

/// How many Pods have the desired template and are ready for good.
pub(super) fn updated_ready(live: WorkloadObjects<'_>, now: Moment) -> u32 {
    if live.pods.is_none() {
        // At least these, however the old Pods are doing.
        let old = live.workload.map_or(0, |it| it.total.saturating_sub(it.set.updated));
        return live.ready().saturating_sub(old);
    }
    let patience = Patience::of(live);
    let ready = live.pods().filter(|pod| pod.ready_since.is_some() && pod.deletion.is_none());
    narrow(ready.filter(|it| live.is_updated(it) && patience.trusted_at(it, now).is_none()).count())
}

/// How many Pods of any version are broken, and a sentence and a command about the clearest case.
pub(super) fn broken(
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    now: Moment,
) -> (u32, Option<StateReason>) {
    let patience = Patience::of(live);
    let faults: Vec<_> =
        live.pods().filter_map(|pod| Some((pod, fault(pod, patience, now)?))).collect();
    (narrow(faults.len()), describe(scope, live, &faults, None, now))
}

struct PodTrouble {
    code: ReasonCode,
    since: Moment,
    words: String,
}

fn fault(pod: &Pod, patience: Patience, now: Moment) -> Option<PodTrouble> {
    if let Some(since) = pod.deletion.map(Moment::from) {
        let words = match (pod.phase, pod.finalizers.as_slice()) {
            (PodPhase::Finished, []) => {
                "still there, although its containers have ended".to_owned()
            }
            (_, []) => {
                format!("still terminating on {}", pod.node.as_deref().unwrap_or("its node"))
            }
            (_, finalizers) => format!("waiting for its finalizers ({})", finalizers.join(", ")),
        };
        return (now.since(since) >= PATIENCE).then_some(PodTrouble {
            code: ReasonCode::PodStuck,
            since,
            words,
        });
    }
    let since = Moment::from(pod.created);
    let Some(trouble) = &pod.trouble else {
        // Between two crashes a Pod starts, and may be ready.
        let unproven = pod.ready_since.is_none() || patience.trusted_at(pod, now).is_some();
        if let Some(restart) = pod.restart.as_ref().filter(|_| unproven) {
            let code = restart.exit_code.map(|code| format!(" with exit code {code}"));
            let words = format!(
                "container {} ended{} at {:.0}",
                restart.container,
                code.unwrap_or_default(),
                restart.at
            );
            return Some(PodTrouble { code: ReasonCode::PodsCrash, since, words });
        }
        let late = pod.ready_since.is_none() && now.since(since) >= patience.start;
        return late.then(|| PodTrouble {
            code: ReasonCode::PodsNotReady,
            since,
            words: init_container(pod).unwrap_or_else(|| "not ready".to_owned()),
        });
    };
    let code = match PodFault::of_reason(&trouble.reason) {
        Some(PodFault::ImageUnavailable) => ReasonCode::ImageUnavailable,
        Some(PodFault::Crashing) => ReasonCode::PodsCrash,
        Some(PodFault::Unschedulable) => ReasonCode::PodsUnschedulable,
        Some(PodFault::NotCreated) => ReasonCode::PodsNotCreated,
        Some(PodFault::Misconfigured) | None => ReasonCode::PodsNotReady,
    };
    let words = if trouble.message.is_empty() { &trouble.reason } else { &trouble.message };
    Some(PodTrouble { code, since, words: words.clone() })
}

fn init_container(pod: &Pod) -> Option<String> {
    pod.init_container.as_ref().map(|name| format!("waiting for init container {name}"))
}

/// What is wrong with the new Pods, if anything. `reported` is the operator's message about them.
pub(super) fn trouble(
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    reported: Option<&str>,
    now: Moment,
) -> Option<StateReason> {
    let patience = Patience::of(live);
    let relevant = live.pods().filter(|pod| live.is_updated(pod) || pod.deletion.is_some());
    let stranded = live.rollout.and_then(|it| it.common().stranded.as_ref());
    let relevant = relevant.filter(|pod| !stranded.is_some_and(|it| it.includes(pod, now.into())));
    let faults: Vec<_> =
        relevant.filter_map(|pod| Some((pod, fault(pod, patience, now)?))).collect();
    describe(scope, live, &faults, reported, now)
}

fn describe(
    scope: &ReasonScope,
    live: WorkloadObjects<'_>,
    faults: &[(&Pod, PodTrouble)],
    reported: Option<&str>,
    now: Moment,
) -> Option<StateReason> {
    let clearest =
        faults.iter().min_by_key(|(_, it)| (it.code == ReasonCode::PodsNotReady, it.since));
    let Some((pod, PodTrouble { code, since, words })) = clearest else {
        let failure = live.workload?.replica_failure.as_ref()?;
        return Some(scope.trouble(
            ReasonCode::PodsNotCreated,
            failure.since.unwrap_or(now),
            &failure.message,
            &[],
        ));
    };
    let alike = faults.iter().filter(|(_, fault)| fault.code == *code).map(|(pod, _)| *pod);
    let names = alike.clone().map(|pod| &pod.name);
    // The command is for the first of these Pods.
    let first = alike.clone().next().filter(|_| *code == ReasonCode::PodsCrash);
    let restart = first.and_then(|pod| pod.restart.as_ref());
    // Only Events say why the kubelet killed a container, and only the operator watches them.
    let words = reported.filter(|_| restart.is_some_and(Restart::looks_killed)).unwrap_or(words);
    let version = live.running_version().unwrap_or("The new version");
    let (pods, version) =
        (listed(names.clone()), if live.is_updated(pod) { version } else { &pod.version });
    let mut message = match code {
        ReasonCode::ImageUnavailable => {
            format!("{version} can't start: its image can't be pulled ({words})")
        }
        ReasonCode::PodsCrash => format!("{version} crashes in {pods}: {words}"),
        ReasonCode::PodsUnschedulable => format!("The cluster can't place {pods}: {words}"),
        ReasonCode::PodStuck => format!("The cluster can't remove {pods}: {words}"),
        _ => format!("{version} doesn't come up in {pods}: {words}"),
    };
    let patience = Patience::of(live);
    let ends: Option<Vec<_>> = alike.map(|pod| patience.trusted_at(pod, now)).collect();
    if let Some(end) = ends.into_iter().flatten().max() {
        message =
            format!("{}. It is ready, but on probation until {end}", message.trim_end_matches('.'));
    }
    let mut reason =
        scope.trouble(*code, *since, &message, &names.map(String::as_str).collect::<Vec<_>>());
    if let (Some(command), Some(restart)) = (&mut reason.command, restart) {
        *command = format!("{command} -c {}", quoted(&restart.container));
    }
    Some(reason)
}

/// The Pods of a target. "New" means the release's version, also during a rollback.
pub fn grid(
    name: String,
    target: &TargetRecord,
    live: WorkloadObjects<'_>,
    nodes: bool,
    now: Moment,
) -> PodGrid {
    let mut grid = PodGrid { name, ..PodGrid::default() };
    let source = live.source().filter(|_| target.is_current());
    grid.first = source.map_or(0, |source| source.set.first_ordinal);
    // The attempt whose template the cluster has now.
    let written = source.and_then(|source| {
        // Until an operator has seen the write, the status names the revision before it.
        if matches!(live.rollout, Some(AnyRollout::StatefulsetRollout(_)))
            && !source.metadata.is_current
        {
            return target.attempts.iter().rfind(|it| it.seen.is_some());
        }
        target.attempts.iter().find(|it| source.metadata.has_identity(&it.identity))
    });
    let is_new = |is_updated: bool| written.is_some_and(|it| it.rolling_back != is_updated);
    if source.is_some() {
        let is_short = live.workload.and_then(|it| it.readiness.short_for(Duration::ZERO, now));
        if live.pods.is_some() && (target.outcome.is_none() || is_short.is_some()) {
            fill(&mut grid, live, &is_new, now);
        } else if let Some(AnyRollout::StatefulsetRollout(rollout)) = live.rollout {
            for &colour in &rollout.colours {
                let colour = match colour {
                    Colour::New | Colour::Old => {
                        Colour::of_ready(is_new(colour == Colour::New), false)
                    }
                    _ => colour,
                };
                grid.push(colour.into());
            }
        }
    }
    if !nodes {
        grid.nodes.clear();
    }
    if grid.pods.is_empty() {
        let moved = target.observed.updated;
        let rest = target.observed.replicas.saturating_sub(moved);
        (grid.counts.new, grid.counts.old) =
            if target.rolling_back { (rest, moved) } else { (moved, rest) };
    }
    grid
}

fn fill(grid: &mut PodGrid, live: WorkloadObjects<'_>, is_new: &dyn Fn(bool) -> bool, now: Moment) {
    let slots: Vec<Option<&Pod>> = match live.kind {
        ServiceKind::Deployment => {
            let suffix =
                |pod: &Pod| pod.name.get(grid.name.len() + 1..).unwrap_or_default().to_owned();
            grid.suffixes = live.pods().map(suffix).collect();
            live.pods().map(Some).collect()
        }
        ServiceKind::StatefulSet => {
            let by_ordinal: BTreeMap<_, _> = live.pods().map(|pod| (pod.ordinal, pod)).collect();
            (0..live.replicas().unwrap_or(0).min(MAX_PODS))
                .map(|index| by_ordinal.get(&(grid.first + index)).copied())
                .collect()
        }
    };
    let patience = Patience::of(live);
    for pod in slots {
        grid.push(match pod {
            Some(pod) => cell(pod, is_new(live.is_updated(pod)), live, patience, now),
            None => {
                GridCell { message: Some("not created yet".to_owned()), ..Colour::Moving.into() }
            }
        });
    }
}

fn cell(
    pod: &Pod,
    is_new: bool,
    live: WorkloadObjects<'_>,
    patience: Patience,
    now: Moment,
) -> GridCell {
    let (health, fault) = (PodHealth::of(pod, now.into()), fault(pod, patience, now));
    let colour = Colour::of_ready(is_new, live.leaked().contains(&pod.name))
        .with_health(&health, fault.is_some());
    let created = Some(pod.created);
    let (since, message) = match (fault, colour) {
        // An old Pod may have been fine for weeks after its creation.
        (Some(fault), _) => (live.is_updated(pod).then(|| fault.since.into()), Some(fault.words)),
        (None, Colour::Broken) => (None, Some(health.to_string())),
        (None, Colour::Moving) if health == PodHealth::Terminating => {
            (None, Some("terminating".to_owned()))
        }
        (None, Colour::Moving) => {
            (created, init_container(pod).or_else(|| Some("starting".to_owned())))
        }
        (None, Colour::Leaked) => (created, Some("came back updated before its phase".to_owned())),
        (None, Colour::Old | Colour::New) => (None, None),
    };
    GridCell { colour, node: pod.node.clone(), message, since }
}
