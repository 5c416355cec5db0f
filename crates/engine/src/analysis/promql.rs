//! The little that Sluice reads and writes of PromQL.

use jiff::SignedDuration;

/// `numerator / denominator`, where a missing numerator counts as zero: a Pod that never had an error
/// has no series for it.
pub(super) fn ratio(numerator: &str, denominator: &str) -> String {
    let [numerator, denominator] = [numerator, denominator].map(|text| {
        // A comment would swallow the bracket.
        let end = if text.contains('#') { "\n" } else { "" };
        format!("({}{end})", text.trim())
    });
    format!("({numerator} or 0 * {denominator}) / {denominator}")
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
    let (mut code, mut chars) = (String::new(), query.chars());
    while let Some(c) = chars.next() {
        let (end, has_escapes) = match c {
            '"' | '\'' => (c, true),
            '`' => (c, false),
            '#' => ('\n', false),
            _ => {
                code.push(c);
                continue;
            }
        };
        while let Some(inner) = chars.next().filter(|inner| *inner != end) {
            if has_escapes && inner == '\\' {
                chars.next();
            }
        }
    }
    code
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
