//! From Datadog's series to those that the analysis takes.

use std::collections::{BTreeMap, BTreeSet};

use engine::analysis::{Query, Series};

use super::query::tag_value;
use crate::question::Question;

/// A missing numerator counts as zero, and a positive one without a denominator is infinite.
pub(super) fn ratio(numerator: &[Series], denominator: &[Series]) -> Vec<Series> {
    let mut parts = BTreeMap::new();
    for (index, all) in [numerator, denominator].into_iter().enumerate() {
        for Series { labels, points } in all {
            let values: &mut BTreeMap<_, [f64; 2]> = parts.entry(labels).or_default();
            for (at, value) in points {
                values.entry(*at).or_default()[index] = *value;
            }
        }
    }
    let divided = parts.into_iter().map(|(labels, values)| Series {
        labels: labels.clone(),
        points: values.into_iter().map(|(at, [part, whole])| (at, part / whole)).collect(),
    });
    divided.collect()
}

/// Gives each Pod the series of its version. All have the stable version's history.
///
/// The updated version is the one that the Pod template names. The stable one is the other that ran longest before
/// the release, since no Pod may be left to say so.
pub(super) fn for_pods(
    question: Question<'_>,
    query: &Query,
    tag: &str,
    series: &[Series],
) -> Result<Vec<Series>, String> {
    let Question { spec, step, variables, .. } = question;
    let mut by_version = BTreeMap::new();
    for one in series {
        let lacks_tag = || format!("a series lacks the tag {tag}; write `by {{{tag}}}`");
        if by_version.insert(one.labels.get(tag).ok_or_else(lacks_tag)?, &one.points).is_some() {
            return Err(format!("a version has more than one series; write `by {{{tag}}}`"));
        }
    }
    let version = tag_value(variables.version);
    let updated = by_version.remove(&version).map_or(&[][..], Vec::as_slice);
    let history = |points: &[_]| points.iter().filter(|(at, _)| *at < step.started_at).count();
    let stable = by_version.values().max_by_key(|points| (history(points), points.len()));
    let stable = stable.map_or(&[][..], |points| points.as_slice());
    if history(updated) > history(stable) && step.rejected.is_empty() {
        return Err(format!(
            "the stable Pods have the {tag} {version} too, so it cannot tell them from the updated ones; \
             release under a new version, or compare by Pod"
        ));
    }
    let before = stable.iter().filter(|(at, _)| *at < step.started_at);
    let since = updated.iter().filter(|(at, _)| *at >= step.started_at);
    let updated = Vec::from_iter(before.chain(since).copied());
    let pods = step.pods.iter().cloned().chain(step.earlier_pods());
    let mut seen = BTreeSet::new();
    let of_pods = pods.filter(|pod| seen.insert(pod.name.clone())).map(|pod| Series {
        points: if pod.updated { updated.clone() } else { stable.to_vec() },
        labels: [(spec.pod_label_of(query).to_owned(), pod.name)].into(),
    });
    Ok(of_pods.filter(|it| !it.points.is_empty()).collect())
}
