//! Cases by hand, and properties over seeded random owners.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::json;

use super::*;
use crate::cached::meta::Meta;

/// The paths that each manager owns, with spaces between the steps.
type Owners = BTreeMap<String, BTreeSet<String>>;

const SELECTOR: &str = "f:spec f:selector";
const TYPE: &str = "f:spec f:strategy f:type";
const SURGE: &str = "f:spec f:strategy f:rollingUpdate f:maxSurge";
const PAUSED: &str = "f:spec f:paused";
const MARK: &str = "f:metadata f:annotations f:rollouts.kruise.io/in-progressing";
const MAIN: &str = "f:spec f:template f:spec f:containers k:main";
const IMAGE: &str = "f:spec f:template f:spec f:containers k:main f:image";
const PROXY: &str = "f:spec f:template f:spec f:containers k:proxy";
const PROXY_IMAGE: &str = "f:spec f:template f:spec f:containers k:proxy f:image";
const NOTES: &str = "f:spec f:template f:metadata f:annotations";
const RESTART: &str =
    "f:spec f:template f:metadata f:annotations f:kubectl.kubernetes.io/restartedAt";

fn owners(all: &[(&str, &[&str])]) -> Owners {
    let owned = |paths: &[&str]| paths.iter().map(|path| (*path).to_owned()).collect();
    all.iter().map(|(manager, paths)| ((*manager).to_owned(), owned(paths))).collect()
}

fn set<'a>(paths: impl IntoIterator<Item = &'a String>) -> FieldSet {
    let mut set = FieldSet::default();
    for path in paths {
        set.insert(&path.split(' ').collect::<Vec<_>>());
    }
    set
}

fn paths(set: &FieldSet) -> BTreeSet<String> {
    let below = set.below.iter().flat_map(|(step, below)| {
        let longer = paths(below).into_iter().map(move |rest| format!("{step} {rest}"));
        longer.chain(below.member.then(|| step.clone()))
    });
    below.collect()
}

/// `helm` and `mesh` apply; all others patch.
fn object(owners: &Owners) -> Value {
    let entries = owners.iter().filter(|(_, paths)| !paths.is_empty()).map(|(manager, paths)| {
        let operation = if ["helm", "mesh"].contains(&&**manager) { "Apply" } else { "Update" };
        json!({"manager": manager, "operation": operation, "fieldsV1": set(paths).to_json()})
    });
    json!({"metadata": {"managedFields": entries.collect::<Value>()}})
}

fn given_back(before: &Value, after: &Owners) -> Option<Owners> {
    let entries = returned(before, &object(after))?;
    let read = |entry: &Value| {
        let manager = entry["manager"].as_str().unwrap().to_owned();
        (manager, paths(&FieldSet::from_json(&entry["fieldsV1"])))
    };
    Some(entries.as_array().unwrap().iter().map(read).collect())
}

/// The owners after a patch by `writer`, as the API server has them.
fn patched(before: &Owners, writer: &str, changed: &[&str], removed: &[&str]) -> Owners {
    let mut after = before.clone();
    for paths in after.values_mut() {
        paths.retain(|path| !changed.contains(&&**path) && !removed.contains(&&**path));
    }
    let changed = changed.iter().map(|path| (*path).to_owned());
    after.entry(writer.to_owned()).or_default().extend(changed);
    after
}

#[test]
fn a_hold_keeps_the_strategys_owner_and_adds_no_owned_fields() {
    let before = owners(&[("helm", &[SELECTOR, TYPE, SURGE])]);
    let after = patched(&before, "sluice", &[TYPE, PAUSED, MARK], &[SURGE]);
    let expected = owners(&[("helm", &[SELECTOR, TYPE, SURGE]), ("sluice", &[MARK])]);
    assert_eq!(given_back(&object(&before), &after), Some(expected));
    let after_a_crash = owners(&[("helm", &[SELECTOR]), ("sluice", &[MARK])]);
    assert_eq!(given_back(&Value::Null, &after), Some(after_a_crash));
}

#[test]
fn a_restored_template_goes_to_the_manager_of_the_manifest() {
    let before =
        owners(&[("helm", &[SELECTOR, MAIN]), ("kubectl-set", &[IMAGE]), ("mesh", &[MAIN])]);
    let after = patched(&before, COMMAND_MANAGER, &[IMAGE, PROXY, PROXY_IMAGE], &[]);
    let helm = [SELECTOR, MAIN, IMAGE, PROXY, PROXY_IMAGE];
    let expected = owners(&[("helm", &helm), ("mesh", &[MAIN])]);
    assert_eq!(given_back(&object(&before), &after), Some(expected));
}

