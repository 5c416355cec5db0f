//! How often the judgement fails healthy steps, and how often it catches regressions, on seeded
//! synthetic fleets. Exits with 1 if it misses a target.
//!
//! `cargo run --release -p engine --example accuracy [FIRST_SEED]`

mod checks;
mod fleet;
mod hazard;
mod random;
mod service;

use std::ops::RangeFrom;
use std::process::ExitCode;

use engine::analysis::Verdict;

use self::fleet::{Fleet, Harm, Trait};
use self::hazard::Hazard;

/// Steps for each trait and harm.
const STEPS: u64 = 400;
/// The targets, in percent of steps that fail.
const HEALTHY_AT_MOST: f64 = 1.0;
const DOUBLED_AT_LEAST: f64 = 95.0;
/// The target for each hazard, in percent of bad versions that fail or are held.
const STOPPED_AT_LEAST: f64 = 95.0;

struct Outcome {
    of: Trait,
    harm: Harm,
    pods: usize,
    verdict: Verdict,
    /// From when the first updated Pod was ready.
    minutes: i64,
}

fn main() -> ExitCode {
    let Ok(first) = std::env::args().nth(1).map_or(Ok(0), |seed| seed.parse::<u32>()) else {
        eprintln!("usage: accuracy [FIRST_SEED]");
        return ExitCode::from(2);
    };
    let mut seeds = u64::from(first)..;
    let (on_fleets, on_hazards) = (fleets(&mut seeds), hazards(&mut seeds));
    if on_fleets && on_hazards {
        return ExitCode::SUCCESS;
    }
    eprintln!(
        "missed: at most {HEALTHY_AT_MOST}% of healthy steps fail, at least {DOUBLED_AT_LEAST}% of doubled metrics \
         do, and at least {STOPPED_AT_LEAST}% of each hazard's bad versions are never promoted"
    );
    ExitCode::FAILURE
}

/// Prints the table of hazards, and returns whether it meets the targets.
fn hazards(seeds: &mut RangeFrom<u64>) -> bool {
    println!("\n| hazard | healthy: failed | healthy: held | bad: failed | bad: never promoted |");
    println!("| --- | ---: | ---: | ---: | ---: |");
    let row = |title: &str, [healthy, bad]: &[Vec<Verdict>; 2]| {
        let [failed, caught] =
            [healthy, bad].map(|it| share(it, |verdict| verdict == Verdict::Failed));
        let [delayed, stopped] =
            [healthy, bad].map(|it| share(it, |verdict| !verdict.lets_step_end()));
        println!(
            "| {title} | {failed:.1} | {:.1} | {caught:.1} | {stopped:.1} |",
            delayed - failed
        );
        (failed, stopped)
    };
    let (mut all, mut stops_each) = ([Vec::new(), Vec::new()], true);
    for (hazard, title) in Hazard::ALL {
        let verdicts = [false, true].map(|is_bad| {
            seeds.by_ref().take(STEPS as usize).map(|seed| hazard.play(seed, is_bad)).collect()
        });
        stops_each &= row(title, &verdicts).1 >= STOPPED_AT_LEAST;
        for (all, verdicts) in all.iter_mut().zip(verdicts) {
            all.extend(verdicts);
        }
    }
    row("**all**", &all).0 <= HEALTHY_AT_MOST && stops_each
}

/// Prints the table of fleets, and returns whether it meets the targets.
fn fleets(seeds: &mut RangeFrom<u64>) -> bool {
    let mut all = Vec::new();
    for (of, harm) in Trait::ALL.into_iter().flat_map(|of| Harm::ALL.map(|harm| (of, harm))) {
        for seed in seeds.by_ref().take(STEPS as usize) {
            let fleet = Fleet::new(seed, of, harm);
            let (verdict, minutes) = fleet.judge();
            all.push(Outcome { of, harm, pods: fleet.size(), verdict, minutes });
        }
    }

    println!("Percent of {} steps that failed:\n", all.len());
    println!("| fleets | healthy | +50% | ×2 | bursts | median minutes, ×2 |");
    println!("| --- | ---: | ---: | ---: | ---: | ---: |");
    for of in Trait::ALL {
        row(of.words(), all.iter().filter(|it| it.of == of));
    }
    row("those of 2 or 3 Pods", all.iter().filter(|it| it.pods <= 3));
    row("those of 100 Pods or more", all.iter().filter(|it| it.pods >= 100));
    row("**all**", all.iter());
    let held =
        Harm::ALL.map(|harm| format!("{:.1}", percent(all.iter(), harm, Verdict::Inconclusive)));
    println!("\nStill held at the end, in percent: {}", held.join(", "));

    let failed = |harm| percent(all.iter(), harm, Verdict::Failed);
    failed(Harm::None) <= HEALTHY_AT_MOST && failed(Harm::Double) >= DOUBLED_AT_LEAST
}

fn row<'a>(title: &str, steps: impl Iterator<Item = &'a Outcome> + Clone) {
    let failed =
        Harm::ALL.map(|harm| format!("{:.1}", percent(steps.clone(), harm, Verdict::Failed)));
    let caught = steps.filter(|it| it.harm == Harm::Double && it.verdict == Verdict::Failed);
    let mut minutes: Vec<i64> = caught.map(|it| it.minutes).collect();
    minutes.sort_unstable();
    let median = minutes.get(minutes.len() / 2).map_or("none".to_owned(), i64::to_string);
    println!("| {title} | {} | {median} |", failed.join(" | "));
}

fn percent<'a>(steps: impl Iterator<Item = &'a Outcome>, harm: Harm, verdict: Verdict) -> f64 {
    let verdicts: Vec<Verdict> = steps.filter(|it| it.harm == harm).map(|it| it.verdict).collect();
    share(&verdicts, |it| it == verdict)
}

fn share(verdicts: &[Verdict], counts: impl Fn(Verdict) -> bool) -> f64 {
    100.0 * verdicts.iter().filter(|it| counts(**it)).count() as f64 / verdicts.len() as f64
}
