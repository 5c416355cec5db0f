//! Who reaches `web-eu-prod`, which is both `web` in `eu-prod` and `web-eu` in `prod`.

use std::sync::Arc;

use bedrock::SERVICE_LABEL;
use resources::slack::RELEASE_URL;
use serde_json::{Value, json};

use super::fixtures::{caller, cluster, launched, patched, workload};
use crate::decide::ownership::Ownership;
use crate::decide::verb;
use crate::decide::view::Viewer;
use crate::live::{ClusterCache, FleetCache};
use crate::model::{AccessRole, Moment, ReleaseVerb, VerbRequest};
use crate::{Caller, Claim, ErrorCode, Permissions, Refusal, ReleaseSettings};

const NAME: &str = "web-eu-prod";

struct OnlyWeb;

impl Permissions for OnlyWeb {
    fn may_view(&self, service: &str, _: Option<&str>) -> bool {
        service == "web"
    }

    fn may_release(&self, _: &str, _: Option<&str>) -> Result<(), Refusal> {
        Ok(())
    }

    fn require_unlimited(&self, _: AccessRole) -> Result<(), Refusal> {
        Err(Refusal::new(ErrorCode::RoleMissing, "It is limited."))
    }
}

fn limited() -> Caller {
    Caller { permissions: Arc::new(OnlyWeb), ..caller() }
}

fn claim(service: &str, cluster: &str, retired: bool) -> Claim {
    let stage = NAME[service.len() + 1..].to_owned();
    Claim { service: service.into(), stage, cluster: cluster.into(), namespace: None, retired }
}

fn by_hand(kind: &str) -> Value {
    patched(workload(kind), &json!({"metadata": {"name": NAME}}))
}

fn labelled(kind: &str, service: &str) -> Value {
    patched(by_hand(kind), &json!({"metadata": {"labels": {SERVICE_LABEL: service}}}))
}

