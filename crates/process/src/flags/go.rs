//! Parses durations and booleans in Go's syntax, which operator manifests use.

use std::time::Duration;

/// About 584 years. A clock can still add this much.
const LONGEST: Duration = Duration::from_nanos(u64::MAX);

/// A Go duration: a sequence of numbers with units, `500ms`, `2s`, `1h30m`, `1.5s`; `0` alone.
/// Negative durations are refused: no flag has a use for one.
///
/// # Errors
/// Says what a duration looks like; clap adds the flag and the value.
pub fn duration(text: &str) -> Result<Duration, String> {
    let wrong = || "a duration looks like 500ms, 2s or 1h30m".to_owned();
    let unsigned = text.strip_prefix('+').unwrap_or(text);
    // kube reads the empty text as zero, and panics on a negative part and on overflow.
    if unsigned.is_empty() || unsigned.contains(['+', '-']) || may_overflow(unsigned) {
        return Err(wrong());
    }
    if unsigned != "0" && unsigned.ends_with(|c: char| c.is_ascii_digit()) {
        return Err(format!(
            "the unit is missing, as in {text}s; units are ns, us, ms, s, m and h"
        ));
    }
    let parsed = Duration::from(unsigned.parse::<kube::core::Duration>().map_err(|_| wrong())?);
    if parsed > LONGEST { Err(wrong()) } else { Ok(parsed) }
}

/// Whether the numbers in `text` could add up to more seconds than a `Duration` holds, whatever their units.
fn may_overflow(text: &str) -> bool {
    let parts = text.split_inclusive(char::is_alphabetic).filter_map(|part| {
        let number: f64 = part.trim_end_matches(char::is_alphabetic).parse().ok()?;
        // Only nanoseconds and microseconds need such large numbers below `LONGEST`.
        Some(if part.ends_with(['n', 'u', 'µ', 'μ']) { number / 1e6 } else { number })
    });
    parts.sum::<f64>() > 1e15
}

/// A duration that can't be zero, for periods.
///
/// # Errors
/// As [`duration`], and for zero.
pub fn period(text: &str) -> Result<Duration, String> {
    match duration(text)? {
        Duration::ZERO => Err("must be more than zero".to_owned()),
        period => Ok(period),
    }
}

/// A Go boolean: `1 t T true True TRUE` and their opposites, nothing else.
///
/// # Errors
/// Says what is taken; clap adds the flag and the value.
pub fn boolean(text: &str) -> Result<bool, String> {
    match text {
        "1" | "t" | "T" | "true" | "True" | "TRUE" => Ok(true),
        "0" | "f" | "F" | "false" | "False" | "FALSE" => Ok(false),
        _ => Err("true or false".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_read_as_go_reads_it() {
        fn check(text: &str, expect: Duration) {
            assert_eq!(duration(text), Ok(expect), "{text}");
        }
        check("500ms", Duration::from_millis(500));
        check("2s", Duration::from_secs(2));
        check("+2s", Duration::from_secs(2));
        check("1h30m", Duration::from_secs(5400));
        check("1h30m5s", Duration::from_secs(5405));
        check("1.5s", Duration::from_millis(1500));
        check(".5s", Duration::from_millis(500));
        check("2.s", Duration::from_secs(2));
        check("0.000000001s", Duration::from_nanos(1));
        check("0.1h", Duration::from_secs(360));
        check("7us", Duration::from_micros(7));
        check("7µs", Duration::from_micros(7));
        check("7μs", Duration::from_micros(7));
        check("1.1s", Duration::from_millis(1100));
        check("4.35m", Duration::from_secs(261));
        check("8760h", Duration::from_secs(365 * 86_400));
        check("2000000000000000ns", Duration::from_secs(2_000_000));
        check("3ns", Duration::from_nanos(3));
        check("0", Duration::ZERO);
        check("0s", Duration::ZERO);
    }

    #[test]
    fn malformed_negative_and_huge_durations_are_refused() {
        for text in [
            "",
            "+",
            "2",
            "s",
            "-2s",
            "2 s",
            "2x",
            "1..2s",
            ".s",
            "2S",
            "1d",
            "s2",
            "1s2",
            "٣s",
            "99999999999999999999h",
            "600000000h",
            "1s-2s",
            "1s+2s",
            "++2s",
            "1s0",
            "1e3s",
            "infs",
        ] {
            assert!(duration(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_missing_unit_is_named() {
        assert!(duration("2").unwrap_err().contains("the unit is missing, as in 2s"));
    }

    #[test]
    fn a_period_is_never_zero() {
        assert_eq!(period("2s"), Ok(Duration::from_secs(2)));
        assert!(period("0").is_err());
        assert!(period("0s").is_err());
    }

    #[test]
    fn a_boolean_is_read_as_go_reads_it() {
        fn check(text: &str, expect: Option<bool>) {
            assert_eq!(boolean(text).ok(), expect, "{text}");
        }
        for text in ["1", "t", "T", "true", "True", "TRUE"] {
            check(text, Some(true));
        }
        for text in ["0", "f", "F", "false", "False", "FALSE"] {
            check(text, Some(false));
        }
        for text in ["", "yes", "no", "on", "tRUE", " true"] {
            check(text, None);
        }
    }
}
