use engine::front::Style;
use jiff::Timestamp;
use objects::workload::HoldChoice;
use objects::{Key, rollback};

use super::*;

const FLUX: &str = "kustomize-controller";
const KINDS: [Kind; 3] = [Kind::Deployment, Kind::StatefulSet, Kind::AdvancedStatefulSet];
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Only the stable `v1` has a variable.
fn template(image: &str) -> Value {
    let mut main = json!({"name": "main", "image": image});
    if image == "v1" {
        main["env"] = json!([{"name": "OLD", "value": "1"}]);
    }
    json!({"spec": {"containers": [main]}})
}

fn manifest(kind: Kind, image: &str) -> Value {
    let rolling = |bounds: Value| json!({"type": "RollingUpdate", "rollingUpdate": bounds});
    let (field, strategy) = match kind {
        Kind::Deployment => ("strategy", rolling(json!({"maxSurge": 2, "maxUnavailable": 1}))),
        Kind::CloneSet => ("updateStrategy", json!({"type": "ReCreate", "partition": 0})),
        _ => ("updateStrategy", rolling(json!({"partition": 0}))),
    };
    json!({
        "metadata": {"name": "web", "resourceVersion": "1"},
        "spec": {"replicas": 4, "template": template(image), field: strategy},
    })
}

fn at(object: &Value, image: &str) -> Value {
    let mut changed = object.clone();
    changed["spec"]["template"] = template(image);
    changed
}

fn around(can_be_held: bool) -> Around {
    let repeat = RepeatContext { can_be_held, holds_every_repeat: false };
    Around { rollout: Some("web".to_owned()), stable_revision: Some("h1".to_owned()), repeat }
}

/// Amends an update, and checks that a second review changes nothing.
#[track_caller]
fn write(kind: Kind, manager: &str, old: &Value, new: &Value, around: &Around) -> Amended {
    let once = |new: &Value| {
        let request =
            json!({"options": {"fieldManager": manager}, "oldObject": old, "object": new});
        amend(&WorkloadKey::new(kind, Key::new("shop", "web")), &request, around).unwrap()
    };
    let amended = once(new);
    assert_eq!(once(&amended.new).new, amended.new, "{kind:?}");
    amended
}

/// Back at `v1`, with `v2` rejected.
fn rolled_back(kind: Kind) -> Value {
    let mut live = manifest(kind, "v2");
    live["metadata"]["labels"][WORKLOAD_TYPE] = json!(kind.facts().label);
    let rejection = Rejection::new("r2", "errors", Timestamp::UNIX_EPOCH);
    let patch = rollback::workload(&live, &template("v1"), false, Some(&rejection));
    let (patch, mut new) =
        (serde_json::from_value::<json_patch::Patch>(patch).unwrap(), live.clone());
    json_patch::patch(&mut new, &patch).unwrap();
    write(kind, "sluice", &live, &new, &around(false)).new
}

fn stored(kind: Kind) -> Value {
    write(kind, FLUX, &rolled_back(kind), &manifest(kind, "v2"), &around(true)).new
}

fn held(object: &Value) -> Option<bool> {
    rejected::in_force(object).map(|it| it.rejected.held)
}

#[test]
fn a_syncers_repeat_is_stored_under_a_hold_and_the_record_survives_a_replace() {
    for kind in KINDS {
        let old = stored(kind);
        assert_eq!((held(&old), &old["spec"]["template"]), (Some(true), &template("v2")));
        assert!(!kind.held_fields(&old).is_empty(), "{old}");
        let again = write(kind, FLUX, &old, &manifest(kind, "v2"), &around(false));
        assert_eq!((held(&again.new), again.old), (Some(true), Some(old)));
        assert!(again.warning.unwrap().contains("revision r2 (v2) was rejected"));
    }
}

#[test]
fn a_repeat_by_anyone_else_is_released_unless_the_rollout_holds_all() {
    let (kind, mut around) = (Kind::Deployment, around(true));
    let old = rolled_back(kind);
    let repeat = |manager, around: &Around| {
        rejected::read(&write(kind, manager, &old, &at(&old, "v2"), around).new)
    };
    assert_eq!(repeat("helm", &around), None);
    assert_eq!(repeat(FLUX, &Around::default()), None, "without a Rollout");
    around.repeat.holds_every_repeat = true;
    assert!(repeat("helm", &around).unwrap().rejected.held);
}

#[test]
fn a_kept_template_keeps_the_rollbacks_marks_and_the_tools_records() {
    let kind = Kind::DaemonSet;
    let applied = |mut object: Value, image: &str| {
        let fields =
            json!({"f:spec": {"f:selector": {}, "f:template": {format!("f:{image}"): {}}}});
        let metadata = &mut object["metadata"];
        metadata["managedFields"] =
            json!([{"manager": FLUX, "operation": "Apply", "fieldsV1": fields}]);
        metadata["annotations"][LAST_APPLIED] = format!("{}\n", manifest(kind, image)).into();
        metadata["annotations"][ROLLOUT_ID] = image.into();
        object
    };
    let (mut old, sent) = (applied(rolled_back(kind), "v1"), applied(manifest(kind, "v2"), "v2"));
    for mark in [IN_PROGRESSING, CONTROL_INFO, SKIP_STEPS] {
        old["metadata"]["annotations"][mark] = json!("{}");
    }
    let Amended { new, warning, .. } = write(kind, FLUX, &old, &sent, &around(false));
    assert!(warning.unwrap().contains("keeps its stable template"));
    assert_eq!(held(&new), Some(true));
    old["metadata"]["annotations"][ANNOTATION] = json!(annotation(&new, ANNOTATION));
    assert_eq!(new, old);
    assert_eq!(write(kind, FLUX, &new, &sent, &around(false)).new, new, "no further write");
}

