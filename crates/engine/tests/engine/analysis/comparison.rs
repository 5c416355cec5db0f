//! The six steps of a comparison.

use engine::analysis::{Rule, Tolerance, Worse};

use super::fixture::*;

#[test]
fn a_quiet_shard_that_doubles_fails_although_it_stays_below_the_others() {
    let case = Case::comparison().updated(shift(1.0, 2.0)).stable(|_| 4.0).stable(|_| 8.0);
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (WORSE, "2 1 1.2"));
}

#[test]
fn shards_are_scaled_to_the_mean_of_the_updated_pods_usual_values() {
    let case =
        Case::comparison().updated(|_| 2.0).updated(|_| 4.0).updated(|_| 12.0).stable(|_| 1.0);
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (PASSED, "6 6 7.2"));
}

#[test]
fn an_absolute_tolerance_shifts_shards_and_takes_any_usual_value() {
    let case = Case::tolerance(1.0).updated(shift(0.0, 5.0)).stable(shift(10.0, 12.0));
    assert_eq!(case.numbers(9), "5 2 3");
}

#[test]
fn a_percentage_needs_a_positive_usual_value() {
    let case = Case::comparison().updated(shift(0.0, 5.0)).stable(shift(0.0, 10.0));
    assert_eq!(case.numbers(9), "5 10 12");
}

#[test]
fn a_usual_value_is_the_median_of_at_least_ten_of_the_thirty_samples_before_the_start() {
    let level = |history: &dyn Fn(i64) -> f64| {
        let case = Case::comparison().updated(|at| if at < 0 { history(at) } else { 1.0 });
        case.stable(|_| 4.0).at(9).stable.map(|it| it.get())
    };
    assert_eq!(level(&|at| if at <= -21 { 1.0 } else { GAP }), Some(1.0));
    assert_eq!(level(&|at| if at <= -22 { 1.0 } else { GAP }), Some(4.0));
    assert_eq!(level(&|at| if at >= -9 { 1.0 } else { GAP }), Some(4.0));
    assert_eq!(level(&|at| if at >= -14 { 100.0 } else { 2.0 }), Some(2.0));
}

#[test]
fn evening_out_needs_80_percent_of_either_group_and_leaves_the_rest_as_they_are() {
    let history = |known: usize, index: usize| if index < known { 1.0 } else { GAP };
    let case = |updated: usize, stable: usize| {
        let case = (0..5).fold(Case::comparison(), |case, index| {
            let case = case.updated(shift(history(updated, index), 1.0));
            case.stable(shift(4.0 * history(stable, index), 4.0))
        });
        case.at(9).stable.map(|it| it.get())
    };
    assert_eq!([case(4, 4), case(3, 5), case(5, 3)], [Some(1.0), Some(4.0), Some(4.0)]);

    let four = (0..4).fold(Case::comparison(), |case, _| case.updated(|_| 1.0));
    assert_eq!(four.updated(flat(6.0)).stable(|_| 4.0).numbers(9), "2 1 1.2");
}

#[test]
fn what_all_pods_share_is_removed() {
    let incident = |at| if at >= 5 { 100.0 } else { 10.0 };
    let case = Case::comparison().updated(incident).stable(incident).stable(incident);
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (PASSED, "55 55 66"));
}

#[test]
fn only_times_with_an_excess_of_an_updated_pod_are_kept() {
    let updated = [10.0, 10.0, 10.0, 10.0, GAP, GAP, 99.0, 99.0, 99.0, 99.0];
    let stable = [10.0, 10.0, 10.0, 10.0, 70.0, 70.0, GAP, GAP, GAP, GAP];
    let case = Case::comparison().updated(from_start(&updated)).stable(from_start(&stable));
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (NO_DATA, "10 10 12"));
}

#[test]
fn a_score_is_the_mean_without_the_two_highest_and_needs_three_samples() {
    let case = |values: &[f64]| Case::comparison().updated(from_start(values)).stable(flat(10.0));
    let spikes = |third| [10.0, 500.0, 10.0, third, 10.0, 10.0, 10.0, 10.0, 10.0, 900.0];
    assert_eq!(case(&spikes(10.0)).numbers(9), "10 10 12");
    assert_eq!(case(&spikes(50.0)).numbers(9), "15 10 12");
    assert_eq!(case(&[30.0, 11.0, 20.0]).numbers(9), "11 10 12");
    assert_eq!(case(&[30.0, 11.0]).numbers(9), "- - -");
}

#[test]
fn there_are_no_numbers_without_a_stable_score() {
    let case = Case::comparison().updated(flat(99.0)).stable(from_start(&[1.0, 1.0]));
    let case = case.stable(from_start(&[GAP, GAP, 1.0, 1.0]));
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (NO_DATA, "- - -"));
}

