//! What people read.

use engine::analysis::Answer;

use super::fixture::*;

#[test]
fn a_message_has_the_three_numbers_and_the_worst_pod() {
    let case = Case::comparison().updated(shift(3.0, 5.0)).updated(shift(3.0, 7.0)).stable(|_| 8.0);
    assert_eq!(
        case.at(9).message,
        "cpu is 6 on 2 updated Pods (worst: db-1) and 3 on 1 stable Pod at like load; the limit is 3.6."
    );
    let case = Case::max(0.9993).updated(flat(0.999_412_3));
    assert_eq!(
        case.at(1).message,
        "cpu is 0.9994 on 1 updated Pod (worst: db-0); the maximum is 0.9993, breached in 2 of 2 \
         samples. It can pass from 2027-01-15T08:09:00Z."
    );
}

#[test]
fn missing_data_is_told_by_its_cause() {
    let case = |updated, stable| Case::comparison().updated(flat(updated)).stable(flat(stable));
    for (case, expect) in [
        (Case { series: Vec::new(), ..case(1.0, 1.0) }, "misspelt metric"),
        (case(1.0, GAP), "no ready stable Pod has samples"),
        (case(GAP, 1.0), "0 of 1 updated Pod had five"),
        (Case::max(1.0).updated(flat(1.0)).ready(None), "no updated Pod has been ready"),
    ] {
        let message = case.at(9).message;
        assert!(message.contains(expect), "{message}");
    }
}

#[test]
fn what_prometheus_says_is_quoted_as_one_short_line() {
    let case = Case::max(1.0).updated(flat(1.0));
    let warnings = vec!["partial\n\u{1b}response".to_owned(), "slow.".to_owned()];
    let message = case
        .answered(
            Answer::Series { series: case.series.clone(), parts: case.parts.clone(), warnings },
            9,
        )
        .message;
    assert!(message.ends_with(" Prometheus warns: partial response; slow."), "{message}");
    let message = case.answered(Answer::BadQuery("é".repeat(9000)), 9).message;
    assert!(message.starts_with("cpu has a bad query: éé") && message.len() < 700, "{message}");
}

#[test]
fn numbers_are_short_but_keep_their_whole_digits() {
    for (value, expect) in [
        (0.856_709, "0.857"),
        (-0.0, "0"),
        (0.9995, "0.9995"),
        (12.345_678, "12.3"),
        (1_234_567.89, "1234568"),
        (0.000_012_345_67, "0.0000123"),
        (-1.234_567e-9, "-1.23e-9"),
        (1.234_567e20, "1.23e20"),
    ] {
        assert_eq!(number(value).to_string(), expect);
    }
}
