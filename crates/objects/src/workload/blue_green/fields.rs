//! The fields that blue-green overrides: where they are, what the release sets, and the user's own values.

use engine::front::batch_release::{Availability, Rolling};
use engine::mover::surge::Opening;
use engine::quantity::IntOrPercent;
use resources::replicas::IntOrString;
use resources::rollout::names::{CONTROL_INFO, HELD_SURGE, ORIGINAL_DEPLOYMENT_STRATEGY};
use serde_json::{Map, Value, json};

use crate::json::annotation;
use crate::workload::min_ready::{DEFAULT_DEADLINE, RAISED_DEADLINE, RAISED_MIN_READY, is_raised};
use crate::workload::pause::is_paused;
use crate::workload::{annotated, count, number};

const MIN_READY: &str = "minReadySeconds";
const DEADLINE: &str = "progressDeadlineSeconds";
const UNAVAILABLE: &str = "maxUnavailable";
const SURGE: &str = "maxSurge";
const PARTITION: &str = "partition";
const PAUSED: &str = "paused";

/// Before the first batch. Kubernetes does not allow `maxSurge` and `maxUnavailable` to be both zero.
const CLOSED: Opening = Opening { max_surge: IntOrPercent::Int(1), open: false };

/// Where a kind has these fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layout {
    /// Closed by `paused`.
    Deployment,
    /// Closed by its partition, which is with the bounds at this path.
    CloneSet(&'static [&'static str]),
}

impl Layout {
    pub(super) fn path(self, field: &'static str) -> Vec<&'static str> {
        let bounds: &[&str] = match self {
            _ if [MIN_READY, DEADLINE].contains(&field) => &[],
            Self::Deployment => &["strategy", "rollingUpdate"],
            Self::CloneSet(bounds) => bounds,
        };
        [&["spec"], bounds, &[field]].concat()
    }

    /// A field; null if it is absent or `false`.
    pub(super) fn get<'a>(self, object: &'a Value, field: &'static str) -> &'a Value {
        let value = self.path(field).into_iter().fold(object, |at, step| &at[step]);
        if *value == false { &Value::Null } else { value }
    }

    /// The overridden fields with the release's values.
    pub(super) fn held(self, object: &Value, opening: Opening) -> Vec<(&'static str, Value)> {
        let mut held = vec![
            (MIN_READY, json!(RAISED_MIN_READY)),
            (UNAVAILABLE, json!(0)),
            (SURGE, IntOrString::from(opening.max_surge).0),
        ];
        // Older versions of Kruise have no deadline.
        if self == Self::Deployment || !self.get(object, DEADLINE).is_null() {
            held.push((DEADLINE, json!(RAISED_DEADLINE)));
        }
        if self != Self::Deployment {
            let partition = if opening.open { json!(0) } else { json!("100%") };
            held.extend([(PARTITION, partition), (PAUSED, Value::Null)]);
        }
        held
    }

    /// How far a release has opened the workload. OpenKruise Rollouts does not record that.
    pub(super) fn opening(self, object: &Value) -> Opening {
        if !is_in_release(object) {
            return CLOSED;
        }
        recorded(object).unwrap_or_else(|| Opening {
            max_surge: count(self.get(object, SURGE)).unwrap_or(CLOSED.max_surge),
            open: match self {
                Self::Deployment => !is_paused(object),
                Self::CloneSet(_) => count(self.get(object, PARTITION)).is_none_or(is_zero),
            },
        })
    }

    /// The user's values after an update: each field of `new` that no release has set, and else the saved one.
    pub(super) fn own_after(self, old: &Value, new: &Value) -> OwnValues {
        let mut own = OwnValues::saved(old).filter(|_| is_in_release(old)).unwrap_or_default();
        let openings = [Some(self.opening(old)), recorded(new)].into_iter().flatten();
        let held: Vec<_> = openings.flat_map(|opening| self.held(new, opening)).collect();
        for (field, closed) in self.held(new, CLOSED) {
            let value = self.get(new, field);
            let is_held = is_in_release(old) && held.contains(&(field, value.clone()));
            // Handed back, these two would stop every later change.
            let stops = [MIN_READY, PARTITION].contains(&field) && *value == closed;
            if !is_held && !stops {
                own.0.insert(field.to_owned(), value.clone());
            }
        }
        own.0.retain(|_, value| !value.is_null());
        own
    }

    /// The values to restore. Those that the API server would refuse give way to its defaults, so that a
    /// release can always end.
    pub(super) fn own(self, live: &Value) -> OwnValues {
        Some(self.own_after(live, live)).filter(|own| own.error().is_none()).unwrap_or_default()
    }
}

/// Whether the annotations belong to a release that is under way, and were not copied back from a ReplicaSet.
fn is_in_release(object: &Value) -> bool {
    annotated(object, &[ORIGINAL_DEPLOYMENT_STRATEGY, HELD_SURGE])
        && (is_raised(object) || annotated(object, &[CONTROL_INFO]))
}

fn is_zero(count: IntOrPercent) -> bool {
    count.of(1) == 0
}

/// The annotation that [`recorded`] reads.
pub(super) fn record(opening: Opening) -> String {
    json!({SURGE: IntOrString::from(opening.max_surge).0, "open": opening.open}).to_string()
}

/// The opening that the operator or the webhook has written.
pub(super) fn recorded(object: &Value) -> Option<Opening> {
    let record: Value = serde_json::from_str(annotation(object, HELD_SURGE)?).ok()?;
    let max_surge = count(&record[SURGE]).filter(|it| !is_zero(*it))?;
    Some(Opening { max_surge, open: record["open"].as_bool()? })
}

/// The user's values by field name. An absent one is left to the API server's default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct OwnValues(Map<String, Value>);

impl OwnValues {
    /// Those in the annotation, if it can be read.
    pub(super) fn saved(object: &Value) -> Option<Self> {
        serde_json::from_str(annotation(object, ORIGINAL_DEPLOYMENT_STRATEGY)?).ok().map(Self)
    }

