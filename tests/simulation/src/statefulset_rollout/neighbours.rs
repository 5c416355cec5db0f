//! Seeded scripts among a StatefulsetRollout's neighbours: Helm, scaling to zero, and backups.

use super::script::{Script, Start, Step};

/// The script of a seed.
pub fn script(seed: u64) -> Script {
    let mut rng = fastrand::Rng::with_seed(seed ^ 0x00ba_c0ff);
    let start =
        Start { applier: rng.u8(..3) > 0, rolls_back: rng.bool(), ..Script::of(seed).start };
    let mut steps = Vec::new();
    // A good version, a broken one on top of it, and a third on top of that.
    for image in ["app:v2", "app:broken", "app:v3"] {
        let percent = [25, 50, 100][rng.usize(..3)];
        steps.extend([Step::Roll { image: image.to_owned(), percent }, Step::Wait(rng.u32(5..90))]);
        for _ in 0..rng.u32(1..3) {
            match rng.u8(..6) {
                0 => steps.extend([
                    Step::Scale(0),
                    Step::Wait(rng.u32(5..150)),
                    Step::Scale(start.replicas),
                ]),
                1 | 2 => steps.push(Step::Restore),
                3 => steps.push(Step::Kill),
                // Past the deadline.
                _ => steps.push(Step::Wait(150)),
            }
            steps.push(Step::Wait(rng.u32(5..40)));
        }
    }
    Script { last_replicas: start.replicas, start, steps, last_image: "app:v3".to_owned() }
}
