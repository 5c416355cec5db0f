//! What must hold of the shares at every tick. The README has a table of it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::reaction::REACTION;
use super::scene::Scene;
use super::script::{FIRST_IMAGE, Mishap, Step, Style, Traffic};
use crate::pods::number;

/// Follows a run from tick to tick. Its durations are readings of the reaction clock.
#[derive(Default)]
pub(super) struct Promises {
    now: Duration,
    /// When there last was something to react to. What the operator does by itself gets no reaction time.
    provoked: Duration,
    last_mishap: Duration,
    /// When each promise about the status last held.
    held: BTreeMap<&'static str, Duration>,
    /// Whether a mishap of this release can explain a lack of stable Pods.
    is_shaken: bool,
    /// The images that were let through to all Pods.
    approved: BTreeSet<String>,
    /// As at the last tick.
    index: Option<usize>,
    lacks_stable_pods: bool,
    /// What the last step allowed.
    allowed: f64,
    /// The last routed share that was kept; `None` if requests were spread over all Pods since.
    ceiling: Option<f64>,
    /// The image that its last step has given all requests.
    switched: Option<String>,
    pause: Option<Pause>,
}

struct Pause {
    image: String,
    index: usize,
    /// When its time is up, if it has a duration.
    ends: Option<Instant>,
}

impl Promises {
    pub(super) fn begin_release(&mut self) {
        self.is_shaken = false;
    }

    /// Starts the reaction time.
    pub(super) fn provoke(&mut self) {
        self.provoked = self.now;
    }

    pub(super) fn note(&mut self, mishap: Mishap, style: Style) {
        if matches!(mishap, Mishap::Apply | Mishap::Edit) || mishap.moves_pods_or_steps() {
            self.last_mishap = self.now;
        }
        if mishap.moves_pods_or_steps() {
            self.is_shaken |= (mishap, style) != (Mishap::Restore, Style::Canary);
            self.switched = None;
            self.provoke();
        }
    }

    /// The promises that are broken.
    pub(super) fn check(&mut self, scene: &Scene<'_>, now: Duration) -> Vec<String> {
        let tick = now - std::mem::replace(&mut self.now, now);
        self.follow_approvals(scene);
        self.follow_limits(scene);
        let leak = match scene.step() {
            Some(step) => self.leak_in_step(scene, step),
            None => self.leak_between_steps(scene),
        };
        let mut broken = vec![
            ("leak", leak.filter(|_| now - self.provoked > REACTION)),
            ("pause", self.early_pause(scene, tick)),
        ];
        for (name, fault) in [
            ("report", wrong_report(scene)),
            ("condition", wrong_condition(scene)),
            ("failing", needless_failure(scene)),
            ("preview", wrong_preview(scene)),
            (
                "kept",
                replaced_old_pods(scene).filter(|_| is_doubtful(&self.approved, &scene.released)),
            ),
            ("return", self.return_to_old(scene)),
        ] {
            let held = self.held.entry(name).or_insert(now);
            if fault.is_none() {
                *held = now;
            } else if now - *held > REACTION {
                broken.push((name, fault));
            }
        }
        broken.into_iter().filter_map(|(name, it)| Some(format!("{name}: {}", it?))).collect()
    }

    fn follow_approvals(&mut self, scene: &Scene<'_>) {
        let had_all_pods = scene.step().is_some_and(|it| scene.leaves_no_old_pod(it));
        if scene.is_disabled() {
            self.approved.extend([scene.template.to_owned(), scene.released.clone()]);
        } else if scene.reason("Progressing") == "Finalising" || had_all_pods {
            self.approved.insert(scene.released.clone());
        }
    }

    /// A limit that has only just come into force needs a write: that of a routed step, or that for an abandoned
    /// revision once the stable Pods are back.
    fn follow_limits(&mut self, scene: &Scene<'_>) {
        let index = scene.step().map(|_| scene.index);
        let is_routed = scene.step().is_some_and(|it| it.traffic != Traffic::Unrouted);
        let lacks_stable_pods = scene.has_fewer_stable_than(3, 4);
        if (is_routed && index > self.index) || (self.lacks_stable_pods && !lacks_stable_pods) {
            self.provoke();
        }
        (self.index, self.lacks_stable_pods) = (index, lacks_stable_pods);
    }

