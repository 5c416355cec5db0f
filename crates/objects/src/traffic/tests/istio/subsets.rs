//! The generated DestinationRules, and a share by subsets.

use engine::reason::Reason;
use engine::traffic::{CanaryPods, Routing};
use serde_json::{Value, json};

use super::super::routing;
use super::{DESTINATION_RULE, GENERATED, POLICY, ROUTE, Site, object, simple, to};
use crate::labels::Labels;
use crate::traffic::Part;
use crate::traffic::review::{Review, Surroundings, Workload};

fn pool() -> Value {
    json!({"connectionPool": {"tcp": {"maxConnections": 5}}})
}

fn versioned() -> Site {
    let subset = json!({"name": "v1", "labels": {"version": "v1"}, "trafficPolicy": pool()});
    simple("web/v1").with_subsets(&json!([subset]))
}

#[test]
fn the_policy_covers_the_canary_host_before_and_after_its_share() {
    let mut site = versioned();
    assert_eq!(site.route(&routing(None)), [Part::CanaryService, Part::Service, GENERATED]);
    let spec = json!({
        "host": "web-canary",
        "trafficPolicy": {"tls": {"mode": "ISTIO_MUTUAL"}},
        "subsets": [{"name": "v1", "trafficPolicy": pool()}],
    });
    assert_eq!(site.edit(GENERATED)["spec"], spec);
    assert_eq!(site.step(1), [ROUTE]);
    site.edit(POLICY)["spec"]["trafficPolicy"] = pool();
    assert_eq!(site.step(1), [GENERATED]);
    assert_eq!(site.edit(GENERATED)["spec"]["trafficPolicy"], pool());
    assert_eq!(site.restore(), [Part::Service, ROUTE, GENERATED, Part::CanaryService]);
}

#[test]
fn each_group_of_clients_gets_a_rule_under_a_free_name() {
    let mut site = versioned();
    let clients = json!({"matchLabels": {"app": "batch"}});
    let later = json!({"host": "web", "trafficPolicy": pool(), "subsets": [{"name": "v2"}]});
    let selective = json!({"host": "web", "workloadSelector": clients});
    site.objects.insert(Part::Related(&DESTINATION_RULE, 1), object("x", &later));
    site.objects.insert(Part::Related(&DESTINATION_RULE, 2), object("y", &selective));
    site.objects.insert(GENERATED, object("web-canary", &json!({"host": "web-canary"})));
    let routed = site.at_first_step();
    let [first, second] =
        [1, 2].map(|it| &routed.objects[&Part::Generated(&DESTINATION_RULE, it)]["spec"]);
    assert_eq!(first["trafficPolicy"], site.objects[&POLICY]["spec"]["trafficPolicy"]);
    assert_eq!(first["subsets"][1]["name"], "v2");
    assert_eq!(*second, json!({"host": "web-canary", "workloadSelector": clients}));
}

#[test]
fn without_a_canary_service_subsets_select_the_revisions() {
    let mut site = versioned().without_canary_service();
    let prepared = Routing { canary: Some(CanaryPods::All), ..Routing::default() };
    assert_eq!(site.clone().route(&prepared), [GENERATED]);
    assert_eq!(site.step(1), [GENERATED, ROUTE]);
    assert_eq!(site.destinations(ROUTE), ["web/v1-sluice-stable=80 web/v1-sluice-canary=20"]);
    let subsets = json!([
        {"name": "sluice-stable", "labels": {"pod-template-hash": "old"}},
        {"name": "sluice-canary", "labels": {"pod-template-hash": "new"}},
        {"name": "v1-sluice-stable", "labels": {"pod-template-hash": "old", "version": "v1"}, "trafficPolicy": pool()},
        {"name": "v1-sluice-canary", "labels": {"pod-template-hash": "new"}, "trafficPolicy": pool()},
        {"name": "canary", "labels": {"istio.service.tag": "gray"}},
    ]);
    assert_eq!(site.edit(GENERATED)["spec"], json!({"host": "web", "subsets": subsets}));

    let unpinned = Routing { pin: None, ..site.ask(|it| it.found()) };
    site.route(&unpinned);
    assert_eq!(site.destinations(ROUTE), ["web/v1=80 web/v1-sluice-canary=20"]);
    assert_eq!(site.ask(|it| it.found()), unpinned);
}

#[test]
fn the_users_rule_needs_no_subsets_and_its_canary_gets_no_twin() {
    for (subsets, twins) in [(Value::Null, 1), (json!([{"name": "canary"}]), 0)] {
        let site = simple("web").with_subsets(&subsets).without_canary_service().at_first_step();
        assert_eq!(site.destinations(ROUTE), ["web/sluice-stable=80 web/sluice-canary=20"]);
        let all = super::items(&site.objects[&GENERATED]["spec"]["subsets"]).iter();
        assert_eq!(all.filter(|it| it["name"] == "canary").count(), twins);
    }
}

