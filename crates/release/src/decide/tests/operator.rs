//! From the reads of Leases to the state of a target.

use std::time::Duration;

use serde_json::{Value, json};

use super::fixtures::{caller, cluster, launched, patched, rollout};
use crate::decide::advance::advance;
use crate::decide::reasons::ReasonScope;
use crate::decide::{operator, verb};
use crate::live::{ClusterCache, LeaseAnswer};
use crate::model::ReleaseState::{Blocked, Failed, Paused, Running, Waiting};
use crate::model::ReleaseVerb::{Pause, Promote, Resume, Retry, Rollback};
use crate::model::{Moment, ReasonCode, TakesEffect, VerbRequest};
use crate::record::ReleaseRecord;
use crate::settings::ReleaseTimings;

const HOME: &str = "sluice-system";

fn at(second: i64) -> Moment {
    Moment::from_millis((1_000_000 + second) * 1000)
}

/// Renewed at this second of the API server's clock, by an operator whose own is far behind.
fn lease(second: i64) -> Value {
    json!({
        "metadata": {"managedFields": [{"time": at(second), "fieldsV1": {"f:spec": {}}}]},
        "spec": {"holderIdentity": "a", "leaseDurationSeconds": 15, "renewTime": at(second - 9999)},
    })
}

fn found(lease: Value, date: i64) -> LeaseAnswer {
    LeaseAnswer::Found(lease, Some(at(date)))
}

/// A cluster where somebody wrote this field of a status at this second.
fn with_status(field: &str, second: i64) -> ClusterCache {
    let entry = json!({"time": at(second), "fieldsV1": {"f:status": {field: {}}}});
    cluster(&[patched(rollout(), &json!({"metadata": {"managedFields": [entry]}}))])
}

/// Reads every 5 s for two minutes. Returns the seconds at which the release was blocked.
fn follow(
    release: &mut ReleaseRecord,
    mut cache: ClusterCache,
    answer: impl Fn(&str, i64) -> LeaseAnswer,
) -> Vec<i64> {
    let timings = ReleaseTimings::default();
    release.targets[0].setup.namespace = "shop".into();
    cache.own.namespace = "shop".into();
    let mut blocked = Vec::new();
    for second in (0..=120).step_by(5) {
        let (before, now) = (release.clone(), at(second));
        for place in cache.leases.clone().due("shop", &timings, now) {
            cache.leases.note(place, &answer(place, second), &timings, now);
        }
        let scope = ReasonScope::of(release, &release.targets[0]);
        operator::observe(&mut release.targets[0], &cache, &scope, &timings, now);
        advance(&before, release, now);
        blocked.extend((release.state() == Blocked).then_some(second));
    }
    blocked
}

#[test]
fn only_a_lease_that_was_watched_to_lapse_blocks() {
    type Answers = fn(i64) -> LeaseAnswer;
    let cases: [(&str, Answers, _); 10] = [
        ("renewed", |now| found(lease(now), now), None),
        ("a cluster whose clock is behind", |now| found(lease(now - 999), now - 999), None),
        ("absent or forbidden", |_| LeaseAnswer::Unavailable, None),
        ("never answered", |_| LeaseAnswer::Failed, None),
        ("no record of writes", |now| found(json!({"spec": lease(0)["spec"]}), now), None),
        ("a crash", |now| found(lease(now.min(10)), now), Some((55, 120))),
        ("a restart", |now| found(lease(if now < 50 { now.min(10) } else { now }), now), None),
        ("back late", |now| found(lease(if now < 90 { 0 } else { now }), now), Some((45, 85))),
        (
            "released",
            |now| {
                let free = json!({"spec": {"holderIdentity": null, "leaseDurationSeconds": 1}});
                found(if now < 10 { lease(now) } else { patched(lease(10), &free) }, now)
            },
            Some((55, 120)),
        ),
        (
            "an outage of the cluster",
            |now| match now {
                10..70 => LeaseAnswer::Failed,
                _ => found(lease(if now < 100 { 0 } else { now }), now),
            },
            None,
        ),
    ];
    for (case, answers, expected) in cases {
        let answer = |place: &str, now| match place {
            HOME => answers(now),
            _ => LeaseAnswer::Unavailable,
        };
        let blocked = follow(&mut launched(&["a"], ""), cluster(&[]), answer);
        assert_eq!(blocked.first().copied().zip(blocked.last().copied()), expected, "{case}");
    }
}

