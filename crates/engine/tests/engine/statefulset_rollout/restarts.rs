//! Pods that restart, before and after the percentage is reached.

use engine::front::statefulset_rollout::Phase;
use engine::world::Restart;

use super::fixture::{Fixture, ago, ahead, check, names, world};

fn restarted(fixture: Fixture, count: u32, ready_for: i64) -> Fixture {
    fixture.updated(3).known(3, |pod| {
        let at = ago(ready_for + 10);
        pod.restart =
            Some(Restart { container: "web".into(), at, count, exit_code: Some(0), warning: None });
        pod.ready_since = Some(ago(ready_for));
    })
}

#[test]
fn a_reached_percentage_stays_done_but_says_that_its_canary_restarts() {
    let done =
        |count, ready_for| restarted(world().percent(25).phase(Phase::Done), count, ready_for);
    let decision = check(&done(3, 59), "Done PodsRestarting: -");
    names(&decision.status.reason, &["60 s", "kubectl logs --previous web-3 -c web"]);
    assert_eq!(decision.wake, Some(ahead(1)));
    check(&done(1, 59), "Done WaitingForPods: -");
    check(&done(3, 60), "Done Completed: -");
}

#[test]
fn nothing_is_blocked_once_all_pods_are_updated() {
    let all = world().updated(0).updated(1).updated(2).phase(Phase::Done);
    check(&restarted(all, 3, 5), "Done Completed: -");
}

#[test]
fn a_probe_that_kills_is_named_while_the_pod_is_down_and_while_it_is_ready() {
    let killed = restarted(world(), 3, 5).known(3, |pod| {
        pod.restart.as_mut().unwrap().warning = Some("Liveness probe failed: 404".into());
    });
    for fixture in [killed.clone(), killed.known(3, |pod| pod.ready_since = None)] {
        let decision = check(&fixture, "InProgress PodsRestarting: -");
        names(
            &decision.status.reason,
            &["exit code 0", "before container web ended: Liveness probe failed", "describe pod"],
        );
    }
}
