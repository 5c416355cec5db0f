//! Where requests go, read from the cluster's store without any code of the operator.

use std::cmp::Reverse;

use simcluster::behaviour::View;
use simcluster::json::Value;
use simcluster::object::{Collection, Key, Object, PODS};

use crate::pods::{NAME, NAMESPACE, count, image, is_ready, number};
use crate::recorder::{AfterWrite, RequestRecorder};

pub(super) const SERVICES: Collection = Collection::known("", "services");
pub(super) const INGRESSES: Collection = Collection::known("networking.k8s.io", "ingresses");
pub(super) const ROUTES: Collection = Collection::known("gateway.networking.k8s.io", "httproutes");

/// A GET without a query.
#[derive(Clone, Copy)]
pub(super) struct Request {
    path: &'static str,
    header: Option<(&'static str, &'static str)>,
}

/// One that fits no step's match.
pub(super) const ORDINARY: Request = Request { path: "/cart", header: None };
/// One that fits the match of a step.
pub(super) const MARKED: Request = Request { header: Some(("x-canary", "yes")), ..ORDINARY };

impl Request {
    fn has(self, name: &str, value: &str) -> bool {
        self.header.is_some_and(|it| it.0.eq_ignore_ascii_case(name) && it.1 == value)
    }

    /// How well a path fits: an exact one is best, and then the longest prefix.
    fn fit(self, kind: &Value, path: &Value) -> Option<(bool, usize)> {
        let (exact, path) = (*kind == "Exact", text(path));
        let rest = self.path.strip_prefix(path.trim_end_matches('/'))?;
        let fits = if exact { self.path == path } else { rest.is_empty() || rest.starts_with('/') };
        fits.then_some((exact, path.len()))
    }
}

/// The Pods that a request can reach, each with its chance in percent. The rest fails.
pub(super) struct Destinations(Vec<(Object, f64)>);

impl Destinations {
    pub(super) fn of(view: &impl View, request: Request) -> Self {
        let backends = backends(view, request);
        let total: u32 = backends.iter().map(|(_, weight)| weight).sum();
        let mut reached = Vec::new();
        for (service, weight) in backends.into_iter().filter(|(_, weight)| *weight > 0) {
            let pods = endpoints(view, service);
            let each = 100.0 * f64::from(weight) / f64::from(total * count(pods.iter().copied()));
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

/// The Services that the routes name for a request, with their weights.
pub(super) fn backends(view: &impl View, request: Request) -> Vec<(&str, u32)> {
    by_route(view, request).or_else(|| by_ingress(view, request)).unwrap_or_default()
}

/// The Gateway API's precedence: the path, a method, the number of headers, and then the first rule.
fn by_route(view: &impl View, request: Request) -> Option<Vec<(&str, u32)>> {
    let rank = |it: &Value| {
        let fits = items(&it["headers"])
            .all(|it| request.has(text(&it["name"]), text(&it["value"])))
            && it["method"].as_str().is_none_or(|method| method == "GET")
            && items(&it["queryParams"]).next().is_none();
        let path = request.fit(&it["path"]["type"], &it["path"]["value"]).filter(|_| fits)?;
        Some((path, !it["method"].is_null(), items(&it["headers"]).count()))
    };
    let (_, rule) = items(&get(view, ROUTES, NAME)?["spec"]["rules"])
        .filter_map(|rule| Some((items(&rule["matches"]).filter_map(rank).max()?, rule)))
        .min_by_key(|(rank, _)| Reverse(*rank))?;
    Some(items(&rule["backendRefs"]).map(|it| (text(&it["name"]), number(&it["weight"]))).collect())
}

/// As ingress-nginx: a canary Ingress joins the same path of an ordinary one, and its header beats its weight.
fn by_ingress(view: &impl View, request: Request) -> Option<Vec<(&str, u32)>> {
    let best = |canary: bool| {
        let ingresses = view.list(&INGRESSES, Some(NAMESPACE));
        let ingresses = ingresses.filter(|it| (nginx(it, "canary") == Some("true")) == canary);
        let paths = ingresses.flat_map(|ingress| {
            let paths = items(&ingress["spec"]["rules"]).flat_map(|it| items(&it["http"]["paths"]));
            paths.filter_map(move |it| {
                let fit = request.fit(&it["pathType"], &it["path"])?;
                Some((fit, text(&it["backend"]["service"]["name"]), ingress))
            })
        });
        paths.max_by_key(|(fit, ..)| *fit)
    };
    let (fit, main, _) = best(false)?;
    let Some((_, canary, ingress)) = best(true).filter(|it| it.0 == fit) else {
        return Some(vec![(main, 1)]);
    };
    let value = nginx(ingress, "canary-by-header-value").unwrap_or("always");
    if nginx(ingress, "canary-by-header").is_some_and(|name| request.has(name, value)) {
        return Some(vec![(canary, 1)]);
    }
    let read = |name| nginx(ingress, name).and_then(|it| it.parse::<u32>().ok());
    let weight = read("canary-weight").unwrap_or(0);
    let rest = read("canary-weight-total").unwrap_or(100).saturating_sub(weight);
    Some(vec![(main, rest), (canary, weight)])
}

fn nginx<'a>(ingress: &'a Value, name: &str) -> Option<&'a str> {
    let key = format!("nginx.ingress.kubernetes.io/{name}");
    ingress["metadata"]["annotations"][key.as_str()].as_str()
}

/// The Services that get requests. The user's counts even without a share, because clients may call it directly.
pub(super) fn used_services(view: &impl View) -> Vec<String> {
    let routed = [ORDINARY, MARKED].into_iter().flat_map(|request| backends(view, request));
    let others = routed.filter(|(name, weight)| *weight > 0 && *name != NAME).map(|it| it.0);
    others.chain([NAME]).map(str::to_owned).collect()
}

/// The ready Pods that a Service selects.
pub(super) fn endpoints<'a>(view: &'a impl View, service: &str) -> Vec<&'a Object> {
    let Some(service) = get(view, SERVICES, service) else { return Vec::new() };
    view.list(&PODS, Some(NAMESPACE)).filter(|pod| selects(service, pod) && is_ready(pod)).collect()
}

pub(super) fn selects(service: &Value, pod: &Value) -> bool {
    service["spec"]["selector"].as_object().is_some_and(|selector| {
        selector.iter().all(|(key, value)| pod["metadata"]["labels"][&**key] == *value)
    })
}

pub(super) fn get<'a>(view: &'a impl View, kind: Collection, name: &str) -> Option<&'a Object> {
    view.get(&Key::new(kind, NAMESPACE, name))
}

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// No write of the operator leaves a weight on a Service without ready Pods.
pub(super) fn check_write(
    recorder: &RequestRecorder,
    method: &str,
    path: &str,
) -> Option<AfterWrite> {
    let empty = |recorder: &RequestRecorder| {
        let view = recorder.server.view();
        used_services(&*view).into_iter().find(|name| endpoints(&*view, name).is_empty())
    };
    let matters = method != "GET" && !path.ends_with("/status") && !path.contains("/leases");
    if !matters || !recorder.is_undisturbed() || empty(recorder).is_some() {
        return None;
    }
    let write = format!("{method} {path}");
    Some(Box::new(move |recorder| {
        Vec::from_iter(empty(recorder).map(|name| format!("empty: {name} after {write}")))
    }))
}
