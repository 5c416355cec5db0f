//! How background tasks run beside the loop.

use std::time::Duration;

use cluster::Leadership;
use controller::{Context, Controller, ControllerSettings, Metrics, Triggers};
use objects::{Front, Key, Subject};
use serde_json::Value;
use simulation::{Harness, in_virtual_time, wait_for};
use tokio::sync::{oneshot, watch};
use tokio::time::timeout;

use super::{STATEFULSET_ROLLOUTS, list, request, statefulset_rollout, wait};

pub(crate) async fn status(harness: &Harness) -> Value {
    list(harness, STATEFULSET_ROLLOUTS).await[0]["status"].clone()
}

pub(crate) async fn until_done(harness: &Harness) {
    let done = || async { status(harness).await["phase"] == "RolloutDone" };
    let reached = wait_for(Duration::from_secs(90), done).await;
    assert!(reached.is_ok(), "{:#}", status(harness).await);
}

#[test]
fn a_stop_waits_for_a_task_to_finish_its_queue() {
    in_virtual_time(async {
        let harness = Harness::start(1).await;
        let (finish, mut finished) = oneshot::channel();
        let operator =
            harness.operator_with(harness.router(), "one", ControllerSettings::default(), |it| {
                it.spawn(|_, mut inbox| async move {
                    while inbox.next().await.is_some() {
                        wait(5).await;
                    }
                    finish.send(()).unwrap();
                });
            });
        request(&harness, "POST", STATEFULSET_ROLLOUTS, statefulset_rollout("app:v1")).await;
        until_done(&harness).await;
        operator.stop().await.unwrap();
        assert_eq!(finished.try_recv(), Ok(()));
    });
}

#[test]
fn a_task_that_hangs_delays_neither_a_rollout_nor_the_stop_for_long() {
    in_virtual_time(async {
        let harness = Harness::start(1).await;
        let operator =
            harness.operator_with(harness.router(), "one", ControllerSettings::default(), |it| {
                it.spawn(|_, _| std::future::pending());
            });
        request(&harness, "POST", STATEFULSET_ROLLOUTS, statefulset_rollout("app:v1")).await;
        until_done(&harness).await;
        timeout(Duration::from_secs(20), operator.stop()).await.unwrap().unwrap();
    });
}

#[test]
fn a_step_is_one_reconcile_and_an_idle_rollout_can_be_woken_by_its_key() {
    in_virtual_time(async {
        let (harness, triggers) = (Harness::start(1).await, Triggers::new());
        let mut controller = Controller::new(Context {
            client: harness.client(),
            clock: harness.clock.clone(),
            settings: ControllerSettings::default(),
            leadership: watch::channel(Leadership::ALONE).1,
            metrics: Metrics::default(),
            triggers: triggers.clone(),
        });
        let mut step = async || {
            timeout(Duration::from_secs(600), controller.step()).await.ok().map(Result::unwrap)
        };
        let web = Subject::new(Front::StatefulsetRollout, Key::new("default", "web"));
        request(&harness, "POST", STATEFULSET_ROLLOUTS, statefulset_rollout("app:v1")).await;
        assert_eq!(step().await, Some(web.clone()));
        wait(60).await;
        assert_eq!(
            status(&harness).await["phase"],
            "RolloutInProgress",
            "nothing runs between steps"
        );
        while step().await.is_some() {}
        assert_eq!(status(&harness).await["phase"], "RolloutDone");
        triggers.wake(web.clone());
        assert_eq!((step().await, step().await), (Some(web), None));
    });
}