#[test]
fn the_sides_are_read_from_the_subsets_that_the_routes_name() {
    let routed = versioned().without_canary_service().at_first_step();
    let after = |edit: fn(&mut Site)| {
        let mut site = routed.clone();
        edit(&mut site);
        let Routing { pin, canary, .. } = site.ask(|it| it.found());
        (pin, canary)
    };
    assert_eq!(after(|it| it.http()[0]["route"] = to("web/v1")).0, None);
    let widen = |it: &mut Site| it.edit(GENERATED)["spec"]["subsets"][3]["labels"] = json!({});
    assert_eq!(after(widen).1, Some(CanaryPods::All));
    assert_eq!(
        after(|it| drop(it.objects.remove(&GENERATED))),
        (Some("missing-subset".into()), None)
    );
}

#[test]
fn subsets_that_would_not_work_are_refused() {
    let site = simple("web").without_canary_service();
    site.is_refused_for("has no DestinationRule for all clients");
    let mut site = site.with_subsets(&Value::Null);
    let patched = site.clone().with_settings(|it| {
        it["enableExtraWorkloadForCanary"] = json!(true);
        it["patchPodTemplateMetadata"] = json!({"labels": {"app": "new"}});
    });
    patched.is_refused_for("Service web selects by the label app");
    site.edit(POLICY)["spec"]["exportTo"] = json!(["."]);
    site.is_refused_for("has no DestinationRule for all clients");
}

#[test]
fn a_headless_service_has_subsets_only_at_gateways() {
    let mut site = versioned();
    site.edit(Part::Service)["spec"]["clusterIP"] = json!("None");
    assert_eq!(site.problem(), "", "the canary Service has a cluster IP");
    let mut site = site.without_canary_service();
    site.is_refused_for("Service web is headless");
    site.edit(ROUTE)["spec"]["gateways"] = json!(["edge"]);
    assert_eq!(site.problem(), "");
}

#[test]
fn a_subset_must_select_the_pods_before_and_after_the_release() {
    let pods = [("old", "v1"), ("new", "v2")].map(|(hash, version)| {
        let labels = json!({"app": "web", "pod-template-hash": hash, "version": version});
        serde_json::from_value::<Labels>(labels).unwrap()
    });
    let review = |site: &Site, pods: &[Labels], labels: Value| {
        let spec = &json!({"template": {"metadata": {"labels": labels}}});
        let (title, pods) = ("Deployment web".into(), pods.iter().collect());
        let workload = Some(Workload { title, spec, replicas: 2, pods });
        let around = Surroundings { workload, ..Surroundings::default() };
        site.ask(|it| Review::of(&it, &site.spec().steps, &around))
    };
    for mut site in [versioned(), versioned().without_canary_service()] {
        assert!(review(&site, &pods[..1], json!({})).refusals[0].contains("version=v1"));
        site.edit(POLICY)["spec"]["subsets"][0]["labels"] = json!({"version": "v2"});
        for (site, pods) in [(&site, &pods[..1]), (&site.at_first_step(), &pods[..])] {
            let misfit = review(site, pods, json!({"version": "v2"})).misfit.unwrap();
            assert!(misfit.contains("selects none of the old Pods"), "{misfit}");
        }
        site.edit(POLICY)["spec"]["subsets"][0]["labels"] = json!({"app": "web"});
        assert_eq!(
            review(&site.at_first_step(), &pods, json!({"version": "v2"})),
            Review::default()
        );
    }
}

#[test]
fn the_users_subsets_are_held_against_the_pods() {
    let review = |site: &Site, versions: &[&str], template: &str| {
        let pod = |it: &&str| serde_json::from_value(json!({"app": "web", "version": it})).unwrap();
        let (pods, other): (Vec<Labels>, Labels) = (versions.iter().map(pod).collect(), pod(&"v1"));
        let spec = &json!({"template": {"metadata": {"labels": {"version": template}}}});
        let (title, pods) = ("Deployment web".into(), pods.iter().collect());
        let around = Surroundings {
            workload: Some(Workload { title, spec, replicas: 2, pods }),
            other_pods: Vec::from_iter(
                (versions == ["v3"]).then(|| ("Deployment old".into(), &other)),
            ),
            ..Surroundings::default()
        };
        site.ask(|it| Review::of(&it, &site.spec().steps, &around))
    };
    let mut site = versioned();
    assert_eq!(review(&site, &["v1"], "v1"), Review::default());
    assert!(review(&site, &["v2"], "v2").misfit.unwrap().contains("selects no Pod of"));
    assert!(review(&site, &["v1"], "v2").refusals[0].contains("version=v1, which the new Pods"));
    assert_eq!(review(&site, &["v1", "v2"], "v1").warnings[0].reason, Reason::PartialSubset);
    site.http()[0]["route"] = to("web");
    assert_eq!(review(&site, &["v2"], "v2").misfit, None);
    assert!(review(&site, &["v3"], "v3").misfit.is_some(), "the pin would empty another's subset");
}
