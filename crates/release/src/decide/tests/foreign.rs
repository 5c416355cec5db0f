//! What a write may replace, and what a verb says beforehand.

use bedrock::{ATTEMPT_ANNOTATION, IDENTITY_ANNOTATION, ServiceKind};
use resources::slack::RELEASE_URL;
use serde_json::{Value, json};

use super::fixtures::{NAME, caller, cluster, launched, patched, pod_spec, rollout, workload};
use crate::decide::advance::advance;
use crate::decide::observe::{self, WriteError, WriteResult};
use crate::decide::view::Viewer;
use crate::decide::write::{self, NextWrite};
use crate::decide::{foreign, launch, verb};
use crate::live::{
    CANCELLED_ANNOTATION, ClusterCache, FENCE_ANNOTATION, TEMPLATE_ANNOTATION, template_hash,
};
use crate::model::ReasonCode::{ChangedSincePlan, UnknownRelease, WorkloadDeleted};
use crate::model::ReleaseState::{Done, Held, Paused, Running};
use crate::model::ReleaseVerb::{self, Cancel, Pause, Promote, Resume, Retry, Rollback};
use crate::model::{Moment, ReasonCode, ReleaseOutcome, SideEffectKind, VerbRequest};
use crate::record::{ReleaseRecord, TargetRecord, WriteReceipt};
use crate::settings::ReleaseTimings;
use crate::{Claim, ErrorCode, ReleaseSettings};

const KIND: ServiceKind = ServiceKind::Deployment;

/// A Deployment and its Rollout.
#[derive(Clone)]
struct Objects([Value; 2]);

impl Objects {
    fn written(release: &str, attempt: &str, identity: &str, image: &str) -> Self {
        let deployment = Self([workload("Deployment"), rollout()]).with_image(image).0[0].take();
        let metadata = json!({"metadata": {"annotations": {
            RELEASE_URL: format!("/releases/{release}"),
            ATTEMPT_ANNOTATION: attempt,
            IDENTITY_ANNOTATION: identity,
            TEMPLATE_ANNOTATION: template_hash(&deployment["spec"]["template"]),
        }}});
        Self([deployment, rollout()].map(|it| patched(it, &metadata)))
    }

    /// What the plan showed.
    fn planned() -> Self {
        Self::written("earlier", "attempt-1", "identity-1", "app:v1")
    }

    fn of(release: &ReleaseRecord) -> Self {
        let attempt = &release.targets[0].attempts[0];
        let objects = Self::written(&release.id, &attempt.id, &attempt.identity, "app:v2");
        objects.with(&json!({"metadata": {"generation": 2}}))
    }

    fn with(mut self, patch: &Value) -> Self {
        self.0[0] = patched(self.0[0].take(), patch);
        self
    }

    fn with_image(self, image: &str) -> Self {
        self.with(&json!({"spec": {"template": {"spec": pod_spec(image)}}}))
    }

    fn paused(mut self) -> Self {
        self.0[1]["spec"]["strategy"]["paused"] = true.into();
        self
    }

    fn fenced(self, mark: &str) -> Self {
        self.with(&json!({"metadata": {"annotations": {FENCE_ANNOTATION: mark}}}))
    }

    fn cache(&self) -> ClusterCache {
        cluster(&self.0)
    }
}

/// A launch whose first write is pending.
fn pending() -> ReleaseRecord {
    let mut release = launched(&["a"], "");
    release.details.kind = KIND;
    let cache = Objects::planned().cache();
    release.targets[0].setup.baseline =
        foreign::baseline(Some(cache.own.workload(NAME, KIND)), None);
    release
}

fn pending_in_two() -> ReleaseRecord {
    let mut release = pending();
    release.targets.push(TargetRecord { cluster: "b".into(), ..release.targets[0].clone() });
    release
}

