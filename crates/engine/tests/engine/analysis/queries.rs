//! What is read from a query.

use engine::analysis::{Check, CheckSource, Query, Rule, Spec, Variables};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::fixture::number;

fn ratio(query: &str, divided_by: Option<&str>) -> Query {
    Query {
        query: query.to_owned(),
        divided_by: divided_by.map(str::to_owned),
        rule: Rule::Max(number(1.0)),
        ..Query::default()
    }
}

fn range_seconds(query: &str, divided_by: Option<&str>) -> f64 {
    let source = CheckSource::Query(ratio(query, divided_by));
    let check = Check::new("a", source);
    Spec::default().settling(&check).as_secs_f64() - 60.0
}

#[test]
fn settling_adds_the_longest_range_outside_strings() {
    for (query, expect) in [
        ("up", 0.0),
        ("rate(a[2m]) / rate(b[5m]) offset 1h", 300.0),
        ("rate(a[ 1h30m10s ])", 5410.0),
        ("a[1d] + a[1w]", 604_800.0),
        ("a[1500ms]", 1.5),
        ("a[90]", 90.0),
        ("max_over_time(rate(a[1m])[10m:30m])", 600.0),
        ("max_over_time(a[10m:])", 600.0),
        (r#"a{b="[9h]",c='[9h]',d=`[9h]\`,e="\"[9h]",f="'"}[1m]"#, 60.0),
        ("# it's not [9h]\nrate(a[1m])", 60.0),
        ("a[m] + a[5x] + a[-5] + a[NaN] + a[99999999999999999999y] + a[", 0.0),
    ] {
        assert_eq!(range_seconds(query, None), expect, "{query}");
    }
    assert_eq!(range_seconds("a[1m]", Some("b[3m]")), 180.0);
    assert_eq!(range_seconds("a[3m]", Some("b[1m]")), 180.0);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn no_string_hides_or_adds_a_range(text in r#"(\[9h\]|["'`\\#\n\]é]){0,8}"#, minutes in 0..500_u32) {
        let escaped = text.replace('\\', r"\\").replace('"', "\\\"");
        let query = format!("rate(a{{b=\"{escaped}\"}}[{minutes}m])");
        prop_assert_eq!(range_seconds(&query, None), f64::from(minutes * 60));
    }

    #[test]
    fn any_text_is_read_and_only_variables_are_replaced(text in r#"[$0-9msy:"'`\\#\[\]é ]{0,24}"#) {
        prop_assert!(range_seconds(&text, None) >= 0.0);
        prop_assert_eq!(Variables::default().replace(&text, Some("pods"), str::to_owned), text);
    }
}
