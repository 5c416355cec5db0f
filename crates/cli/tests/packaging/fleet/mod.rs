//! Releases while Nodes are drained, die and return, under Kubernetes' own scheduler and controllers.
//!
//! The stories run side by side. Each has a pool of nine Nodes in three zones, with several workloads on it.

mod app;
mod observer;
mod pool;
mod stories;

use crate::cluster::Cluster;
use crate::lifecycle::operator_leads;
use crate::shell::{Shell, items};
use observer::Observer;
use pool::Pool;
use std::thread;

const FIXTURES: &str = "crates/cli/tests/packaging/fixtures/fleet";

/// The name of its pool, and what happens there.
type Story = (&'static str, fn(&mut Pool<'_>));

/// With more flags for `controlplane up`.
fn start(flags: &str) -> Cluster {
    // The one Node is the operator's.
    let cluster = Cluster::with(&format!("--nodes 1 {flags}"));
    cluster.shell.run(&format!("kubectl apply -f {FIXTURES}/slots.yaml"));
    cluster.shell.run(
        "helm install sluice deploy/chart/sluice -n sluice-system --create-namespace \
            --set image.repository=$REGISTRY/sluice --set 'extraArgs={--leader-elect=false}'",
    );
    operator_leads(&cluster.shell);
    cluster
}

fn play(shell: &Shell, stories: &[Story]) {
    let observer = &Observer::start(shell);
    thread::scope(|scope| {
        for (name, story) in stories {
            scope.spawn(move || {
                let mut pool = Pool::new(shell, observer, name);
                story(&mut pool);
                pool.conclude();
            });
        }
    });
}

#[test]
#[ignore = "needs helm and a control plane"]
fn releases_stay_safe_through_drains_and_refusals() {
    let stories: &[Story] = &[
        ("upgrade", stories::a_pool_upgrade_approves_nothing),
        ("drain", stories::a_drain_gets_its_turn),
        ("cordon", stories::a_cordoned_volume_holds_both_ways),
        ("selector", stories::a_template_that_loses_nodes_fails),
        ("guarded", stories::a_failing_eviction_webhook_is_quoted),
    ];
    play(&start("--node-grace 1h").shell, stories);
}

/// Keep its pools few. The kubelets send their heartbeats one after another, so with many Nodes on a busy
/// machine, healthy ones would count as dead.
#[test]
#[ignore = "needs helm and a control plane"]
fn releases_stay_safe_while_nodes_die() {
    let stories: &[Story] = &[
        ("dead", stories::a_release_ends_beside_a_dead_node),
        ("rollback", stories::a_rollback_uses_the_room_that_is_left),
        ("outage", stories::a_zone_outage_holds_a_release),
    ];
    play(&start("").shell, stories);
}

#[test]
#[ignore = "needs helm and a control plane"]
fn an_operator_that_may_not_read_nodes_goes_by_the_pods() {
    let cluster = start("");
    let shell = &cluster.shell;
    let role = shell
        .run("kubectl get clusterroles -l app.kubernetes.io/component=operator -o name | head -1");
    let rules = shell.json(&format!("kubectl get {role} -o jsonpath={{.rules}}"));
    let rule = items(&rules).iter().position(|it| it["resources"][0] == "nodes").unwrap();
    shell.run(&format!(
        "kubectl patch {role} --type json -p '[{{op: remove, path: /rules/{rule}}}]'
        kubectl rollout restart deployment -n sluice-system"
    ));
    operator_leads(shell);
    shell.eventually("grep 'Nodes may not be read' $WORK/operator.log");
    play(shell, &[("unread", stories::a_release_ends_beside_a_dead_node)]);
}
