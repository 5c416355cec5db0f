use engine::traffic::Split;
use serde_json::{Value, json};

use super::{Part, RECORD, Scripted, routing, steps};
use crate::traffic::remove;
use crate::traffic::tests::ingress::site;

const WEIGHT: &str = "
local all = obj.annotations
all['own/dropped'] = nil
if obj.weight == '-1' then all['own/header'] = obj.matches[1].headers[1].name else all['own/weight'] = obj.weight end
return all";

fn of_class(class: &str) -> Scripted {
    let mut site = site(class, &steps());
    site.edit(Part::Ingress)["metadata"]["annotations"] =
        json!({"own/kept": "a", "own/dropped": "b"});
    Scripted { site, source: WEIGHT }
}

fn annotations(it: &Scripted) -> Value {
    let all = it.site.objects[&Part::CanaryIngress]["metadata"]["annotations"].as_object().unwrap();
    let routing = all.iter().filter(|it| it.0.starts_with("own/") || it.0.starts_with("nginx"));
    routing.map(|(key, value)| (key.split_once('/').unwrap().1, value.clone())).collect()
}

#[test]
fn a_script_writes_the_annotations_of_each_step() {
    for class in ["own", "nginx"] {
        let mut it = of_class(class);
        let before = it.site.objects.clone();
        it.step(3);
        assert_eq!(annotations(&it), json!({"kept": "a", "header": "user"}));
        it.step(1);
        assert_eq!(annotations(&it), json!({"kept": "a", "weight": "20"}));
        assert_eq!(it.site.step(1), [], "after a restart, before the ConfigMap is read");

        it.site.edit(Part::CanaryIngress)["metadata"]["annotations"]["own/weight"] = json!("90");
        assert_eq!((it.found(), it.step(1)), (None, 1));
        remove(&mut it.site.edit(Part::CanaryIngress)["metadata"]["annotations"], RECORD);
        assert_eq!(it.found(), Some(Split::share(20)), "as OpenKruise Rollouts leaves it");

        it.route(&routing(Some(Split::CLOSED)));
        assert!(!it.site.objects.contains_key(&Part::CanaryIngress));
        it.step(2);
        it.site.restore();
        assert_eq!(it.site.objects, before);
    }
}

#[test]
fn a_built_in_class_returns_when_its_script_is_removed() {
    let mut it = of_class("nginx");
    it.step(1);
    it.source = "";
    it.step(1);
    let built_in = json!({"kept": "a", "dropped": "b", "canary": "true", "canary-weight": "20"});
    assert_eq!(annotations(&it), built_in);
}

#[test]
fn no_canary_is_made_without_a_share() {
    for (source, words) in [
        ("", "needs the script lua.traffic.routing.ingress.own"),
        ("return {}", "sets no annotation"),
        ("return obj.annotations", "sets no annotation"),
        ("return {a = 20}", "use tostring"),
    ] {
        let mut it = Scripted { source, ..of_class("own") };
        assert!(it.problem().contains(words), "{source}: {}", it.problem());
        it.step(1);
        assert!(!it.site.objects.contains_key(&Part::CanaryIngress));
    }
}
