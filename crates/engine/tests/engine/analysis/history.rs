//! The time before the release: what it leaves out, and how it stands in for the stable Pods.

use engine::analysis::{Check, Period, Reason, Rule, Tolerance, Verdict, Worse};

use super::fixture::*;

const NO_STABLE_PODS: (Verdict, Reason) = (Verdict::Skipped, Reason::NoStablePods);

#[test]
fn a_rejected_versions_samples_are_not_a_pods_usual_load() {
    let canary = |at| if at < -20 { 0.0 } else { 0.3 };
    let mut case = Case::tolerance(0.005).updated(canary).stable(|_| 0.0).stable(|_| 0.0);
    assert_eq!(case.verdict(9), PASSED, "a shard that always has errors");
    case.step.rejected.push(Period { from: minute(-20), until: minute(-1) });
    assert_eq!((case.verdict(9), case.numbers(9).as_str()), (WORSE, "0.3 0 0.005"));
}

#[test]
fn a_lone_pod_is_compared_with_the_one_before_it() {
    let case = |value| Case::comparison().updated(flat(value)).earlier(shift(10.0, GAP));
    assert_eq!([11.0, 15.0, 19.0].map(|it| case(it).verdict(9)), [PASSED, BORDERLINE, WORSE]);
    assert_eq!(
        case(100.0).at(9).message,
        "cpu is 100 on 1 updated Pod (worst: db-0) and 10 on 1 stable Pod before the release; the limit is 18."
    );
    assert_eq!(case(19.0).numbers(31), "19 10 26", "an old history");
    let same_name = Case::comparison().updated(shift(10.0, 19.0)).earlier(|_| GAP);
    assert_eq!(same_name.verdict(9), WORSE);
}

#[test]
fn a_lone_pod_can_fail_by_its_throughput() {
    let rule = Rule::Compare { worse: Worse::Lower, tolerance: Tolerance::Percent(50.into()) };
    let case = |value| Case::rule(rule).updated(flat(value)).earlier(shift(24.0, GAP)).verdict(9);
    assert_eq!([17.0, 9.0, 0.3].map(case), [PASSED, BORDERLINE, WORSE]);
}

#[test]
fn without_a_history_a_person_decides() {
    let mut case = Case::comparison().updated(flat(10.0)).earlier(|_| GAP);
    assert_eq!(case.verdict(9), (Verdict::Inconclusive, Reason::NoBaseline));
    case.step.reached_at = None;
    assert_eq!(case.verdict(9), WATCHING);
    case.step.awaits_approval = true;
    assert_eq!(case.verdict(9), NO_STABLE_PODS);
}

#[test]
fn a_limit_makes_no_pass_of_a_comparison_that_was_never_made() {
    let mut case = Case::comparison().updated(flat(10.0)).earlier(|_| GAP);
    case.step.awaits_approval = true;
    case.spec
        .checks
        .push(Check { name: "limit".to_owned(), ..query("a{$pods}", Rule::Max(number(99.0))) });
    assert_eq!(case.look(9).verdict(), Verdict::Skipped);

    let earlier_step = Case::comparison().updated(flat(10.0)).stable(flat(10.0));
    assert!(earlier_step.look(8).compared.is_empty());
    case.step.baseline.as_mut().unwrap().compared = earlier_step.look(9).compared;
    assert_eq!((case.verdict(9), case.look(9).verdict()), (NO_STABLE_PODS, Verdict::Passed));
}
