//! Checks of steps that route requests.

use engine::analysis::{Answer, Reason, Routing, Rule, Tolerance, Verdict, Worse};

use super::fixture::*;

const NO_TRAFFIC: (Verdict, Reason) = (Verdict::Skipped, Reason::NoTraffic);
const UNEQUAL: (Verdict, Reason) = (Verdict::Inconclusive, Reason::UnequalLoad);
const UNREACHABLE: (Verdict, Reason) = (Verdict::Inconclusive, Reason::Unreachable);
const CPU: &str = "rate(cpu_seconds{$pods})";

fn one_of_six(text: &str, rule: Rule, weight: u8, [updated, stable]: [f64; 2]) -> Case {
    let case = Case::of(query(text, rule)).updated(flat(updated)).routed(Routing::Weighted(weight));
    (0..5).fold(case, |case, _| case.stable(|_| stable))
}

#[test]
fn the_weights_are_allowed_for_as_the_query_needs() {
    let (latency, per_request) =
        ("histogram_quantile(0.9, rate(a{$pods}))", "rate(cpu{$pods}) / rate(a{$pods})");
    for (text, weight, values, expect) in [
        (CPU, 30, [0.39, 0.2], PASSED),
        (CPU, 30, [1.11, 0.2], WORSE),
        (CPU, 5, [0.09, 0.26], PASSED),
        (CPU, 5, [0.21, 0.26], UNEQUAL),
        (CPU, 5, [0.4, 0.26], WORSE),
        ("rate(cpu{$pods}) / limits{$pods}", 30, [0.39, 0.2], PASSED),
        ("rate(bytes{$pods}) / 1024", 30, [0.39, 0.2], PASSED),
        (per_request, 5, [0.015, 0.011], PASSED),
        (per_request, 5, [0.035, 0.011], UNEQUAL),
        (latency, 5, [1.0, 1.0], PASSED),
        (latency, 30, [1.4, 1.0], UNEQUAL),
        (latency, 30, [2.0, 1.0], WORSE),
    ] {
        let case = one_of_six(text, Rule::default(), weight, values);
        assert_eq!(case.verdict(9), expect, "{text} at {weight}%: {values:?}");
    }
}

#[test]
fn throughput_is_held_against_the_steps_share() {
    let rule = Rule::Compare { worse: Worse::Lower, tolerance: Tolerance::Percent(50.into()) };
    let at = |value| one_of_six("rate(a{$pods})", rule, 5, [value, 22.8]).verdict(9);
    assert_eq!([6.0, 0.3].map(at), [PASSED, WORSE]);
}

#[test]
fn a_pass_at_very_unequal_load_does_not_spare_a_later_comparison() {
    let compared =
        |weight| one_of_six(CPU, Rule::default(), weight, [0.05, 0.2]).look(9).compared.len();
    assert_eq!([5, 20].map(compared), [0, 1]);
}

#[test]
fn samples_from_before_the_share_took_effect_do_not_count() {
    let mut case = one_of_six(CPU, Rule::default(), 5, [GAP, 0.26]);
    case.series[0] = series(0, |at| if (0..10).contains(&at) { 9.0 } else { 0.09 });
    case.series[0].points.retain(|(at, _)| *at >= minute(0));
    case.step.traffic.as_mut().unwrap().since = Some(minute(10));
    assert_eq!([9, 18, 19].map(|at| case.verdict(at)), [WATCHING, WATCHING, PASSED]);
}

#[test]
fn idle_stable_pods_are_replaced_by_their_history() {
    let case = |value| {
        let case = Case::of(query(CPU, Rule::default())).updated(flat(value));
        case.stable(shift(0.2, 0.03)).routed(Routing::Weighted(100))
    };
    assert_eq!(case(0.2).verdict(9), (Verdict::Skipped, Reason::NoStablePods));
    assert_eq!([0.2, 0.6].map(|it| case(it).earlier(|_| GAP).verdict(9)), [PASSED, WORSE]);
}

#[test]
fn idle_updated_pods_are_not_waited_for_but_can_breach_a_maximum() {
    for (rule, value, expect) in [
        (Rule::default(), GAP, NO_TRAFFIC),
        (Rule::Min(number(0.1)), 0.0, NO_TRAFFIC),
        (Rule::Max(number(1.0)), GAP, NO_TRAFFIC),
        (Rule::Max(number(1.0)), 2.0, BEYOND),
    ] {
        assert_eq!(one_of_six(CPU, rule, 0, [value, 0.2]).verdict(9), expect, "{rule:?}");
    }
}

#[test]
fn matched_requests_allow_only_comparisons_that_do_not_follow_the_load() {
    let of =
        |text| one_of_six(text, Rule::default(), 0, [9.0, 1.0]).routed(Routing::Matched).verdict(9);
    assert_eq!([CPU, "memory{$pods}"].map(of), [NO_TRAFFIC, WORSE]);
}

#[test]
fn a_url_need_not_answer_before_the_step_has_pods_and_its_route() {
    let silent = |case: &Case| verdict(&case.answered(Answer::Unreachable("refused".into()), 5));
    let case = Case::of(url("http://web-canary.shop/")).stable(flat(GAP));
    assert_eq!(silent(&case), WATCHING);
    let mut case = case.updated(flat(GAP)).routed(Routing::Weighted(30));
    assert_eq!(silent(&case), UNREACHABLE);
    case.step.traffic.as_mut().unwrap().since = None;
    assert_eq!(silent(&case), WATCHING);
}

#[test]
fn checks_of_the_canary_route_end_with_it() {
    for (host, expect) in [("web-canary:80", NO_TRAFFIC), ("web.shop-canary", UNREACHABLE)] {
        let case =
            Case::of(url(&format!("http://{host}/"))).updated(flat(GAP)).routed(Routing::Even);
        assert_eq!(verdict(&case.answered(Answer::Unreachable("refused".into()), 5)), expect);
    }
    let case =
        Case::of(query(r#"sum(good{canary!=""})"#, Rule::Min(number(0.99)))).updated(flat(GAP));
    let with = |routing| case.clone().routed(routing).verdict(9);
    assert_eq!([Routing::Weighted(30), Routing::Even].map(with), [NO_DATA, NO_TRAFFIC]);
}

#[test]
fn a_url_that_is_silent_at_an_unrouted_step_points_to_steps() {
    for (routing, steps, points) in [
        (Routing::Even, vec![], true),
        (Routing::Even, vec![1], false),
        (Routing::Weighted(0), vec![], false),
    ] {
        let mut case = Case::of(url("http://smoke.shop/")).updated(flat(GAP)).routed(routing);
        case.spec.checks[0].steps = steps;
        let result = case.answered(Answer::Unreachable("502".into()), 5);
        assert_eq!((verdict(&result), result.message.contains("`steps`")), (UNREACHABLE, points));
    }
}

#[test]
fn a_check_can_name_its_steps() {
    let mut case = Case::max(1.0).updated(flat(2.0));
    case.spec.checks[0].steps = vec![1];
    for (number, expect) in
        [(Some(1), BEYOND), (Some(2), (Verdict::Skipped, Reason::OtherStep)), (None, BEYOND)]
    {
        case.step.number = number;
        assert_eq!(case.verdict(9), expect);
    }
}
