//! Pods that are down because of their Nodes.

use engine::front::batch_release::{ConditionKind, Control, Phase};
use engine::reason::Reason;
use engine::world::{NodeState, PodPhase};

use super::fixture::{Fixture, ago, daemons, on_delete, partition, pods, rolling, set};
use super::said::{check, names};

impl Fixture {
    fn dead_node(self, number: u32) -> Self {
        self.unready(number).change(number, |pod| pod.node_state = NodeState::Unreachable)
    }
}

#[test]
fn the_canary_is_not_spent_on_a_dead_node() {
    let agents = daemons(5).max_unavailable(pods(3));
    check(&agents.clone().dead_node(4), "1 Upgrading: evict 3");
    let successor = agents.starting(4).change(4, |pod| pod.phase = PodPhase::Pending).dead_node(4);
    check(&successor, "1 Upgrading: evict 3");
    let ready = check(&successor.updated(&[3]), "1 Ready: -");
    assert_eq!(ready.status.condition(ConditionKind::Surplus), None);
}

#[test]
fn the_last_batch_is_ready_without_a_tolerated_number_of_stranded_pods() {
    for kind in [daemons(5), on_delete(5), set(5).strategy(partition(1))] {
        let rest = kind.budget(2).at(2).updated(&[1, 2, 3, 4]).dead_node(0);
        check(&rest, "3 Ready: -");
        let strict = rest.release(|it| it.failure_threshold = Some(pods(0)));
        let late = strict.again().status(|it| it.last_progress = Some(ago(9000)));
        let status = check(&late, "3 Upgrading: -").status;
        names(&status.message, &["web-0", "Node n0 is unreachable"]);
        assert_eq!(status.conditions[0].reason, Reason::NodeUnavailable);
        assert_eq!(status.condition(ConditionKind::Stuck), None);
    }
}

#[test]
fn a_statefulset_that_was_handed_back_is_helped_past_a_stranded_pod() {
    let handed_back = set(5)
        .strategy(rolling())
        .saved(None)
        .body(|body| body.control = Control::Free)
        .release(|it| (it.batch_partition, it.immediate) = (None, false))
        .status(|it| it.phase = Some(Phase::Finalizing))
        .with(|world| world.awaited = true)
        .updated(&[4])
        .budget(3);
    check(&handed_back, "Finalizing: -");
    check(&handed_back.clone().dead_node(4), "Finalizing: evict 3 2");
    check(&handed_back.updated(&[0, 1, 2, 3]).dead_node(4), "Completed: -");
}