/// Asks about `web` in `eu-prod`.
fn ask<T>(
    caller: &Caller,
    settings: &ReleaseSettings,
    claims: &[Claim],
    cache: ClusterCache,
    question: impl FnOnce(Ownership<'_>) -> T,
) -> T {
    let viewer = Viewer { caller, settings, now: Moment::default() };
    let (fleet, role) = (&FleetCache::from([("a".to_owned(), cache)]), AccessRole::Release);
    question(Ownership { service: "web", stage: "eu-prod", claims, fleet, viewer, role })
}

#[test]
fn a_workload_is_reached_by_its_owner_and_adopted_only_in_a_known_stage() {
    let (all, adopters, none) = ([true; 3], [true, true, false], [false; 3]);
    let ours = || vec![claim("web", "a", false)];
    let set = |service| vec![labelled("StatefulSet", service)];
    let annotated = json!({"metadata": {"annotations": {RELEASE_URL: "/releases/1"}}});
    let unlabelled = || vec![patched(by_hand("Deployment"), &annotated)];
    let beside_ours = |kind| vec![by_hand("Deployment"), labelled(kind, "web")];
    for (case, claims, objects, expected) in [
        ("nothing there", vec![], vec![], all),
        ("launched", ours(), set("web"), all),
        ("launched before labels", ours(), unlabelled(), all),
        ("launched, database lost", vec![], set("web"), all),
        ("theirs in another cluster", vec![claim("web-eu", "b", false)], vec![], all),
        ("made by hand", vec![], vec![by_hand("Deployment")], adopters),
        ("only a budget", vec![], vec![by_hand("PodDisruptionBudget")], adopters),
        ("only a Rollout", vec![], vec![by_hand("Rollout")], adopters),
        ("made by hand after our launch", ours(), beside_ours("PodDisruptionBudget"), adopters),
        ("made by hand as the other kind", ours(), beside_ours("StatefulSet"), adopters),
        ("before labels, database lost", vec![], unlabelled(), adopters),
        ("copied with its label", vec![], set("cart"), adopters),
        ("theirs, retired", vec![claim("web-eu", "a", true)], set("web-eu"), adopters),
        ("ours, retired", vec![claim("web", "a", true)], set("web"), adopters),
        ("theirs, not written yet", vec![claim("web-eu", "a", false)], vec![], none),
        ("theirs, database lost", vec![], set("web-eu"), none),
        ("theirs since the backup", ours(), set("web-eu"), none),
    ] {
        let (unknown, mut known) = (ReleaseSettings::new(""), ReleaseSettings::new(""));
        known.stages[0].name = "eu-prod".into();
        let found = [(caller(), &unknown), (limited(), &known), (limited(), &unknown)].map(
            |(who, settings)| {
                ask(&who, settings, &claims, cluster(&objects), |it| it.reaches(it.site("a")))
            },
        );
        assert_eq!(found, expected, "{case}");
    }
}

#[test]
fn a_refusal_names_the_other_service_to_those_who_may_see_it() {
    let objects = [labelled("Deployment", "web-eu")];
    for claims in [vec![], vec![claim("web-eu", "a", false)]] {
        for (who, is_told) in [(caller(), true), (limited(), false)] {
            let refusal = ask(&who, &ReleaseSettings::new(""), &claims, cluster(&objects), |it| {
                it.check_launch(it.site("a")).unwrap_err()
            });
            assert_eq!(refusal.detail, "The workload web-eu-prod in a belongs to another service.");
            assert_eq!(refusal.to_string().contains("web-eu in prod"), is_told, "{refusal}");
        }
    }
}

#[test]
fn a_verb_writes_only_to_the_services_own_workload_but_may_always_stop() {
    use ReleaseVerb::{Cancel, Pause, Promote, Resume, Rollback};
    let (release, request) = (launched(&["a"], ""), VerbRequest::default());
    let effect = verb::apply(&release, Cancel, &request, &caller(), Moment::default());
    let results = effect.unwrap().results;
    let (ours, stops) = (|| claim("web", "a", false), &[Pause, Cancel][..]);
    for (case, claim, objects, allowed) in [
        ("ours", ours(), Some(vec![labelled("Deployment", "web")]), ReleaseVerb::ALL),
        ("made by hand since", ours(), Some(vec![by_hand("Deployment")]), stops),
        ("retired", claim("web", "a", true), Some(vec![]), stops),
        ("taken over", claim("web-eu", "a", false), Some(vec![]), stops),
        ("unknown", ours(), None, &[Promote, Pause, Resume, Rollback, Cancel]),
    ] {
        let cache = objects.map(|it| cluster(&it)).unwrap_or_default();
        ask(&limited(), &ReleaseSettings::new(""), &[claim], cache, |it| {
            for verb in ReleaseVerb::ALL {
                let found = it.check_verb(*verb, &results).err().map(|refusal| refusal.code);
                let expected = (!allowed.contains(verb)).then_some(ErrorCode::NotOwner);
                assert_eq!(found, expected, "{case}: {verb}");
            }
        });
    }
}

#[test]
fn a_second_name_for_a_cluster_opens_nothing() {
    let at = |address: Option<&str>, namespace: &str| {
        let mut cache = ClusterCache { address: address.map(str::to_owned), ..cluster(&[]) };
        cache.own.namespace = namespace.into();
        cache
    };
    let (here, there) = (Some("https://a.invalid"), Some("https://b.invalid"));
    let (reserved, taken) = (Some("of a, which the server reserves"), Some("another service"));
    let theirs = || vec![claim("web-eu", "a", false)];
    for (original, copy, listed, claims, expected) in [
        (here, at(here, "shop"), &["a"][..], vec![], reserved),
        (here, at(here, "lab"), &["a"], theirs(), None),
        (here, at(there, "shop"), &["a"], theirs(), None),
        (None, at(None, "shop"), &["a"], theirs(), None),
        (here, at(here, "shop"), &[], vec![], None),
        (here, at(here, "shop"), &["a", "a.bak"], vec![], None),
        (here, at(here, "shop"), &[], theirs(), taken),
    ] {
        let (caller, mut settings) = (limited(), ReleaseSettings::new(""));
        settings.stages[2].clusters = Some(listed.iter().map(|it| (*it).to_owned()).collect());
        let case = format!("{:?} {} {listed:?}", copy.address, copy.own.namespace);
        let ownership = Ownership {
            service: "web",
            stage: "eu-prod",
            claims: &claims,
            fleet: &[("a".to_owned(), at(original, "shop")), ("a.bak".to_owned(), copy)].into(),
            viewer: Viewer { caller: &caller, settings: &settings, now: Moment::default() },
            role: AccessRole::Release,
        };
        match (ownership.check_launch(ownership.site("a.bak")), expected) {
            (Ok(()), None) => {}
            (Err(refusal), Some(words)) if refusal.detail.contains(words) => {}
            (found, _) => panic!("{case}: {found:?}"),
        }
    }
}
