//! The user's own `minReadySeconds`, `progressDeadlineSeconds` and `maxUnavailable`: telling them from the
//! values that a release sets, saving them in annotations, and reading them back.

use engine::front::batch_release::{Availability, Rolling, SavedValuesError};
use engine::quantity::IntOrPercent;
use resources::rollout::names::{
    HELD_MAX_UNAVAILABLE, INITIAL_AVAILABILITY, ORIGINAL_MAX_UNAVAILABLE, ORIGINAL_MIN_READY,
    ORIGINAL_PROGRESS_DEADLINE,
};
use serde_json::{Value, json};

use super::{
    ANNOTATIONS, DEFAULT_DEADLINE, RAISED_DEADLINE, RAISED_MIN_READY, has_surge, is_raised,
    max_unavailable,
};
use crate::json::annotation;
use crate::workload::{Draft, annotated};

const ORIGINALS: [&str; 3] =
    [ORIGINAL_MIN_READY, ORIGINAL_PROGRESS_DEADLINE, ORIGINAL_MAX_UNAVAILABLE];
const FIELDS: [&str; 3] = ["minReadySeconds", "progressDeadlineSeconds", "maxUnavailable"];

/// The three values as annotation text, in the order of [`ORIGINALS`].
pub(super) struct SavedValues([Option<String>; 3]);

impl SavedValues {
    /// The values of a stored Deployment.
    pub(super) fn of(live: &Value) -> Self {
        Self::after(live, live, live)
    }

    /// The values after an update: each field of `new` that no release has set, or else the annotation of
    /// `source`. A raised value is never taken, even if that leaves nothing.
    pub(super) fn after(old: &Value, new: &Value, source: &Value) -> Self {
        let spec = &new["spec"];
        let min_ready = (!is_raised(new)).then(|| spec["minReadySeconds"].as_i64().unwrap_or(0));
        // Outside a release the largest deadline is the user's way to say "none".
        let in_release = is_raised(old) || annotated(old, ANNOTATIONS);
        let deadline = spec["progressDeadlineSeconds"].as_i64().unwrap_or(DEFAULT_DEADLINE.into());
        let deadline = (!in_release || deadline != i64::from(RAISED_DEADLINE)).then_some(deadline);
        let unavailable = max_unavailable(new).filter(|value| {
            held_window(old).as_ref() != Some(value)
                && annotation(new, HELD_MAX_UNAVAILABLE) != Some(value)
        });
        let mut values =
            [min_ready.map(|it| it.to_string()), deadline.map(|it| it.to_string()), unavailable];
        for (value, name) in values.iter_mut().zip(ORIGINALS) {
            *value = value.take().or_else(|| annotation(source, name).map(str::to_owned));
        }
        Self(values)
    }

    /// The values with which the release began.
    pub(super) fn initial(live: &Value) -> Self {
        let text = annotation(live, INITIAL_AVAILABILITY).unwrap_or_default();
        let initial: Value = serde_json::from_str(text).unwrap_or_default();
        Self(FIELDS.map(|field| initial[field].as_str().map(str::to_owned)))
    }

    /// The annotation that [`initial`](Self::initial) reads.
    pub(super) fn to_initial(&self) -> String {
        let fields = FIELDS.iter().zip(&self.0).map(|(field, value)| (*field, json!(value)));
        fields.collect::<Value>().to_string()
    }

    /// Writes the annotations that `object` does not have yet.
    pub(super) fn save(&self, draft: &mut Draft, object: &Value) {
        for (value, name) in self.0.iter().zip(ORIGINALS) {
            if value.as_deref() != annotation(object, name) {
                draft.annotate(name, json!(value));
            }
        }
    }

    /// The values, if they are complete and the API server would accept them on `object`.
    pub(super) fn parse(&self, object: &Value) -> Result<Availability, SavedValuesError> {
        use SavedValuesError::{Contradictory, Invalid, Missing};
        let missing = self.0.iter().zip(ORIGINALS).filter(|(value, _)| value.is_none());
        let missing: Vec<_> = missing.map(|(_, name)| name).collect();
        if !missing.is_empty() {
            return Err(Missing(missing));
        }
        let min_ready = self.min_ready().ok_or(Invalid(ORIGINAL_MIN_READY))?;
        let deadline = self.deadline().ok_or(Invalid(ORIGINAL_PROGRESS_DEADLINE))?;
        let max_unavailable = self.max_unavailable().ok_or(Invalid(ORIGINAL_MAX_UNAVAILABLE))?;
        if deadline <= min_ready {
            return Err(Contradictory(
                "progressDeadlineSeconds must be greater than minReadySeconds",
            ));
        }
        if !is_allowed(max_unavailable, object) {
            return Err(Contradictory("maxUnavailable may not be 0 when maxSurge is 0"));
        }
        Ok(Availability { min_ready, deadline, max_unavailable })
    }

    fn min_ready(&self) -> Option<u32> {
        self.0[0].as_ref()?.parse().ok().filter(|seconds| *seconds < RAISED_MIN_READY)
    }

    fn deadline(&self) -> Option<u32> {
        self.0[1].as_ref()?.parse().ok().filter(|seconds| *seconds <= RAISED_DEADLINE)
    }

    fn max_unavailable(&self) -> Option<IntOrPercent> {
        parse_count(self.0[2].as_ref()?)
    }
}

/// The values to restore. One that is lost falls back to the start of the release, then to Kubernetes'
/// default. The result is always valid, so that a release can always end.
pub(super) fn to_restore(live: &Value) -> Availability {
    let sources = [SavedValues::of(live), SavedValues::initial(live)];
    let deadlines = || sources.iter().filter_map(SavedValues::deadline).chain([DEFAULT_DEADLINE]);
    let (min_ready, deadline) = (sources.iter().filter_map(SavedValues::min_ready).chain([0]))
        .find_map(|min_ready| Some((min_ready, deadlines().find(|it| *it > min_ready)?)))
        .unwrap_or((0, DEFAULT_DEADLINE));
    let max_unavailable = (sources.iter().filter_map(SavedValues::max_unavailable))
        .find(|it| is_allowed(*it, live))
        .unwrap_or(Rolling::default().max_unavailable);
    Availability { min_ready, deadline, max_unavailable }
}

/// The values that set the pace of the release.
pub(super) fn pace(live: &Value) -> Availability {
    SavedValues::initial(live).parse(live).unwrap_or_else(|_| to_restore(live))
}

/// The `maxUnavailable` that the release has set. OpenKruise Rollouts does not record it.
pub(super) fn held_window(object: &Value) -> Option<String> {
    let recorded = annotation(object, HELD_MAX_UNAVAILABLE).map(str::to_owned);
    recorded.or_else(|| max_unavailable(object).filter(|_| is_raised(object)))
}

/// Whether `object` may have this `maxUnavailable` beside its `maxSurge`.
pub(super) fn is_allowed(max_unavailable: IntOrPercent, object: &Value) -> bool {
    max_unavailable.of(1) > 0 || has_surge(object)
}

/// Parses `3` or `25%`, within the range of `maxUnavailable`.
pub(super) fn parse_count(text: &str) -> Option<IntOrPercent> {
    match text.strip_suffix('%') {
        Some(percent) => percent.parse().ok().filter(|it| *it <= 100).map(IntOrPercent::Percent),
        None => text.parse::<i32>().ok()?.try_into().ok().map(IntOrPercent::Int),
    }
}
