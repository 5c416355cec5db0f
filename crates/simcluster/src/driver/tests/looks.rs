//! How often the driver looks, and in which order.

use super::*;

#[test]
fn one_seed_makes_one_history_and_another_makes_another() {
    let run = |seed| {
        let mut lab = Lab::with_set(seed, 5, |_| ());
        lab.create(BUDGETS, budget(&json!(2)));
        lab.pass(5);
        lab.set_image("app:v2");
        lab.pass(1);
        lab.evict(4).unwrap();
        lab.evict(3).unwrap();
        lab.pass(30);
        (lab.picture(), lab.driver.looks())
    };
    assert_eq!(run(7), run(7));
    assert_ne!(run(7).0, run(8).0);
}

#[test]
fn slow_controllers_notice_late_and_come_to_the_same_end() {
    let run = |factor| {
        let mut lab = Lab::with_set(22, 4, |_| ());
        lab.create(BUDGETS, budget(&json!(1)));
        lab.pass(60);
        lab.driver = lab.driver.slowed(factor);
        lab.set_image("app:v2");
        lab.evict(3).unwrap();
        let seconds = (1..=300).find(|_| {
            lab.pass(1);
            lab.evict(2) == Ok(())
        });
        lab.pass(300);
        (seconds.unwrap(), lab.images(), lab.status()["readyReplicas"].clone())
    };
    let (quick, slow) = (run(1), run(200));
    assert!(quick.0 <= 4 && slow.0 > 2 * quick.0, "{quick:?} {slow:?}");
    assert_eq!((quick.1, quick.2), (slow.1, slow.2));
}

#[test]
fn a_resting_controller_notices_its_pods_late_and_its_spec_at_once() {
    let mut lab = Lab::with_set(3, 3, |_| ());
    lab.driver.thrift.workload_rest = SignedDuration::from_secs(30);
    for (image, generation) in [("app:v2", 2), ("app:v3", 3)] {
        lab.set_image(image);
        lab.pass(1);
        assert_eq!(lab.status()["observedGeneration"], generation);
    }
    lab.evict(2).unwrap();
    lab.pass(20);
    assert!(lab.server.view().find(&PODS, "default", "web-2").is_none());
    lab.pass(20);
    assert!(lab.server.view().find(&PODS, "default", "web-2").is_some());
}

#[test]
fn a_cluster_at_rest_takes_no_look_at_all() {
    let mut lab = Lab::with_set(14, 3, |_| ());
    lab.create(BUDGETS, budget(&json!(1)));
    lab.pass(300);
    let (looks, revision) = (lab.driver.looks(), lab.server.view().revision());
    lab.pass(86_400);
    assert_eq!((lab.driver.looks(), lab.server.view().revision()), (looks, revision));
}

#[test]
fn a_log_cut_behind_the_drivers_back_loses_nothing() {
    let mut lab = Lab::with_set(15, 2, |_| ());
    lab.delete(&pod_key(1), None);
    lab.server.lock().store.compact();
    lab.pass(60);
    assert_eq!(lab.status()["readyReplicas"], 2);
}

#[test]
fn a_rollout_of_a_thousand_pods_takes_few_looks_a_pod() {
    let mut lab = Lab::with_set(16, 1000, |_| ());
    lab.create(BUDGETS, budget(&json!("10%")));
    lab.set_image("app:v2");
    lab.pass(5);
    let looks = lab.driver.looks();
    for wave in 0..10 {
        for ordinal in wave * 100..(wave + 1) * 100 {
            lab.evict(ordinal).unwrap();
        }
        lab.pass(10);
    }
    assert_eq!(lab.status()["updatedReplicas"], 1000);
    let each = (lab.driver.looks() - looks) / 1000;
    assert!(each <= 20, "{each} looks a Pod");
}

#[test]
fn a_brief_cluster_shows_the_same_counts_with_half_the_writes_of_pods() {
    let run = |brief| {
        let mut lab =
            Lab::with_thrift(18, Thrift { brief, ..Thrift::default() }).and_set(6, |_| ());
        lab.create(BUDGETS, budget(&json!(3)));
        lab.set_image("app:v2");
        lab.pass(5);
        let revision = lab.server.view().revision();
        (0..3).for_each(|ordinal| lab.evict(ordinal).unwrap());
        let mut counts = Vec::new();
        for seconds in [0, 2, 10] {
            lab.pass(seconds);
            let budget = lab.get(&Key::new(BUDGETS, "default", "web")).unwrap();
            counts.push((lab.status(), budget["status"]["disruptionsAllowed"].clone()));
        }
        let mut nodes: Vec<String> =
            (0..6).map(|i| lab.get(&pod_key(i)).unwrap()["spec"]["nodeName"].to_string()).collect();
        nodes.sort();
        let writes = lab.server.view().log_of(&PODS, revision).unwrap().len();
        ((counts, nodes), writes / 3)
    };
    let ((whole, many), (brief, few)) = (run(false), run(true));
    assert_eq!(brief, whole);
    assert_eq!((many, few), (9, 4));
}

#[test]
fn a_brief_cluster_reports_a_pod_that_will_fail_or_may_change_in_place_from_the_start() {
    let lab = &mut Lab::with_thrift(19, Thrift { brief: true, ..Thrift::default() });
    let gates = json!([{"conditionType": "InPlaceUpdateReady"}]);
    for (ordinal, image, gates) in
        [(0, "app:v1", None), (1, "crash:v1", None), (2, "app:v1", Some(gates))]
    {
        let mut spec = json!({"containers": [{"name": "main", "image": image}]});
        spec.as_object_mut().unwrap().extend(gates.map(|it| ("readinessGates", it)));
        lab.create(PODS, json!({"metadata": {"name": pod_key(ordinal).name, "namespace": "default"}, "spec": spec}));
    }
    lab.pass(1);
    let is_reported =
        |ordinal| pod::condition(&lab.get(&pod_key(ordinal)).unwrap(), "Ready").is_some();
    assert_eq!([0, 1, 2].map(is_reported), [false, true, true]);
}

#[test]
fn the_driver_runs_on_tokios_paused_clock() {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()
        .unwrap();
    runtime.block_on(async {
        let lab = Lab::new(17);
        let begun = tokio::time::Instant::now();
        let clock: Clock =
            Arc::new(move || start() + SignedDuration::try_from(begun.elapsed()).unwrap());
        tokio::spawn(lab.driver.drive(clock.clone()));
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        let object = json!({
            "metadata": {"name": "web-0", "namespace": "default"},
            "spec": {"containers": [{"name": "main", "image": "app:v1"}]},
        });
        lab.server
            .commit(WriteRequest::Create { collection: PODS, object }, "test", clock())
            .unwrap();
        tokio::time::sleep(std::time::Duration::from_secs(3)).await;
        let pod = lab.server.view().get(&pod_key(0)).unwrap().clone();
        assert!(pod::is_ready(&pod), "{pod:?}");
    });
}