/// The write to `b` waits, because `a` shows a lost cancellation.
fn doubted() -> ReleaseRecord {
    let mut release = pending_in_two();
    let cancelled = json!({"metadata": {"annotations": {CANCELLED_ANNOTATION: "id"}}});
    refusal(&mut release, &Objects::planned().with(&cancelled).cache());
    assert_eq!(next_in_b(&release), NextWrite::Doubt("a".into()));
    release
}

fn next_in_b(release: &ReleaseRecord) -> NextWrite<'_> {
    write::next(release, &release.targets[1], Objects::planned().cache().own.workload(NAME, KIND))
}

fn written() -> ReleaseRecord {
    let mut release = pending();
    let cache = Objects::of(&release).cache();
    let found = foreign::found_workload(cache.own.workload(NAME, KIND)).template.unwrap();
    let receipt = WriteReceipt {
        generation: 1,
        pod_spec: found.pod_spec,
        identity: found.identity.unwrap(),
        template: found.template,
        template_generation: Some(2),
    };
    record(&mut release, Ok(Some(receipt)));
    release
}

fn record(release: &mut ReleaseRecord, result: Result<Option<WriteReceipt>, WriteError>) {
    let (before, wanted) = (release.clone(), release.targets[0].wanted);
    observe::write(
        release,
        &WriteResult { cluster: "a".into(), wanted, result },
        Moment::default(),
    );
    advance(&before, release, Moment::default());
}

fn next<'a>(release: &'a ReleaseRecord, cache: &ClusterCache) -> NextWrite<'a> {
    write::next(release, &release.targets[0], cache.own.workload(NAME, KIND))
}

/// Lets the writer try, and records a refusal.
fn refusal(release: &mut ReleaseRecord, cache: &ClusterCache) -> Option<ReasonCode> {
    let NextWrite::Refuse(code, found) = next(release, cache) else { return None };
    record(release, Err(WriteError::Foreign(code, found)));
    Some(code)
}

fn after(mut release: ReleaseRecord, verb: ReleaseVerb) -> ReleaseRecord {
    release.press(verb, None).unwrap();
    release
}

#[test]
fn a_write_replaces_only_what_was_seen() {
    let (ours, planned) = (Objects::of(&pending()), Objects::planned());
    let identity = &pending().targets[0].attempts[0].identity;
    let annotated = |key: &str| json!({"metadata": {"annotations": {key: "id"}}});
    let pod_annotation = |key| json!({"spec": {"template": annotated(key)}});
    let restart = pod_annotation("kubectl.kubernetes.io/restartedAt");
    let (changed, unknown) = (Some(ChangedSincePlan), Some(UnknownRelease));
    // The columns: without a receipt, as after a crash, and with one.
    for (case, objects, expected) in [
        ("as planned, or put back", planned.clone(), [None, changed]),
        ("edited after the plan", planned.with_image("app:x"), [changed; 2]),
        ("ours", ours.clone(), [None; 2]),
        ("scaled", ours.clone().with(&json!({"spec": {"replicas": 9}})), [None; 2]),
        ("restarted", ours.clone().with(&restart), [None; 2]),
        ("another image", ours.clone().with_image("app:x"), [changed; 2]),
        ("an annotation", ours.with(&pod_annotation("x")), [changed; 2]),
        ("a later release", Objects::written("later", "x", "y", "app:v2"), [unknown; 2]),
        ("a lost promote", Objects::written("id", "x", identity, "app:v2"), [unknown; 2]),
        ("a lost rollback", Objects::written("id", "x", "y", "app:v1"), [unknown; 2]),
        ("a lost cancel", Objects::planned().with(&annotated(CANCELLED_ANNOTATION)), [unknown; 2]),
        ("a lost pause", Objects::planned().fenced("id/2"), [unknown; 2]),
        ("a lost pause, later", Objects::of(&pending()).fenced("id/2"), [unknown; 2]),
        ("a lost pause of this number", Objects::of(&pending()).fenced("id/1"), [unknown; 2]),
        ("a pause of another release", Objects::of(&pending()).fenced("earlier/9"), [None; 2]),
        ("deleted", Objects([Value::Null, rollout()]), [Some(WorkloadDeleted); 2]),
    ] {
        let found = [pending(), written()].map(|mut it| refusal(&mut it, &objects.cache()));
        assert_eq!(found, expected, "{case}");
    }
}