#[test]
fn helms_mix_of_both_templates_is_a_repeat() {
    let old = rolled_back(Kind::Deployment);
    for (image, expect) in [("v2", Some(true)), ("v3", None)] {
        let mut mix = old.clone();
        mix["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
        let new = write(Kind::Deployment, "helm-controller", &old, &mix, &around(true)).new;
        assert_eq!((held(&new), template_differs(&old, &new)), (expect, expect.is_none()));
    }
}

#[test]
fn the_stable_template_ends_the_hold_but_not_the_rejection() {
    for kind in KINDS {
        for (manager, still_held) in [("helm-controller", false), ("sluice", true)] {
            let old = stored(kind);
            let back = write(kind, manager, &old, &at(&old, "v1"), &around(false));
            assert_eq!((held(&back.new), back.old), (Some(still_held), None));
            assert_eq!(back.new["spec"], manifest(kind, "v1")["spec"]);
            assert_eq!(write(kind, FLUX, &back.new, &at(&back.new, "v2"), &around(true)).new, old);
        }
    }
}

#[test]
fn a_new_template_a_retry_or_a_persons_id_is_reviewed_as_a_first_change() {
    for kind in KINDS {
        let old = stored(kind);
        let with = |map: &str, name: &str, value: &str| {
            let mut new = old.clone();
            new["metadata"][map][name] = json!(value);
            new
        };
        for (manager, sent, image) in [
            (FLUX, at(&old, "v3"), "v3"),
            (FLUX, manifest(kind, "v3"), "v3"),
            ("sluice-cli", with("annotations", ANNOTATION, RETRY), "v2"),
            ("kubectl", with("annotations", ROLLOUT_ID, "2"), "v2"),
            ("kubectl", with("labels", ROLLOUT_ID, "2"), "v2"),
        ] {
            let Amended { old: before, new, .. } =
                write(kind, manager, &old, &sent, &around(false));
            let before = before.unwrap();
            assert!(
                template_differs(&before, &new) && annotation(&before, IN_PROGRESSING).is_none()
            );
            assert_eq!(
                (rejected::read(&new), &new["spec"]),
                (None, &manifest(kind, image)["spec"])
            );
        }
        let synced = write(kind, FLUX, &old, &with("annotations", ROLLOUT_ID, "2"), &around(false));
        assert_eq!(held(&synced.new), Some(true));
    }
}

#[test]
fn a_strategy_that_comes_with_the_fix_is_kept() {
    let old = stored(Kind::StatefulSet);
    let mut fix = at(&old, "v3");
    fix["spec"]["updateStrategy"]["rollingUpdate"]["maxUnavailable"] = json!(3);
    let new = write(Kind::StatefulSet, FLUX, &old, &fix, &around(false)).new;
    assert_eq!(
        new["spec"]["updateStrategy"]["rollingUpdate"],
        json!({"partition": 0, "maxUnavailable": 3})
    );
}

#[test]
fn a_repeat_that_a_later_webhook_completes_is_held_at_the_second_review() {
    for (kind, style) in [
        (Kind::Deployment, Style::Partition),
        (Kind::Deployment, Style::Canary),
        (Kind::Deployment, Style::BlueGreen),
        (Kind::CloneSet, Style::BlueGreen),
        (Kind::StatefulSet, Style::Partition),
        (Kind::DaemonSet, Style::Partition),
    ] {
        let (choice, stable_revision) = (HoldChoice { style, min_ready_gate: true }, Some("h1"));
        let by = HoldRequest { choice, stable_revision, ..HoldRequest::before("web") };
        for around in [around(false), around(KINDS.contains(&kind))] {
            let expect = write(kind, FLUX, &rolled_back(kind), &manifest(kind, "v2"), &around).new;
            for old in [rolled_back(kind), expect.clone()] {
                let mut first = write(kind, FLUX, &old, &manifest(kind, "bare"), &around).new;
                let hold = kind.hold(&first, &by);
                json_patch::merge(&mut first, &hold);
                let second = write(kind, FLUX, &old, &at(&first, "v2"), &around).new;
                assert_eq!(second, expect, "{kind:?} {style:?}");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_repeat_waits_until_the_rollouts_are_listed() {
    let old = rolled_back(Kind::Deployment);
    let workload = WorkloadKey::new(Kind::Deployment, Key::new("shop", "web"));
    let request = json!({"oldObject": old, "object": at(&old, "v2")});
    let refusal = review(&super::super::fixture::admission(), &workload, &request).unwrap_err();
    let answer = refusal.answer(&request);
    assert!(
        answer["response"]["status"]["message"].as_str().unwrap().ends_with("try again"),
        "{answer}"
    );
}
