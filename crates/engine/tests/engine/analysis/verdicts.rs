//! The order of the verdicts, and coverage.

use engine::analysis::{Answer, OnNoData, Reason, Rule, Verdict, judge, needs_answer};

use super::fixture::*;

fn healthy() -> Case {
    Case::comparison().updated(flat(10.0)).stable(flat(10.0))
}

#[test]
fn a_comparison_without_stable_pods_is_skipped_whatever_the_answer() {
    let case = Case::comparison().updated(flat(10.0));
    for answer in [case.answer(), Answer::BadQuery("no".into()), Answer::NotAsked] {
        assert_eq!(verdict(&case.answered(answer, 0)), (Verdict::Skipped, Reason::NoStablePods));
    }
    assert!(!needs_answer(&case.spec.checks[0], &case.step));
    assert_eq!(case.stable(flat(10.0)).ready(None).verdict(9), NO_DATA);
    assert_eq!(Case::max(1.0).updated(flat(2.0)).verdict(9), BEYOND);
}

#[test]
fn errors_hold_from_the_first_look_and_skip_does_not_cover_them() {
    let mut case = healthy();
    case.spec.checks[0].on_no_data = OnNoData::Skip;
    for (answer, reason) in [
        (Answer::BadQuery("no".into()), Reason::BadQuery),
        (Answer::Unreachable("no".into()), Reason::Unreachable),
        (Answer::NotConfigured("no".into()), Reason::NotConfigured),
        (Answer::NotAsked, Reason::Unreachable),
    ] {
        for at in [-1, 0, 20] {
            assert_eq!(
                verdict(&case.answered(answer.clone(), at)),
                (Verdict::Inconclusive, reason)
            );
        }
    }
    assert_eq!(judge(&case.spec, &case.step, &[], minute(20)).verdict(), Verdict::Inconclusive);
}

#[test]
fn a_series_without_the_label_or_two_for_a_pod_are_a_bad_query_even_if_pods_are_bad() {
    let bad = Case::comparison().updated(flat(99.0)).stable(flat(10.0));
    let (mut twice, mut unlabelled) = (bad.clone(), bad.clone());
    twice.series.push(bad.series[1].clone());
    unlabelled.series.push(Default::default());
    assert_eq!([bad, twice, unlabelled].map(|it| it.verdict(9)), [WORSE, BAD_QUERY, BAD_QUERY]);
}

#[test]
fn a_step_can_fail_but_not_pass_before_it_is_reached() {
    for (value, expect) in [(10.0, WATCHING), (GAP, WATCHING), (99.0, WORSE)] {
        let mut case = Case::comparison().updated(flat(value)).stable(flat(10.0));
        case.step.reached_at = None;
        assert_eq!(case.verdict(30), expect);
    }
}

#[test]
fn a_pass_waits_for_the_settling_and_nine_intervals_after_the_step_is_reached() {
    for (reached_at, first) in [(second(120), 14), (second(121), 15)] {
        let mut case =
            Case::of(query("rate(a{$pods}[2m])", Rule::Max(number(9.0)))).updated(flat(1.0));
        case.spec.warm_up_seconds = 60;
        case.step.reached_at = Some(reached_at);
        assert_eq!((case.verdict(first - 1), case.verdict(first)), (WATCHING, PASSED));
        case.spec.checks.push(query("b{$pods}", Rule::Max(number(9.0))));
        assert_eq!(case.spec.earliest_pass(reached_at), minute(first));
    }
}

#[test]
fn a_covered_pod_has_five_samples_and_one_among_the_last_three() {
    for (times, expect) in
        [([0, 1, 2, 3, 7], PASSED), ([0, 1, 2, 3, 6], NO_DATA), ([6, 6, 7, 8, 9], NO_DATA)]
    {
        let sparse = |at| if times.contains(&at) { 10.0 } else { GAP };
        assert_eq!(Case::max(99.0).updated(sparse).verdict(9), expect, "{times:?}");
        // A sample without a level is missing too.
        let case = Case::comparison().updated(flat(10.0)).stable(sparse);
        assert_eq!(case.verdict(9), expect, "{times:?}");
    }
}

#[test]
fn coverage_is_80_percent_of_the_pods_that_were_usable_throughout() {
    let with = |count| (0..count).fold(Case::max(9.0), |case, _| case.updated(flat(1.0)));
    assert_eq!(with(4).updated(flat(GAP)).verdict(9), PASSED);
    assert_eq!(with(3).updated(flat(GAP)).verdict(9), NO_DATA);
    assert_eq!(with(1).updated(flat(GAP)).ready(Some(minute(1))).verdict(9), PASSED);
    let restarted = with(1).ready(Some(minute(1)));
    assert_eq!((restarted.verdict(9), restarted.verdict(10)), (NO_DATA, PASSED));
}

#[test]
fn skip_lets_a_step_end_without_data_but_not_sooner() {
    let mut case = healthy();
    case.series.clear();
    assert_eq!(case.verdict(9), NO_DATA);
    case.spec.checks[0].on_no_data = OnNoData::Skip;
    assert_eq!((case.verdict(8), case.verdict(9)), (WATCHING, (Verdict::Skipped, Reason::NoData)));
}

#[test]
fn the_first_verdict_that_any_check_has_is_the_steps() {
    use Verdict::{Failed, Inconclusive, Passed, Skipped, Watching};
    let case = healthy();
    let mut look = judge(&case.spec, &case.step, &[case.answer()], minute(9));
    let one = look.checks.remove(0);
    assert!(!look.verdict().lets_step_end(), "without checks");
    for verdict in [Skipped, Passed, Watching, Inconclusive, Failed] {
        look.checks.push(engine::analysis::CheckResult { verdict, ..one.clone() });
        assert_eq!(look.verdict(), verdict);
    }
}

#[test]
fn values_that_overflow_are_no_data() {
    let case = Case::comparison().updated(flat(f64::MAX)).stable(flat(f64::MIN));
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (NO_DATA, "- - -"));
}