#[test]
fn a_retry_overwrites_only_what_it_saw() {
    let mut release = after(written(), Rollback);
    let edited = |image| Objects::of(&pending()).with_image(image).cache();
    assert_eq!(refusal(&mut release, &edited("app:fix-1")), Some(ChangedSincePlan));
    assert!(release.targets[0].known_reason().unwrap().message.contains("runs app:fix-1"));
    release.press(Retry, None).unwrap();
    assert_eq!(refusal(&mut release, &edited("app:fix-1")), None);
    assert_eq!(refusal(&mut release, &edited("app:fix-2")), Some(ChangedSincePlan));
}

#[test]
fn a_rollback_overwrites_an_edit_that_it_saw_but_no_unknown_release() {
    let edited = Objects::of(&pending()).with_image("app:x");
    for (objects, expected) in
        [(edited, None), (Objects::written("later", "x", "y", "app:v3"), Some(UnknownRelease))]
    {
        let mut release = written();
        assert!(refusal(&mut release, &objects.cache()).is_some());
        assert_eq!(refusal(&mut after(release, Rollback), &objects.cache()), expected);
    }
}

#[test]
fn a_stop_never_writes_a_template_nor_touches_another_release() {
    use NextWrite::{Fence, Nothing};
    let (ours, later) = (Objects::of(&pending()), Objects::written("later", "x", "y", "app:v3"));
    let edited = ours.clone().with_image("app:x");
    let fence = |mark: &str| [Fence(mark.into()), Fence(mark.into())];
    // The columns: pause and cancel.
    for (case, release, objects, expected) in [
        ("before the launch", pending(), Objects::planned(), fence("id/2")),
        ("fenced", pending(), Objects::planned().fenced("id/2"), [Nothing, Nothing]),
        ("ours and paused", written(), ours.clone().paused(), fence("id/2")),
        ("before the rollback", after(written(), Rollback), ours.clone().paused(), fence("id/3")),
        ("ours", written(), ours, [NextWrite::Pause, NextWrite::Pause]),
        ("edited", written(), edited.clone(), [NextWrite::Pause, Nothing]),
        ("edited and paused", written(), edited.paused(), [Nothing, Nothing]),
        ("a later release", written(), later, [Nothing, Nothing]),
    ] {
        for (verb, expected) in [Pause, Cancel].into_iter().zip(expected) {
            let stopped = after(release.clone(), verb);
            assert_eq!(next(&stopped, &objects.cache()), expected, "{verb} {case}");
        }
    }
}

#[test]
fn a_launch_may_replace_the_write_that_is_on_its_way_unless_it_was_edited() {
    let (before, stale) = (pending(), Objects::planned().cache());
    for live in [Some(stale.own.workload(NAME, KIND)), None] {
        let mut release = ReleaseRecord { id: "next".into(), ..pending() };
        let target = &mut release.targets[0];
        (target.attempts[0].id, target.attempts[0].identity) = ("x".into(), "y".into());
        target.setup.baseline = foreign::baseline(live, Some(&before.targets[0]));
        let theirs = Objects::of(&before);
        let found = [Objects::planned(), theirs.clone(), theirs.with_image("app:x")]
            .map(|it| refusal(&mut release.clone(), &it.cache()));
        assert_eq!(found, [None, None, Some(ChangedSincePlan)]);
    }
}

