//! Releases through the Router alone, with edits in between.

use super::edits::edit;
use super::site::Site;
use crate::shell::items;
use engine::traffic::Routing;
use serde_json::Value;

#[test]
fn steps_change_only_the_version_and_the_objects_come_back() {
    // The single seeds have rare cases: an edit makes two destinations equal; a copy fits another match of its root.
    play((0..100).chain([299, 720, 1611]));
}

#[test]
#[ignore = "very slow"]
fn the_same_for_many_seeds() {
    play(100..3000);
}

fn play(seeds: impl Iterator<Item = u64>) {
    let (mut failed, mut routed) = (Vec::new(), Vec::new());
    for seed in seeds {
        match std::panic::catch_unwind(|| release(Site::new(seed))) {
            Ok(steps) => routed.extend(steps),
            Err(_) => failed.push(seed),
        }
    }
    let refused = routed.iter().filter(|it| !**it).count();
    println!("{refused} of {} steps are refused", routed.len());
    assert!(failed.is_empty(), "seeds {failed:?}");
    assert!(refused * 5 < routed.len());
}

/// Returns for each step whether it was routed.
fn release(mut site: Site) -> Vec<bool> {
    let mut routed = Vec::new();
    for (index, step) in site.steps.clone().iter().enumerate() {
        let result = site.step(index);
        match &result {
            Ok(routing) => site.judge(index, routing),
            Err(why) => assert!(can_clash(step), "{step} is refused: {why}\n{site}"),
        }
        routed.push(result.is_ok());
        if site.rng.bool() {
            edit(&mut site);
        }
    }
    site.route(&Routing::default());
    site.live.iter_mut().for_each(drop_empty_metadata);
    assert!(site.live == site.own, "not restored\n{site}");
    routed
}

/// Whether the step names a path or a header that the generated rules name too. Any other must be routed.
fn can_clash(step: &Value) -> bool {
    items(&step["matches"])
        .iter()
        .any(|it| it["path"].is_object() || it["headers"][0]["name"] == "x-user")
        || step["requestHeaderModifier"]["set"][0]["name"] == "x-env"
}

/// As the API server does.
fn drop_empty_metadata(object: &mut Value) {
    let metadata = object["metadata"].as_object_mut().unwrap();
    metadata.retain(|_, it| it.as_object().is_none_or(|it| !it.is_empty()));
}
