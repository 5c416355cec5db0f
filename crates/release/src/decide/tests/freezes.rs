//! Releases in freezes, as time passes.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::json;

use super::fixtures::{caller, launched};
use crate::decide::advance::advance;
use crate::decide::view::{Viewer, needs_person};
use crate::decide::{freeze, observe, verb};
use crate::live::FleetCache;
use crate::model::ReasonCode::{self, FreezeEnded, Frozen, NotSeenYet, PhaseReached};
use crate::model::ReleaseVerb::{self, Cancel, Pause, Promote, Resume, Retry, Rollback};
use crate::model::{FreezeLift, LaunchRequest, Moment, ReleaseEvent, ReleaseState, VerbRequest};
use crate::record::{Freeze, ReleaseRecord, TargetRecord};
use crate::{ErrorCode, ReleaseSettings};

/// A release with a clock, in milliseconds.
#[derive(Clone)]
struct Story {
    release: ReleaseRecord,
    now: i64,
}

impl Story {
    fn new(clusters: &[&str], first: &str) -> Self {
        let mut story = Self { release: launched(clusters, first), now: 1 };
        story.deliver();
        story
    }

    fn waiting() -> Self {
        let mut story = Self::new(&["a"], "");
        story.report("a", "success");
        story
    }

    fn now(&self) -> Moment {
        Moment::from_millis(self.now)
    }

    fn change(&mut self, change: impl FnOnce(&mut ReleaseRecord, Moment)) {
        let (before, now) = (self.release.clone(), self.now());
        change(&mut self.release, now);
        advance(&before, &mut self.release, now);
    }

    fn at(&mut self, now: i64) {
        self.now = now;
        self.change(|_, _| {});
    }

    fn freeze(&mut self, start: i64, end: i64) {
        let [start, end] = [start, end].map(Moment::from_millis);
        self.change(|release, created| {
            let id = format!("f{}", release.freezes.len());
            release.freezes.push(Freeze {
                reason: id.clone(),
                id,
                start,
                end,
                created,
                ..Freeze::default()
            });
        });
    }

    fn lift(&mut self, index: usize) {
        self.change(|release, at| {
            if let Some(freeze) = release.freezes.get_mut(index).filter(|it| !it.is_over(at)) {
                freeze.lifted = Some(FreezeLift { by: "admin".into(), at, note: None });
            }
        });
    }

    /// Every cluster takes its write.
    fn deliver(&mut self) {
        self.release.targets.iter_mut().for_each(|it| it.written = it.wanted);
    }

    fn report(&mut self, cluster: &str, result: &str) {
        self.deliver();
        let Some(attempt) = self.release.target(cluster).unwrap().attempt().cloned() else {
            return;
        };
        let body = json!({"rolloutIdentity": attempt.identity, "percent": attempt.percent, "result": result});
        let body = serde_json::from_value(body).unwrap();
        self.change(|release, now| observe::callback(release, cluster, &attempt.id, &body, now));
    }

    fn send(&mut self, verb: ReleaseVerb, request: VerbRequest) -> Result<(), ErrorCode> {
        let request = VerbRequest { from_phase: Some(self.release.phase()), ..request };
        let effect = verb::apply(&self.release, verb, &request, &caller(), self.now());
        self.release = effect.map_err(|it| it.code)?.release;
        Ok(())
    }

    fn press(&mut self, verb: ReleaseVerb) -> Result<(), ErrorCode> {
        self.send(verb, VerbRequest::default())
    }

    fn pass(&mut self, verb: ReleaseVerb) -> Result<(), ErrorCode> {
        let note = Some("Outage".to_owned());
        self.send(verb, VerbRequest { pass_freeze: true, note, ..VerbRequest::default() })
    }

    fn shows(&self) -> Vec<(ReasonCode, u8)> {
        let shown = |it: &TargetRecord| (it.known_reason().unwrap().code, it.percent());
        self.release.targets.iter().map(shown).collect()
    }

    fn message(&self) -> &str {
        &self.release.targets[0].known_reason().unwrap().message
    }

    fn needs_person(&self) -> bool {
        needs_person(&self.release, &ReleaseSettings::new(""), self.now())
    }
}

#[test]
fn a_promotion_is_held_and_after_the_freeze_waits_for_a_resume() {
    for is_lifted in [false, true] {
        let mut story = Story::waiting();
        story.freeze(1, 1000);
        assert_eq!(story.shows(), [(PhaseReached, 1)]);
        story.press(Promote).unwrap();
        assert_eq!((story.shows(), story.release.phase()), (vec![(Frozen, 1)], 50));
        assert_eq!((story.release.state(), story.needs_person()), (ReleaseState::Held, false));
        assert!(story.message().contains("\"f0\"") && story.message().contains("00:00:01 UTC"));
        assert!(!story.release.targets[0].needs_write());
        assert_eq!(story.press(Resume), Err(ErrorCode::Frozen));

        if is_lifted {
            story.lift(0);
        } else {
            story.at(1000);
        }
        assert_eq!((story.shows(), story.needs_person()), (vec![(FreezeEnded, 1)], true));
        assert!(!story.release.targets[0].needs_write());
        story.press(Resume).unwrap();
        assert_eq!(story.shows(), [(NotSeenYet, 50)]);
        let kinds = Vec::from_iter(story.release.new_events.iter().map(|it| &*it.kind));
        assert!(kinds.ends_with(&["target.frozen", "target.freezeEnded", "release.resumed"]));
    }
}