    fn leak_in_step(&mut self, scene: &Scene<'_>, step: Step) -> Option<String> {
        let (updated, allowed) = (scene.updated(), scene.allowed(step));
        let abandoned = scene.ordinary.to(|it| scene.is_abandoned(it));
        self.allowed = allowed;
        let is_routed = step.traffic != Traffic::Unrouted;
        let cannot_pin =
            scene.leaves_no_old_pod(step) || (self.is_shaken && scene.has_fewer_stable_than(1, 3));
        let awaits_stable_pods = abandoned > 0.0 && scene.has_fewer_stable_than(3, 4);
        if is_routed && (cannot_pin || (awaits_stable_pods && updated == 0.0)) {
            // Nobody can prevent this. `wrong_condition` demands that it is told.
            self.ceiling = None;
            if updated > allowed || abandoned > 0.0 {
                self.provoke();
            }
        } else if updated > allowed || (is_routed && abandoned > 0.0) {
            let index = scene.index;
            return Some(format!(
                "{updated}% updated and {abandoned}% abandoned, where step {index} allows {allowed}%"
            ));
        } else {
            self.ceiling = step.traffic.percent();
        }
        None
    }

    /// A revision that is given up gets no more than it had, and after a routed step nothing once the stable Pods
    /// can take over. One that has yet to start gets no more than its first step allows.
    fn leak_between_steps(&mut self, scene: &Scene<'_>) -> Option<String> {
        let is_doubtful = |image: &str| is_doubtful(&self.approved, image);
        let (got, by_pods) = (scene.ordinary.to(is_doubtful), scene.by_pods(is_doubtful));
        let early = scene.ordinary.to(|it| it == scene.template && is_doubtful(it));
        if scene.is_disabled() || (self.is_shaken && scene.ready(|it| !is_doubtful(it)) == 0) {
            self.ceiling = None;
            self.provoke();
        }
        let allowed = match self.ceiling {
            Some(share) if scene.has_fewer_stable_than(3, 4) => share,
            Some(_) => 0.0,
            None => by_pods.max(self.allowed),
        };
        let first = scene.script.steps[0].traffic.percent().unwrap_or(by_pods);
        (got > allowed || early > first).then(|| {
            format!("{got}% unapproved where {allowed}% may be, and {early}% before the first step")
        })
    }

    /// A pause begins with its share in effect, and only such time counts.
    fn early_pause(&mut self, scene: &Scene<'_>, tick: Duration) -> Option<String> {
        let last = self.pause.take().filter(|it| it.image == scene.released);
        let (step, index) = (scene.step()?, scene.index);
        let counts = scene.is_in_effect(step) || scene.leaves_no_old_pod(step);
        match last {
            Some(mut pause) if pause.index == index && scene.is_paused() => {
                pause.ends = pause.ends.map(|at| if counts { at } else { at + tick });
                self.pause = Some(pause);
                None
            }
            Some(pause) if pause.index < index => {
                // The status has whole seconds, for the start of a pause and for that of a divergence.
                let left = pause.ends?.duration_since(Instant::now());
                (left > 2 * REACTION).then(|| format!("step {} ends {left:?} early", pause.index))
            }
            _ if scene.is_paused() => {
                let ends = step.seconds.map(|it| Instant::now() + Duration::from_secs(it));
                self.pause = Some(Pause { image: scene.released.clone(), index, ends });
                let is_known = self.now - self.last_mishap > REACTION;
                (!counts && is_known)
                    .then(|| format!("step {index} begins to wait at {}%", scene.updated()))
            }
            _ => None,
        }
    }

    /// After a last step of 100 %, nobody meets the old version again.
    fn return_to_old(&mut self, scene: &Scene<'_>) -> Option<String> {
        let gives_all =
            |step: Step| step.traffic == Traffic::Share(100) && scene.is_in_effect(step);
        if scene.step().is_some_and(gives_all) {
            self.switched = Some(scene.released.clone());
        }
        self.switched.take_if(|image| image != scene.template);
        let new = self.switched.as_ref()?;
        let old = scene.ordinary.to(|it| it != new);
        (old > 0.0).then(|| format!("{old}% reach the old version again"))
    }
}