#[test]
fn another_lease_or_a_later_status_outranks_a_stale_lease() {
    let named = |namespace: &str| {
        let mut cache = cluster(&[]);
        cache.leases.namespace = Some(namespace.to_owned());
        cache
    };
    let renewed: fn(i64) -> LeaseAnswer = |now| found(lease(now), now);
    let absent: fn(i64) -> LeaseAnswer = |_| LeaseAnswer::Unavailable;
    for (case, cache, other, blocks) in [
        ("a Lease beside the services", cluster(&[]), renewed, false),
        ("that one fails to be read", cluster(&[]), |_| LeaseAnswer::Failed, false),
        ("the settings name the stale one", named(HOME), renewed, true),
        ("they name another", named("ops"), absent, false),
        ("a status after its end", with_status("f:observedGeneration", -84), absent, false),
        ("its holder's last status", with_status("f:observedGeneration", -90), absent, true),
        ("an approval", with_status("f:canaryStatus", 0), absent, true),
    ] {
        let answer = |place: &str, now| match place {
            HOME => found(lease(-100), now),
            _ => other(now),
        };
        let blocked = follow(&mut launched(&["a"], ""), cache, answer);
        assert_eq!(!blocked.is_empty(), blocks, "{case}");
    }
}

#[test]
fn what_waits_for_a_person_keeps_its_state_until_a_verb_needs_the_operator() {
    for (report, state, verb) in [
        ("success", Waiting, Promote),
        ("success", Waiting, Rollback),
        ("failure", Failed, Retry),
        ("", Paused, Resume),
    ] {
        let mut release = launched(&["a"], "");
        match state {
            Paused => drop(release.press(Pause, None).unwrap()),
            _ => release.report("a", report),
        }
        follow(&mut release, cluster(&[]), |_, now| found(lease(0), now));
        assert_eq!(release.state(), state, "{verb}");
        assert_eq!(release.press(verb, None).unwrap(), [TakesEffect::Later], "{verb}");
        let code = release.targets[0].known_reason().unwrap().code;
        assert_eq!((release.state(), code), (Blocked, ReasonCode::NoOperator), "{verb}");

        // A restarted server needs two reads to see that it is renewed again.
        assert_eq!(follow(&mut release, cluster(&[]), |_, now| found(lease(now), now)), [0]);
        assert_eq!(release.state(), Running, "{verb}");
    }
}

#[test]
fn a_pause_that_nobody_sees_names_the_missing_operator() {
    for (seen, code) in [(false, ReasonCode::NoOperator), (true, ReasonCode::Paused)] {
        let mut release = launched(&["a"], "");
        let shows = |it: &ReleaseRecord| (it.state(), it.targets[0].known_reason().unwrap().code);
        release.press(Pause, None).unwrap();
        release.targets[0].observed.seen = seen;
        follow(&mut release, cluster(&[]), |_, now| found(lease(0), now));
        assert_eq!(shows(&release), (Paused, code));
        let label = &release.targets[0].known_reason().unwrap().label;
        assert_eq!(label == "paused at 1%, no operator", !seen, "{label}");

        follow(&mut release, cluster(&[]), |_, now| found(lease(now), now));
        assert_eq!(shows(&release), (Paused, ReasonCode::Paused));
    }
}

#[test]
fn a_refusal_that_would_advise_waiting_names_what_blocks() {
    for earlier in [&[][..], &[Promote, Promote], &[Rollback]] {
        let mut release = launched(&["a"], "");
        for verb in earlier {
            release.report("a", "success");
            release.press(*verb, None).unwrap();
        }
        let refusal = |release: &ReleaseRecord| {
            let request = VerbRequest { from_phase: Some(release.phase()), ..Default::default() };
            verb::apply(release, Promote, &request, &caller(), at(0)).err().unwrap().to_string()
        };
        assert!(!refusal(&release).contains("In a"), "{earlier:?}");
        follow(&mut release, cluster(&[]), |_, now| found(lease(0), now));
        let words = refusal(&release);
        assert!(words.contains("In a (no operator): No operator has renewed"), "{words}");
        assert!(words.ends_with("Start the operator in a."), "{words}");

        release.targets[0].observed.silent_since = Some(at(0));
        assert!(refusal(&release).contains("In a (no answer)"), "{earlier:?}");
    }
}

#[test]
fn a_plan_goes_by_an_age_that_the_api_server_and_our_clock_agree_on() {
    let timings = ReleaseTimings::default();
    for (date, now, is_gone) in [
        (Some(45), 45, true),
        (Some(44), 44, false),
        (Some(1), 999, false),
        (Some(999), 1, false),
        (None, 999, false),
    ] {
        let mut cache = cluster(&[]);
        let answer = LeaseAnswer::Found(lease(0), date.map(at));
        cache.leases.note(HOME, &answer, &timings, at(now));
        let absence = |now| operator::absence(&cache, HOME, &timings, now);
        assert_eq!(absence(at(now)).is_some(), is_gone, "{date:?} {now}");
        assert_eq!(absence(at(now) + Duration::from_secs(16)), None, "an old read says nothing");
    }
    let date = Moment::from_http_date("Mon, 12 Jan 1970 13:46:40 GMT");
    assert_eq!((date, Moment::from_http_date("soon")), (Some(at(0)), None));
}
