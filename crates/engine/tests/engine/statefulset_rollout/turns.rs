//! The members of a group disrupt Pods one member at a time.

use engine::group::{Group, Member};
use engine::world::MemberActivity;

use super::fixture::{Fixture, ago, check, names, ready_pod, seconds, world};

const DUE: MemberActivity = MemberActivity::Releasing { started: false, waiting: false };
const AT_A_STEP: MemberActivity = MemberActivity::Releasing { started: true, waiting: true };

/// The rollout `web`, between `api` and `zoo`.
fn between(api: MemberActivity, zoo: MemberActivity) -> Fixture {
    let members = [("api", api), ("web", DUE), ("zoo", zoo)].map(|(name, activity)| Member {
        name: name.into(),
        activity,
        replicas: 1,
        pods: vec![ready_pod(9, "v1")],
        min_ready: seconds(0),
        evicting: false,
    });
    let group = Group { name: "shop".into(), members: members.into(), own: 1 };
    world().with(|world| world.placement.group = Some(group))
}

fn with_zoo(fixture: Fixture, change: fn(&mut Member)) -> Fixture {
    fixture.with(|world| change(&mut world.placement.group.as_mut().expect("a group").members[2]))
}

#[test]
fn the_turn_goes_by_name_unless_a_member_keeps_it() {
    for (api, zoo, turn) in [
        (DUE, DUE, "api"),
        (DUE, AT_A_STEP, "zoo"),
        (MemberActivity::Idle, MemberActivity::Failed, "zoo"),
        (AT_A_STEP, MemberActivity::RollingBack, "zoo"),
    ] {
        let status = check(&between(api, zoo).unready(1), "InProgress WaitingForTurn: -").status;
        names(&status.reason, &["group shop", turn]);
        assert_eq!(status.group.unwrap().turn.unwrap(), turn);
    }
    let status = check(&between(MemberActivity::Idle, DUE), "InProgress Evicting: evict 3").status;
    assert_eq!(status.group.unwrap().started_revision.unwrap(), "v2");
}

#[test]
fn a_change_waits_a_moment_for_those_of_earlier_members() {
    let fresh =
        between(MemberActivity::Idle, DUE).with(|world| world.status.last_progress = Some(ago(1)));
    check(&fresh, "InProgress WaitingForTurn: -");
}

#[test]
fn no_healthy_pod_goes_while_another_member_has_one_down() {
    let ours = || between(MemberActivity::Idle, MemberActivity::Idle);
    let down = with_zoo(ours(), |zoo| zoo.pods[0].ready_since = None);
    names(&check(&down, "InProgress GroupMemberDown: -").status.reason, &["zoo", "web-9"]);
    check(&with_zoo(ours(), |zoo| zoo.pods.clear()), "InProgress GroupMemberDown: -");
    check(&with_zoo(ours(), |zoo| zoo.evicting = true), "InProgress WaitingForTurn: -");
}

#[test]
fn a_rollback_goes_first_but_takes_only_unready_pods_beside_a_member_that_is_down() {
    let back = between(AT_A_STEP, DUE).going_back().at_most(3);
    check(&back, "InProgress Evicting: evict 3 2 1");
    let beside = with_zoo(back, |zoo| zoo.pods.clear());
    check(&beside.unready(0), "InProgress Evicting: evict 0");
}
