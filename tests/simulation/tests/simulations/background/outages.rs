//! Whole runs with all the fake services.

use simulation::statefulset_rollout::{bench, outages, run_script};
use simulation::{FaultMode, in_virtual_time};

#[test]
#[ignore = "slow"]
fn seeds_with_outages_keep_every_guarantee_and_replay_exactly() {
    let run = |seed| {
        in_virtual_time(run_script(seed, &outages::script(seed), FaultMode::Rate(seed, 0.02)))
    };
    for seed in 0..24 {
        let broken = run(seed).broken;
        assert!(broken.is_empty(), "{broken:#?}\ncargo xtask simulate --services --seed {seed}");
    }
    assert_eq!(run(3).log, run(3).log);
}

#[test]
fn the_services_cost_at_most_two_percent_of_a_rollouts_virtual_time() {
    let pods = if std::env::var_os("SLUICE_TEST_ALL").is_some() { 1000 } else { 100 };
    let [plain, connected] =
        [false, true].map(|connected| in_virtual_time(bench::roll(pods, pods / 10, 20, connected)));
    assert!(connected.took <= plain.took.mul_f64(1.02), "{connected:?} against {plain:?}");
}