#[test]
fn a_launch_replaces_the_edit_that_its_plan_showed_but_not_the_one_before() {
    let (earlier, shown) = (Objects::planned(), Objects::planned().with_image("app:x"));
    let (mut release, cache) = (pending(), shown.cache());
    release.targets[0].setup.baseline =
        foreign::baseline(Some(cache.own.workload(NAME, KIND)), Some(&pending().targets[0]));
    let found = [shown, earlier].map(|it| refusal(&mut release.clone(), &it.cache()));
    assert_eq!(found, [None, Some(ChangedSincePlan)]);
}

#[test]
fn rows_without_a_baseline_replace_the_planned_pod_spec_and_nothing_else() {
    let planned = resources::canonical::fingerprint(&pod_spec("app:v1"));
    for (replaces, image, expected) in [
        (json!(planned), "app:v1", None),
        (json!(planned), "app:x", Some(UnknownRelease)),
        (Value::Null, "app:v1", Some(UnknownRelease)),
    ] {
        let mut release = pending();
        release.targets[0].setup = serde_json::from_value(json!({"replaces": replaces})).unwrap();
        let cache = Objects::planned().with_image(image).cache();
        assert_eq!(refusal(&mut release, &cache), expected, "{replaces} {image}");
    }
}

#[test]
fn an_ended_release_shows_what_replaced_it_but_not_what_a_stale_cache_has() {
    let mut succeeded = written();
    while succeeded.outcome().is_none() {
        succeeded.report("a", "success");
        let _ = succeeded.press(Promote, None);
    }
    succeeded.targets[0].observed.was_cached = true;
    let put_back = Objects::planned().with(&json!({"metadata": {"generation": 3}}));
    for (case, objects, expected) in [
        ("ours", Objects::of(&succeeded), ReleaseOutcome::Succeeded),
        ("stale", Objects::planned(), ReleaseOutcome::Succeeded),
        ("very stale", Objects::written("a", "x", "y", "app:v0"), ReleaseOutcome::Succeeded),
        ("put back", put_back, ReleaseOutcome::Superseded),
        ("later", Objects::written("later", "x", "y", "app:v3"), ReleaseOutcome::Superseded),
    ] {
        let mut release = succeeded.clone();
        observe::ended(&mut release, &[("a".to_owned(), objects.cache())].into(), |_| true);
        assert_eq!(release.shown_outcome(), Some(expected), "{case}");
    }
}

#[test]
fn a_pending_write_waits_for_a_retry_if_another_cluster_shows_lost_requests() {
    let mut release = pending_in_two();
    let unchanged = Objects::planned().cache();
    let in_b = |release: &ReleaseRecord| match write::next(
        release,
        &release.targets[1],
        unchanged.own.workload(NAME, KIND),
    ) {
        NextWrite::Doubt(cluster) => Some(cluster),
        NextWrite::Spec(..) => None,
        other => panic!("{other:?}"),
    };
    assert_eq!(in_b(&release), None);
    refusal(&mut release, &Objects::written("id", "x", "y", "app:v1").cache());
    assert_eq!(in_b(&release).as_deref(), Some("a"));
    assert_eq!(in_b(&after(release.clone(), Rollback)), None);

    let (before, result) = (release.clone(), Err(WriteError::Refused(UnknownRelease, "No".into())));
    let result = WriteResult { cluster: "b".into(), wanted: 1, result };
    observe::write(&mut release, &result, Moment::default());
    advance(&before, &mut release, Moment::default());
    release.press(Retry, Some("b")).unwrap();
    assert_eq!(in_b(&release), None);
}

#[test]
fn withdrawing_the_cluster_that_others_wait_for_pauses_them_and_says_so() {
    for (verb, failed) in [(Rollback, true), (Rollback, false), (Cancel, true), (Cancel, false)] {
        let mut release = launched(&["a", "b"], "a");
        if failed {
            release.report("a", "failure");
        }
        let request = VerbRequest { clusters: vec!["a".into()], ..VerbRequest::default() };
        let effect = verb::apply(&release, verb, &request, &caller(), Moment::default()).unwrap();
        let (other, mut release) = (&effect.results[1], effect.release);
        assert_eq!((&*other.cluster, other.side_effects[0].kind), ("b", SideEffectKind::Pauses));
        release.report("a", "success");
        assert_eq!(release.states()[0].0, Done);
        assert_eq!((release.states()[1], release.last_ask().verb), ((Paused, 0), Some(verb)));
        release.press(Resume, None).unwrap();
        assert_eq!(release.states()[1], (Running, 1));
    }
}