#[test]
fn a_freeze_that_held_nothing_asks_for_nothing() {
    let mut story = Story::waiting();
    story.freeze(10, 20);
    story.freeze(40, 50);
    story.at(30);
    story.lift(1);
    story.press(Promote).unwrap();
    story.at(45);
    assert_eq!(story.shows(), [(NotSeenYet, 50)]);
}

#[test]
fn a_pass_needs_a_note_and_covers_one_phase_and_the_freezes_in_force() {
    let mut story = Story::new(&["a", "b"], "a");
    story.freeze(1, 1000);
    story.freeze(100, 500);
    let bare = VerbRequest { pass_freeze: true, note: Some(" ".into()), ..VerbRequest::default() };
    assert_eq!(story.send(Resume, bare), Err(ErrorCode::NoteRequired));
    assert_eq!(story.pass(Rollback), Err(ErrorCode::InvalidRequest));
    story.pass(Resume).unwrap();
    let passed = story.release.new_events.iter().find(|it| it.kind == ReleaseEvent::FREEZE_PASSED);
    assert_eq!(passed.unwrap().message, "passed the freeze \"f0\" (f0) for 1%");

    let mut later = story.clone();
    later.at(100);
    later.report("a", "success");
    assert_eq!(later.shows(), [(PhaseReached, 1), (Frozen, 0)]);

    story.report("a", "success");
    story.report("b", "success");
    story.press(Pause).unwrap();
    story.press(Resume).unwrap();
    story.press(Promote).unwrap();
    assert_eq!(story.shows(), [(Frozen, 1); 2]);
}

#[test]
fn of_overlapping_freezes_the_last_to_end_is_named_and_each_holds() {
    let mut story = Story::waiting();
    story.freeze(1, 100);
    story.freeze(1, 200);
    story.press(Promote).unwrap();
    assert!(story.message().contains("f1"));
    story.lift(1);
    assert!(story.shows() == [(Frozen, 1)] && story.message().contains("f0"));
    assert_eq!(story.press(Resume), Err(ErrorCode::Frozen));
}

#[test]
fn moving_pods_reach_their_phase_but_the_clusters_behind_them_stay() {
    let mut story = Story::new(&["a", "b"], "a");
    story.freeze(10, 20);
    // Nobody looks while it lasts.
    story.now = 30;
    story.report("a", "success");
    assert_eq!(story.shows(), [(PhaseReached, 1), (FreezeEnded, 0)]);
    assert_eq!((story.release.targets[0].wanted, story.release.targets[1].wanted), (1, 0));
    story.press(Resume).unwrap();
    assert_eq!(story.shows(), [(PhaseReached, 1), (NotSeenYet, 1)]);
}

#[test]
fn a_write_that_has_not_arrived_becomes_a_pause() {
    for (first_look, code) in [(15, Frozen), (25, FreezeEnded)] {
        let mut story = Story::waiting();
        story.freeze(10, 20);
        story.press(Promote).unwrap();
        let (release, now) = (&story.release, Moment::from_millis(first_look));
        assert!(!freeze::holds_write(release, &release.targets[0], story.now()));
        assert!(freeze::holds_write(release, &release.targets[0], now));
        story.at(first_look);
        assert!(story.shows() == [(code, 50)] && story.release.targets[0].paused);

        let mut paused = story.clone();
        paused.press(Pause).unwrap();
        assert_eq!(paused.shows(), [(ReasonCode::Paused, 50)]);
        story.at(30);
        story.press(Resume).unwrap();
        assert!(story.shows() == [(NotSeenYet, 50)] && story.release.targets[0].needs_write());
    }
}

#[test]
fn the_ways_back_are_open_and_the_ways_on_need_a_pass() {
    let mut story = Story::new(&["a"], "");
    story.freeze(1, 1000);
    story.report("a", "failure");
    assert_eq!(story.press(Retry), Err(ErrorCode::Frozen));
    story.clone().pass(Retry).unwrap();
    story.clone().press(Cancel).unwrap();
    story.press(Pause).unwrap();
    assert_eq!(story.press(Resume), Err(ErrorCode::Frozen));

    story.press(Rollback).unwrap();
    story.press(Pause).unwrap();
    story.press(Resume).unwrap();
    story.report("a", "failure");
    story.press(Retry).unwrap();
    assert!(story.shows() == [(NotSeenYet, 100)] && !story.release.targets[0].paused);
}

