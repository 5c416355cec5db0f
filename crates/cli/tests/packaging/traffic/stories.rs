//! What happens to an app. The steps are a header match, 10% and 70%; then a partition or blue-green has 100%.

use super::app::App;
use super::client::Sender::{Anyone, Tester};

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
    assert_eq!(app.answered(Anyone, tag), 0, "{}: {tag} got requests too early", app.name);
    raise_share(app, tag);
}

fn match_header(app: &App<'_>, tag: &str) {
    app.waits_at(1);
    app.splits(Tester, tag, 100);
    app.splits(Anyone, tag, 0);
}

fn raise_share(app: &App<'_>, tag: &str) {
    for (step, percent) in [(2, 10), (3, 70)] {
        app.approve();
        app.waits_at(step);
        app.splits(Anyone, tag, percent);
    }
    // The first step's match is gone.
    app.splits(Tester, tag, 70);
}

fn finish(app: &App<'_>, style: Style, tag: &str) {
    app.approve();
    if style == Style::BlueGreen {
        app.waits_at(4);
        app.splits(Anyone, tag, 100);
        app.approve();
    }
    app.ends_at(tag);
}

pub(super) fn to_the_third_step(app: &App<'_>, _: Style) {
    app.deploy("v2");
    route(app, "v2");
}

/// With an apply of the same chart in the middle, which takes away the pin and the weights.
pub(super) fn release(app: &App<'_>, style: Style) {
    to_the_third_step(app, style);
    let version = || app.run("kubectl get service web -o jsonpath={.metadata.resourceVersion}");
    let (routed, before) = (app.objects(), version());
    app.deploy("v2");
    assert_ne!(version(), before, "{}: the apply changed nothing", app.name);
    app.has_objects(&routed);
    app.splits(Anyone, "v2", 70);
    finish(app, style, "v2");
}

/// By Helm, whose apply also takes away the pin and the weights.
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
        app.splits(Anyone, "v2", 70);
        assert!(!app.has_pods_of("v3"), "{}: the third version is not held", app.name);
        app.run("sluice abort rollout/web");
        app.ends_at("v1");
        assert_eq!(app.answered(Anyone, "v3") + app.answered(Tester, "v3"), 0, "{}", app.name);
    } else if style == Style::Partition {
        // Too few stable Pods are left, so the 70% are spread over all Pods until the first step is routed.
        match_header(app, "v3");
        raise_share(app, "v3");
        finish(app, style, "v3");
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
    app.run("sluice abort rollout/web");
    app.ends_at("v1");
}
