use kube::core::{Expression, Selector};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

fn parse(annotation: &str, value: &str) -> Result<UpdateRules, Vec<InvalidRule>> {
    UpdateRules::parse(&map(&[(annotation, value)]))
}

#[test]
fn each_annotation_is_read_and_others_are_ignored() {
    assert_eq!(parse("example.com/other", ""), Ok(UpdateRules::default()));
    for (text, limit) in [("3", IntOrPercent::Int(3)), ("100%", IntOrPercent::Percent(100))] {
        assert_eq!(parse(MAX_UNAVAILABLE, text).unwrap().max_unavailable, Some(limit));
    }
    for key in ["rack", "topology.kubernetes.io/zone", "example.com/Rack_1.a"] {
        assert_eq!(parse(UPDATE_BY, key).unwrap().update_by.as_deref(), Some(key));
    }
}

#[test]
fn a_selector_has_every_operator_of_kubectl() {
    let labels = map(&[("role", "primary"), ("example.com/flag", ""), ("in", "notin")]);
    for (text, matches) in [
        ("role=primary", true),
        (" role == primary ", true),
        ("role=replica", false),
        ("role!=primary", false),
        ("other!=primary", true),
        ("role in (primary, leader)", true),
        ("role in(leader)", false),
        ("role notin (primary,leader)", false),
        ("other notin (primary)", true),
        ("role", true),
        ("other", false),
        ("!role", false),
        ("! other", true),
        ("example.com/flag=", true),
        ("in in (notin)", true),
        ("role in (a,primary),!other,role", true),
        ("role=primary,other", false),
    ] {
        let selector = parse(UPDATE_LAST, text).expect(text).update_last.unwrap();
        assert_eq!(selector.matches(&labels), matches, "{text}");
    }
}

#[test]
fn a_mistake_is_named_with_its_annotation_and_a_remedy() {
    let long = "a".repeat(64);
    for (annotation, text, problem) in [
        (MAX_UNAVAILABLE, "", "the value is empty"),
        (MAX_UNAVAILABLE, "0", "\"0\" would let no Pod be updated"),
        (MAX_UNAVAILABLE, "0%", "\"0%\" would let no Pod be updated"),
        (MAX_UNAVAILABLE, "-1", "is negative"),
        (MAX_UNAVAILABLE, "101%", "is more than all Pods"),
        (MAX_UNAVAILABLE, "25 %", "has a space"),
        (MAX_UNAVAILABLE, " 3", "has a space"),
        (MAX_UNAVAILABLE, "+3", "no whole number"),
        (MAX_UNAVAILABLE, "2.5%", "no whole number"),
        (MAX_UNAVAILABLE, "2147483648", "too large"),
        (UPDATE_BY, " ", "the value is empty"),
        (UPDATE_BY, "zone ", "\"zone \" is no label key"),
        (UPDATE_BY, "zone=a", "is no label key"),
        (UPDATE_BY, "zone,rack", "is no label key"),
        (UPDATE_BY, &long, "up to 63"),
        (UPDATE_BY, "Example.com/zone", "before \"/\""),
        (UPDATE_BY, "/zone", "before \"/\""),
        (UPDATE_BY, "a/b/c", "after \"/\""),
        (UPDATE_LAST, "", "the value is empty"),
        (UPDATE_LAST, "role=primary,", "a comma has no requirement"),
        (UPDATE_LAST, "role: primary", "\"role:\" is no label key"),
        (UPDATE_LAST, "role primary", "needs =, ==, !=, in or notin"),
        (UPDATE_LAST, "term>1", "needs =, ==, !=, in or notin"),
        (UPDATE_LAST, "role=a b", "\"a b\" is no label value"),
        (UPDATE_LAST, "role='a'", "is no label value"),
        (UPDATE_LAST, "role===a", "is no label value"),
        (UPDATE_LAST, "=primary", "\"\" is no label key"),
        (UPDATE_LAST, "!role=primary", "is no label key"),
        (UPDATE_LAST, "role in primary", "in parentheses"),
        (UPDATE_LAST, "role in (a,b", "in parentheses"),
    ] {
        let [invalid] = &parse(annotation, text).expect_err(text)[..] else { panic!("{text}") };
        let said = invalid.to_string();
        assert!(said.starts_with(annotation) && said.contains("; write "), "{said}");
        assert!(said.contains(problem), "{said}");
    }
    assert_eq!(UpdateRules::parse(&map(&ANNOTATIONS.map(|it| (it, "?")))).unwrap_err().len(), 4);
}

#[test]
fn a_huge_value_is_not_repeated() {
    for annotation in ANNOTATIONS {
        assert!(parse(annotation, &"é".repeat(10_000)).unwrap_err()[0].to_string().len() < 400);
    }
}

fn expression() -> impl Strategy<Value = Expression> {
    let key = "(a\\.io/)?(in|notin|[a-cA0]([._-]?[a-c0]){0,2})";
    let values = prop::collection::btree_set("(in|[a-c0](-?[a-c])?)?", 1..4);
    (0..6, key, values).prop_map(|(operator, key, values)| {
        let value = values.first().unwrap().clone();
        match operator {
            0 => Expression::Equal(key, value),
            1 => Expression::NotEqual(key, value),
            2 => Expression::In(key, values),
            3 => Expression::NotIn(key, values),
            4 => Expression::Exists(key),
            _ => Expression::DoesNotExist(key),
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_printed_selector_is_read_back(expressions in prop::collection::vec(expression(), 1..4)) {
        let text = Selector::from_iter(expressions).to_string();
        for spelling in [text.clone(), text.replace(',', " , ").replace('=', "= ")] {
            prop_assert_eq!(&PodSelector::parse(&spelling).unwrap().to_string(), &text);
        }
    }

    #[test]
    fn any_text_is_refused_or_means_what_it_prints(text in "( |in|not|[a10%,=!()/é-]){0,6}") {
        if let Ok(UpdateRules { max_unavailable: Some(limit), .. }) = parse(MAX_UNAVAILABLE, &text) {
            prop_assert!(limit.of(100) >= 1);
            prop_assert_eq!(limit.to_string(), text.trim_start_matches('0'));
        }
        if let Ok(UpdateRules { update_last: Some(selector), .. }) = parse(UPDATE_LAST, &text) {
            prop_assert_eq!(PodSelector::parse(&selector.to_string()), Ok(selector));
        }
        // A key alone is a selector too.
        if parse(UPDATE_BY, &text).is_ok() {
            prop_assert!(PodSelector::parse(&text).unwrap().matches(&map(&[(&text, "x")])));
        }
    }
}
