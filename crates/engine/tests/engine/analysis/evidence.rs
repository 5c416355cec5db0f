//! What counts against a version besides its numbers: restarts, and the parts of a ratio.

use engine::analysis::{Reason, Routing, Rule, Verdict};

use super::fixture::*;

const RESTARTED: (Verdict, Reason) = (Verdict::Inconclusive, Reason::Restarted);
const STARVED: (Verdict, Reason) = (Verdict::Inconclusive, Reason::TooLittleLoad);
const SKIPPED: (Verdict, Reason) = (Verdict::Skipped, Reason::NoData);

fn error_limit() -> Case {
    Case::of(errors(Rule::Max(number(0.05))))
}

#[test]
fn samples_from_before_a_restart_still_fail_a_version() {
    for again in [Some(8), None] {
        for (case, expect) in [(Case::tolerance(0.005), WORSE), (Case::max(0.05), BEYOND)] {
            let mut case = case.stable(flat(0.0)).updated(flat(0.5)).restarted(again);
            case.spec.warm_up_seconds = 180;
            assert_eq!(case.verdict(9), expect, "{again:?}");
        }
    }
}

#[test]
fn the_warm_up_after_a_restart_counts_for_a_limit_but_not_for_a_comparison() {
    for (case, expect) in [(Case::max(1.0), BEYOND), (Case::comparison(), RESTARTED)] {
        let mut case = case
            .stable(flat(1.0))
            .updated(|at| if at < 20 { 1.0 } else { 9.0 })
            .restarted(Some(20));
        case.spec.warm_up_seconds = 240;
        assert_eq!(case.verdict(23), expect);
    }
}

#[test]
fn restarts_of_more_than_a_fifth_of_the_pods_hold_for_a_window_even_with_skip() {
    for (steady, expect) in [(0, RESTARTED), (3, RESTARTED), (4, PASSED)] {
        let case = (0..steady).fold(Case::max(9.0).skipping(), |case, _| case.updated(flat(1.0)));
        let case = case.updated(flat(1.0)).restarted(Some(5));
        assert_eq!((case.verdict(13), case.verdict(14)), (expect, PASSED), "{steady}");
    }
}

#[test]
fn errors_without_a_denominator_are_a_breach_unless_the_stable_pods_have_none_either() {
    let endless = || flat(f64::INFINITY);
    let case = error_limit().skipping().updated(endless());
    assert_eq!((case.verdict(1), case.verdict(2)), (WATCHING, BEYOND));
    assert_eq!(case.clone().stable(flat(0.0)).verdict(2), BEYOND);
    assert_eq!(case.stable(endless()).verdict(9), SKIPPED);
    assert_eq!(Case::comparison().updated(endless()).stable(flat(0.1)).verdict(2), WORSE);
    assert_eq!(Case::rule(Rule::Min(number(1.0))).updated(endless()).verdict(9), NO_DATA);
}

#[test]
fn a_ratio_does_not_pass_on_a_tenth_of_the_expected_denominator() {
    for (usual, now, routing, expect) in [
        (GAP, 0.3, Routing::Even, STARVED),
        (GAP, 3.0, Routing::Even, PASSED),
        (0.3, 0.3, Routing::Even, PASSED),
        (GAP, 0.3, Routing::Weighted(1), PASSED),
        (GAP, 0.3, Routing::Matched, PASSED),
    ] {
        let mut case = error_limit().updated(flat(0.0)).stable(flat(0.0)).routed(routing);
        case.parts.denominator = Some(vec![series(0, shift(usual, now)), series(1, |_| 24.0)]);
        assert_eq!(case.verdict(9), expect, "{usual} {now} {routing:?}");
    }
}

#[test]
fn skip_covers_an_idle_service_but_not_an_idle_version() {
    for (others, expect) in [(0.0, SKIPPED), (24.0, STARVED)] {
        let alone = error_limit().skipping().updated(flat(GAP));
        for (mut case, index) in
            [(alone.clone().stable(flat(0.0)), 1), (alone.earlier(|_| 0.0), 99)]
        {
            case.parts.denominator = Some(vec![series(index, |_| others)]);
            assert_eq!(case.verdict(9), expect, "{others} on db-{index}");
        }
    }
}

#[test]
fn a_label_that_only_the_new_version_lacks_holds() {
    let missing = (Verdict::Inconclusive, Reason::LabelMissing);
    for (without_label, expect) in [(0, PASSED), (1, missing), (2, PASSED)] {
        let mut case = error_limit().updated(flat(0.0)).stable(flat(0.0));
        let first = |count| Some((0..count).map(|index| series(index, flat(24.0))).collect());
        (case.parts.denominator, case.parts.unlabelled) = (first(2), first(without_label));
        assert_eq!(case.verdict(9), expect, "{without_label}");
    }
}

#[test]
fn a_percentage_of_no_errors_allows_half_a_point() {
    for (value, expect) in [(0.002, PASSED), (0.02, WORSE)] {
        let case = Case::of(errors(Rule::default())).updated(flat(value)).stable(flat(0.0));
        assert_eq!(case.verdict(9), expect);
    }
}
