//! Which backends each kind of proxy picks for a request.

use std::cmp::Reverse;

use fakeservices::istio::{self, Mesh};
use simcluster::behaviour::View;
use simcluster::json::Value;
use simcluster::object::Collection;

use super::store::{
    API, Backend, GRPC_ROUTES, HTTP_ROUTES, INGRESSES, SERVICES, SPLITTERS, VIRTUAL_SERVICES, get,
    items, text,
};
use crate::pods::{NAME, NAMESPACE, number};

/// A request without a query, by its header.
#[derive(Clone, Copy)]
pub(super) struct Request(Option<(&'static str, &'static str)>);

/// One that fits no step's match.
pub(super) const ORDINARY: Request = Request(None);
/// One that fits the match of a step.
pub(super) const MARKED: Request = Request(Some(("x-canary", "yes")));

const PATH: &str = "/cart";

impl Request {
    fn has(self, name: &str, value: &str) -> bool {
        self.0.is_some_and(|it| it.0.eq_ignore_ascii_case(name) && it.1 == value)
    }

    fn fits(self, header: &Value) -> bool {
        self.has(text(&header["name"]), text(&header["value"]))
    }
}

/// A way from the clients to the workload. The promises hold for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Entrance {
    Service,
    /// With the path of the requests.
    HttpRoute(&'static str),
    GrpcRoute,
    /// With the prefix of the annotations that its controller reads.
    Ingress(&'static str),
    Mesh,
    Splitter,
}

impl Entrance {
    /// Those that the user's objects make.
    pub(super) fn all(view: &impl View) -> Vec<Self> {
        let has = |kind, name| get(view, kind, name).is_some();
        let scripts = Collection::known("", "configmaps");
        let is_scripted = view.list(&scripts, Some("kruise-rollout")).next().is_some();
        let prefix = if is_scripted { "edge.example.com" } else { "nginx.ingress.kubernetes.io" };
        let routes = [
            (has(HTTP_ROUTES, NAME), Self::HttpRoute(PATH)),
            (has(SERVICES, API), Self::HttpRoute("/api/cart")),
            (has(GRPC_ROUTES, NAME), Self::GrpcRoute),
            (has(INGRESSES, NAME), Self::Ingress(prefix)),
            (has(VIRTUAL_SERVICES, NAME), Self::Mesh),
            (has(SPLITTERS, NAME), Self::Splitter),
        ];
        let all = Vec::from_iter(routes.into_iter().filter(|it| it.0).map(|it| it.1));
        if all.is_empty() { vec![Self::Service] } else { all }
    }

    /// The backends that it names for a request, with their weights.
    pub(super) fn backends(self, view: &impl View, request: Request) -> Vec<(Backend, f64)> {
        let services = match self {
            Self::Service => Some(vec![(NAME, 1)]),
            Self::HttpRoute(path) => by_http_route(view, path, request),
            Self::GrpcRoute => by_grpc_route(view, request),
            Self::Ingress(prefix) => by_ingress(view, prefix, request),
            Self::Splitter => by_splitter(view, request),
            Self::Mesh => return by_mesh(view, request),
        };
        let services = services.into_iter().flatten();
        services.map(|(name, weight)| (Backend::service(name), weight.into())).collect()
    }
}

/// How well a rule's path fits: an exact one is best, and then the longest prefix.
fn fit(asked: &str, kind: &Value, path: &Value) -> Option<(bool, usize)> {
    let (exact, path) = (*kind == "Exact", text(path));
    let rest = asked.strip_prefix(path.trim_end_matches('/'))?;
    let fits = if exact { asked == path } else { rest.is_empty() || rest.starts_with('/') };
    fits.then_some((exact, path.len()))
}

fn weighted(backends: &Value) -> Vec<(&str, u32)> {
    let weight = |it: &Value| it.get("weight").map_or(1, number);
    items(backends).map(|it| (text(&it["name"]), weight(it))).collect()
}

/// The Gateway API's precedence: the path, a method, the number of headers, and then the first rule.
fn by_http_route<'a>(
    view: &'a impl View,
    path: &str,
    request: Request,
) -> Option<Vec<(&'a str, u32)>> {
    let rank = |it: &Value| {
        let fits = items(&it["headers"]).all(|it| request.fits(it))
            && it["method"].as_str().is_none_or(|method| method == "GET")
            && items(&it["queryParams"]).next().is_none();
        let path = fit(path, &it["path"]["type"], &it["path"]["value"]).filter(|_| fits)?;
        Some((path, !it["method"].is_null(), items(&it["headers"]).count()))
    };
    let (_, rule) = items(&get(view, HTTP_ROUTES, NAME)?["spec"]["rules"])
        .filter_map(|rule| Some((items(&rule["matches"]).filter_map(rank).max()?, rule)))
        .min_by_key(|(rank, _)| Reverse(*rank))?;
    Some(weighted(&rule["backendRefs"]))
}

