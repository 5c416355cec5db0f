//! What users do to their objects in mid-release.

use super::site::Site;
use crate::shell::{items, text};
use serde_json::{Value, json};

/// Makes the same edit to the live objects and to the user's own, as `kubectl edit` or an apply would.
pub(super) fn edit(site: &mut Site) {
    let services = site.own.iter().filter(|it| it["kind"] == "VirtualService").count();
    let at = site.rng.usize(..services);
    let manifest = site.own[at].clone();
    let count = items(&manifest["spec"]["http"]).len();
    let (choice, rule) = (site.rng.u8(..10), site.rng.usize(..count));
    // The last rule stays a catch-all.
    let is_last = rule + 1 == count;
    site.name += &format!(", edit {choice} of rule {rule} in {}", manifest["metadata"]["name"]);
    for objects in [&mut site.own, &mut site.live] {
        let rules = objects[at]["spec"]["http"].as_array_mut().unwrap();
        let mut users = (0..rules.len()).filter(|it| !text(&rules[*it]["name"]).contains("sluice"));
        let rule = users.nth(rule).unwrap();
        let cart = json!([{"uri": {"prefix": "/cart/"}}]);
        match choice {
            0 => {
                rules
                    .insert(0, json!({"match": cart, "route": [{"destination": {"host": "web"}}]}));
            }
            1 => rules[rule]["timeout"] = json!("42s"),
            2 if !is_last => drop(rules.remove(rule)),
            3 if !is_last => rules[rule]["match"] = cart,
            4 if !is_last => rules[..=rule].rotate_right(1),
            5 if rules[rule]["route"].is_array() => {
                rules[rule]["route"][0]["destination"]["port"] = json!({"number": 81});
            }
            6 => objects[at]["spec"] = manifest["spec"].clone(),
            7 => objects[at] = manifest.clone(),
            8 => tighten_policy(objects),
            _ => objects[at]["metadata"]["annotations"]["example.com/team"] = json!("shop"),
        }
    }
}

fn tighten_policy(objects: &mut [Value]) {
    if let Some(rule) = objects.iter_mut().find(|it| it["kind"] == "DestinationRule") {
        rule["spec"]["trafficPolicy"]["outlierDetection"] = json!({"consecutive5xxErrors": 3});
    }
}
