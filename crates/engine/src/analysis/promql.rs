//! The little that Sluice reads and writes of PromQL.

use std::collections::BTreeSet;
use std::ops::Range;

use jiff::SignedDuration;

/// Each label repeats the query, and so the names of the Pods.
const MOST_LABELS: usize = 3;

/// `numerator / denominator`, where a missing numerator counts as zero: a Pod that never had an error
/// has no series for it.
pub(super) fn ratio(numerator: &str, denominator: &str) -> String {
    let [numerator, denominator] = [numerator, denominator].map(bracketed);
    format!("({numerator} or 0 * {denominator}) / {denominator}")
}

fn bracketed(text: &str) -> String {
    // A comment would swallow the bracket.
    let end = if text.contains('#') { "\n" } else { "" };
    format!("({}{end})", text.trim())
}

/// `numerator` over the series that lack one of the labels which only it matches; `None` without such a label.
pub(super) fn unlabelled(numerator: &str, denominator: &str) -> Option<String> {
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

/// Whether the query divides by something other than a number.
pub(super) fn divides_series(query: &str) -> bool {
    code(query).split('/').skip(1).any(|rest| rest.contains(['{', '[']))
}

/// Whether a function or a metric has one of `words` in its name, between underscores or colons.
pub(super) fn mentions(query: &str, words: &[&str]) -> bool {
    code(query).split(|c: char| !c.is_ascii_alphabetic()).any(|word| words.contains(&word))
}

/// `text` as it stands between double quotes.
pub(super) fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

/// The regular expression that matches only `text`.
pub(super) fn literal(text: &str) -> String {
    let mut pattern = String::new();
    for c in text.chars() {
        if r"\.+*?()|[]{}^$".contains(c) {
            pattern.push('\\');
        }
        pattern.push(c);
    }
    pattern
}

/// The longest `[range]` or `[range:step]` outside strings and comments. What is no duration counts as
/// none; Prometheus will refuse it.
pub(super) fn longest_range(query: &str) -> SignedDuration {
    let code = code(query);
    let ranges = code.split('[').skip(1).filter_map(|rest| rest.split([']', ':']).next());
    ranges.filter_map(|range| duration(range.trim())).max().unwrap_or_default()
}

/// The query without its strings and comments.
fn code(query: &str) -> String {
    let mut code = query.to_owned();
    for place in strings_and_comments(query).into_iter().rev() {
        code.replace_range(place, "");
    }
    code
}

fn strings_and_comments(query: &str) -> Vec<Range<usize>> {
    let (mut places, mut chars) = (Vec::new(), query.char_indices());
    while let Some((start, c)) = chars.next() {
        let (end, has_escapes) = match c {
            '"' | '\'' => (c, true),
            '`' => (c, false),
            '#' => ('\n', false),
            _ => continue,
        };
        while let Some((_, inner)) = chars.next().filter(|(_, inner)| *inner != end) {
            if has_escapes && inner == '\\' {
                chars.next();
            }
        }
        places.push(start..chars.offset());
    }
    places
}

/// `1h30m`, or seconds without a unit as Prometheus 3 takes them.
fn duration(text: &str) -> Option<SignedDuration> {
    if let Ok(seconds) = text.parse() {
        return SignedDuration::try_from_secs_f64(seconds).ok().filter(|it| !it.is_negative());
    }
    const DAY: i64 = 86_400_000;
    const UNITS: [(&str, i64); 7] = [
        ("ms", 1),
        ("s", 1000),
        ("m", 60_000),
        ("h", 3_600_000),
        ("d", DAY),
        ("w", 7 * DAY),
        ("y", 365 * DAY),
    ];
    let (mut rest, mut milliseconds) = (text, 0_i64);
    while !rest.is_empty() {
        let (count, after) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit())?);
        let (unit, length) = UNITS.into_iter().find(|(unit, _)| after.starts_with(unit))?;
        milliseconds = milliseconds.checked_add(count.parse::<i64>().ok()?.checked_mul(length)?)?;
        rest = &after[unit.len()..];
    }
    Some(SignedDuration::from_millis(milliseconds))
}
