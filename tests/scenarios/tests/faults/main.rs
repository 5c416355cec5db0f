//! Faults on a real control plane. The operator runs as a process, and an independent watch checks its
//! guarantees.
//!
//! `SLUICE_CONTROLPLANE` names the binary built by `tests/controlplane/build.sh`.
//! `SLUICE_BIN` names the operator binary (`target/debug/sluice`). `SLUICE_FAULTS_SEED` runs one
//! seed. `SLUICE_FAULTS_ONLY` selects faults whose name contains one of its comma-separated words.

mod experiment;
mod min_ready;
mod observer;
mod operator;
mod plane;
mod proxy;

use std::path::{Path, PathBuf};

use experiment::Report;
use plane::Plane;

#[test]
#[ignore = "needs a control plane"]
fn every_promise_is_kept_whatever_part_of_the_cluster_fails() {
    check(run);
}

#[test]
#[ignore = "needs a control plane"]
fn the_min_ready_seconds_strategy_survives_outages() {
    check(min_ready::run);
}

fn check(run: impl AsyncFnOnce(PathBuf, PathBuf) -> Vec<String>) {
    let controlplane = setting("SLUICE_CONTROLPLANE").expect("SLUICE_CONTROLPLANE is set");
    let built = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/debug/sluice");
    let sluice = setting("SLUICE_BIN").map_or(built, PathBuf::from);
    assert!(sluice.is_file(), "{}: build it first (`cargo build -p sluice`)", sluice.display());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let failed = runtime.expect("a runtime").block_on(run(controlplane.into(), sluice));
    assert!(failed.is_empty(), "{} experiments failed:\n{}", failed.len(), failed.join("\n"));
}

fn setting(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

async fn run(controlplane: PathBuf, sluice: PathBuf) -> Vec<String> {
    let seed = setting("SLUICE_FAULTS_SEED").map(|seed| seed.parse().expect("a number"));
    let only = setting("SLUICE_FAULTS_ONLY").unwrap_or_default().to_lowercase();
    let mut plane = Plane::up(controlplane, &sluice).await;
    let mut failed = Vec::new();
    for (number, fault) in (1..).zip(experiment::ALL) {
        let name = format!("{fault:?}");
        if !only.is_empty() && !only.split(',').any(|part| name.to_lowercase().contains(part)) {
            continue;
        }
        let seed = seed.unwrap_or(number);
        let began = tokio::time::Instant::now();
        let mut report = experiment::run(&plane, &sluice, fault, seed, 1).await;
        if report.broken.is_empty() && !report.late.is_empty() {
            // It has kept its promises but not come to its end in time, which a busy machine does too.
            println!("late    {name}, seed {seed}, {:.0?}: {report:?}", began.elapsed());
            println!("second try: {name}, seed {seed}");
            report = experiment::run(&plane, &sluice, fault, seed, 2).await;
        }
        let Report { broken, late, actions } = report;
        let wrong: Vec<String> = broken.into_iter().chain(late).collect();
        let verdict = if wrong.is_empty() { "ok" } else { "FAILED" };
        println!("{verdict:7} {name}, seed {seed}, {:.0?}: {actions}", began.elapsed());
        if !wrong.is_empty() {
            let again = format!(
                "SLUICE_FAULTS_SEED={seed} SLUICE_FAULTS_ONLY={name} \
                 cargo test -p scenarios --test faults -- --ignored --nocapture"
            );
            println!("        {}\n        replay: {again}", wrong.join("\n        "));
            println!("        logs: {}", plane.keep_logs().display());
            failed.push(format!("{name}, seed {seed}: {wrong:?}; replay: {again}"));
        }
    }
    failed
}
