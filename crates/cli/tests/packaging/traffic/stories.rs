//! What happens to an app. The steps are a header match, 10% and 70%; then a partition or blue-green has 100%.

use super::app::App;
use super::client::{ANYONE, TESTER};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Style {
    Partition,
    Canary,
    BlueGreen,
}

impl Style {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Partition => "partition",
            Self::Canary => "canary",
            Self::BlueGreen => "blue-green",
        }
    }
}

/// Follows the three routed steps of a version that is deployed.
fn route(app: &App<'_>, tag: &str) {
    match_header(app, tag);
    for (step, percent) in [(2, 10), (3, 70)] {
        app.approve();
        app.waits_at(step);
        app.splits(ANYONE, tag, percent);
    }
    // The first step's match is gone.
    app.splits(TESTER, tag, 70);
}

pub(super) fn match_header(app: &App<'_>, tag: &str) {
    app.waits_at(1);
    app.matches(TESTER, tag);
    app.splits(ANYONE, tag, 0);
    app.never_reached(ANYONE, tag);
}

fn finish(app: &App<'_>, style: Style, tag: &str) {
    app.approve();
    if style == Style::BlueGreen {
        app.waits_at(4);
        app.splits(ANYONE, tag, 100);
        app.approve();
    }
    app.ends_at(tag);
}

pub(super) fn to_the_third_step(app: &App<'_>, _: Style) {
    app.deploy("v2");
    route(app, "v2");
}

/// With an apply of the same chart in the middle, which takes away an HTTPRoute's weights, but not the pin.
pub(super) fn release(app: &App<'_>, style: Style) {
    to_the_third_step(app, style);
    let generation = || app.run("kubectl get httproutes -o jsonpath={..metadata.generation}");
    let (routed, before) = (app.objects(), generation());
    app.deploy("v2");
    assert!(before.is_empty() || generation() != before, "{}: the apply changed nothing", app.name);
    app.has_objects(&routed);
    app.splits(ANYONE, "v2", 70);
    assert!(!app.has_served("web", "v2"), "{}: the pin was gone", app.name);
    finish(app, style, "v2");
}

/// By Helm, whose apply also takes away an HTTPRoute's weights.
pub(super) fn rollback(app: &App<'_>, style: Style) {
    to_the_third_step(app, style);
    app.run("helm rollback web 1 --server-side=true");
    app.ends_at("v1");
}

pub(super) fn third_version(app: &App<'_>, style: Style) {
    to_the_third_step(app, style);
    app.deploy("v3");
    if style == Style::BlueGreen {
        app.says("please rollback first");
        app.splits(ANYONE, "v2", 70);
        assert!(!app.has_pods_of("v3"), "{}: the third version is not held", app.name);
        app.abort();
        app.never_reached(ANYONE, "v3");
        app.never_reached(TESTER, "v3");
    } else {
        route(app, "v3");
        finish(app, style, "v3");
    }
}

/// At a share that the stable Pods can take back at once.
pub(super) fn early_third_version(app: &App<'_>, style: Style) {
    app.deploy("v2");
    match_header(app, "v2");
    app.approve();
    app.waits_at(2);
    app.deploy("v3");
    route(app, "v3");
    finish(app, style, "v3");
}

/// The release waits while the operator may not write Services and routes.
pub(super) fn forbidden(app: &App<'_>) {
    app.deploy("v2");
    app.says("TrafficForbidden");
    let shown = app.run("sluice get rollout/web");
    assert!(shown.contains("trafficRouting.enabled"), "{shown}");
    assert!(!app.has_pods_of("v2"), "{}: the release began without routing", app.name);
}

/// Goes on after [`forbidden`], and is rolled back by the operator.
pub(super) fn granted(app: &App<'_>, _: Style) {
    route(app, "v2");
    app.abort();
}