#[test]
fn a_verb_for_one_cluster_names_the_others_that_it_lets_go() {
    let mut release = launched(&["a", "b"], "a");
    release.report("a", "failure");
    let request =
        VerbRequest { from_phase: Some(1), clusters: vec!["a".into()], ..VerbRequest::default() };
    let effect = verb::apply(&release, Retry, &request, &caller(), Moment::default()).unwrap();
    assert_eq!(effect.release.states()[1], (Held, 0));
    assert_eq!(effect.results[1].side_effects[0].kind, SideEffectKind::Starts);
}

#[test]
fn a_rollback_takes_back_the_scaling_of_its_launch_and_says_so_but_no_other() {
    // The launch went from 4 Pods to 8.
    for (at_the_verb, at_the_write, says, expected) in
        [(8, 8, true, 4), (8, 10, true, 10), (10, 10, false, 10), (10, 8, false, 8)]
    {
        let mut release = written();
        let target = &mut release.targets[0];
        (target.setup.earlier_replicas, target.setup.replicas) = (Some(4), Some(8));
        target.observed.replicas = at_the_verb;
        let request = VerbRequest::default();
        let effect =
            verb::apply(&release, Rollback, &request, &caller(), Moment::default()).unwrap();
        let said = Vec::from_iter(effect.results[0].side_effects.iter().map(|it| &*it.message));
        assert_eq!(said, Vec::from_iter(says.then_some("web-dev in a is scaled: 8 → 4 Pods.")));
        let scaled = Objects::of(&release).with(&json!({"spec": {"replicas": at_the_write}}));
        let attempt = effect.release.targets[0].attempt().unwrap();
        assert_eq!(
            next(&effect.release, &scaled.cache()),
            NextWrite::Spec(attempt, Some(expected))
        );
    }
}

#[test]
fn a_launch_in_the_cluster_that_shows_lost_requests_pauses_the_others_but_no_rollback() {
    let (mut ended, new) = (doubted(), launched(&["a"], ""));
    ended.targets[0].outcome = Some(ReleaseOutcome::Succeeded);
    for old in [doubted(), ended] {
        let release = launch::supersede(&old, &new);
        assert_eq!(next_in_b(&release), NextWrite::Fence("id/2".into()));
        assert_eq!(release.states()[1], (Paused, 1));
    }
    for old in [after(doubted(), Rollback), pending_in_two()] {
        assert!(matches!(next_in_b(&launch::supersede(&old, &new)), NextWrite::Spec(..)));
    }
}

#[test]
fn a_verb_in_the_cluster_that_shows_lost_requests_says_what_becomes_of_the_others() {
    use SideEffectKind::{Pauses, Starts};
    let request =
        VerbRequest { from_phase: Some(1), clusters: vec!["a".into()], ..VerbRequest::default() };
    for (verb, expected) in [(Retry, Starts), (Rollback, Pauses), (Cancel, Pauses)] {
        let effect = verb::apply(&doubted(), verb, &request, &caller(), Moment::default()).unwrap();
        assert_eq!(effect.results[1].side_effects[0].kind, expected, "{verb}");
        let writes = matches!(next_in_b(&effect.release), NextWrite::Spec(..));
        assert_eq!(writes, expected == Starts, "{verb}");
    }
}

