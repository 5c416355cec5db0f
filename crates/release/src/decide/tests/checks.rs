//! What a release makes of its clusters' verdicts.

use bedrock::{Objects, OnFailure, Promotion};
use serde_json::{Value, json};

use super::fixtures::{cluster, condition, launched, patched, rollout, workload};
use super::observe::{stamped, statefulset_rollout, written};
use crate::decide::advance::advance;
use crate::decide::checks::{self, CheckWrite};
use crate::decide::observe;
use crate::live::{AnyRollout, FleetCache, LiveObject, LiveRollout};
use crate::model::CheckVerdict::{self, Passed, Skipped, Watching};
use crate::model::ReleaseState::{Blocked, Done, Failed, Held, Paused, Running, Waiting};
use crate::model::ReleaseVerb::{Cancel, Pause, Promote, Resume, Retry, Rollback};
use crate::model::{
    CheckRow, CheckView, Moment, ReasonCode as Code, ReleasePolicy, StateReason, Through,
    VerbRequest,
};
use crate::record::{
    AttemptResult, ClusterReport, ForeignChange, FoundWorkload, Freeze, ReleaseRecord,
};
use crate::settings::ReleaseTimings;
use crate::{Claim, ErrorCode, ReleaseSettings};

pub(super) fn with_policy(mut release: ReleaseRecord, on_failure: OnFailure) -> ReleaseRecord {
    let policy = ReleasePolicy { promote: Promotion::Automatic, on_failure, checks: Vec::new() };
    release.details.policy = Some(policy);
    for target in &mut release.targets {
        (target.setup.checks.applies, target.observed.replicas) = (true, 4);
    }
    release
}

fn automatic(on_failure: OnFailure) -> ReleaseRecord {
    with_policy(launched(&["a", "b"], ""), on_failure)
}

impl ReleaseRecord {
    /// What the driver does after `change`.
    fn tick(&mut self, change: impl FnOnce(&mut Self)) {
        let before = self.clone();
        change(self);
        advance(&before, self, Moment::default());
        *self = checks::act(
            self.clone(),
            &FleetCache::new(),
            &[],
            &ReleaseSettings::new(""),
            Moment::default(),
        );
    }

    /// The operator of the cluster at `index` has this verdict on the target's phase.
    pub(super) fn judged(&mut self, index: usize, verdict: CheckVerdict) {
        self.judged_by(index, verdict, Vec::new());
    }

    pub(super) fn judged_by(&mut self, index: usize, verdict: CheckVerdict, checks: Vec<CheckRow>) {
        self.tick(|release| {
            let (target, now) = (&mut release.targets[index], Moment::default());
            let phase = target.percent();
            target.observed.check = Some(CheckView {
                verdict,
                when: None,
                run: None,
                revision: "new".into(),
                step: phase.into(),
                phase: Some(phase),
                since: now,
                at: None,
                earliest_pass: Some(now),
                checks,
            });
            (target.observed.seen, target.observed.updated) = (true, 4);
            if verdict == CheckVerdict::Failed {
                target.observed.report = ClusterReport::Failed(reason(Code::CheckFailed));
                target.end_attempt(AttemptResult::Failed, now);
            } else if verdict == CheckVerdict::Inconclusive {
                target.observed.report = ClusterReport::Blocked(reason(Code::CheckInconclusive));
            } else if !verdict.holds() {
                target.observed.report = ClusterReport::Reached;
                target.end_attempt(AttemptResult::Reached, now);
            }
        });
    }

    fn skip(&mut self, note: Option<&str>) -> Result<u8, ErrorCode> {
        let (from_phase, note) = (Some(self.phase()), note.map(str::to_owned));
        let request = VerbRequest { from_phase, skip_checks: true, note, ..VerbRequest::default() };
        self.send(Promote, &request).map(|_| self.phase())
    }
}

fn reason(code: Code) -> StateReason {
    StateReason::new(code, "", Moment::default(), "")
}

#[test]
fn only_a_pass_in_every_cluster_promotes() {
    for (second, phase, state, is_manual) in [
        (Passed, 50, Running, false),
        (Watching, 1, Running, false),
        (CheckVerdict::Inconclusive, 1, Blocked, false),
        (Skipped, 1, Waiting, true),
        (CheckVerdict::Failed, 1, Failed, false),
    ] {
        let mut release = automatic(OnFailure::Hold);
        release.judged(0, Passed);
        release.judged(1, second);
        // The passes of one phase don't count for the next.
        release.tick(|_| {});
        assert_eq!((release.phase(), release.state()), (phase, state), "{second}");
        assert_eq!(checks::why_manual(&release, Moment::default()).is_some(), is_manual);
        assert_eq!(release.last_ask().through == Through::System, phase == 50);
    }
}

