//! Which look a replay reports.

use engine::analysis::{Look, OnNoData, Verdict, judge, replay};
use jiff::{SignedDuration, Timestamp};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::fixture::*;

fn play(case: &Case, end_at: Timestamp, pause_minutes: i64) -> Option<Look> {
    replay(
        &case.spec,
        &case.step,
        &[case.answer()],
        end_at,
        SignedDuration::from_mins(pause_minutes),
    )
}

fn ending(case: &Case, end_at: Timestamp, pause_minutes: i64) -> Option<(Verdict, Timestamp)> {
    play(case, end_at, pause_minutes).map(|look| (look.verdict(), look.at))
}

#[test]
fn a_replay_ends_with_the_first_failure_or_the_first_pass_after_the_pause() {
    let case = Case::max(1.0).updated(|at| if (15..18).contains(&at) { 2.0 } else { 1.0 });
    assert_eq!(ending(&case, minute(40), 0), Some((Verdict::Passed, minute(9))));
    assert_eq!(ending(&case, minute(40), 14), Some((Verdict::Passed, minute(14))));
    assert_eq!(ending(&case, minute(40), 30), Some((Verdict::Failed, minute(17))));
    assert_eq!(ending(&case, second(539), 0), Some((Verdict::Watching, minute(8))));
    assert_eq!(ending(&case, minute(12), 30), Some((Verdict::Passed, minute(12))));
}

#[test]
fn a_period_includes_both_ends_and_may_have_no_look() {
    let mut case = Case::max(1.0);
    assert_eq!(ending(&case, minute(0), 0), Some((Verdict::Watching, minute(0))));
    assert_eq!(ending(&case, second(-1), 0), None);
    case.step.started_at = second(1);
    assert_eq!(ending(&case, second(59), 0), None);
}

#[test]
fn the_longest_period_takes_no_longer_than_its_data() {
    let mut case = Case::max(1.0).updated(flat(GAP));
    case.step.started_at = Timestamp::MIN;
    assert_eq!(play(&case, Timestamp::MAX, 0).map(|it| it.verdict()), Some(Verdict::Inconclusive));
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn leaving_out_looks_without_news_changes_nothing(
        values in prop::collection::vec(prop::sample::select(vec![GAP, 1.0, 1.0, 2.0]), 0..14),
        (offset, reached, pause, end) in (0..25_i64, prop::option::of(0..30_i64), 0..40_i64, 0..70_i64),
        skips: bool,
    ) {
        let mut case = Case::max(1.0).updated(|at| from_start(&values)(at - offset));
        case.step.reached_at = reached.map(minute);
        case.spec.checks[0].on_no_data = if skips { OnNoData::Skip } else { OnNoData::Hold };
        let answers = [case.answer()];
        let look = |at| judge(&case.spec, &case.step, &answers, minute(at));
        let ends = |at: &i64| match look(*at).verdict() {
            Verdict::Failed => true,
            verdict => verdict.lets_step_end() && reached.is_some_and(|it| *at >= it + pause),
        };
        prop_assert_eq!(play(&case, minute(end), pause), Some(look((0..=end).find(ends).unwrap_or(end))));
    }
}
