//! `max` and `min`.

use engine::analysis::{Reason, Rule, Verdict};

use super::fixture::*;

/// A sample for each character: a breach, a good one, or none.
fn breaches(pattern: &str) -> Case {
    let value = |c| match c {
        'x' => 2.0,
        '.' => 1.0,
        _ => GAP,
    };
    Case::max(1.0).updated(from_start(&pattern.chars().map(value).collect::<Vec<_>>()))
}

#[test]
fn three_breaches_with_the_latest_are_bad_and_fewer_without_it_are_good() {
    for (pattern, expect) in [
        ("..........", PASSED),
        ("xx........", PASSED),
        ("xxx.......", BORDERLINE),
        ("x........x", BORDERLINE),
        ("x...x....x", BEYOND),
        ("x...x..x  ", BEYOND),
        ("xxx       ", BEYOND),
        ("xxx........", PASSED),
    ] {
        assert_eq!(breaches(pattern).verdict(pattern.len() as i64 - 1), expect, "{pattern:?}");
    }
}

#[test]
fn the_plain_mean_of_the_updated_pods_counts_and_the_latest_is_reported() {
    let case = Case::max(4.0).updated(|_| 1.0).updated(|_| 1.0);
    let case = case.updated(|at| if at < 9 { 1.0 + at as f64 } else { GAP });
    let case = case.stable(|_| 2.0).stable(|_| 3.0).stable(|_| 100.0);
    assert_eq!((case.numbers(6).as_str(), case.numbers(9).as_str()), ("3 3 4", "1 3 4"));
}

#[test]
fn pods_exactly_at_the_limit_are_no_breach_despite_rounding() {
    let case = (0..3).fold(Case::max(0.1), |case, _| case.updated(flat(0.1)));
    assert_eq!(case.verdict(9), PASSED);
}

#[test]
fn a_minimum_is_breached_from_below() {
    let verdict = |value| Case::rule(Rule::Min(number(5.0))).updated(flat(value)).verdict(9);
    assert_eq!([4.9, 5.0, 6.0].map(verdict), [BEYOND, PASSED, PASSED]);
}

#[test]
fn stable_pods_beyond_the_limit_at_that_time_turn_a_failure_into_a_doubt() {
    let case = |stable: f64| breaches("xxx").stable(|at| if at == 2 { stable } else { 0.0 });
    assert_eq!(case(1.5).verdict(3), (Verdict::Inconclusive, Reason::StableAlsoBad));
    assert_eq!([1.0, GAP].map(|stable| case(stable).verdict(3)), [BEYOND, BEYOND]);
    assert_eq!(breaches("..........").stable(flat(2.0)).verdict(9), PASSED);
}