/// For a method that no rule names: the number of headers, and then the first rule.
fn by_grpc_route(view: &impl View, request: Request) -> Option<Vec<(&str, u32)>> {
    let rank = |it: &Value| {
        let fits = items(&it["headers"]).all(|it| request.fits(it)) && it["method"].is_null();
        fits.then(|| items(&it["headers"]).count())
    };
    let best = |matches: &Value| match matches.get(0) {
        Some(_) => items(matches).filter_map(rank).max(),
        None => Some(0),
    };
    let (_, rule) = items(&get(view, GRPC_ROUTES, NAME)?["spec"]["rules"])
        .filter_map(|rule| Some((best(&rule["matches"])?, rule)))
        .min_by_key(|(rank, _)| Reverse(*rank))?;
    Some(weighted(&rule["backendRefs"]))
}

fn by_splitter(view: &impl View, request: Request) -> Option<Vec<(&str, u32)>> {
    let mut rules = items(&get(view, SPLITTERS, NAME)?["spec"]["rules"]);
    let rule = rules.find(|it| it.get("header").is_none_or(|it| request.fits(it)))?;
    Some(weighted(&rule["backends"]))
}

/// As ingress-nginx: a canary Ingress joins the same host and path of an ordinary one, and its header beats its
/// weight.
fn by_ingress<'a>(
    view: &'a impl View,
    prefix: &str,
    request: Request,
) -> Option<Vec<(&'a str, u32)>> {
    let note = |ingress: &'a Value, name: &str| {
        ingress["metadata"]["annotations"][format!("{prefix}/{name}").as_str()].as_str()
    };
    let host = &get(view, INGRESSES, NAME)?["spec"]["rules"][0]["host"];
    let best = |canary: bool| {
        let ingresses = view.list(&INGRESSES, Some(NAMESPACE));
        let ingresses = ingresses.filter(|&it| (note(it, "canary") == Some("true")) == canary);
        let paths = ingresses.flat_map(|ingress| {
            let rules = items(&ingress["spec"]["rules"]).filter(|it| it["host"] == *host);
            rules.flat_map(|it| items(&it["http"]["paths"])).filter_map(move |it| {
                let fit = fit(PATH, &it["pathType"], &it["path"])?;
                Some((fit, text(&it["backend"]["service"]["name"]), ingress))
            })
        });
        paths.max_by_key(|(fit, ..)| *fit)
    };
    let (fit, main, _) = best(false)?;
    let Some((_, canary, ingress)) = best(true).filter(|it| it.0 == fit) else {
        return Some(vec![(main, 1)]);
    };
    let value = note(ingress, "canary-by-header-value").unwrap_or("always");
    if note(ingress, "canary-by-header").is_some_and(|name| request.has(name, value)) {
        return Some(vec![(canary, 1)]);
    }
    let read = |name| note(ingress, name).and_then(|it| it.parse::<u32>().ok());
    let weight = read("canary-weight").unwrap_or(0);
    let rest = read("canary-weight-total").unwrap_or(100).saturating_sub(weight);
    Some(vec![(main, rest), (canary, weight)])
}

/// Only the destinations come from the mesh, because a proxy that lags looks up their Pods later.
fn by_mesh(view: &impl View, request: Request) -> Vec<(Backend, f64)> {
    let objects = view.list(&VIRTUAL_SERVICES, Some(NAMESPACE));
    let objects = Vec::from_iter(objects.map(|it| serde_json::Value::from(&**it)));
    let mut sent = istio::Request::get(NAMESPACE, NAME, PATH);
    if let Some((name, value)) = request.0 {
        sent = sent.header(name, value);
    }
    let outcome = Mesh::new(&objects).send(&sent);
    let backends = outcome.flows().iter().filter_map(|flow| {
        let mut parts = flow.cluster.split(['|', '.']).skip(2).map(str::to_owned);
        let (subset, service) = (parts.next()?, parts.next()?);
        Some((Backend { service, subset }, flow.percent))
    });
    backends.collect()
}
