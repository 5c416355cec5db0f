//! Where requests go, read from the cluster's store without any code of the operator.

use simcluster::behaviour::View;
use simcluster::object::Object;

use super::entrance::{Entrance, MARKED, ORDINARY};
use super::store::Backend;
use crate::pods::{NAME, count, image};
use crate::recorder::{AfterWrite, RequestRecorder};

/// The Pods that a request can reach, each with its chance in percent. The rest fails.
pub(super) struct Destinations(Vec<(Object, f64)>);

impl Destinations {
    pub(super) fn of(view: &impl View, backends: &[(Backend, f64)]) -> Self {
        let total: f64 = backends.iter().map(|(_, weight)| weight).sum();
        let mut reached = Vec::new();
        for (backend, weight) in backends.iter().filter(|(_, weight)| *weight > 0.0) {
            let pods = backend.endpoints(view);
            let each = 100.0 * weight / (total * f64::from(count(pods.iter().copied())));
            reached.extend(pods.into_iter().map(|pod| (pod.clone(), each)));
        }
        Self(reached)
    }

    /// The percent that reach these images.
    pub(super) fn to(&self, is_meant: impl Fn(&str) -> bool) -> f64 {
        let meant = self.0.iter().filter(|(pod, _)| is_meant(image(&pod["spec"])));
        exact(meant.fold(0.0, |sum, (_, chance)| sum + chance))
    }

    pub(super) fn failing(&self) -> f64 {
        100.0 - self.to(|_| true)
    }
}

/// Without the error of adding floats, so that percents can be compared.
pub(super) fn exact(percent: f64) -> f64 {
    (percent * 1e6).round() / 1e6
}

/// What any route names for any request, with its weight.
pub(super) fn named_backends(view: &impl View) -> impl Iterator<Item = (Backend, f64)> {
    let both = |it: Entrance| [ORDINARY, MARKED].map(|request| it.backends(view, request));
    Entrance::all(view).into_iter().flat_map(both).flatten()
}

/// What gets requests. The user's Service counts even without a share, because clients may call it directly.
pub(super) fn used_backends(view: &impl View) -> Vec<Backend> {
    let mut used = vec![Backend::service(NAME)];
    for (backend, weight) in named_backends(view) {
        if weight > 0.0 && !used.contains(&backend) {
            used.push(backend);
        }
    }
    used
}

/// No write of the operator leaves a weight on a Service without ready Pods.
pub(super) fn check_write(
    recorder: &RequestRecorder,
    method: &str,
    path: &str,
) -> Option<AfterWrite> {
    let empty = |recorder: &RequestRecorder| {
        let view = recorder.server.view();
        used_backends(&*view).into_iter().find(|it| it.endpoints(&*view).is_empty())
    };
    let matters = method != "GET" && !path.ends_with("/status") && !path.contains("/leases");
    if !matters || !recorder.is_undisturbed() || empty(recorder).is_some() {
        return None;
    }
    let write = format!("{method} {path}");
    Some(Box::new(move |recorder| {
        Vec::from_iter(empty(recorder).map(|it| format!("empty: {it:?} after {write}")))
    }))
}
