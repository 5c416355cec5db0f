//! Draws a script from a seed.

use fastrand::Rng;

use super::script::{Cue, Mishap, Provider, Script, Step, Style, Traffic};
use crate::rollout::kind::{KRUISE, Kind, NATIVE};

impl Script {
    /// The script of `seed`. Any six seeds in a row have each style with each provider.
    pub fn of(seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let style = [Style::Partition, Style::Canary, Style::BlueGreen][(seed % 3) as usize];
        let kinds: &[&Kind] = match style {
            Style::Partition => &[&NATIVE[0], &NATIVE[1], &KRUISE[0], &KRUISE[1]],
            Style::Canary => &[&NATIVE[0]],
            Style::BlueGreen => &[&NATIVE[0], &KRUISE[0]],
        };
        let kind = kinds[(seed / 6) as usize % kinds.len()];
        Self {
            style,
            provider: [Provider::Gateway, Provider::Ingress][(seed % 2) as usize],
            grace: 3,
            kind,
            steps: steps(&mut rng, style, kind),
            replicas: pick(&mut rng, &[1, 2, 4, 5, 6, 10]),
            has_gates: rng.u32(..6) == 0,
            releases: (0..2).map(|_| mishaps(&mut rng)).collect(),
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

fn mishaps(rng: &mut Rng) -> Vec<(Cue, Mishap)> {
    let cue = |rng: &mut Rng| match rng.u32(..8) {
        0..2 => Cue::Pause(rng.u32(1..3)),
        2..4 => Cue::After(rng.u64(2..8)),
        4 => Cue::Ending(rng.u64(..12)),
        _ => Cue::After(rng.u64(2..45)),
    };
    let mishap = |rng: &mut Rng| match rng.u32(..22) {
        0..4 => Mishap::KillOperator,
        4..6 => Mishap::Apply,
        6 => Mishap::LoseNewPods,
        7..9 => Mishap::LoseOldPods,
        9 => Mishap::Scale(rng.u32(1..7)),
        10..12 => Mishap::JumpBack,
        12 => Mishap::GiveShare(10),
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
