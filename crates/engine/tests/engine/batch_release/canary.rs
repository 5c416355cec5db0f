use engine::front::Style;
use engine::front::batch_release::{CanaryStyle, Control, Mechanism, Phase, Rolling, Target};
use engine::mover::canary::CanaryDeployment;
use engine::world::CreateFailure;

use super::fixture::{Fixture, ago, deployment, percent, pod, sized};
use super::said::{check, names};

fn canary(name: &str, size: u32) -> CanaryDeployment {
    CanaryDeployment { name: name.into(), size, available: size, ..CanaryDeployment::default() }
}

/// A Deployment in the canary style, whose canary has so many ready Pods beside its own.
fn held(replicas: u32, size: Option<u32>) -> Fixture {
    let style = CanaryStyle {
        paused: true,
        rolling: Rolling::default(),
        revision: "v2".into(),
        current: size.map(|_| "copy".into()),
        needed: true,
        adopted: None,
    };
    deployment(replicas).body(|body| body.mechanism = Mechanism::Canary(style)).with(|world| {
        world.release.style = Style::Canary;
        world.canaries.all = Vec::from_iter(size.map(|size| canary("copy", size)));
        world.pods.extend((0..size.unwrap_or(0)).map(|number| pod(100 + number, "v2")));
    })
}

fn style(fixture: Fixture, change: impl FnOnce(&mut CanaryStyle)) -> Fixture {
    fixture.body(|body| {
        let Mechanism::Canary(style) = &mut body.mechanism else { panic!("no canary") };
        change(style);
    })
}

fn promoted(fixture: Fixture) -> Fixture {
    fixture.release(|it| (it.batch_partition, it.immediate) = (None, false))
}

/// The Deployment is handed back, and has so many available new Pods and so many old ones.
fn rolling(new: u32, old: u32) -> Fixture {
    let own = deployment(5).mechanism(|it| {
        (it.paused, it.recreate, it.rolling, it.saved) = (false, false, it.saved, None);
        it.new = Some(sized("web-v2", 2, new, 5));
        it.old = vec![sized("web-v1", 1, old, 5)];
    });
    promoted(own)
        .body(|body| body.control = Control::Free)
        .status(|status| status.phase = Some(Phase::Finalizing))
        .with(|world| world.canaries.all = vec![canary("copy", 3)])
}

#[test]
fn the_canary_is_sized_to_the_batch() {
    check(&held(5, None), "1 Upgrading: create canary 1");
    check(&held(5, Some(1)), "1 Ready: -");
    check(&held(5, Some(1)).unready(100), "1 Verifying: -");
    check(&held(5, Some(1)).at(1), "2 Upgrading: scale copy 3");
    check(&held(5, Some(1)).at(1).release(|it| it.paused = true), "2 Upgrading: -");
    check(&held(2, Some(1)).batches(&[percent(60)]), "1 Upgrading: scale copy 2");
    check(&style(held(5, None), |it| it.needed = false).updated(&[0]), "1 Ready: -");
    check(&style(held(5, Some(1)), |it| it.paused = false), "1 Upgrading: take paused");
}

#[test]
fn a_scale_down_lowers_the_canary_and_a_jump_back_does_not() {
    let jumped = held(5, Some(3)).at(1).again().at(0);
    check(&jumped, "1 Ready: -");
    let scaled = |replicas| jumped.clone().workload(|it| it.replicas = replicas);
    check(&scaled(1), "1 Upgrading: scale copy 1");
    check(&scaled(0).release(|it| it.paused = true), "1 Ready: scale copy 0");
}

#[test]
fn a_changed_template_leaves_the_canary_until_the_release_ends() {
    for (revision, needed) in [("v1", false), ("v3", true)] {
        let changed = style(held(5, Some(3)), |it| (it.current, it.needed) = (None, needed))
            .workload(|it| (it.update_revision, it.replicas) = (revision.into(), 2))
            .body(|body| body.aliases.clear());
        check(&changed, "1 Upgrading: -");
        let deleted = changed.release(|it| it.deleted = true);
        check(&deleted, "Finalizing: release to what it is");
        let left = deleted.body(|it| it.control = Control::Free);
        check(&left, "Finalizing: scale copy 0");
    }
}

