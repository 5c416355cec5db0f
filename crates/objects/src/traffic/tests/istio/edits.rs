//! Others write to the VirtualService in mid-release.

use engine::traffic::Split;
use serde_json::{Value, json};

use super::super::{by_header, routing};
use super::{ROUTE, Site, object, simple, site, to};
use crate::traffic::{Part, remove};

#[test]
fn edits_outlast_the_next_step_and_the_end() {
    let edit = |site: &mut Site| {
        site.edit(ROUTE)["metadata"]["labels"]["team"] = json!("a");
        site.edit(ROUTE)["metadata"]["annotations"]["note"] = json!("b");
        site.http()[0]["match"] = json!([{"port": 80}]);
        site.http()[0]["timeout"] = json!("1s");
        site.http().as_array_mut().unwrap().insert(0, json!({"route": to("web=7")}));
    };
    let mut own = simple("web=1 other=2");
    let mut site = own.at_first_step();
    edit(&mut own);
    edit(&mut site);
    site.step(2);
    assert_eq!(site.destinations(ROUTE), ["web=0 web-canary=100", "web=0 other=2 web-canary=1"]);
    site.restore();
    assert_eq!(site.objects, own.objects);
}

#[test]
fn edited_destinations_stay_and_the_others_return() {
    for (own, edited, restored) in [
        ("web", "web=50 web-canary=50", "web"),
        ("web", "web=100 web-canary=0", "web"),
        ("web", "web=80 web-canary=20 other=25", "web=100 other=25"),
        ("web", "other=80 web-canary=20", "other"),
        ("web", "web-canary=20", "web"),
        ("web=10 other=90", "web=8 other=40 web-canary=2", "web=10 other=40"),
        ("web=10 other=90", "web=30 other=70 web-canary=2", "web=30 other=70"),
        ("web=10 other=90", "web=0 other=100 web-canary=2", "web=0 other=100"),
        ("web=1 other=2", "other=200 web=80 web-canary=20", "other=2 web=1"),
        ("a=2 web=1 b=3", "b=200 web=80 b=300 web-canary=20", "b=2 web=1 b=3"),
        ("web=10 other=90", "web=8 other=90", "web=8 other=90"),
    ] {
        let mut site = simple(own).at_first_step();
        site.http()[0]["route"] = to(edited);
        site.restore();
        assert_eq!(site.destinations(ROUTE), [restored], "{edited}");
    }
}

#[test]
fn the_share_is_read_from_the_weights_and_written_again() {
    for (applied, found) in [("web", None), ("web=1 web-canary=3", Some(Split::share(75)))] {
        let mut site = simple("web").at_first_step();
        site.http()[0]["route"] = to(applied);
        assert_eq!(site.ask(|it| it.found()).split, found);
        assert_eq!(site.step(1), [ROUTE]);
        assert_eq!(site.destinations(ROUTE), ["web=80 web-canary=20"]);
    }
}

#[test]
fn routes_that_outlast_their_record_are_not_taken_for_the_users() {
    let rules =
        json!([{"match": [{"port": 81}], "route": to("web=10 other=90")}, {"route": to("web")}]);
    let damages: [fn(&mut Value); 2] = [
        |metadata| remove(metadata, "annotations"),
        |metadata| metadata["annotations"]["sluice.dev/istio-routes"] = json!("{"),
    ];
    for step in [json!({"traffic": "20%"}), json!({"matches": [by_header("a", "1")]})] {
        let by_host = site(&rules, &json!([step])).with_subsets(&Value::Null);
        for own in [by_host.clone().without_canary_service(), by_host] {
            for damage in damages {
                let mut site = own.at_first_step();
                damage(&mut site.edit(ROUTE)["metadata"]);
                site.step(1);
                site.restore();
                assert_eq!(site.objects, own.objects);
            }
        }
    }
}

#[test]
fn two_rollouts_share_a_rule_and_end_in_any_order() {
    let steps =
        json!([{"traffic": "20%"}, {"matches": [by_header("a", "1")]}, {"traffic": "100%"}]);
    let web = site(&json!([{"route": to("web=1 api=3")}]), &steps);
    let mut api =
        web.clone().with_settings(|it| it["trafficRoutings"][0]["service"] = json!("api"));
    api.rollout.metadata.name = Some("second".into());
    api.objects.insert(Part::Service, object("api", &web.objects[&Part::Service]["spec"]));
    let (own, splits) = (web.objects[&ROUTE].clone(), [&web.spec().steps[..], &[None]].concat());
    let (mut sites, mut now, mut random) = ([web, api], [None; 2], fastrand::Rng::with_seed(1));
    let moves = (0..40).map(|_| (random.usize(..2), random.usize(..4)));
    for (who, step) in [(0, 0), (1, 0)].into_iter().chain(moves).chain([(0, 3), (1, 3)]) {
        now[who] = splits[step];
        sites[who].route(&routing(now[who]));
        let (shared, other) = (sites[who].objects[&ROUTE].clone(), &mut sites[1 - who]);
        other.objects.insert(ROUTE, shared);
        assert!(!other.route(&routing(now[1 - who])).contains(&ROUTE), "they fight at {now:?}");
        assert_eq!(sites.each_ref().map(|it| it.ask(|it| it.found()).split), now);
        if now == [splits[0]; 2] {
            assert_eq!(
                sites[0].destinations(ROUTE),
                ["web=80 api=240 web-canary=20 api-canary=60"]
            );
        }
    }
    assert_eq!(sites[0].objects[&ROUTE], own);
}

#[test]
fn a_second_owner_of_the_service_waits_and_touches_nothing() {
    let mut site =
        simple("web").with_subsets(&Value::Null).without_canary_service().at_first_step();
    site.rollout.metadata.name = Some("second".into());
    site.is_refused_for("routes Service web for a release of release");
    assert_eq!(site.ask(|it| it.found()), engine::traffic::Routing::default());
    assert_eq!(site.restore(), []);
}
