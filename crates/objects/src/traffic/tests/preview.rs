//! Services without a route, and the user's own preview Service.

use super::*;

fn site(mut entry: Value) -> Site {
    entry["previewService"] = json!("next");
    let mut site = Site::new(entry, &json!([{"traffic": "0%"}, {"traffic": "100%"}]));
    let spec = json!({"type": "LoadBalancer", "selector": {"app": "web"}, "ports": [{"port": 80}]});
    site.objects.insert(Part::PreviewService, object("next", &spec));
    site
}

fn selected(site: &Site, part: Part) -> &str {
    site.objects[&part]["spec"]["selector"]["pod-template-hash"].as_str().unwrap_or("all")
}

#[test]
fn a_switch_is_one_write_and_can_be_read_back_and_undone_with_edits_kept() {
    let mut site = site(json!({}));
    let mut own = site.clone();
    site.step(1);
    assert_eq!([Part::Service, Part::PreviewService].map(|it| selected(&site, it)), ["old", "new"]);
    assert_eq!(site.step(2), [Part::Service]);
    assert_eq!(selected(&site, Part::Service), "new");
    assert_eq!(site.ask(|it| it.found()), routing(Some(Split::share(100))));
    for part in [Part::Service, Part::PreviewService] {
        site.edit(part)["spec"]["selector"]["tier"] = json!("front");
        own.edit(part)["spec"]["selector"]["tier"] = json!("front");
    }
    site.restore();
    for (part, object) in &own.objects {
        assert_eq!(site.objects[part]["spec"], object["spec"]);
        assert!(!site.objects[part].to_string().contains("sluice"));
    }
}

#[test]
fn a_deleted_preview_service_is_reported_and_moves_no_live_request() {
    let mut site = site(json!({}));
    site.step(2);
    site.objects.remove(&Part::PreviewService);
    assert_eq!(site.step(2), []);
    assert!(site.problem().starts_with("Service next does not exist"));
}

#[test]
fn a_preview_service_in_another_release_is_left_alone() {
    let mut site = site(json!({}));
    site.step(1);
    site.rollout.metadata.name = Some("other".to_owned());
    assert!(site.problem().starts_with("Service next is in a release of Rollout release"));
    assert_eq!(site.restore(), [Part::Service]);
}

#[test]
fn a_route_sends_its_share_to_a_preview_service_with_the_same_ports() {
    let mut site = site(json!({"gateway": {"httpRouteName": "shop"}}));
    let rules = json!([rule("/", &[backend("web", 1)])]);
    site.objects.insert(Part::HttpRoute, object("shop", &json!({"rules": rules})));
    assert_eq!(site.step(2), [Part::PreviewService, Part::Service, Part::HttpRoute]);
    assert_eq!(site.weights(), ["web=0 next=100"]);
    assert_eq!(selected(&site, Part::Service), "old");
    assert_eq!(site.restore(), [Part::Service, Part::HttpRoute, Part::PreviewService]);
    site.edit(Part::PreviewService)["spec"]["ports"][0]["port"] = json!(81);
    assert!(site.problem().starts_with("Service next lacks port 80 of Service web"));
}

#[test]
fn a_service_does_not_switch_to_pods_that_it_would_not_select() {
    let mut site = site(json!({}));
    let mut rollout = json!(site.rollout);
    let canary = &mut rollout["spec"]["strategy"]["canary"];
    canary["enableExtraWorkloadForCanary"] = json!(true);
    canary["patchPodTemplateMetadata"] = json!({"labels": {"track": "canary"}});
    site.rollout = serde_json::from_value(rollout).unwrap();
    assert_eq!(site.problem(), "");
    site.edit(Part::Service)["spec"]["selector"]["track"] = json!("stable");
    assert!(site.problem().contains("cannot switch"));
    site.step(2);
    assert_eq!(selected(&site, Part::Service), "old");
}
