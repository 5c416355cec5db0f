//! An object comes back as if the user's edits had been made without a release.

use fastrand::Rng;
use serde_json::{Value, json};

use super::{SPLIT, Scripted, object};

fn rule(rng: &mut Rng, path: &str) -> Value {
    let names: &[&str] = [&["web"][..], &["api"], &["web", "api"], &["api", "web"]][rng.usize(..4)];
    let mut to: Value = names.iter().map(|name| json!({"name": name, "port": 80})).collect();
    if rng.bool() {
        to[0]["weight"] = json!(rng.u8(1..4));
    }
    json!({"path": path, "to": to})
}

/// The same seed makes the same edit, with or without a release.
fn edit(spec: &mut Value, seed: u64) {
    let mut rng = Rng::with_seed(seed);
    let rules = spec["rules"].as_array_mut().unwrap();
    let own = Vec::from_iter((0..rules.len()).filter(|it| rules[*it]["headers"].is_null()));
    let at = own[rng.usize(..own.len())];
    match rng.u8(..8) {
        0 => rules[at]["timeout"] = json!(format!("{seed}s")),
        1 => rules[at]["path"] = json!(format!("/{seed}")),
        2 => rules[at]["to"][0]["port"] = json!(8080),
        3 => rules[at]["to"][0]["weight"] = json!(7),
        4 => rules[at]["to"]
            .as_array_mut()
            .unwrap()
            .push(json!({"name": format!("s{seed}"), "port": 80})),
        5 if own.len() > 1 => drop(rules.remove(at)),
        6 => rules.reverse(),
        _ => rules.insert(at, rule(&mut rng, &format!("/{seed}"))),
    }
}

#[test]
fn edits_and_applies_survive() {
    for seed in 0..180 {
        let mut rng = Rng::with_seed(seed);
        let rules: Value = (0..rng.u8(1..4)).map(|it| rule(&mut rng, &format!("/{it}"))).collect();
        let mut own = json!({"rules": rules});
        let mut it = Scripted::new(SPLIT, &own);
        for _ in 0..2 {
            it.step(rng.usize(1..4));
            if seed >= 120 {
                it.lose_record();
            }
            let applies = rng.bool();
            for change in [rng.u64(..), rng.u64(..)] {
                edit(&mut own, change);
                edit(&mut it.fork()["spec"], change);
            }
            if applies {
                it.fork()["spec"] = own.clone();
            }
        }
        assert_eq!(it.restored().to_string(), object("shop", &own).to_string(), "seed {seed}");
    }
}

#[test]
fn nothing_is_left_that_leads_to_the_canary_service() {
    let mut it = Scripted::new(SPLIT, &json!({"rules": [{"path": "/", "to": [{"name": "web"}]}]}));
    it.step(1);
    let mut copy = it.fork()["spec"]["rules"][0].clone();
    copy["path"] = json!("/copy");
    it.fork()["spec"]["rules"].as_array_mut().unwrap().push(copy);
    let rules = it.restored()["spec"]["rules"].take();
    assert_eq!(rules[1], json!({"path": "/copy", "to": [{"name": "web"}]}));
}

#[test]
fn what_a_script_has_removed_or_moved_returns_to_its_place() {
    let source = "local all = obj.data.spec.all return {spec = {all = {all[3], all[1]}}}";
    let mut it = Scripted::new(source, &json!({"all": ["a", "b", "c"]}));
    it.step(1);
    it.fork()["spec"]["all"] = json!(["c", "a", "d"]);
    assert_eq!(it.restored()["spec"]["all"], json!(["a", "b", "c", "d"]));
}