#[test]
fn a_pause_a_freeze_silence_or_a_withdrawal_keeps_a_pass_from_promoting() {
    let freeze = |end| Freeze {
        id: "freeze".into(),
        stage: "dev".into(),
        services: Vec::new(),
        reason: "sale".into(),
        start: Moment::from_millis(-2),
        end: Moment::from_millis(end),
        created: Moment::from_millis(-2),
        created_by: "admin".into(),
        lifted: None,
    };
    let obstacles: [&dyn Fn(&mut ReleaseRecord); 5] = [
        &|it| drop(it.press(Pause, Some("a")).unwrap()),
        &|it| drop(it.press(Cancel, Some("a")).unwrap()),
        &|it| it.targets[0].observed.silent_since = Some(Moment::default()),
        &|it| it.freezes.push(freeze(1)),
        // After a freeze, nothing starts by itself.
        &|it| it.freezes.push(freeze(-1)),
    ];
    for (index, obstacle) in obstacles.iter().enumerate() {
        let mut release = automatic(OnFailure::Hold);
        release.judged(0, Passed);
        obstacle(&mut release);
        release.judged(1, Passed);
        assert_eq!(release.phase(), 1, "{index}");
    }
}

#[test]
fn a_callback_is_no_verdict() {
    let mut release = automatic(OnFailure::RollBack);
    release.report("a", "success");
    release.report("b", "failure");
    assert_eq!(release.states(), [(Running, 1); 2]);
    release.press(Rollback, None).unwrap();
    release.report("a", "success");
    assert_eq!(release.targets[0].state(), Done);
}

#[test]
fn a_failure_stops_the_other_clusters_until_it_is_over() {
    let mut release = automatic(OnFailure::Hold);
    release.judged(0, CheckVerdict::Failed);
    assert_eq!(release.states(), [(Failed, 1), (Held, 1)]);
    assert!(release.targets[1].paused && release.targets[1].needs_write());
    assert_eq!(release.press(Resume, None), Err(ErrorCode::NotPaused));

    // Without the cluster that failed, nothing has vouched for the version.
    let mut without = release.clone();
    without.press(Cancel, Some("a")).unwrap();
    assert_eq!(without.targets[1].state(), Paused);

    release.press(Retry, None).unwrap();
    assert_eq!(release.states(), [(Running, 1), (Held, 1)]);
    release.judged(0, Passed);
    assert_eq!(release.states(), [(Waiting, 1), (Running, 1)]);
    assert!(!release.targets[1].paused);
}

#[test]
fn a_rollback_by_itself_is_for_bad_pods_and_spares_what_people_did() {
    let edited =
        ForeignChange { found: FoundWorkload::default(), reason: reason(Code::ChangedSincePlan) };
    for (code, foreign, expected) in [
        (Code::CheckFailed, None, [true, true]),
        (Code::PodsCrash, None, [true, true]),
        (Code::NoProgress, Some(edited.clone()), [true, false]),
        (Code::InvalidManifest, None, [false, false]),
        (Code::WorkloadDeleted, None, [false, false]),
        (
            Code::CheckFailed,
            Some(ForeignChange { reason: reason(Code::UnknownRelease), ..edited }),
            [false, false],
        ),
    ] {
        let mut release = automatic(OnFailure::RollBack);
        release.tick(|it| {
            it.targets[0].observed.report = ClusterReport::Failed(reason(code));
            it.targets[1].observed.foreign = foreign;
        });
        assert_eq!([0, 1].map(|it| release.targets[it].rolling_back), expected, "{code:?}");
        let settled = release.clone();
        release.tick(|_| {});
        assert_eq!(release, settled, "{code:?}");
    }
}

#[test]
fn the_server_writes_nothing_by_itself_to_a_workload_that_went_to_another_service() {
    let claim = Claim {
        service: "other".into(),
        stage: "dev".into(),
        cluster: "b".into(),
        namespace: None,
        retired: false,
    };
    let (claims, fleet) = ([claim], FleetCache::new());
    for (verdict, rolling_back) in [(CheckVerdict::Failed, [true, false]), (Passed, [false; 2])] {
        // Without a policy, the verdicts come in before the server may act on them.
        let mut release = automatic(OnFailure::RollBack);
        let policy = release.details.policy.take();
        release.judged(1, Passed);
        release.judged(0, verdict);
        release.details.policy = policy;

        let (settings, now) = (ReleaseSettings::new(""), Moment::default());
        assert_ne!(checks::act(release.clone(), &fleet, &[], &settings, now), release);
        let after = checks::act(release, &fleet, &claims, &settings, now);
        assert_eq!(Vec::from_iter(after.targets.iter().map(|it| it.rolling_back)), rolling_back);
        assert_eq!(after.phase(), 1, "{verdict}");
    }
}

