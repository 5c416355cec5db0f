//! What the checks remember: a failure whatever is removed, and when rejected versions ran.

use engine::analysis::Verdict;
use engine::front::rollout::{Pause, Status, StepState};

use super::checks::{MANUAL, changed, check, events, failed, plan, reached, until, with};
use super::model::{Cluster, Template};
use super::stories::{released, stands};
use crate::looks::{Metrics, is_history};

fn release(cluster: &mut Cluster, template: Template) {
    cluster.task.annotate(true);
    cluster.change(template);
    until(cluster, |it| it.is_open() && it.watch.revision == format!("r{template}"));
}

#[test]
fn a_failure_outlasts_the_annotation_its_step_and_the_status() {
    type Removal = fn(&mut Cluster);
    let removals: [Removal; 4] = [
        |_| {},
        |it| it.task.edit_spec(),
        |it| plan(it, &MANUAL[2..]),
        |it| it.status = Status::default(),
    ];
    for (index, remove) in removals.into_iter().enumerate() {
        for waives in [false, true] {
            let mut cluster = failed();
            cluster.task.annotate(false);
            remove(&mut cluster);
            with(&mut cluster, Metrics::Good, 10);
            cluster.approve();
            cluster.run(30);
            assert_eq!((check(&cluster).has_failed(), cluster.updated()), (true, 1), "{index}");
            if waives {
                cluster.task.skip(&check(&cluster));
            } else {
                cluster.task.retry(&check(&cluster));
                cluster.run(8);
                assert_eq!(
                    (&*check(&cluster).watch.name, cluster.updated()),
                    ("slo", 1),
                    "{index}"
                );
            }
            cluster.run(20);
            assert!(cluster.updated() > 1 && !check(&cluster).is_open(), "{index}");
        }
    }
}

#[test]
fn removing_the_annotation_frees_an_undecided_step_with_a_warning() {
    let mut cluster = reached(&MANUAL);
    cluster.task.annotate(false);
    cluster.approve();
    with(&mut cluster, Metrics::Silent, 10);
    stands(&cluster, 2, StepState::StepPaused, 3);
    assert_eq!(events(&cluster), ["Watching", "Skipped"]);
    assert!(cluster.notices.iter().any(|it| it.warning && it.text.contains("was removed")));
    cluster.change(3);
    cluster.run(15);
    assert_eq!(cluster.status.check, None, "the verdict is not that of this release");
}

#[test]
fn a_passed_step_is_looked_at_again_when_its_checks_are_edited() {
    for (metrics, verdict) in [(Metrics::Good, Verdict::Passed), (Metrics::Bad, Verdict::Failed)] {
        let mut cluster = reached(&MANUAL);
        cluster.run(15);
        let taken = cluster.task.taken;
        cluster.task.edit_spec();
        with(&mut cluster, metrics, 5);
        assert_eq!((check(&cluster).verdict, cluster.task.taken), (verdict, taken + 1));
    }
}

#[test]
fn no_history_shows_a_version_that_was_rolled_back() {
    for (named, restored, rests) in
        [(false, false, 15), (true, true, 15), (true, false, 90), (false, true, 90)]
    {
        let mut cluster = failed();
        let (start, mut bad) = (check(&cluster).watch.started_at, Vec::new());
        for _ in 0..7 {
            bad.push(cluster.now);
            cluster.task.annotate(named);
            cluster.change(1);
            cluster.run(rests);
            if restored {
                cluster.status = Status::default();
                cluster.run(3);
            }
            release(&mut cluster, 2);
            let check = check(&cluster);
            assert!(bad.iter().all(|at| !is_history(&check, *at)), "{check:#?}");
            assert_eq!(check.watch.started_at == start, rests == 15, "{check:#?}");
            cluster.run(15);
        }
    }
}

#[test]
fn a_good_version_is_history_and_the_rejected_one_before_it_is_not() {
    let mut cluster = changed(&[(100, Pause::Approval)], Metrics::Bad);
    cluster.run(20);
    let bad = cluster.now;
    release(&mut cluster, 3);
    with(&mut cluster, Metrics::Good, 40);
    released(&cluster, 3, true);
    let good = cluster.now;
    release(&mut cluster, 4);
    assert_eq!([bad, good].map(|at| is_history(&check(&cluster), at)), [false, true]);
}

#[test]
fn no_history_shows_a_version_that_was_undone_with_or_without_checks() {
    for (named, steps) in [(true, &MANUAL[2..]), (false, &MANUAL[2..]), (false, &MANUAL[..])] {
        let mut cluster = changed(steps, Metrics::Good);
        cluster.task.annotate(named);
        cluster.run(100);
        let bad = cluster.now;
        cluster.change(1);
        cluster.run(60);
        release(&mut cluster, 3);
        assert!(!is_history(&check(&cluster), bad), "{:#?}", check(&cluster));
    }
}
