//! Draws a script from a seed.

use fastrand::Rng;

use super::provider::Provider;
use super::script::{Cue, Mishap, Script, Step, Style, Traffic};
use crate::rollout::kind::{KRUISE, Kind, NATIVE};

impl Script {
    /// The script of `seed`. Any ten seeds in a row have each provider, and any thirty have it in each style.
    pub fn of(seed: u64) -> Self {
        let mut script = Self::through(Provider::ALL[seed as usize % Provider::ALL.len()], seed);
        let mut rng = Rng::with_seed(!seed);
        for release in &mut script.releases {
            let mishap =
                pick(&mut rng, &[Mishap::Edit, Mishap::Edit, Mishap::Apply, Mishap::Restore]);
            release.insert(rng.usize(..=release.len()), (cue(&mut rng), mishap));
        }
        script
    }

    /// The same for any provider, without the further edit, apply or restore in each release.
    pub fn through(provider: Provider, seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let has_route = provider.preview().is_none();
        // The partition style has no step of 0 %.
        let first = if has_route { Style::Partition } else { Style::BlueGreen };
        let style = [first, Style::Canary, Style::BlueGreen][(seed % 3) as usize];
        let kinds: &[&Kind] = match style {
            Style::Partition => &[&NATIVE[0], &NATIVE[1], &KRUISE[0], &KRUISE[1]],
            Style::Canary => &[&NATIVE[0]],
            Style::BlueGreen => &[&NATIVE[0], &KRUISE[0]],
        };
        let kind = kinds[(seed / 6) as usize % kinds.len()];
        let mut steps = steps(&mut rng, style, kind);
        if !has_route {
            let last = if style == Style::Canary { steps[2].traffic } else { Traffic::Share(100) };
            let second = pick(&mut rng, &[Traffic::Share(0), last]);
            for (step, traffic) in steps.iter_mut().zip([Traffic::Share(0), second, last]) {
                step.traffic = traffic;
            }
        }
        let share = if has_route { 10 } else { 0 };
        Self {
            style,
            provider,
            grace: 3,
            kind,
            steps,
            replicas: pick(&mut rng, &[1, 2, 4, 5, 6, 10]),
            has_gates: rng.u32(..6) == 0,
            releases: (0..2).map(|_| mishaps(&mut rng, share)).collect(),
        }
    }
}

fn steps(rng: &mut Rng, style: Style, kind: &Kind) -> Vec<Step> {
    use Traffic::{Header, Share, Unrouted};
    let least = Share(u32::from(style != Style::BlueGreen));
    let first = pick(rng, &[least, Share(5), Share(20), Header]);
    let second = pick(rng, &[Share(50), Share(50), Header, Unrouted, Unrouted]);
    let size = if second == Unrouted { pick(rng, &[50, 60, 80]) } else { 50 };
    let last =
        if style == Style::Partition { Unrouted } else { pick(rng, &[Share(100), Unrouted]) };
    // A blue-green CloneSet starts all its new Pods at once.
    let whole = style == Style::BlueGreen && kind.is_kruise();
    let step = |(percent, traffic)| Step {
        percent: if whole { 100 } else { percent },
        traffic,
        seconds: pick(rng, &[None, None, Some(12)]),
    };
    [(20, first), (size, second), (100, last)].map(step).into()
}

fn cue(rng: &mut Rng) -> Cue {
    match rng.u32(..8) {
        0..2 => Cue::Pause(rng.u32(1..3)),
        2..4 => Cue::After(rng.u64(2..8)),
        4 => Cue::Ending(rng.u64(..12)),
        _ => Cue::After(rng.u64(2..45)),
    }
}

fn mishaps(rng: &mut Rng, share: u32) -> Vec<(Cue, Mishap)> {
    let mishap = |rng: &mut Rng| match rng.u32(..22) {
        0..4 => Mishap::KillOperator,
        4..6 => Mishap::Apply,
        6 => Mishap::LoseNewPods,
        7..9 => Mishap::LoseOldPods,
        9 => Mishap::Scale(rng.u32(1..7)),
        10..12 => Mishap::JumpBack,
        12 => Mishap::GiveShare(share),
        13..16 => Mishap::RollBack,
        16..19 => Mishap::ThirdVersion,
        19 => Mishap::SickVersion,
        20 => Mishap::StaleStatus,
        _ => Mishap::Disable,
    };
    (0..rng.u32(1..4)).map(|_| (cue(rng), mishap(rng))).collect()
}

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.usize(..choices.len())]
}
