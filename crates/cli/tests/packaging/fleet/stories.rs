//! What happens to a pool. A StatefulSet's Pod runs in the slot of its ordinal, so slot 8 is the first to be
//! updated and slot 0 the last.

use super::FIXTURES;
use super::app::Kind::{self, DaemonSet, Deployment, OnDelete, Partition, Percent};
use super::app::{App, LONG_DEADLINE, Plan, SHORT_DEADLINE};
use super::observer::Seen;
use super::pool::{Pool, SIZE};

const ALL: &[Kind] = &[Percent, Partition, OnDelete, DaemonSet, Deployment];
const STATEFUL: &[Kind] = &[Percent, Partition, OnDelete];
const CANARY: Plan = Plan { step: 1, pace: 3, more: "" };

fn begin(app: &App<'_>) {
    app.deploy();
    app.reaches_the_step();
}

fn ends_well(app: &App<'_>) {
    app.ends_with(SIZE, "v2");
    app.until("nothing is reported", |seen| {
        ["Blocked", "PodsStranded", "RolledBack"].iter().all(|it| seen.condition(it).is_none())
    });
    app.has_stable("v2");
}

pub(super) fn a_pool_upgrade_approves_nothing(pool: &mut Pool<'_>) {
    pool.install(ALL, CANARY);
    pool.each(begin);
    pool.add_nodes("new", 0..SIZE);
    pool.kubectl("cordon", "age=old");
    pool.drain("age=old");
    pool.kubectl("delete nodes", "age=old");
    pool.each(|app| {
        let updated = if app.kind.is_chosen() { SIZE } else { CANARY.step };
        app.until(&format!("{updated} of the new Nodes' Pods are updated"), |seen| {
            let moved = || seen.pods.values().filter(|it| it.ready && it.node.contains("new"));
            moved().count() == SIZE && moved().filter(|it| it.tag == "v2").count() == updated
        });
        app.until("it still waits at its step", |seen| match app.kind {
            Percent => {
                seen.status("phase") == "RolloutDone"
                    && seen.rollout["status"]["updatedReplicas"] == SIZE
            }
            _ => seen.status("currentStepState") == "StepPaused",
        });
        app.has_stable("v1");
        app.run("sluice abort web");
        app.ends_with(SIZE, "v1");
    });
}

pub(super) fn a_drain_gets_its_turn(pool: &mut Pool<'_>) {
    pool.install(STATEFUL, Plan { pace: 1, ..CANARY });
    pool.each(begin);
    pool.kubectl("cordon", "slot=0");
    pool.add_nodes("new", [0]);
    pool.each(|app| {
        app.approve();
        app.until("the release goes on", |seen| seen.taken.len() > 1);
    });
    pool.drain("age=old,slot=0");
    let node = pool.node(0);
    pool.each(|app| {
        ends_well(app);
        let turn = app.seen(|seen| seen.taken.iter().position(|it| it.pod.node == node)).unwrap();
        match app.kind.is_chosen() {
            true => assert_eq!(turn, 1, "the cordoned Node's Pod did not go next"),
            false => assert!(turn < SIZE - 1, "the drain had to wait for the whole release"),
        }
    });
}

pub(super) fn a_release_ends_beside_a_dead_node(pool: &mut Pool<'_>) {
    pool.install(ALL, CANARY);
    pool.kill("slot=8");
    let node = pool.node(8);
    pool.each(|app| {
        begin(app);
        if app.kind.is_chosen() {
            app.took_no("Pod of the dead Node for its step", |it| it.pod.node == node);
        }
        app.approve();
        if app.kind == Deployment {
            // Its Pods can run anywhere.
            app.ends_with(SIZE, "v2");
        } else {
            app.ends_with(SIZE - 1, "v2");
            app.says("PodsStranded", "NodeUnavailable", &node);
            app.says("PodsStranded", "NodeUnavailable", "unreachable");
        }
        app.has_stable("v2");
    });
    pool.revive("slot=8");
    pool.each(ends_well);
}

/// One Pod terminates on a dead Node, and one cannot return to a drained Node. That leaves room for one more.
pub(super) fn a_rollback_uses_the_room_that_is_left(pool: &mut Pool<'_>) {
    pool.install(ALL, Plan { step: 6, more: "tolerationSeconds=0", ..CANARY });
    pool.each(begin);
    pool.drain("slot=8");
    pool.kill("slot=7");
    pool.each(|app| {
        app.run("sluice abort web");
        let down = match app.kind {
            Deployment => 0,
            DaemonSet => 1,
            _ => 2,
        };
        app.ends_with(SIZE - down, "v1");
    });
    pool.kubectl("uncordon", "slot=8");
    pool.revive("slot=7");
    pool.each(|app| {
        app.ends_with(SIZE, "v1");
        app.has_stable("v1");
    });
}