    pub(super) fn text(&self) -> String {
        json!(self.0).to_string()
    }

    pub(super) fn get(&self, field: &str) -> &Value {
        self.0.get(field).unwrap_or(&Value::Null)
    }

    pub(super) fn max_unavailable(&self) -> Option<IntOrPercent> {
        count(self.get(UNAVAILABLE))
    }

    pub(super) fn availability(&self) -> Availability {
        Availability {
            min_ready: number(self.get(MIN_READY), 0),
            deadline: number(self.get(DEADLINE), DEFAULT_DEADLINE),
            max_unavailable: self.max_unavailable().unwrap_or(Rolling::default().max_unavailable),
        }
    }

    /// Why the API server would refuse them. During a release it only gets to see the held values.
    pub(super) fn error(&self) -> Option<String> {
        let unreadable = |field: &&str| {
            let value = self.get(field);
            let seconds = [MIN_READY, DEADLINE].contains(field);
            !value.is_null() && (count(value).is_none() || (seconds && !value.is_u64()))
        };
        if let Some(field) = [MIN_READY, DEADLINE, UNAVAILABLE, SURGE].into_iter().find(unreadable)
        {
            return Some(format!("invalid value for {field}"));
        }
        let Availability { min_ready, deadline, .. } = self.availability();
        if !self.get(DEADLINE).is_null() && deadline <= min_ready {
            return Some(format!("{DEADLINE} must be greater than {MIN_READY}"));
        }
        let stuck = self.max_unavailable().is_some_and(is_zero)
            && count(self.get(SURGE)).is_some_and(is_zero);
        stuck.then(|| format!("{UNAVAILABLE} may not be 0 when {SURGE} is 0"))
    }
}
