//! The PromQL that Sluice writes.

use std::collections::BTreeSet;
use std::ops::Range;

use engine::analysis::{PODS, Pod, Query, Spec, Variables, strings_and_comments, variables_in};

/// Keeps answers small enough for the proxies on the way.
const MOST_NAMES: usize = 200;
/// VictoriaMetrics refuses a query of more than 16 KiB.
const MOST_BYTES: usize = 16_000;
/// A query that is too long by itself must not become one request for each Pod.
const FEWEST_NAMES: usize = 5;
/// Each label repeats the query, and so the names of the Pods.
const MOST_LABELS: usize = 3;

/// The one expression for a check's `query` and `dividedBy`, still with its variables.
pub fn text(query: &Query) -> String {
    match &query.divided_by {
        Some(denominator) => ratio(&query.query, denominator),
        None => query.query.clone(),
    }
}

/// The queries that together ask `text`, with the labels of `query`, about all `pods` in their order. Without
/// `$pods` that is one.
pub fn expand(
    variables: &Variables<'_>,
    spec: &Spec,
    query: &Query,
    text: &str,
    pods: &[Pod],
) -> Vec<String> {
    let equal = |label: &str, value: &str| format!("{label}=\"{}\",", escaped(value));
    let cluster =
        variables.cluster_label.map(|it| equal(it, variables.cluster)).unwrap_or_default();
    let namespace_label = query.namespace_label.as_ref().unwrap_or(&spec.namespace_label);
    let namespace = equal(namespace_label, variables.namespace);
    let with = |names: &str| {
        let matchers = format!("{cluster}{namespace}{}=~\"{names}\"", spec.pod_label_of(query));
        variables.replace(text, Some(&matchers), escaped)
    };
    let (bare, uses) = (with(""), variables_in(text).filter(|name| *name == PODS).count());
    let Some(room) = MOST_BYTES.saturating_sub(bare.len()).checked_div(uses) else {
        return vec![bare];
    };
    alternatives(pods, room).iter().map(|names| with(names)).collect()
}

/// The Pods' names as patterns `a|b|c` of up to `room` bytes.
fn alternatives(pods: &[Pod], room: usize) -> Vec<String> {
    let (mut patterns, mut count) = (Vec::<String>::new(), 0);
    for pod in pods {
        let name = escaped(&literal(&pod.name));
        let has_room = |pattern: &&mut String| {
            count < FEWEST_NAMES || (count < MOST_NAMES && pattern.len() + name.len() < room)
        };
        if let Some(pattern) = patterns.last_mut().filter(has_room) {
            pattern.extend(["|", &name]);
            count += 1;
        } else {
            patterns.push(name);
            count = 1;
        }
    }
    patterns
}

/// `numerator / denominator`, where a missing numerator counts as zero: a Pod that never had an error
/// has no series for it.
fn ratio(numerator: &str, denominator: &str) -> String {
    let [numerator, denominator] = [numerator, denominator].map(bracketed);
    format!("({numerator} or 0 * {denominator}) / {denominator}")
}

fn bracketed(text: &str) -> String {
    // A comment would swallow the bracket.
    let end = if text.contains('#') { "\n" } else { "" };
    format!("({}{end})", text.trim())
}

/// A ratio's numerator over the series that lack one of the labels which only it matches. They would read as zero.
pub fn unlabelled(query: &Query) -> Option<String> {
    let (numerator, denominator) = (&query.query, query.divided_by.as_ref()?);
    let (own, shared) = (matchers(numerator), matchers(denominator));
    let is_own = |label: &&str| *label != "__name__" && shared.iter().all(|it| it.0 != *label);
    let labels: BTreeSet<&str> = own.iter().map(|it| it.0).filter(is_own).collect();
    let without = |label: &str| {
        let mut text = numerator.to_owned();
        for (_, place) in own.iter().rev().filter(|it| it.0 == label) {
            text.replace_range(place.clone(), &format!("{label}=\"\""));
        }
        bracketed(&text)
    };
    labels.into_iter().take(MOST_LABELS).map(without).reduce(|all, one| format!("{all} or {one}"))
}

/// The label and the place of each matcher.
fn matchers(query: &str) -> Vec<(&str, Range<usize>)> {
    let matcher = |string: Range<usize>| {
        let before = query[..string.start].trim_end();
        let before =
            ["=~", "!~", "!=", "="].iter().find_map(|it| before.strip_suffix(it))?.trim_end();
        let start = before.trim_end_matches(is_in_name).len();
        (start < before.len()).then(|| (&before[start..], start..string.end))
    };
    let strings =
        strings_and_comments(query).into_iter().filter(|it| !query[it.start..].starts_with('#'));
    strings.filter_map(matcher).collect()
}

fn is_in_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// `text` as it stands between double quotes.
fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

/// The regular expression that matches only `text`.
fn literal(text: &str) -> String {
    let mut pattern = String::new();
    for c in text.chars() {
        if r"\.+*?()|[]{}^$".contains(c) {
            pattern.push('\\');
        }
        pattern.push(c);
    }
    pattern
}
