//! The release server with several embedded clusters and their operators, in virtual time.
//!
//! A seed gives a [`script`] of requests and mishaps, which [`run`] plays. After every step,
//! [`ledger`] has judged each write that changed a Pod template, and [`progress`] checks that
//! every accepted request is carried out or shown as blocked.
//!
//! [`automatic`] plays releases that their checks promote, with freezes, repeated jobs and a syncer.
#![allow(clippy::unwrap_used, reason = "helpers of tests may panic too")]

mod automatic;
mod cluster;
mod ledger;
mod link;
mod process;
mod progress;
mod run;
mod script;
mod time;

use std::ops::Range;

use script::Script;

/// A seed or a range such as `0..500`, to play instead of the first seeds.
const SEEDS: &str = "SLUICE_SEEDS";

fn check(seeds: Range<u64>, play: fn(u64) -> Result<(), String>) {
    let mut failed = Vec::new();
    for seed in seeds {
        if let Err(story) = play(seed) {
            eprintln!("{story}\nreplay: {SEEDS}={seed} cargo test -p server --test simulation\n");
            failed.push(seed);
        }
    }
    assert!(failed.is_empty(), "these seeds broke a promise: {failed:?}");
}

fn by_hand(seed: u64) -> Result<(), String> {
    run::play(&Script::of(seed))
}

fn chosen_or(seeds: Range<u64>) -> Range<u64> {
    let Ok(chosen) = std::env::var(SEEDS) else { return seeds };
    let number = |text: &str| text.parse().expect("a seed, or a range such as 0..500");
    match chosen.split_once("..") {
        Some((first, end)) => number(first)..number(end),
        None => number(&chosen)..number(&chosen) + 1,
    }
}

#[test]
fn first_seeds() {
    check(chosen_or(0..3), by_hand);
}

#[test]
#[ignore = "slow"]
fn automatic_releases() {
    check(chosen_or(0..2), automatic::play);
}

#[test]
#[ignore = "slow"]
fn seeds_3_to_8() {
    check(3..9, by_hand);
}

#[test]
#[ignore = "very slow"]
fn seeds_9_to_17() {
    check(9..18, by_hand);
}