#[test]
fn the_canary_stays_while_the_deployment_rolls_and_goes_before_the_release_completes() {
    check(&promoted(held(5, Some(3))), "Finalizing: release to surge 25% unavailable 25%");
    names(&check(&rolling(2, 3), "Finalizing: -").status.message, &["copy is removed afterwards"]);
    check(&rolling(3, 0), "Finalizing: -");
    check(&rolling(4, 0), "Finalizing: scale copy 0");
    let with = |canary| rolling(5, 0).with(|world| world.canaries.all = Vec::from_iter(canary));
    check(&with(Some(canary("copy", 0))), "Finalizing: -");
    check(
        &with(Some(CanaryDeployment { empty: true, ..canary("copy", 0) })),
        "Finalizing: delete copy",
    );
    check(&with(None), "Completed: -");
}

#[test]
fn the_canary_makes_room_for_a_deployment_that_does_not_get_on() {
    let quota = CreateFailure { message: "exceeded quota".into(), since: None };
    let late = rolling(2, 3).status(|it| it.last_progress = Some(ago(601)));
    for stalled in [
        rolling(2, 3).workload(|it| it.create_failure = Some(quota)),
        rolling(2, 3).with(|world| world.canaries.all[0].available = 0),
        rolling(2, 3).release(|it| it.immediate = true),
        late,
    ] {
        check(&stalled, "Finalizing: scale copy 0");
    }
}

#[test]
fn canaries_that_are_not_the_current_one_go() {
    let deleted = CanaryDeployment { terminating: true, ..canary("copy", 1) };
    check(&held(5, None).with(|it| it.canaries.all = vec![deleted]), "1 Upgrading: delete copy");
    let stray = held(5, Some(1)).with(|it| it.canaries.all.push(canary("stray", 2)));
    check(&stray, "1 Upgrading: scale stray 0");
    check(&held(5, Some(1)).with(|it| it.target = Target::Missing), "1 Upgrading: scale copy 0");
    let over = stray.release(|it| it.deleted = true).status(|it| it.phase = Some(Phase::Completed));
    check(&over, "Completed: scale copy 0");
}

#[test]
fn a_replica_set_is_hidden_before_the_batch_is_ready_and_in_a_pause() {
    let exposed = held(5, Some(1)).with(|it| it.canaries.all[0].exposed = Some("set".into()));
    check(&exposed, "1 Upgrading: hide set");
    check(&exposed.at(1).release(|it| it.paused = true), "2 Upgrading: hide set");
}

#[test]
fn an_orphan_is_left_to_the_next_canary_or_emptied_at_the_end() {
    let orphaned = |fixture: Fixture| {
        fixture.with(|it| (it.canaries.all, it.canaries.orphan) = (vec![], Some("set".into())))
    };
    check(&orphaned(held(5, None)), "1 Upgrading: create canary 1");
    check(&orphaned(rolling(5, 0)), "Finalizing: empty set");
    check(&orphaned(rolling(5, 0)).with(|it| it.canary_serves = true), "Finalizing: -");
}

#[test]
fn an_adopted_replica_set_is_emptied_once_the_canary_has_a_pod() {
    let restored = style(held(5, Some(1)), |it| it.adopted = Some("earlier".into()));
    check(&restored, "1 Upgrading: size earlier 0");
    check(&restored.unready(100).with(|it| it.canaries.all[0].available = 0), "1 Verifying: -");
}

#[test]
fn a_patch_that_leaves_the_selector_only_keeps_a_new_canary_from_being_made() {
    let patched = |size| held(5, size).with(|it| it.canaries.unselected_by = Some("app".into()));
    names(&check(&patched(None), "1 Upgrading: -").status.message, &["label app", "remove"]);
    check(&patched(Some(1)), "1 Ready: -");
}