#[test]
fn the_gap_is_the_mean_updated_score_less_the_median_stable_score() {
    // Each stable Pod is at the level six times in ten, and otherwise twice 8 above and twice 8 below it.
    let stable = |pod: i64| {
        move |at: i64| [108.0, 100.0, 92.0, 100.0, 100.0][(at + pod).rem_euclid(5) as usize]
    };
    let case = Case::tolerance(1.0).updated(flat(100.0)).updated(flat(101.0)).updated(flat(108.0));
    let case = (0..5).fold(case, |case, pod| case.stable(stable(pod)));
    // Their scores are -16 / 8, and the updated Pods' mean is 3.
    assert_eq!(case.numbers(9), "105 100 101");
}

#[test]
fn noise_is_the_distance_at_nine_tenths_over_the_root_of_the_counts() {
    let case = |updated: usize, stable: &[f64]| {
        let case = (0..updated).fold(Case::tolerance(0.0), |case, _| case.updated(flat(0.0)));
        stable.iter().fold(case, |case, value| case.stable(flat(*value))).at(9).limit.unwrap().get()
    };
    let close =
        |limit: f64, expect: f64| assert!((limit - expect).abs() < 1e-9, "{limit} {expect}");
    // The median of an even count is between the middle two: 0. Of ten distances the ninth counts.
    let ten = [-9.0, -4.0, -3.0, -2.0, -1.0, 1.0, 2.0, 3.0, 5.0, 70.0];
    close(case(1, &ten), 2.0 * 9.0 * 1.1_f64.sqrt());
    close(case(10, &ten), 2.0 * 9.0 * 0.2_f64.sqrt());
    // Of nine, it is the largest.
    let nine = [-4.0, -3.0, -2.0, -1.0, 0.0, 1.0, 2.0, 3.0, 70.0];
    close(case(9, &nine), 2.0 * 70.0 * (2.0_f64 / 9.0).sqrt());
}

#[test]
fn each_third_of_the_history_adds_the_distances_of_all_pods() {
    for third in [-30..-20, -20..-10, -10..0] {
        // Of the distances 0, 0, 0, 0, 0, 3 and 3, the seventh counts.
        let case = Case::tolerance(0.0).updated(|at| if third.contains(&at) { 6.0 } else { 0.0 });
        assert_eq!(case.stable(|_| 0.0).numbers(9), "0 0 8.485281", "{third:?}");
    }
    let earlier = Case::tolerance(0.0).updated(|at| if at < -30 { 6.0 } else { 0.0 });
    assert_eq!(earlier.stable(|_| 0.0).numbers(9), "0 0 0");
}

#[test]
fn early_looks_need_a_larger_gap() {
    let case = Case::comparison().updated(flat(15.0)).stable(flat(10.0));
    assert_eq!(
        [2, 3, 5, 9].map(|at| case.numbers(at)),
        ["15 10 26", "15 10 18", "15 10 14", "15 10 12"]
    );
    assert_eq!((case.verdict(4), case.verdict(5)), (WATCHING, WORSE));
}

#[test]
fn earliness_counts_the_first_updated_pods_usable_times_with_or_without_data() {
    let late = Case::comparison().stable(flat(10.0)).updated(flat(10.0)).ready(Some(minute(7)));
    assert_eq!(late.numbers(9), "10 10 26");
    assert_eq!(late.updated(flat(GAP)).ready(Some(minute(4))).numbers(9), "10 10 14");
}

#[test]
fn a_percentage_refers_to_the_size_of_a_negative_level() {
    let case = Case::comparison().updated(flat(-9.0)).stable(flat(-10.0));
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (PASSED, "-9 -10 -8"));
}

#[test]
fn lower_turns_the_direction_and_drops_the_two_lowest() {
    let case = |value: &dyn Fn(i64) -> f64| {
        let rule = Rule::Compare { worse: Worse::Lower, tolerance: Tolerance::default() };
        let case = Case::rule(rule).updated(value).stable(flat(10.0));
        (case.verdict(9), case.numbers(9))
    };
    assert_eq!(case(&flat(5.0)), (WORSE, "5 10 8".to_owned()));
    assert_eq!(case(&flat(50.0)), (PASSED, "50 10 8".to_owned()));
    assert_eq!(case(&|at| if at >= 8 { 0.0 } else { 10.0 }), (PASSED, "10 10 8".to_owned()));
}

#[test]
fn good_includes_tolerance_plus_noise_and_bad_excludes_the_allowance() {
    // With two Pods in each group the noise is the stable Pods' distance, 1.
    let verdict = |value| {
        let case = Case::tolerance(2.0).stable(flat(9.0)).stable(flat(11.0));
        case.updated(flat(value)).updated(flat(value)).verdict(9)
    };
    assert_eq!([13.0, 13.25, 14.0, 14.25].map(verdict), [PASSED, BORDERLINE, BORDERLINE, WORSE]);
}

#[test]
fn bad_needs_the_latest_kept_time_to_be_bad_too() {
    let verdict = |last| {
        let case = Case::comparison().updated(|at| if at == 9 { last } else { flat(30.0)(at) });
        case.stable(flat(10.0)).verdict(9)
    };
    assert_eq!([12.0, 12.5, GAP].map(verdict), [BORDERLINE, WORSE, WORSE]);
}
