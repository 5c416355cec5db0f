//! A release that OpenKruise Rollouts has begun.

use engine::traffic::{CanaryPods, Split};
use serde_json::{Value, json};

use super::{DESTINATION_RULE, GENERATED, POLICY, ROUTE, Site, reference, simple, to};
use crate::traffic::Part;
use crate::traffic::original::ANNOTATION;

fn save(object: &mut Value) {
    object["metadata"]["annotations"][ANNOTATION] =
        json!({"spec": object["spec"]}).to_string().into();
}

fn begun(own: &Site, route: &str) -> Site {
    let mut site = own.clone();
    save(site.edit(ROUTE));
    site.http()[0]["route"] = to(route);
    site
}

#[test]
fn its_weights_are_read_and_corrected_and_an_edit_survives() {
    for (own, written, share) in [
        ("web", "web=80 web-canary=20", 20),
        ("web=100 web-canary", "web=80 web-canary=40 web-canary=20", 43),
        ("web/a=50 web/b=50", "web/a=32 web/b=32 web-canary=16 web-canary=20", 36),
        ("web=1", "web=0 web-canary=20", 100),
        ("web=10 other=90", "web=8 other=72 web-canary=20", 71),
    ] {
        let mut own = simple(own).with_subsets(&json!([{"name": "a"}, {"name": "b"}]));
        let mut site = begun(&own, written);
        assert_eq!(site.problem(), "");
        assert_eq!(site.ask(|it| it.found()).split, Some(Split::share(share)));
        (own.http()[0]["timeout"], site.http()[0]["timeout"]) = (json!("1s"), json!("1s"));
        site.step(1);
        assert_eq!(site.objects, own.at_first_step().objects);
    }
}

#[test]
fn its_rules_go_even_if_the_original_is_unreadable_or_has_its_weights() {
    let own = simple("web");
    let damages: [fn(&mut Value); 3] =
        [|_| {}, |it| it["metadata"]["annotations"][ANNOTATION] = json!("{"), save];
    for damage in damages {
        let mut site = begun(&own, "web=80 web-canary=20");
        damage(site.edit(ROUTE));
        let added =
            json!({"match": [{"headers": {"a": {"exact": "1"}}}], "route": to("web-canary")});
        site.http().as_array_mut().unwrap().insert(0, added);
        site.restore();
        assert_eq!(site.objects, own.objects);
    }
}

#[test]
fn the_release_of_another_service_is_left_to_its_rollout() {
    let mut site = begun(&simple("web=50 api=50"), "web=40 api=40 api-canary=20");
    assert_eq!(site.ask(|it| it.found()).split, None);
    assert_eq!(site.restore(), []);
}

#[test]
fn its_subset_moves_to_the_generated_rule_first() {
    let named = Part::Custom(&DESTINATION_RULE, 1);
    let references =
        json!([reference("VirtualService", "shop"), reference("DestinationRule", "web")]);
    let own = simple("web/a").with_subsets(&json!([{"name": "a"}])).without_canary_service();
    let mut own =
        own.with_settings(|it| it["trafficRoutings"][0]["customNetworkRefs"] = references);
    let rule = own.objects.remove(&POLICY).unwrap();
    own.objects.insert(named, rule);
    let mut site = begun(&own, "web/a=80 web/canary=20");
    let gray = json!({"name": "canary", "labels": {"istio.service.tag": "gray"}});
    save(site.edit(named));
    site.edit(named)["spec"]["subsets"] = json!([{"name": "a"}, gray]);

    let found = site.ask(|it| it.found());
    assert_eq!((found.canary, found.split), (Some(CanaryPods::All), Some(Split::share(20))));
    assert_eq!(site.step(1), [GENERATED, ROUTE, named]);
    assert_eq!(site.edit(GENERATED)["spec"]["subsets"][4], gray);
    site.restore();
    assert_eq!(site.objects, own.objects);
}