#[test]
fn a_restored_field_of_an_injected_container_goes_to_the_injector() {
    let before = owners(&[("helm", &[SELECTOR]), ("mesh", &[PROXY, PROXY_IMAGE])]);
    let after = patched(&before, "sluice", &[PROXY_IMAGE], &[]);
    assert_eq!(given_back(&Value::Null, &after), Some(before));
}

#[test]
fn the_restart_annotation_gets_no_owner() {
    let before = owners(&[("helm", &[SELECTOR])]);
    let after = patched(&before, COMMAND_MANAGER, &[NOTES, RESTART], &[]);
    assert_eq!(given_back(&object(&before), &after), Some(before));
}

#[test]
fn what_another_writer_takes_or_removes_is_not_given_back() {
    let before = owners(&[("helm", &[SELECTOR, TYPE, SURGE]), ("sluice", &[PAUSED])]);
    let after = patched(&before, "kubectl-edit", &[TYPE], &[SURGE]);
    let expected = owners(&[("helm", &[SELECTOR]), ("kubectl-edit", &[TYPE])]);
    assert_eq!(given_back(&object(&before), &after), Some(expected));
}

#[test]
fn the_last_manager_stays_because_an_empty_list_turns_tracking_off() {
    let alone = object(&owners(&[("sluice", &[TYPE])]));
    assert_eq!(returned(&Value::Null, &alone), None);
    assert!(!Meta::deserialize(&alone["metadata"]).unwrap().borrowed);
}

const ALL: [&str; 8] = [TYPE, SURGE, PAUSED, MARK, MAIN, IMAGE, PROXY, PROXY_IMAGE];

fn some(random: &mut fastrand::Rng) -> Vec<&'static str> {
    ALL.into_iter().filter(|_| random.u8(..3) == 0).collect()
}

#[test]
fn field_sets_are_sets() {
    for seed in 0..500 {
        let random = &mut fastrand::Rng::with_seed(seed);
        let mut draw = || some(random).into_iter().map(str::to_owned).collect::<BTreeSet<_>>();
        let (one, other) = (draw(), draw());
        assert_eq!(FieldSet::from_json(&set(&one).to_json()), set(&one), "seed {seed}");
        let (mut union, mut difference, mut rest) = (set(&one), set(&one), set(&one));
        union.add(&set(&other));
        assert_eq!(union, set(one.union(&other)), "seed {seed}");
        difference.subtract(&set(&other));
        assert_eq!(difference, set(one.difference(&other)), "seed {seed}");
        let taken = rest.take(&["f:spec", "f:template"]);
        let (inside, outside): (Vec<_>, Vec<_>) =
            one.iter().partition(|it| it.contains("f:template"));
        assert_eq!((taken, rest), (set(inside), set(outside)), "seed {seed}");
    }
}

#[test]
fn giving_back_leaves_nothing_borrowed_and_takes_nothing_from_other_owners() {
    for seed in 0..2000 {
        let random = &mut fastrand::Rng::with_seed(seed);
        let mut before = owners(&[
            ("helm", &[some(random), vec![SELECTOR]].concat()),
            ("mesh", &some(random)),
            ("kubectl-edit", &some(random)),
        ]);
        before.retain(|_, paths| !paths.is_empty());
        let (changed, removed) = (some(random), some(random));
        let writer = if random.bool() { "sluice" } else { COMMAND_MANAGER };
        let after = patched(&before, writer, &changed, &removed);
        let is_borrowed = changed.iter().any(|path| *path != MARK);
        let cached = Meta::deserialize(&object(&after)["metadata"]).unwrap();
        assert_eq!(cached.borrowed, is_borrowed, "seed {seed}");

        let knows_before = random.bool();
        let known = if knows_before { object(&before) } else { Value::Null };
        let result = given_back(&known, &after);
        assert_eq!(result.is_some(), is_borrowed, "seed {seed}");
        let Some(result) = result else { continue };
        assert_eq!(given_back(&known, &result), None, "seed {seed}: once is enough");
        let has = |all: &Owners, manager: &str, path| {
            all.get(manager).is_some_and(|it| it.contains(path))
        };
        for path in ALL {
            let context = format!("seed {seed}, {path}: {result:#?}");
            assert_eq!(
                has(&result, writer, path),
                path == MARK && changed.contains(&MARK),
                "{context}"
            );
            let others = ["helm", "mesh", "kubectl-edit"];
            let gainers =
                others.iter().filter(|it| has(&result, it, path) && !has(&after, it, path));
            if path.contains("f:template") {
                assert_eq!(gainers.count(), usize::from(changed.contains(&path)), "{context}");
            } else {
                let expected = if knows_before && path != MARK { &before } else { &after };
                assert!(
                    others.iter().all(|it| has(&result, it, path) == has(expected, it, path)),
                    "{context}"
                );
            }
            assert!(
                others.iter().all(|it| !has(&after, it, path) || has(&result, it, path)),
                "{context}"
            );
        }
    }
}
