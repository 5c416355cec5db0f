//! What is read from a query, and what is sent.

use engine::analysis::{
    Check, CheckSource, OnNoData, Pod, Query, Rule, Spec, Variables, variables_in,
};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::fixture::number;

const WEB: Variables<'_> = Variables {
    namespace: "shop",
    name: "web",
    revision: "web-6d4",
    pod_revision: "7f9",
    cluster: "",
    cluster_label: None,
};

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
    let check =
        Check { name: "a".to_owned(), source, on_no_data: OnNoData::Hold, steps: Vec::new() };
    Spec::default().settling(&check).as_secs_f64() - 60.0
}

fn pods<T: ToString>(names: impl IntoIterator<Item = T>) -> Vec<Pod> {
    let pod = |name: T| Pod { name: name.to_string(), ..Pod::default() };
    names.into_iter().map(pod).collect()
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

#[test]
fn a_missing_numerator_counts_as_zero() {
    assert_eq!(
        ratio("errors", Some("requests\n")).text(),
        "((errors) or 0 * (requests)) / (requests)"
    );
    assert_eq!(ratio("a # why", Some("b")).text(), "((a # why\n) or 0 * (b)) / (b)");
}

#[test]
fn variables_are_whole_words_and_neither_a_number_nor_a_lone_sign() {
    let text = r#"label_replace(a{$pods,b=~"$name-.*$"}, "$1", "$namespace/$revision $names $_x")"#;
    assert_eq!(
        Vec::from_iter(variables_in(text)),
        ["pods", "name", "namespace", "revision", "names", "_x"]
    );
    assert_eq!(
        WEB.queries(&Spec::default(), &Query::default(), text, &pods(["a", "b"])),
        [
            r#"label_replace(a{namespace="shop",pod=~"a|b",b=~"web-.*$"}, "$1", "shop/web-6d4 $names $_x")"#
        ]
    );
}

#[test]
fn names_stay_text_in_queries_and_urls() {
    let odd = Variables { namespace: r#"a"b\"#, name: "$revision", revision: "x/y@z", ..WEB };
    let spec =
        Spec { pod_label: "p".to_owned(), namespace_label: "n".to_owned(), ..Spec::default() };
    assert_eq!(
        odd.queries(&spec, &Query::default(), "{$pods} $name", &pods(["db.eu-0", r#"a|"}"#])),
        [r#"{n="a\"b\\",p=~"db\\.eu-0|a\\|\"\\}"} $revision"#]
    );
    assert_eq!(
        odd.url("https://a.example/$revision?$name"),
        "https://a.example/x%2Fy%40z?%24revision"
    );
}

#[test]
fn a_request_has_at_most_200_names() {
    let sizes = |text, count: usize| -> Vec<usize> {
        let queries = WEB.queries(&Spec::default(), &Query::default(), text, &pods(0..count));
        queries.iter().map(|query| query.split('|').count()).collect()
    };
    assert_eq!((sizes("$pods", 0), sizes("$pods", 200)), (vec![], vec![200]));
    assert_eq!(sizes("$pods", 401), [200, 200, 1]);
    assert_eq!((sizes("up", 0), sizes("up", 401)), (vec![1], vec![1]));
}

#[test]
fn a_request_stays_below_16_kib_and_every_pod_is_in_one() {
    let query = ratio("errors{$pods}", Some("requests{$pods}"));
    for (length, requests) in [(5, 5), (27, 6), (63, 13)] {
        let names = Vec::from_iter((0..1000).map(|number| format!("{number:0length$}")));
        let queries = WEB.queries(&Spec::default(), &query, &query.text(), &pods(&names));
        assert!(queries.iter().all(|it| it.len() < 16 << 10));
        let asked = queries.iter().flat_map(|it| it.split('"').nth(3).unwrap().split('|'));
        assert_eq!(Vec::from_iter(asked), names);
        assert_eq!(queries.len(), requests);
    }
    assert_eq!(WEB.queries(&Spec::default(), &query, &"$pods".repeat(800), &pods(0..20)).len(), 4);
}

#[test]
fn pods_are_selected_by_the_checks_own_labels_and_the_cluster() {
    let [pod_label, namespace_label] = ["p", "n"].map(|it| Some(it.to_owned()));
    let query = Query { pod_label, namespace_label, ..Query::default() };
    let variables = Variables { cluster: "us\"1", cluster_label: Some("c"), ..WEB };
    assert_eq!(
        variables.queries(&Spec::default(), &query, "{$pods} $cluster $podRevision", &pods(["a"])),
        [r#"{c="us\"1",n="shop",p=~"a"} us\"1 7f9"#]
    );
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
        prop_assert_eq!(WEB.queries(&Spec::default(), &Query::default(), &text, &[]), [text]);
    }
}
