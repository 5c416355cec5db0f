//! `release-rules.md` accounts for every kind in each rule, and names only tests that exist.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::page::{letters, rules};
use scenarios::all;

#[test]
fn every_rule_is_shown_on_every_kind_or_says_why_not() {
    assert!(!rules().is_empty(), "the page has no rows");
    for rule in rules() {
        let shown = rule.shown.iter().flat_map(|it| &it.kinds);
        let met: BTreeSet<&str> = shown.chain(&rule.left_out).map(String::as_str).collect();
        let wanted: BTreeSet<&str> = letters().into_iter().collect();
        assert_eq!(met, wanted, "{}", rule.words);
        let both = rule.shown.iter().any(|it| !it.kinds.is_disjoint(&rule.left_out));
        assert!(!both, "{}: a kind is shown, and left out", rule.words);
    }
}

#[test]
fn every_test_that_is_named_exists() {
    let scenarios: BTreeSet<&str> = all().iter().map(|scenario| scenario.name).collect();
    let places = BTreeMap::from([
        ("engine", functions("crates/engine/tests")),
        ("api", functions("crates/resources")),
        ("webhooks", functions("tests/scenarios/tests/embedded/webhooks")),
        ("rollouts", functions("tests/scenarios/tests/embedded/rollouts.rs")),
        ("releases", functions("tests/scenarios/tests/embedded/release.rs")),
        ("races", functions("tests/scenarios/tests/embedded/races.rs")),
        ("replay", functions("tests/scenarios/tests/embedded/replay.rs")),
        ("later", functions("tests/scenarios/tests/embedded/later.rs")),
    ]);
    for rule in rules() {
        for test in &rule.shown {
            let exists = match &test.place {
                None => scenarios.contains(test.name.as_str()),
                Some(place) => places[place.as_str()].contains(&test.name),
            };
            assert!(exists, "{}: there is no {:?} {}", rule.words, test.place, test.name);
        }
    }
}

/// Names of functions in all sources below a place.
fn functions(place: &str) -> BTreeSet<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(place);
    let mut found = BTreeSet::new();
    let mut left = vec![root];
    while let Some(path) = left.pop() {
        if path.is_dir() {
            left.extend(std::fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|it| it == "rs") {
            let text = std::fs::read_to_string(&path).unwrap();
            for rest in text.split("fn ").skip(1) {
                let name = rest.split(|c: char| !c.is_alphanumeric() && c != '_').next();
                found.extend(name.map(str::to_owned));
            }
        }
    }
    found
}