#[test]
fn skipping_needs_a_note_and_waives_only_what_holds_now() {
    assert_eq!(launched(&["a"], "").skip(Some("why")), Err(ErrorCode::InvalidRequest));
    let mut release = with_policy(launched(&["a", "b"], "a"), OnFailure::Hold);
    assert_eq!(release.skip(Some("why")), Err(ErrorCode::NothingReached));
    release.judged(0, CheckVerdict::Failed);
    assert_eq!(release.skip(Some(" ")), Err(ErrorCode::NoteRequired));
    assert_eq!(release.skip(Some("why")), Ok(50));
    assert_eq!(release.states(), [(Running, 1), (Held, 0)]);
    assert_eq!([0, 1].map(|it| release.targets[it].setup.checks.answer.is_some()), [true, false]);

    release.judged(0, Skipped);
    assert_eq!(release.states(), [(Running, 50), (Running, 1)]);
    assert_eq!(release.targets[0].setup.checks.answer, None);

    // No cluster with a verdict is at 50%, so this only waives.
    release.judged(1, Watching);
    assert_eq!(release.skip(Some("why")), Ok(50));
}

#[test]
fn skipping_checks_passes_no_other_failure() {
    let mut release = automatic(OnFailure::Hold);
    release.judged(0, Watching);
    release
        .tick(|it| it.targets[0].observed.report = ClusterReport::Failed(reason(Code::PodsCrash)));
    assert_eq!(release.skip(Some("why")), Err(ErrorCode::ClusterFailed));
}

/// A `status.check` at step 1.
fn status(verdict: &str, state: &str) -> Value {
    let at = "1970-01-01T00:00:00Z";
    json!({
        "verdict": verdict, "state": state, "name": "web-dev", "step": 1, "revision": "new",
        "podRevision": "new", "stableRevision": "old", "since": at, "startedAt": at, "reachedAt": at,
        "earliestPassAt": at, "durationSeconds": 600, "inconclusiveLooks": 0,
        "checks": [{"name": "cpu", "verdict": verdict, "reason": "Borderline", "message": "cpu is 1.",
            "updated": 0.1 + 0.2, "stable": null, "limit": 1, "looks": []}],
    })
}

fn waiting_rollout(verdict: &str, blocked: Option<&str>) -> Value {
    let conditions = Vec::from_iter(blocked.map(|it| condition("Blocked", true, it)));
    let state =
        if matches!(verdict, "Failed" | "Passed" | "Skipped") { "Decided" } else { "Looking" };
    let status = json!({"check": status(verdict, state), "conditions": conditions,
        "canaryStatus": {"currentStepState": "StepPaused"}});
    patched(rollout(), &json!({"status": status}))
}

fn observe_objects(release: &mut ReleaseRecord, objects: &[Value]) {
    let (fleet, timings) = ([("a".to_owned(), cluster(objects))].into(), ReleaseTimings::default());
    let before = release.clone();
    observe::caches(release, &fleet, &[], &timings, Moment::default());
    advance(&before, release, Moment::default());
}

fn observe_rollout(release: &mut ReleaseRecord, rollout: Value) {
    let held =
        json!({"metadata": {"annotations": {resources::rollout::names::IN_PROGRESSING: "{}"}}});
    let objects = [rollout, patched(workload("Deployment"), &held)].map(|it| stamped(it, release));
    observe_objects(release, &objects);
}

fn deployment() -> ReleaseRecord {
    with_policy(written(bedrock::ServiceKind::Deployment), OnFailure::Hold)
}

#[test]
fn a_paused_step_is_only_reached_with_its_verdict() {
    for (verdict, blocked, state, label) in [
        ("Watching", None, Running, "checking 1%"),
        ("Inconclusive", Some("CheckInconclusive"), Blocked, "check cpu is inconclusive"),
        ("Failed", Some("CheckFailed"), Failed, "check cpu failed"),
        ("FromANewerOperator", None, Running, "checking 1%"),
        ("Passed", None, Waiting, "1% reached"),
        ("Skipped", None, Waiting, "1% reached"),
    ] {
        let mut release = deployment();
        observe_rollout(&mut release, waiting_rollout(verdict, blocked));
        let target = &release.targets[0];
        assert_eq!((target.state(), &*target.known_reason().unwrap().label), (state, label));
        let updated = target.observed.check.as_ref().unwrap().checks[0].updated;
        assert_eq!(updated, CheckVerdict::from_name(verdict).map(|_| 0.3));
    }
}