pub(super) fn a_zone_outage_holds_a_release(pool: &mut Pool<'_>) {
    pool.install(ALL, Plan { step: 3, more: "byZone=true", ..CANARY });
    pool.each(begin);
    pool.kill("zone=c");
    let first_zone = [0, 1, 2].map(|slot| pool.node(slot));
    let unreachable = format!("{} is unreachable", pool.node(8));
    pool.each(|app| {
        app.approve();
        if app.kind == Deployment {
            return app.until("it goes on in the other zones", |seen| seen.ready("v2") >= 6);
        }
        app.says("Blocked", "NodeUnavailable", &unreachable);
        app.outlasts_its_deadline();
        if app.kind.is_chosen() {
            app.took_no("Pod beyond the first zone", |it| !first_zone.contains(&it.pod.node));
        }
    });
    pool.revive("zone=c");
    pool.each(|app| {
        ends_well(app);
        app.took_no("Pod twice", |it| it.pod.tag == "v2");
    });
}

pub(super) fn a_cordoned_volume_holds_both_ways(pool: &mut Pool<'_>) {
    let is_held = |app: &App<'_>| {
        app.says("Blocked", "NodeUnavailable", "cordoned");
        app.outlasts_its_deadline();
    };
    pool.install(STATEFUL, Plan { step: 2, pace: 1, ..CANARY });
    pool.kubectl("cordon", "slot=8");
    pool.each(|app| {
        app.deploy();
        is_held(app);
    });
    pool.kubectl("uncordon", "slot=8");
    pool.each(|app| app.reaches_the_step());

    pool.drain("slot=8");
    pool.each(|app| {
        app.run("sluice abort web");
        app.until("web-8 is back at v1", |seen| {
            seen.pods.get("web-8").is_some_and(|it| it.tag == "v1")
        });
        is_held(app);
    });
    pool.kubectl("uncordon", "slot=8");
    pool.each(|app| app.ends_with(SIZE, "v1"));
}

pub(super) fn a_template_that_loses_nodes_fails(pool: &mut Pool<'_>) {
    // No pace holds the DaemonSet's controller.
    pool.install(&[DaemonSet], Plan { pace: SIZE, ..CANARY });
    pool.each(|app| {
        let narrow = |zone: &str, left: usize| {
            let lost = format!("{} of its {SIZE} Nodes", SIZE - left);
            let said = app.change("nodeSelector/zone", zone);
            assert!(said.contains("Warning") && said.contains(&lost), "{said}");
            app.says("Blocked", "NodesLost", &lost);
            app.until("the lost Nodes' Pods are gone", |seen| seen.pods.len() == left);
        };
        narrow("misspelt", 0);
        app.set_deadline(SHORT_DEADLINE);
        app.until("it is rolled back", |seen| seen.condition("RolledBack").is_some());
        app.set_deadline(LONG_DEADLINE);
        app.ends_with(SIZE, "v1");

        narrow("a", 3);
        app.run("sluice retry web");
        app.until("the loss is accepted", |seen| seen.status("currentStepState") == "StepPaused");
        app.approve();
        app.ends_with(3, "v1");
    });
}

pub(super) fn a_failing_eviction_webhook_is_quoted(pool: &mut Pool<'_>) {
    // First, so that the API server has loaded it by the time of the release.
    pool.shell.run(&format!("kubectl apply -f {FIXTURES}/guard.yaml"));
    pool.install(&[Percent, OnDelete, DaemonSet], CANARY);
    pool.each(|app| {
        app.deploy();
        app.says("Blocked", "EvictionRefused", r#"failed calling webhook "guard.example.org""#);
        let since =
            |seen: &Seen| seen.condition("Blocked").map(|it| it["lastTransitionTime"].clone());
        let first = app.seen(|seen| since(seen));
        // Long enough for two more attempts.
        app.stays("it is blocked since the first refusal", 25, |seen| since(seen) == first);
        app.took_no("Pod past the webhook", |_| true);
    });
    pool.shell.run(&format!("kubectl delete -f {FIXTURES}/guard.yaml"));
    pool.each(|app| app.reaches_the_step());
}
