//! The step and its Pods, as `--pods` reads them and `--save` writes them.

use std::collections::BTreeSet;
use std::ops::Not;
use std::path::Path;

use engine::analysis::{Baseline, Period, Pod, Routing, Step, Traffic};
use jiff::{SignedDuration, Timestamp};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::as_usage;
use crate::exit::Failure;
use crate::input;

/// The file of `--pods`. Unknown keys are refused, because a misspelt `readySince` would read as "not ready".
#[derive(Debug, Serialize, Deserialize)]
#[serde(
    rename_all = "camelCase",
    deny_unknown_fields,
    expecting = "an object with startedAt, endAt and pods"
)]
pub(super) struct PodsFile {
    started_at: Timestamp,
    reached_at: Option<Timestamp>,
    pub(super) end_at: Timestamp,
    #[serde(default, deserialize_with = "seconds")]
    pause_seconds: u32,
    pods: Vec<PodEntry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    step: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    traffic: Option<TrafficEntry>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    rejected: Vec<PeriodEntry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    baseline: Option<BaselineEntry>,
    #[serde(default, skip_serializing_if = "Not::not")]
    awaits_approval: bool,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(
    rename_all = "camelCase",
    deny_unknown_fields,
    expecting = "an object with name, updated and readySince"
)]
struct PodEntry {
    name: String,
    updated: bool,
    ready_since: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_ready: Option<Timestamp>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with since, and weight or matched")]
struct TrafficEntry {
    #[serde(skip_serializing_if = "Option::is_none")]
    weight: Option<u8>,
    #[serde(default, skip_serializing_if = "Not::not")]
    matched: bool,
    since: Option<Timestamp>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with from and until")]
struct PeriodEntry {
    from: Timestamp,
    until: Timestamp,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with pods and compared")]
struct BaselineEntry {
    #[serde(default)]
    pods: Vec<String>,
    #[serde(default)]
    compared: Vec<String>,
}

/// Also takes null, and `60.0` as scripts write it.
fn seconds<'de, D: Deserializer<'de>>(from: D) -> Result<u32, D::Error> {
    let value = Value::deserialize(from)?;
    let number = if value.is_null() { Some(0.0) } else { value.as_f64() };
    number.and_then(|it| it.to_string().parse().ok()).ok_or_else(|| {
        Error::custom(format!("pauseSeconds must be a whole number from 0, but is {value}"))
    })
}

impl PodsFile {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        let invalid = |why: String| Failure::Usage(format!("{}: {why}", input::name(path)));
        let text = input::read(path).map_err(as_usage)?;
        let file: Self = serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;
        file.validate().map_err(invalid)?;
        Ok(file)
    }

    fn validate(&self) -> Result<(), String> {
        require_names("pods", ".name", self.pods.iter().map(|pod| &pod.name))?;
        require_names("baseline.pods", "", self.baseline.iter().flat_map(|it| &it.pods))?;
        if let Some(index) = self.rejected.iter().position(|it| it.from > it.until) {
            return Err(format!("rejected[{index}]: from is after until; swap them"));
        }
        match self.traffic {
            Some(TrafficEntry { weight: Some(weight @ 101..), .. }) => {
                Err(format!("traffic.weight must be from 0 to 100, but is {weight}"))
            }
            Some(TrafficEntry { weight: Some(_), matched: true, .. }) => {
                Err("traffic has both weight and matched; keep one".to_owned())
            }
            _ => Ok(()),
        }
    }

    /// A step that may not end before `end_at`, so that a replay goes on to that look.
    pub(super) fn until(step: &Step, end_at: Timestamp) -> Self {
        let entry = |Pod { name, updated, ready_since, first_ready }| PodEntry {
            name,
            updated,
            ready_since,
            first_ready,
        };
        let period = |&Period { from, until }| PeriodEntry { from, until };
        let baseline = |Baseline { pods, compared }| BaselineEntry { pods, compared };
        let pause = step.reached_at.map(|reached_at| end_at.duration_since(reached_at).as_secs());
        Self {
            started_at: step.started_at,
            reached_at: step.reached_at,
            end_at,
            pause_seconds: pause.and_then(|it| it.try_into().ok()).unwrap_or_default(),
            pods: step.pods.iter().cloned().map(entry).collect(),
            step: step.number,
            traffic: step.traffic.map(TrafficEntry::of),
            rejected: step.rejected.iter().map(period).collect(),
            baseline: step.baseline.clone().map(baseline),
            awaits_approval: step.awaits_approval,
        }
    }

    pub(super) fn pause(&self) -> SignedDuration {
        SignedDuration::from_secs(self.pause_seconds.into())
    }

    pub(super) fn into_step(self) -> Step {
        let pod = |PodEntry { name, updated, ready_since, first_ready }| Pod {
            name,
            updated,
            ready_since,
            first_ready,
        };
        let period = |PeriodEntry { from, until }| Period { from, until };
        let baseline = |BaselineEntry { pods, compared }| Baseline { pods, compared };
        Step {
            number: self.step,
            started_at: self.started_at,
            reached_at: self.reached_at,
            pods: self.pods.into_iter().map(pod).collect(),
            traffic: self.traffic.map(TrafficEntry::into_traffic),
            rejected: self.rejected.into_iter().map(period).collect(),
            baseline: self.baseline.map(baseline),
            awaits_approval: self.awaits_approval,
            ..Step::default()
        }
    }
}

impl TrafficEntry {
    fn of(Traffic { routing, since }: Traffic) -> Self {
        let weight = if let Routing::Weighted(weight) = routing { Some(weight) } else { None };
        Self { weight, matched: routing == Routing::Matched, since }
    }

    fn into_traffic(self) -> Traffic {
        let unweighted = if self.matched { Routing::Matched } else { Routing::Even };
        Traffic { routing: self.weight.map_or(unweighted, Routing::Weighted), since: self.since }
    }
}

fn require_names<'a>(
    list: &str,
    key: &str,
    names: impl Iterator<Item = &'a String>,
) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    for (index, name) in names.enumerate() {
        // Such a name would match no series, and the Pod would silently drop out of the judgement.
        let is_odd = |c: char| !c.is_ascii_alphanumeric() && !"-._".contains(c);
        if name.is_empty() || name.contains(is_odd) {
            return Err(format!("{list}[{index}]{key}: {name:?} is no Pod's name"));
        }
        if !seen.insert(name) {
            return Err(format!("{list}[{index}]: {name} is listed twice; keep one"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_saved_step_is_read_back_whole() {
        let time = |seconds| Timestamp::from_second(seconds).unwrap();
        for routing in [Routing::Even, Routing::Weighted(0), Routing::Matched] {
            let (ready_since, first_ready) = (Some(time(6)), Some(time(4)));
            let step = Step {
                number: Some(2),
                started_at: time(3),
                reached_at: Some(time(5)),
                pods: vec![Pod { name: "new".into(), updated: true, ready_since, first_ready }],
                traffic: Some(Traffic { routing, since: Some(time(7)) }),
                rejected: vec![Period { from: time(1), until: time(2) }],
                baseline: Some(Baseline { pods: vec!["old".into()], compared: vec!["cpu".into()] }),
                awaits_approval: true,
                ..Step::default()
            };
            let text = serde_json::to_string(&PodsFile::until(&step, time(8))).unwrap();
            assert_eq!(serde_json::from_str::<PodsFile>(&text).unwrap().into_step(), step);
        }
    }
}