#[test]
fn the_offers_name_the_freeze_beforehand() {
    let (caller, settings) = (caller(), ReleaseSettings::new(""));
    let offers = |story: &Story| {
        let viewer = Viewer { caller: &caller, settings: &settings, now: story.now() };
        viewer.release(&story.release, &[], &FleetCache::default()).verbs.unwrap()
    };
    let mut story = Story::waiting();
    assert!(!offers(&story).promote.frozen);
    story.freeze(1, 1000);
    let promote = offers(&story).promote;
    assert!(promote.allowed && promote.frozen && promote.message.unwrap().contains("f0"));
    assert_eq!(promote.later.unwrap(), ["a"]);
    story.press(Promote).unwrap();
    let verbs = offers(&story);
    assert!(verbs.resume.frozen && !verbs.resume.allowed);
    assert!([verbs.pause, verbs.rollback, verbs.cancel].iter().all(|it| it.allowed && !it.frozen));
}

#[test]
fn clocks_that_differ_start_nothing() {
    let mut story = Story::waiting();
    story.at(50);
    story.freeze(50, 1000);
    story.at(40);
    story.press(Promote).unwrap();
    assert_eq!(story.shows(), [(Frozen, 1)]);

    let mut story = Story::waiting();
    story.freeze(50, 1000);
    story.at(51);
    story.press(Promote).unwrap();
    story.now = 49;
    story.lift(0);
    assert_eq!(story.shows(), [(FreezeEnded, 1)]);
}

#[test]
fn a_held_launch_only_supersedes_what_is_at_rest() {
    let mut held = Story::waiting();
    held.freeze(0, 1000);
    let check = |old: &Story| {
        let latest = std::slice::from_ref(&old.release);
        freeze::check_launch(&held.release, &LaunchRequest::default(), latest).map_err(|it| it.code)
    };
    let mut old = Story::new(&["a"], "");
    assert_eq!(check(&old), Err(ErrorCode::Frozen));
    old.report("a", "success");
    assert_eq!(check(&old), Ok(()));
    for verb in [Rollback, Pause] {
        old.press(verb).unwrap();
        old.deliver();
        assert_eq!(check(&old), Err(ErrorCode::Frozen));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 512, rng_seed: RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn no_sequence_moves_on_in_a_freeze_or_by_itself_after_one(
        steps in prop::collection::vec((0..24usize, 0..3usize), 0..50),
    ) {
        check_sequence(&steps);
    }
}

/// The rules of the manual, kept apart from the record.
#[derive(Default)]
struct Consent {
    /// The freezes that were over when somebody last asked to go on.
    outlasted: Vec<String>,
    passes: Vec<(String, u8)>,
}

impl Consent {
    fn note(&mut self, story: &Story, passes: bool) {
        for freeze in &story.release.freezes {
            if freeze.lifted.is_some() || freeze.end <= story.now() {
                self.outlasted.push(freeze.id.clone());
            } else if passes && freeze.start <= story.now() {
                self.passes.push((freeze.id.clone(), story.release.phase()));
            }
        }
    }

    fn allows(&self, story: &Story, percent: u8) -> bool {
        story.release.freezes.iter().all(|freeze| {
            freeze.start > freeze.lifted.as_ref().map_or(story.now(), |it| it.at)
                || self.outlasted.contains(&freeze.id)
                || self.passes.iter().any(|(id, phase)| *id == freeze.id && *phase >= percent)
        })
    }
}

fn check_sequence(steps: &[(usize, usize)]) {
    const CLUSTERS: [&str; 3] = ["a", "b", "c"];
    let (mut story, mut consent) = (Story::new(&CLUSTERS, "b"), Consent::default());
    for &(action, choice) in steps {
        let (now, delay) = (story.now, [0, 7, 30][choice]);
        match action {
            0..10 => {
                let verb = [Promote, Promote, Promote, Resume, Resume, Resume, Retry, Pause]
                    .get(action)
                    .copied()
                    .unwrap_or(if choice == 0 { Rollback } else { Promote });
                let passes = verb.goes_on() && choice == 1;
                let answer = if passes { story.pass(verb) } else { story.press(verb) };
                assert!(verb.goes_on() || answer != Err(ErrorCode::Frozen));
                if answer.is_ok() && verb.goes_on() {
                    consent.note(&story, passes);
                }
            }
            10..12 => story.freeze(now + delay, now + delay + 20),
            12 => story.lift(choice),
            13..16 => story.at(now + delay),
            16 => story.deliver(),
            17 => story.report(CLUSTERS[choice], "failure"),
            _ => story.report(CLUSTERS[choice], "success"),
        }
        for target in story.release.unfinished() {
            let has_arrived = target.reached(target.percent()).is_some();
            if target.needs_write() && !target.paused && !target.rolling_back && !has_arrived {
                assert!(consent.allows(&story, target.percent()), "{target:#?}");
            }
        }
        let mut again = story.clone();
        again.at(story.now);
        assert_eq!(again.release, story.release);
    }

    // Once all freezes are over, one resume is enough.
    let mut later = story.clone();
    later.at(story.now + 100);
    if later.release.targets.iter().any(freeze::is_held) {
        later.press(Resume).unwrap();
        assert!(!later.release.targets.iter().any(freeze::is_held));
    }
    let _ = story.press(Rollback);
    assert!(story.release.unfinished().all(|it| it.rolling_back));
}
