//! Rollouts on Nodes that die, drain and fill up, groups that share a turn, and a failing API server.
//!
//! Replay one seed: `SEEDS=17 cargo test --profile sim --test simulations fleet_seeds -- --nocapture`.

mod shape;
mod script;
mod world;
mod member;
mod ledger;
mod promises;
mod turns;
mod run;
mod failing_server;

use std::ops::Range;

use simulation::{in_virtual_time, seeds};

use crate::nodes::script::Script;

fn check(name: &str, script: fn(u64) -> Script, usual: Range<u64>) {
    let (seeds, mut failed) = (seeds(usual), Vec::new());
    let traced = seeds.end == seeds.start + 1;
    for seed in seeds {
        let script = script(seed);
        let broken = in_virtual_time(run::run(seed, &script, traced));
        if !broken.is_empty() {
            println!("seed {seed}: {:?}\n  {}", script.shapes, broken.join("\n  "));
            failed.push(seed);
        }
    }
    assert!(
        failed.is_empty(),
        "seeds {failed:?} failed\nreplay: SEEDS={} cargo test --profile sim --test simulations {name}_seeds",
        failed[0]
    );
}

#[test]
fn fleet_seeds() {
    check("fleet", Script::fleet, 0..6);
}

#[test]
#[ignore = "slow"]
fn more_fleets() {
    check("fleet", Script::fleet, 6..64);
}

#[test]
#[ignore = "very slow"]
fn many_fleets() {
    check("fleet", Script::fleet, 64..192);
}

#[test]
fn group_seeds() {
    check("group", Script::group, 0..2);
}

#[test]
#[ignore = "slow"]
fn more_groups() {
    check("group", Script::group, 2..20);
}

#[test]
#[ignore = "very slow"]
fn many_groups() {
    check("group", Script::group, 20..80);
}
