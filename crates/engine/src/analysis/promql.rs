//! The little that Sluice reads of PromQL: how far back a query reaches, and how it depends on the load.

use std::ops::Range;

use jiff::SignedDuration;

/// Whether the query divides by something other than a number.
pub(super) fn divides_series(query: &str) -> bool {
    code(query).split('/').skip(1).any(|rest| rest.contains(['{', '[']))
}

/// Whether a function or a metric has one of `words` in its name, between underscores or colons.
pub(super) fn mentions(query: &str, words: &[&str]) -> bool {
    code(query).split(|c: char| !c.is_ascii_alphabetic()).any(|word| words.contains(&word))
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

/// The places of a query that are not code.
pub fn strings_and_comments(query: &str) -> Vec<Range<usize>> {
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
