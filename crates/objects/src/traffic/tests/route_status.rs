//! Entries of an HTTPRoute's status that nobody updates any more.

use super::*;

/// Whether a route waits for a Gateway, and whether it warns of one. The release has raised its generation from 5
/// to 6. Each entry has a parent, its listener, and the generation that it has seen.
fn verdict(entries: &[(&str, Option<&str>, i64)]) -> (bool, bool) {
    let rules = json!([rule("/", &[backend("web", 1)])]);
    let mut site = Site::with_route(&rules, &json!([{"traffic": "20%"}]));
    site.step(1);
    assert!(!site.ask(|it| it.is_served()), "no Gateway has accepted it");
    site.rollout.status =
        serde_json::from_value(json!({"traffic": {"httpRoute": "shop", "routeGeneration": 5}}))
            .unwrap();
    let entries = entries.iter().map(|(name, listener, seen)| {
        let accepted = json!({"type": "Accepted", "status": "True", "observedGeneration": seen});
        json!({"parentRef": {"name": name, "sectionName": listener}, "conditions": [accepted]})
    });
    let route = site.edit(Part::HttpRoute);
    route["metadata"]["generation"] = json!(6);
    route["spec"]["parentRefs"] =
        json!([{"name": "edge", "sectionName": "https"}, {"name": "inner"}]);
    route["status"] = json!({"parents": Vec::from_iter(entries)});
    assert!(site.ask(|it| it.is_served()));
    site.ask(|it| (it.unconfirmed().is_some(), it.stale_status().is_some()))
}

#[test]
fn the_newest_entry_of_each_parent_counts() {
    let current = ("edge", Some("https"), 6);
    for former in [Some("https"), Some("http"), None] {
        assert_eq!(verdict(&[("edge", former, 5), current]), (false, false));
    }
    assert_eq!(verdict(&[("edge", Some("https"), 5), ("edge", Some("http"), 6)]), (true, false));
    assert_eq!(verdict(&[current, ("inner", None, 5)]), (true, false));
}

#[test]
fn a_parent_that_was_behind_before_the_release_is_only_warned_of() {
    assert_eq!(verdict(&[("edge", Some("https"), 6), ("inner", None, 4)]), (false, true));
}