#[test]
fn lost_requests_in_a_cache_stop_the_other_clusters_before_any_write() {
    for (case, objects, stops) in [
        ("a lost rollback", Objects::written("id", "x", "y", "app:v1"), true),
        ("a lost pause", Objects::planned().fenced("id/2"), true),
        ("stale", Objects::written("a", "x", "y", "app:v0"), false),
        ("edited", Objects::planned().with_image("app:x"), false),
    ] {
        let (mut release, fleet) = (pending_in_two(), [("a".to_owned(), objects.cache())].into());
        observe::caches(&mut release, &fleet, &[], &ReleaseTimings::default(), Moment::default());
        assert_eq!(next_in_b(&release) == NextWrite::Doubt("a".into()), stops, "{case}");
    }
}

#[test]
fn a_known_or_accepted_pause_is_no_lost_request() {
    let marked = |mark| Objects::of(&pending()).fenced(mark).cache();
    assert_eq!(refusal(&mut after(after(written(), Pause), Resume), &marked("id/2")), None);
    let mut release = written();
    assert_eq!(refusal(&mut release, &marked("id/9")), Some(UnknownRelease));
    assert_eq!(refusal(&mut after(release, Retry), &marked("id/9")), None);
}

#[test]
fn a_verb_with_a_fingerprint_overwrites_no_other_change() {
    let edited = |image| {
        let mut release = pending_in_two();
        refusal(&mut release, &Objects::planned().with_image(image).cache());
        release
    };
    let apply = |release: &ReleaseRecord, verb, cluster: &str, overwrites: Option<&str>| {
        let request = VerbRequest {
            from_phase: Some(1),
            clusters: vec![cluster.into()],
            overwrites: overwrites.map(str::to_owned),
            ..VerbRequest::default()
        };
        let effect = verb::apply(release, verb, &request, &caller(), Moment::default());
        effect.map(|it| it.overwrites.unwrap()).map_err(|it| it.code)
    };
    let (first, second) = (edited("app:fix-1"), edited("app:fix-2"));
    for verb in [Retry, Rollback] {
        let seen = apply(&first, verb, "a", None).unwrap();
        assert_eq!(apply(&first, verb, "a", Some(&seen)).as_ref(), Ok(&seen));
        assert_eq!(apply(&first, verb, "a", Some("none")), Err(ErrorCode::WorkloadChanged));
        assert_eq!(apply(&second, verb, "a", Some(&seen)), Err(ErrorCode::WorkloadChanged));
    }
    assert_eq!(apply(&first, Rollback, "b", Some("none")).unwrap(), "none");
    assert_eq!(apply(&first, Pause, "a", Some("none")), Err(ErrorCode::InvalidRequest));
}

#[test]
fn a_pending_cancellation_does_not_follow_a_retired_workload() {
    let successor = Objects::written("later", "x", "y", "app:v3");
    let fleet = [("a".to_owned(), successor.cache())].into();
    for (service, retired, follows) in
        [("web", false, true), ("web", true, false), ("db", false, false)]
    {
        let mut release = after(written(), Cancel);
        let claims = [Claim { service: service.into(), retired, ..Claim::of(&release).remove(0) }];
        let timings = ReleaseTimings::default();
        observe::caches(&mut release, &fleet, &claims, &timings, Moment::default());
        assert_eq!(release.targets[0].observed.foreign.is_some(), follows, "{service} {retired}");
    }
}

#[test]
fn a_rollback_is_offered_only_for_the_clusters_that_it_would_move() {
    let (caller, settings) = (caller(), ReleaseSettings::new(""));
    let viewer = Viewer { caller: &caller, settings: &settings, now: Moment::default() };
    let offer =
        |release: &ReleaseRecord| viewer.release(release, &[], &[].into()).verbs.unwrap().rollback;
    let mut release = doubted();
    for target in &mut release.targets {
        (target.observed.replicas, target.observed.updated) = (4, 1);
    }
    assert_eq!((offer(&release).allowed, offer(&release).pods), (true, Some(1)));
    release.targets.truncate(1);
    assert_eq!(offer(&release).code, Some(ErrorCode::WorkloadChanged));
}