#[test]
fn the_pass_of_an_earlier_release_is_not_this_ones() {
    let mut release = with_policy(written(bedrock::ServiceKind::StatefulSet), OnFailure::Hold);
    let done = json!({"status": {"phase": "RolloutDone", "check": status("Passed", "Closed")}});
    let rollout = statefulset_rollout(&release, &done);
    observe_objects(&mut release, &[rollout]);
    release.tick(|_| {});
    assert_eq!((release.states(), &release.targets[0].observed.check), (vec![(Waiting, 1)], &None));
}

#[test]
fn an_answer_reaches_only_the_verdict_that_it_was_given_to() {
    let failed = waiting_rollout("Failed", Some("CheckFailed"));
    let later = json!({"status": {"check": {"step": 2, "since": "1970-01-01T01:00:00Z"}}});
    let later = patched(failed.clone(), &later);
    for annotation in
        [resources::step_check::RETRY_ANNOTATION, resources::step_check::SKIP_ANNOTATION]
    {
        let mut release = deployment();
        observe_rollout(&mut release, failed.clone());
        match annotation {
            resources::step_check::RETRY_ANNOTATION => drop(release.press(Retry, None).unwrap()),
            _ => assert_eq!(release.skip(Some("why")), Ok(50)),
        }
        release.targets[0].written = release.targets[0].wanted;
        for (rollout, is_meant, state) in [(&failed, true, Running), (&later, false, Failed)] {
            let (budget, live) = (Value::Null, LiveRollout::read(rollout));
            let mut objects = Objects { budget, rollout: json!({}), deployment: None, check: None };
            checks::stamp(&mut objects, &release.targets[0], Some(AnyRollout::Rollout(&live)));
            let written = &objects.rollout["metadata"]["annotations"][annotation];
            assert_eq!(written.is_string(), is_meant, "{annotation}");
            observe_rollout(&mut release, rollout.clone());
            assert_eq!(release.state(), state, "{annotation}");
        }
    }
}

#[test]
fn only_the_first_write_of_a_release_replaces_its_check() {
    let mut release = automatic(OnFailure::Hold);
    assert_eq!(checks::next_write(&release.targets[0]), CheckWrite::Replace);
    assert_eq!(checks::next_write(&deployment().targets[0]), CheckWrite::CreateIfMissing);
    assert_eq!(checks::next_write(&launched(&["a"], "").targets[0]), CheckWrite::Nothing);
    release.press(Rollback, None).unwrap();
    assert_eq!(checks::next_write(&release.targets[0]), CheckWrite::Nothing);
}

#[test]
fn a_rollback_names_the_check_only_where_the_operator_will_not_run_it() {
    use resources::checks::CHECK_ANNOTATION;
    let template = |image| json!({"spec": {"containers": [{"image": image}]}});
    let failed = waiting_rollout("Failed", Some("CheckFailed"));
    for (finished, image, checked, is_named) in [
        ("old", "v1", "new", true),
        ("old", "v0", "new", false),
        ("other", "v1", "new", false),
        ("old", "v1", "the way back", false),
    ] {
        let mut release = deployment();
        observe_rollout(&mut release, failed.clone());
        release.press(Rollback, None).unwrap();
        let change = json!({"metadata": {"annotations": {CHECK_ANNOTATION: "web-dev"}},
            "status": {"history": {"finished": [finished]}, "check": {"revision": checked}}});
        let live = LiveRollout::read(&patched(failed.clone(), &change));
        let (live, target) = (AnyRollout::Rollout(&live), &release.targets[0]);
        let deployment = Some(json!({"spec": {"template": template(image)}}));
        let mut objects =
            Objects { budget: Value::Null, rollout: json!({}), deployment, check: None };
        let exempt = checks::way_back::exempt_revision(target, live).map(|_| template("v1"));
        checks::way_back::stamp(&mut objects, target, live, exempt.as_ref());
        let has = |key: &str| objects.rollout["metadata"]["annotations"][key].is_string();
        assert_eq!(has(CHECK_ANNOTATION), is_named, "{finished} {image} {checked}");
        assert_eq!(has(resources::step_check::SKIP_ANNOTATION), checked != "new");
    }
}
