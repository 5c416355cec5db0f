//! Which values count.

use engine::analysis::{Answer, Reason, Rule, Series, Spec, Verdict};

use super::fixture::*;

#[test]
fn looks_and_samples_fall_on_multiples_of_the_interval_in_unix_time() {
    let spec = Spec { duration_seconds: 70, ..Spec::default() };
    // 1,800,000,000 is 1 more than a multiple of 7.
    assert_eq!(spec.look_at_or_before(second(0)), second(-1));
    assert_eq!(spec.look_at_or_after(second(0)), second(6));
    assert_eq!(
        (spec.look_at_or_before(second(6)), spec.look_at_or_after(second(6))),
        (second(6), second(6))
    );
}

#[test]
fn the_window_begins_at_the_start_and_the_history_ends_before_it() {
    let spec = Spec::default();
    assert_eq!(spec.window(minute(0), minute(4)), (minute(0), minute(4)));
    assert_eq!(spec.window(minute(0), minute(12)), (minute(3), minute(12)));
    assert_eq!(spec.window(second(1), minute(4)), (minute(1), minute(4)));
    assert_eq!(spec.history(minute(0)), (minute(-30), minute(-1)));
    assert_eq!(spec.history(second(1)), (minute(-29), minute(0)));

    let long_ready = Case::max(1.0).updated(|_| 2.0).ready(Some(minute(-100)));
    assert_eq!([-1, 1, 2].map(|at| long_ready.verdict(at)), [WATCHING, WATCHING, BEYOND]);
}

#[test]
fn a_sample_is_the_last_value_of_its_interval_even_if_that_is_missing() {
    for (points, expect) in [
        (vec![(60, 1.0), (30, 2.0)], "1 - 9"),
        (vec![(1, 1.0), (59, 2.0), (61, 3.0)], "2 - 9"),
        (vec![(30, 1.0), (60, f64::NAN)], "- - 9"),
        (vec![(60, f64::INFINITY)], "- - 9"),
        (vec![(60, f64::NEG_INFINITY)], "- - 9"),
        // This is the sample of minute 0, at which the Pod is not ready.
        (vec![(0, 1.0)], "- - 9"),
    ] {
        let mut case = Case::max(9.0).updated(flat(GAP)).ready(Some(minute(1)));
        case.series[0].points = points.iter().map(|(at, value)| (second(*at), *value)).collect();
        assert_eq!(case.numbers(1), expect, "{points:?}");
    }
}

#[test]
fn a_pod_is_usable_from_the_end_of_its_settling_inclusive() {
    let case = |ready| {
        let mut case = Case::of(query("rate(a{$pods}[2m])", Rule::Max(number(9.0))));
        case.spec.warm_up_seconds = 60;
        case.updated(flat(1.0)).ready(ready)
    };
    let first = |ready| (0..40).find(|at| case(ready).at(*at).updated.is_some());
    assert_eq!([Some(second(60)), Some(second(61)), None].map(first), [Some(4), Some(5), None]);
}

#[test]
fn stable_pods_settle_too() {
    let case = Case::comparison().updated(flat(10.0)).stable(flat(10.0));
    let case = case.stable(flat(90.0)).ready(None).stable(flat(50.0)).ready(Some(minute(20)));
    assert_eq!(case.numbers(9), "10 10 12");
}

#[test]
fn series_of_unlisted_pods_are_ignored_even_if_there_are_two() {
    let mut case = Case::comparison().updated(flat(10.0)).stable(flat(10.0)).stable(flat(90.0));
    case.step.pods.pop();
    case.series.push(case.series[2].clone());
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (PASSED, "10 10 12"));
}

#[test]
fn the_pod_label_can_have_another_name() {
    let mut case = Case::max(9.0).updated(flat(1.0));
    case.spec.pod_label = "instance".to_owned();
    assert_eq!(case.verdict(9), BAD_QUERY);
    case.series[0].labels = [("instance".to_owned(), "db-0".to_owned())].into();
    assert_eq!(case.verdict(9), PASSED);
}

#[test]
fn a_query_without_pods_is_one_updated_pod_that_is_usable_with_the_first_real_one() {
    let case = Case::of(query("sum(queue)", Rule::Max(number(1.0)))).stable(flat(5.0));
    let mut case = case.updated(flat(GAP)).ready(None);
    case.series = vec![Series { labels: [].into(), ..case.series[0].clone() }];
    assert_eq!(case.verdict(20), NO_DATA);

    let mut case =
        case.updated(flat(GAP)).ready(Some(minute(7))).updated(flat(GAP)).ready(Some(minute(3)));
    assert_eq!(case.verdict(5), BAD_QUERY, "three series");
    case.series.truncate(1);
    assert_eq!((case.verdict(4), case.verdict(5)), (WATCHING, BEYOND));
    assert_eq!(case.numbers(5), "5 - 1");
}

#[test]
fn a_url_is_judged_like_a_limit_and_reports_only_the_looks_own_call() {
    let case = Case::of(url("https://smoke.example"));
    let case = case.updated(flat(GAP));
    for (calls, at, expect, reported) in [
        ("..........", 9, PASSED, "0 - 0"),
        ("x..x......", 9, PASSED, "0 - 0"),
        (".........x", 9, BORDERLINE, "1 - 0"),
        ("x.x.x", 4, BEYOND, "1 - 0"),
        (".........", 9, PASSED, "- - -"),
        ("....", 9, NO_DATA, "- - -"),
    ] {
        let answer =
            Answer::Url { calls: (0..).map(minute).zip(calls.chars().map(|c| c == 'x')).collect() };
        let result = case.answered(answer, at);
        assert_eq!((verdict(&result), numbers(&result).as_str()), (expect, reported), "{calls}");
    }
    assert_eq!(verdict(&case.answered(Answer::NotAsked, 0)), (Verdict::Skipped, Reason::NoData));
}
