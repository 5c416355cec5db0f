//! `minPodEvictionIntervalSeconds`, and the operator's own pace.

use engine::front::batch_release::Change;
use engine::front::statefulset_rollout::World;
use engine::world::Budget;

use super::fixture::{Fixture, ago, ahead, budget_over, check, names, seconds, world};

fn spaced(last: i64) -> Fixture {
    world().budget(3).with(|world| {
        world.rollout.min_eviction_interval = seconds(30);
        world.status.last_eviction = Some(ago(last));
    })
}

#[test]
fn an_interval_spaces_out_pod_by_pod() {
    check(&spaced(30), "InProgress Evicting: evict 3");
    let decision = check(&spaced(29), "InProgress WaitingForInterval: -");
    names(&decision.status.reason, &["minPodEvictionIntervalSeconds is 30"]);
    assert_eq!(decision.wake, Some(ahead(1)));
}

#[test]
fn an_interval_does_not_hold_back_pods_that_are_not_ready() {
    let decision = check(&spaced(1).pending(0).pending(1), "InProgress Evicting: evict 1 0");
    assert_eq!(decision.status.last_eviction, Some(ago(1)), "and they do not count for it");
}

#[test]
fn an_eviction_of_a_ready_pod_starts_the_interval() {
    let decision = spaced(60).decide();
    assert_eq!(decision.status.last_eviction, Some(ahead(0)));
}

#[test]
fn the_interval_survives_in_the_status_alone() {
    // Nothing of this process is left, as after a crash.
    let fixture = spaced(10).with(|world| world.outcome = engine::world::Outcome::default());
    check(&fixture, "InProgress WaitingForInterval: -");
}

#[test]
fn the_next_action_comes_no_earlier_than_one_interval_of_the_operator_after_the_last() {
    let acted = |since| {
        world().budget(4).with(move |world| {
            world.settings.interval = seconds(2);
            world.outcome.acted_at = Some(ago(since));
        })
    };
    let decision = acted(1).decide();
    assert_eq!((decision.action, decision.wake), (None, Some(ahead(1))));
    check(&acted(2), "InProgress Evicting: evict 3 2 1 0");
}

#[test]
fn a_change_of_the_rollout_is_acted_on_at_once() {
    let fixture = world().budget(4).with(|world| {
        world.settings.interval = seconds(2);
        world.outcome.acted_at = Some(ago(1));
        world.rollout.generation = 3;
    });
    check(&fixture, "InProgress Evicting: evict 3 2 1 0");
}

#[test]
fn an_eviction_that_was_refused_does_not_start_the_interval() {
    use engine::world::Refusal;
    let refused = |seconds, refusal| {
        let fixture = spaced(seconds).refused(3, refusal);
        fixture.with(|world| {
            world.outcome.acted_at = Some(ago(seconds));
            world.outcome.refusals.iter_mut().for_each(|it| it.at = ago(seconds));
        })
    };
    let budget = || Refusal::Budget("no room".into());
    check(&refused(9, budget()), "InProgress BudgetExhausted: -");
    check(&refused(10, budget()), "InProgress Evicting: evict 3");
    check(&refused(3, Refusal::NotTried), "InProgress Evicting: evict 3");
}

#[test]
fn without_an_interval_pods_go_as_soon_as_there_is_room() {
    let fixture = world().budget(4).with(|world| world.outcome.acted_at = Some(ago(0)));
    check(&fixture, "InProgress Evicting: evict 3 2 1 0");
}

#[test]
fn an_unanswered_eviction_keeps_the_next_one_waiting_beyond_the_interval() {
    let unanswered = |world: &mut World| world.outcome.unanswered = world.outcome.accepted.clone();
    check(&spaced(31).accepted(3), "InProgress Evicting: evict 2");
    check(&spaced(31).accepted(3).with(unanswered), "InProgress WaitingForPods: -");
}

#[test]
fn an_eviction_that_a_shared_budget_does_not_show_yet_uses_its_room() {
    let shared = world().with(|world| {
        world.budgets = vec![Budget { expected: 9, ..budget_over(&world.pods, 4, 2) }];
    });
    check(&shared.accepted(3), "InProgress Evicting: evict 2");
}

#[test]
fn pods_that_come_and_go_as_planned_need_no_status_write_of_their_own() {
    let before = world().budget(1).gone(3).again();
    let change = |fixture: Fixture| fixture.decide().status.change(&before.build().status);
    let status = before.build().status;
    let later = |fixture: Fixture| fixture.with(|world| world.status = status.clone());
    assert_eq!(change(later(world().budget(1).starting(3))), Change::Numbers);
    assert_eq!(change(later(world().budget(1).updated(3))), Change::State, "an announcement");
    assert_eq!(change(later(world().budget(1).starting(3).paused())), Change::State);
}

#[test]
fn a_pod_that_its_controller_took_before_our_eviction_starts_the_interval() {
    let fixture = spaced(1)
        .refused(3, engine::world::Refusal::NotTried)
        .pod(3, |pod| pod.deletion = Some(ahead(30)));
    let fixture = fixture.with(|world| world.outcome.acted_at = Some(ago(1)));
    check(&fixture, "InProgress WaitingForInterval: -");
}

#[test]
fn a_pod_that_is_gone_counts_against_a_shared_budget_that_lags() {
    let shared = world().with(|world| {
        let counts = Budget {
            expected: 9,
            current_healthy: 9,
            desired_healthy: 8,
            ..budget_over(&world.pods, 4, 1)
        };
        world.budgets = vec![counts];
    });
    check(&shared.terminating(3), "InProgress WaitingForPods: -");
}

#[test]
fn an_eviction_stays_announced_until_a_row_records_it() {
    let announced = world().budget(1).decide().status;
    let scaled = world().budget(1).gone(3).with_set(|set| set.generation += 1);
    let decision = scaled.with(|world| world.status = announced.clone()).decide();
    assert_eq!(
        (decision.status.evicting.len(), &decision.status.evicting),
        (1, &announced.evicting)
    );
}
