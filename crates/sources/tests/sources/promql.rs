//! The PromQL that is sent.

use engine::analysis::{Hook, Pod, Query, Spec, Variables, variables_in};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use sources::promql::{self, expand};

const WEB: Variables<'_> = Variables {
    namespace: "shop",
    name: "web",
    revision: "web-6d4",
    pod_revision: "7f9",
    version: "v2",
    step: 1,
    cluster: "",
    cluster_label: None,
};

fn ratio(query: &str, divided_by: Option<&str>) -> Query {
    Query { query: query.to_owned(), divided_by: divided_by.map(str::to_owned), ..Query::default() }
}

fn pods<T: ToString>(names: impl IntoIterator<Item = T>) -> Vec<Pod> {
    let pod = |name: T| Pod { name: name.to_string(), ..Pod::default() };
    names.into_iter().map(pod).collect()
}

#[test]
fn a_missing_numerator_counts_as_zero() {
    assert_eq!(
        promql::text(&ratio("errors", Some("requests\n"))),
        "((errors) or 0 * (requests)) / (requests)"
    );
    assert_eq!(promql::text(&ratio("a # why", Some("b"))), "((a # why\n) or 0 * (b)) / (b)");
}

#[test]
fn variables_are_whole_words_and_neither_a_number_nor_a_lone_sign() {
    let text = r#"label_replace(a{$pods,b=~"$name-.*$"}, "$1", "$namespace/$revision $names $_x")"#;
    assert_eq!(
        Vec::from_iter(variables_in(text)),
        ["pods", "name", "namespace", "revision", "names", "_x"]
    );
    assert_eq!(
        expand(&WEB, &Spec::default(), &Query::default(), text, &pods(["a", "b"])),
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
        expand(&odd, &spec, &Query::default(), "{$pods} $name", &pods(["db.eu-0", r#"a|"}"#])),
        [r#"{n="a\"b\\",p=~"db\\.eu-0|a\\|\"\\}"} $revision"#]
    );
    assert_eq!(
        sources::url(&odd, &Hook::get("https://a.example/$revision?$name")),
        "https://a.example/x%2Fy%40z?%24revision"
    );
}

#[test]
fn a_request_has_at_most_200_names() {
    let sizes = |text, count: usize| -> Vec<usize> {
        let queries = expand(&WEB, &Spec::default(), &Query::default(), text, &pods(0..count));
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
        let queries = expand(&WEB, &Spec::default(), &query, &promql::text(&query), &pods(&names));
        assert!(queries.iter().all(|it| it.len() < 16 << 10));
        let asked = queries.iter().flat_map(|it| it.split('"').nth(3).unwrap().split('|'));
        assert_eq!(Vec::from_iter(asked), names);
        assert_eq!(queries.len(), requests);
    }
    assert_eq!(expand(&WEB, &Spec::default(), &query, &"$pods".repeat(800), &pods(0..20)).len(), 4);
}

#[test]
fn pods_are_selected_by_the_checks_own_labels_and_the_cluster() {
    let [pod_label, namespace_label] = ["p", "n"].map(|it| Some(it.to_owned()));
    let query = Query { pod_label, namespace_label, ..Query::default() };
    let variables = Variables { cluster: "us\"1", cluster_label: Some("c"), ..WEB };
    assert_eq!(
        expand(&variables, &Spec::default(), &query, "{$pods} $cluster $podRevision", &pods(["a"])),
        [r#"{c="us\"1",n="shop",p=~"a"} us\"1 7f9"#]
    );
}

fn unlabelled(numerator: &str) -> Option<String> {
    let divided_by = Some(r#"a{$pods,job="web"}"#.to_owned());
    promql::unlabelled(&Query { query: numerator.to_owned(), divided_by, ..Query::default() })
}

#[test]
fn the_labels_that_only_the_numerator_matches_are_asked_for_one_by_one() {
    for (numerator, expect) in [
        (r#"a{job="web", code =~ "5.."}"#, Some(r#"(a{job="web", code=""})"#)),
        (r#"a{b!='x="y"',c!~`z`}"#, Some(r#"(a{b="",c!~`z`}) or (a{b!='x="y"',c=""})"#)),
        (r#"label_join({__name__="b",job="web"}, "c", "") # code="500""#, None),
    ] {
        assert_eq!(unlabelled(numerator).as_deref(), expect);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn matchers_are_found_in_any_text(text in r#"(a=|b!~|["'`\\#\né ]){0,16}"#) {
        let asked = unlabelled(&format!("x{{A=\"1\"}}{text}")).unwrap_or_default();
        prop_assert!(asked.starts_with("(x{A=\"\"}"), "{}", asked);
    }
}