/// `status.trafficShare` is what flows. It may be missing only while all requests reach one version.
fn wrong_report(scene: &Scene<'_>) -> Option<String> {
    let reported = &scene.status()["trafficShare"];
    let stable = scene.ordinary.to(|it| it == scene.stable);
    if reported.is_null() {
        let new = scene.ordinary.to(|it| it == scene.template);
        let is_mixed = new > 0.0 && scene.ordinary.to(|it| it != scene.template) > 0.0;
        let is_due = (is_mixed || scene.status()["phase"] == "Progressing") && !scene.is_disabled();
        return is_due.then(|| format!("none, while {stable}% are stable"));
    }
    if scene.script.provider.is_scripted() && scene.is_paused() && reported["unverified"] != true {
        return Some(format!("{reported} passes for verified"));
    }
    let real = [
        ("updated", scene.updated()),
        ("stable", stable),
        ("abandoned", scene.ordinary.to(|it| scene.is_abandoned(it))),
        ("otherWorkloads", 0.0),
        ("failing", scene.ordinary.failing()),
    ];
    let is_right = |(field, real): &(&str, f64)| {
        let rounded = if real.fract() == 0.0 { *real } else { real.round().clamp(1.0, 99.0) };
        f64::from(number(&reported[*field])) == rounded
    };
    let has_match = scene.has_match;
    (!real.iter().all(is_right) || reported["matchesOfStep"].is_null() == has_match)
        .then(|| format!("{reported} instead of {real:?}, match: {has_match}"))
}

/// `TrafficDiverged` stands while a routed step's share is not kept, with a reason that the store bears out.
fn wrong_condition(scene: &Scene<'_>) -> Option<String> {
    let reason = scene.reason("TrafficDiverged");
    let step =
        scene.step().filter(|it| it.traffic != Traffic::Unrouted && !scene.is_in_effect(*it));
    let Some(step) = step else {
        return (!reason.is_empty()).then(|| format!("{reason} without a divergence"));
    };
    let abandoned = scene.ordinary.to(|it| scene.is_abandoned(it)) > 0.0;
    let exceeds =
        scene.updated() > scene.allowed(step) || abandoned || scene.ordinary.failing() > 0.0;
    let is_right = match reason {
        "" => !exceeds && !scene.is_paused(),
        "StableDown" => scene.ready(|it| it == scene.stable) == 0,
        "CanaryDown" => scene.ready(|it| it == scene.released) == 0,
        "TooFewStablePods" => scene.leaves_no_old_pod(step) || scene.has_fewer_stable_than(1, 3),
        "AbandonedPodsServe" => abandoned && scene.has_fewer_stable_than(3, 4),
        // Giving a share waits for grace periods. Taking one back does not.
        "RoutingPending" | "RoutingUndone" => !exceeds,
        _ => false,
    };
    (!is_right).then(|| format!("{reason:?} at {}% in step {}", scene.updated(), scene.index))
}

/// While a step waits, testers reach the new Pods and no others.
fn wrong_preview(scene: &Scene<'_>) -> Option<String> {
    let new = scene.preview.as_ref()?.to(|it| it == scene.released);
    let waits = scene.step().is_some() && scene.is_paused();
    (waits && new < 100.0 && scene.ready(|it| it == scene.released) > 0)
        .then(|| format!("{new}% reach the new Pods"))
}

fn is_doubtful(approved: &BTreeSet<String>, image: &str) -> bool {
    image != FIRST_IMAGE && !approved.contains(image)
}

/// The steps of the canary style cost no old Pod, whatever has happened.
fn replaced_old_pods(scene: &Scene<'_>) -> Option<String> {
    let (old, replicas) = (scene.live(|it| it != scene.released), scene.script.replicas);
    (scene.script.style == Style::Canary && scene.step().is_some() && old < replicas)
        .then(|| format!("{old} of {replicas} old Pods are left"))
}

/// No request fails while any Pod is ready.
fn needless_failure(scene: &Scene<'_>) -> Option<String> {
    let failing = scene.ordinary.failing().max(scene.marked.failing());
    (failing > 0.0 && scene.ready(|_| true) > 0).then(|| format!("{failing}% reach no Pod"))
}
