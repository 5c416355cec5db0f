//! Every decision of the release service, as functions without I/O, clock or randomness.
//!
//! [`plan`] creates a release. [`verb`] and [`observe`] record what people and clusters say, and
//! [`advance`] draws the conclusions: who starts, who is done, and why the others wait. [`write`]
//! and [`steps`] tell the writer what comes next, and `foreign` what it must not replace. The
//! remaining modules turn records and caches into answers.

mod adopt;
pub mod advance;
pub mod changes;
pub mod checks;
mod diff;
mod foreign;
pub mod freeze;
mod git;
pub mod history;
pub mod launch;
pub mod namespace;
pub mod observe;
pub mod operator;
pub mod overview;
pub mod ownership;
pub mod plan;
pub mod pods;
pub mod present;
mod reasons;
mod overwrites;
mod side_effects;
pub mod rejected;
pub mod retire;
mod status;
pub mod steps;
pub mod verb;
pub mod version;
pub mod view;
pub mod write;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use engine::quantity::Percent;

use crate::figure::grouped;
use crate::record::TargetRecord;

/// The start-up time in estimates, until a release has measured it.
const ASSUMED_STARTUP_SECONDS: u32 = 10;
/// What estimates add to each start-up, for the eviction and for the old Pod to stop.
const REPLACEMENT_SECONDS: u32 = 1;

/// How many Pods a phase updates.
fn pods_at(percent: u8, replicas: u32) -> u32 {
    Percent::new(percent.into()).map_or(replicas, |percent| percent.of(replicas))
}

/// The seconds that it takes to move some of a target's Pods.
fn estimate(target: &TargetRecord, pods: u32) -> u32 {
    let startup = target.observed.startup_seconds.unwrap_or(ASSUMED_STARTUP_SECONDS);
    estimate_seconds(pods, target.setup.at_once, startup, target.setup.eviction_interval)
}

/// The seconds that it takes to replace Pods `at_once` at a time, or one for each `interval`.
pub fn estimate_seconds(pods: u32, at_once: u32, startup: u32, interval: u32) -> u32 {
    let group = startup.saturating_add(REPLACEMENT_SECONDS);
    let by_groups = pods.div_ceil(at_once.max(1)).saturating_mul(group);
    by_groups.max(pods.saturating_mul(interval))
}

fn most_common<'a>(values: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let mut counts = BTreeMap::new();
    for value in values {
        *counts.entry(value).or_insert(0) += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(value, _)| value)
}

/// The version that most of these targets ran before.
pub fn earlier_version<'a>(targets: impl IntoIterator<Item = &'a TargetRecord>) -> Option<&'a str> {
    most_common(targets.into_iter().filter_map(|target| target.from_version.as_deref()))
}

/// `a`, `a and b`, or `a, b, c and 4 more`.
fn listed<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    match &names.into_iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => String::new(),
        [one] => (*one).to_owned(),
        [first @ .., last] if first.len() < 3 => format!("{} and {last}", first.join(", ")),
        many => format!("{} and {} more", many[..3].join(", "), many.len() - 3),
    }
}

/// How far some targets are on their way to a phase.
fn progress(targets: &[&TargetRecord], percent: impl Fn(&TargetRecord) -> u8) -> String {
    let sum = |count: &dyn Fn(&TargetRecord) -> u32| total(targets.iter().copied().map(count));
    let ready = sum(&|it| it.observed.updated_ready.min(it.observed.updated));
    let goal = sum(&|it| pods_at(percent(it), it.observed.replicas));
    let all = sum(&|it| it.observed.replicas);
    let [ready, goal, all] = [ready, goal, all].map(grouped);
    match earlier_version(targets.iter().copied().filter(|it| it.rolling_back)) {
        Some(version) => format!("{ready} of {goal} Pods ready on {version}."),
        None => format!("{ready} of {goal} new Pods ready, {all} in all."),
    }
}

fn clusters_of<'a>(targets: impl IntoIterator<Item = &'a TargetRecord>) -> String {
    listed(targets.into_iter().map(|target| &target.cluster))
}

fn narrow(number: impl TryInto<u32>) -> u32 {
    number.try_into().unwrap_or(u32::MAX)
}

fn total(numbers: impl Iterator<Item = u32>) -> u32 {
    numbers.fold(0, u32::saturating_add)
}
