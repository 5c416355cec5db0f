//! Both resources under Argo CD or Flux, which apply a rejected version again and again.
//!
//! Replay one seed: `SEEDS=17 cargo test --profile sim --test simulations syncers::first_seeds -- --nocapture`.

mod script;
mod ledger;
mod run;

use std::ops::Range;

use scenarios::gitops::Tool;
use simulation::{in_virtual_time, seeds};

use crate::syncers::script::Script;

fn check(usual: Range<u64>) {
    let (seeds, mut failed) = (seeds(usual), Vec::new());
    let traced = seeds.end == seeds.start + 1;
    for seed in seeds {
        let script = Script::of(seed);
        let report = in_virtual_time(run::run(seed, &script));
        if traced {
            println!("{}", report.log.join("\n"));
        }
        if !report.broken.is_empty() {
            println!("seed {seed}: {script:?}\n  {}", report.broken.join("\n  "));
            failed.push(seed);
        }
    }
    assert!(
        failed.is_empty(),
        "seeds {failed:?} failed\nreplay: SEEDS={} cargo test --profile sim --test simulations syncers::first_seeds",
        failed[0]
    );
}

#[test]
fn first_seeds() {
    check(0..6);
}

#[test]
#[ignore = "slow"]
fn more_seeds() {
    check(6..24);
}

/// Scaling from zero while no operator leads, and a rollback by Helm before the operator's.
#[test]
#[ignore = "slow"]
fn seeds_with_races() {
    check(58..60);
    check(77..78);
}

#[test]
fn a_repeat_by_kubectl_breaks_the_promise() {
    for seed in 0..2 {
        let script = Script { tool: Tool::Kubectl, ..Script::of(seed) };
        let broken = in_virtual_time(run::run(seed, &script)).broken;
        assert!(broken.iter().any(|it| it.contains(" rejected: ")), "{broken:#?}");
    }
}
