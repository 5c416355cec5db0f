//! What happens to the update of a workload on its way in.

#![expect(clippy::needless_pass_by_value, reason = "the cases read better")]

use engine::admit::workload::{
    ManagingRollout, Owners, ReleaseState, Update, UpdateMode, WorkloadMarks, WorkloadVerdict,
    judge,
};

const NONE: WorkloadMarks = WorkloadMarks { in_progressing: false, control: false };
const MARK: WorkloadMarks = WorkloadMarks { in_progressing: true, control: false };
const CONTROL: WorkloadMarks = WorkloadMarks { in_progressing: false, control: true };
const BOTH: WorkloadMarks = WorkloadMarks { in_progressing: true, control: true };

const PASS: WorkloadVerdict = WorkloadVerdict::Pass;
/// Held with what stands on it.
const KEPT: WorkloadVerdict =
    WorkloadVerdict::KeepHeld { restart: false, mark: false, control: false };
/// Held anew.
const CLOSED: WorkloadVerdict =
    WorkloadVerdict::KeepHeld { restart: true, mark: false, control: false };

fn back(mark: bool, control: bool) -> WorkloadVerdict {
    WorkloadVerdict::KeepHeld { restart: false, mark, control }
}

fn hold() -> WorkloadVerdict {
    WorkloadVerdict::Hold { rollout: "web".to_owned() }
}

/// Something else is written: replicas, a label, the strategy.
fn other(before: WorkloadMarks, after: WorkloadMarks) -> Update {
    Update {
        name: "Deployment shop/web".to_owned(),
        replicas: 5,
        deleting: false,
        template: false,
        id: false,
        before,
        after,
        strategy: UpdateMode::Rolling,
        running: None,
    }
}

/// The template is written.
fn template(before: WorkloadMarks, after: WorkloadMarks) -> Update {
    Update { template: true, ..other(before, after) }
}

fn leader() -> ManagingRollout {
    ManagingRollout { name: "web".to_owned(), idle: false, ending: false, obstacle: None }
}

fn leads() -> Option<ManagingRollout> {
    Some(leader())
}

fn ends() -> Option<ManagingRollout> {
    Some(ManagingRollout { ending: true, ..leader() })
}

/// Disabled, or being deleted; and with a release of its own that is being ended.
fn idles() -> Option<ManagingRollout> {
    Some(ManagingRollout { idle: true, ..leader() })
}

#[track_caller]
fn check(
    update: Update,
    leader: Option<ManagingRollout>,
    release: ReleaseState,
    expect: WorkloadVerdict,
) {
    let around = Owners::Known { leader, release };
    assert_eq!(judge(&update, &around), expect, "{update:?} {around:?}");
}

#[test]
fn the_first_change_is_held_where_a_rollout_names_the_workload() {
    check(template(NONE, NONE), leads(), ReleaseState::None, hold());
    check(template(NONE, NONE), ends(), ReleaseState::None, hold());
    check(template(NONE, NONE), idles(), ReleaseState::None, PASS);
    check(template(NONE, NONE), None, ReleaseState::None, PASS);
    check(other(NONE, NONE), leads(), ReleaseState::None, PASS);
    let id = |of: Update| Update { id: true, ..of };
    check(id(other(NONE, NONE)), leads(), ReleaseState::None, hold());
    check(id(other(NONE, NONE)), None, ReleaseState::None, PASS);
    // Marked by hand.
    check(other(NONE, MARK), leads(), ReleaseState::None, PASS);
}

#[test]
fn where_nothing_runs_nothing_is_held() {
    let none = Update { replicas: 0, ..template(NONE, NONE) };
    check(none, leads(), ReleaseState::None, PASS);
    let running = |running| Update { running: Some(running), ..template(NONE, NONE) };
    check(running(false), leads(), ReleaseState::None, PASS);
    check(running(true), leads(), ReleaseState::None, hold());
}

#[test]
fn a_change_that_would_replace_all_pods_at_once_is_refused_and_the_remedy_named() {
    let recreate = |of: Update| Update { strategy: UpdateMode::Recreate, ..of };
    let around = Owners::Known { leader: leads(), release: ReleaseState::None };
    let WorkloadVerdict::Deny { later, message } = judge(&recreate(template(NONE, NONE)), &around)
    else {
        panic!("let in");
    };
    assert!(!later);
    for word in ["Deployment shop/web", "Rollout web", "Recreate", "RollingUpdate", "disable"] {
        assert!(message.contains(word), "{message}");
    }
    check(recreate(template(NONE, NONE)), None, ReleaseState::None, PASS);
    check(recreate(other(NONE, NONE)), leads(), ReleaseState::None, PASS);
    // Ours, of a release.
    check(recreate(template(BOTH, BOTH)), leads(), ReleaseState::GoesOn, CLOSED);
    let on_delete = Update { strategy: UpdateMode::OnDelete, ..template(NONE, NONE) };
    check(on_delete, leads(), ReleaseState::None, hold());
}

