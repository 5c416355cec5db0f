//! What happens to an app with a GRPCRoute, or with several Services and routes.

use super::app::App;
use super::client::{ADMIN, ANYONE, API, AUDIT, CALL, CHECKOUT, Request};

pub(super) const CALLS: &[Request] = &[CALL, CALL.of_tester(), CHECKOUT, AUDIT.of_tester()];
/// One for each pair of a Service and a route.
pub(super) const FOR_EACH_ROUTE: &[Request] = &[ANYONE, ADMIN, API, CALL];

/// By a header, by a method, and by weight.
pub(super) fn grpc(app: &App<'_>) {
    app.deploy("v2");
    app.waits_at(1);
    app.matches(CALL.of_tester(), "v2");
    app.never_reached(CHECKOUT, "v2");
    app.approve();
    app.waits_at(2);
    app.matches(CHECKOUT, "v2");
    app.splits(CALL.of_tester(), "v2", 0);
    app.never_reached(CALL, "v2");
    app.approve();
    app.waits_at(3);
    app.splits(CALL, "v2", 70);
    app.splits(CHECKOUT, "v2", 70);
    app.approve();
    app.ends_at("v2");
}

pub(super) fn to_the_share(app: &App<'_>) {
    app.deploy("v2");
    app.waits_at(1);
    for request in FOR_EACH_ROUTE {
        app.matches(request.of_tester(), "v2");
        app.never_reached(*request, "v2");
    }
    app.approve();
    app.waits_at(2);
    FOR_EACH_ROUTE.iter().for_each(|request| app.splits(*request, "v2", 10));
}

/// With an apply in the middle, which takes away the weights of all routes, but no pin.
pub(super) fn release(app: &App<'_>) {
    to_the_share(app);
    let routed = app.objects();
    app.deploy("v2");
    app.has_objects(&routed);
    app.splits(ADMIN, "v2", 10);
    for service in ["web", "admin"] {
        assert!(!app.has_served(service, "v2"), "{}: the pin of {service} was gone", app.name);
    }
    app.approve();
    app.ends_at("v2");
}
