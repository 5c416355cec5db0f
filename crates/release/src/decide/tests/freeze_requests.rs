//! What an administrator may ask for.

use std::sync::Arc;

use serde_json::{Value, json};

use super::fixtures::{caller, patched};
use crate::decide::freeze;
use crate::decide::overview::Catalog;
use crate::decide::view::Viewer;
use crate::model::{FreezeState, LiftRequest, Moment};
use crate::record::Freeze;
use crate::{ErrorCode, Evidence, Refusal, ReleaseSettings};

fn time(text: &str) -> Moment {
    text.parse::<jiff::Timestamp>().unwrap().into()
}

fn at<T>(now: &str, work: impl FnOnce(Viewer<'_>) -> T) -> T {
    work(Viewer { caller: &caller(), settings: &ReleaseSettings::new(""), now: time(now) })
}

fn create_in(catalog: &mut Catalog, change: &Value) -> Result<Freeze, Refusal> {
    let stages = [("prod".to_owned(), Vec::new()), ("edge".to_owned(), Vec::new())];
    catalog.services.insert("web".to_owned(), Arc::new(stages.into()));
    let request = patched(json!({"stage": "prod", "reason": " Audit ", "end": "1h"}), change);
    let request = serde_json::from_value(request).unwrap();
    at("2027-01-01T00:00:00Z", |viewer| freeze::create("id".into(), &request, catalog, viewer))
}

fn create(change: &Value) -> Result<Freeze, Refusal> {
    create_in(&mut Catalog::default(), change)
}

#[test]
fn times_have_a_zone_or_are_durations() {
    for (change, start, end) in [
        (json!({}), "01T00:00", "01T01:00"),
        (json!({"start": "2h30m", "end": "3d"}), "01T02:30", "04T02:30"),
        (json!({"start": "2027-01-02T09:00:00+01:00", "end": " 90m "}), "02T08:00", "02T09:30"),
        (json!({"start": "2026-12-31T23:59:30Z", "end": "1w"}), "01T00:00", "08T00:00"),
        (json!({"stage": "edge", "end": "2027-01-01 12:00:00Z"}), "01T00:00", "01T12:00"),
    ] {
        let freeze = create(&change).unwrap();
        let expected = [start, end].map(|it| time(&format!("2027-01-{it}:00Z")));
        assert_eq!(([freeze.start, freeze.end], &*freeze.reason), (expected, "Audit"), "{change}");
    }
}

#[test]
fn each_mistake_is_named_with_its_field() {
    let unreadable = "neither a time with its zone nor a duration";
    for (change, field, says) in [
        (json!({"end": "2027-01-02T08:00:00"}), "/end", unreadable),
        (json!({"end": "2027-01-02"}), "/end", unreadable),
        (json!({"end": "08:00:00"}), "/end", unreadable),
        (json!({"end": "5"}), "/end", unreadable),
        (json!({"end": ""}), "/end", unreadable),
        (json!({"end": "-1h"}), "/end", unreadable),
        (json!({"end": "1 month"}), "/end", unreadable),
        (json!({"start": "2h ago"}), "/start", unreadable),
        (json!({"end": "0s"}), "/end", "not after the start"),
        (json!({"start": "2d", "end": "2027-01-02T00:00:00Z"}), "/end", "not after the start"),
        (json!({"end": "2026-12-31T00:00:00Z"}), "/end", "in the past"),
        (json!({"start": "2026-12-31T00:00:00Z"}), "/start", "in the past"),
        (json!({"end": "2207-01-02T00:00:00Z"}), "/end", "more than 366 days"),
        (json!({"start": "7000000d"}), "/start", "more than 366 days"),
        (json!({"stage": "prdo"}), "/stage", "no stage prdo. Choose from dev, edge, prod"),
        (json!({"stage": "<b>prod</b>"}), "/stage", "not a valid name"),
        (json!({"services": []}), "/services", "empty"),
        (json!({"services": ["web", "*"]}), "/services", "not a valid name"),
        (json!({"services": ["wbe"]}), "/services", "no service wbe in prod"),
        (json!({"services": ["web"], "stage": "dev"}), "/services", "no service web in dev"),
        (json!({"services": vec!["web"; 101]}), "/services", "more than 100"),
        (json!({"reason": " "}), "/reason", "empty"),
        (json!({"reason": "é".repeat(201)}), "/reason", "more than 200"),
        (json!({"reason": "a\n\u{1b}[2Jb"}), "/reason", "control character"),
    ] {
        let refusal = create(&change).unwrap_err();
        let Some(Evidence::Fields(errors)) = refusal.evidence.as_deref() else {
            panic!("{change}")
        };
        assert_eq!(errors[0].pointer, field, "{change}");
        assert!(refusal.to_string().contains(says) && refusal.remedy.is_some(), "{refusal}");
    }
    let mut full = Catalog::default();
    full.freezes = vec![create(&json!({})).unwrap(); 100];
    assert!(create_in(&mut full, &json!({})).unwrap_err().detail.contains("100 freezes"));
    assert!(create_in(&mut full, &json!({"stage": "dev"})).is_ok());
}

#[test]
fn only_a_freeze_that_is_not_over_can_be_lifted() {
    let lift = |freeze: &Freeze, now| {
        at(now, |viewer| {
            freeze::lift(freeze, &LiftRequest::default(), viewer).map_err(|it| it.code)
        })
    };
    let freeze = create(&json!({"start": "1h"})).unwrap();
    for now in ["2027-01-01T00:30:00Z", "2027-01-01T01:30:00Z"] {
        let lifted = lift(&freeze, now).unwrap();
        assert_eq!(lifted.state(time(now)), FreezeState::Lifted);
        assert_eq!(lift(&lifted, now), Err(ErrorCode::FreezeOver));
    }
    assert_eq!(lift(&freeze, "2027-01-01T02:00:00Z"), Err(ErrorCode::FreezeOver));
}