#[test]
fn a_change_that_its_rollout_cannot_release_is_refused_and_not_let_through() {
    let leader = ManagingRollout { obstacle: Some("no steps".to_owned()), ..leader() };
    let around = Owners::Known { leader: Some(leader.clone()), release: ReleaseState::None };
    let WorkloadVerdict::Deny { later, message } = judge(&template(NONE, NONE), &around) else {
        panic!("let in");
    };
    assert!(!later);
    for word in ["Deployment shop/web", "Rollout web", "no steps", "disable it"] {
        assert!(message.contains(word), "{message}");
    }
    check(other(NONE, NONE), Some(leader.clone()), ReleaseState::None, PASS);
    check(template(BOTH, BOTH), Some(leader.clone()), ReleaseState::GoesOn, CLOSED);
    check(
        template(NONE, NONE),
        Some(ManagingRollout { idle: true, ..leader }),
        ReleaseState::None,
        PASS,
    );
}

#[test]
fn in_a_release_what_somebody_lets_go_of_is_taken_back() {
    for (before, leader, release) in [
        (MARK, leads(), ReleaseState::None),
        (BOTH, leads(), ReleaseState::GoesOn),
        (BOTH, leads(), ReleaseState::Ending),
        (CONTROL, None, ReleaseState::GoesOn),
        // Given back in a moment, and not before.
        (BOTH, ends(), ReleaseState::GoesOn),
        (BOTH, ends(), ReleaseState::Ending),
        (BOTH, idles(), ReleaseState::Ending),
        (MARK, ends(), ReleaseState::None),
        (MARK, idles(), ReleaseState::None),
        (CONTROL, None, ReleaseState::Ending),
    ] {
        check(other(before, before), leader, release, KEPT);
    }
}

#[test]
fn in_a_release_another_template_closes_what_was_open() {
    check(template(BOTH, BOTH), leads(), ReleaseState::GoesOn, CLOSED);
    check(template(MARK, MARK), leads(), ReleaseState::None, CLOSED);
    check(template(BOTH, BOTH), ends(), ReleaseState::Ending, CLOSED);
    check(template(CONTROL, CONTROL), None, ReleaseState::GoesOn, CLOSED);
    let all = WorkloadVerdict::KeepHeld { restart: true, mark: true, control: true };
    check(template(BOTH, NONE), leads(), ReleaseState::GoesOn, all);
    // Disabled: it is given back with the template that it has then.
    check(template(BOTH, BOTH), idles(), ReleaseState::Ending, KEPT);
}

#[test]
fn a_write_of_the_whole_object_takes_no_mark_away() {
    check(other(BOTH, NONE), leads(), ReleaseState::GoesOn, back(true, true));
    check(other(BOTH, NONE), leads(), ReleaseState::Ending, back(true, false));
    check(other(BOTH, NONE), leads(), ReleaseState::None, back(true, false));
    check(other(MARK, NONE), leads(), ReleaseState::None, back(true, false));
    check(other(BOTH, MARK), leads(), ReleaseState::GoesOn, back(false, true));
    check(other(BOTH, CONTROL), leads(), ReleaseState::GoesOn, back(true, false));
    check(other(BOTH, CONTROL), ends(), ReleaseState::GoesOn, back(true, false));
    check(other(CONTROL, NONE), None, ReleaseState::GoesOn, back(false, true));
}

#[test]
fn what_gives_a_workload_back_passes() {
    // The BatchRelease takes its name off, and lets it go or hands it on.
    check(other(BOTH, MARK), ends(), ReleaseState::Ending, PASS);
    check(other(BOTH, MARK), leads(), ReleaseState::Ending, PASS);
    check(other(CONTROL, NONE), None, ReleaseState::Ending, PASS);
    // The Rollout takes the mark off, at last, and what a release that is gone has left.
    check(other(MARK, NONE), ends(), ReleaseState::None, PASS);
    check(other(MARK, NONE), idles(), ReleaseState::None, PASS);
    check(other(BOTH, NONE), ends(), ReleaseState::None, PASS);
    check(other(BOTH, NONE), idles(), ReleaseState::None, PASS);
}

#[test]
fn what_nobody_releases_any_more_is_its_owners() {
    for update in [other(BOTH, BOTH), other(MARK, NONE), template(BOTH, BOTH), other(BOTH, NONE)] {
        check(update, None, ReleaseState::None, PASS);
    }
}

#[test]
fn a_workload_that_is_being_deleted_is_let_be() {
    let deleting = Update { deleting: true, ..template(BOTH, NONE) };
    check(deleting, leads(), ReleaseState::GoesOn, PASS);
}

#[test]
fn before_anything_is_known_only_what_stands_on_the_workload_counts() {
    #[track_caller]
    fn check(update: Update, expect: WorkloadVerdict) {
        let around = Owners::Unknown("not yet listed: rollouts".to_owned());
        assert_eq!(judge(&update, &around), expect, "{update:?}");
    }
    check(other(NONE, NONE), PASS);
    check(other(BOTH, BOTH), KEPT);
    check(template(BOTH, BOTH), CLOSED);
    check(other(BOTH, NONE), back(true, true));
    check(other(BOTH, MARK), PASS);
    check(other(MARK, NONE), PASS);
    check(other(CONTROL, NONE), PASS);
    let around = Owners::Unknown("not yet listed: rollouts".to_owned());
    for first in [template(NONE, NONE), Update { id: true, ..other(NONE, NONE) }] {
        let WorkloadVerdict::Deny { later, message } = judge(&first, &around) else {
            panic!("let in")
        };
        assert!(later);
        for word in ["Deployment shop/web", "not yet listed: rollouts", "try again"] {
            assert!(message.contains(word), "{message}");
        }
    }
}
