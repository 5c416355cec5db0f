//! What every screen knows about its request.

use askama::Template;
use axum::extract::FromRequestParts;
use axum::response::{Html, IntoResponse, Response};
use engine::shell::quoted;
use http::header::CACHE_CONTROL;
use http::request::Parts;
use release::live::kubectl;
use release::model::{Moment, TargetView};
use release::{Caller, ErrorCode};

use super::fields::{FormFields, PageUrl};
use super::site::{NavigationLink, Site};
use crate::http::Server;
use crate::random::random_hex;
use crate::{Problem, Releases};

pub(super) struct Frame<S = Server> {
    pub(super) server: S,
    pub(super) caller: Caller,
    pub(super) url: PageUrl,
    pub(super) now: Moment,
    /// Tells the forms of this page from those of the next reload.
    pub(super) form_key: String,
}

impl<S: Site> FromRequestParts<S> for Frame<S> {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, server: &S) -> Result<Self, Problem> {
        Ok(Self {
            server: server.clone(),
            caller: server.caller(request).await?,
            url: PageUrl::of(&request.uri),
            now: server.now(),
            form_key: random_hex(16),
        })
    }
}

impl<S: Site> Frame<S> {
    pub(super) fn account(&self) -> Option<&str> {
        self.server.has_accounts().then_some(&self.caller.name)
    }

    pub(super) fn navigation(&self) -> Vec<NavigationLink> {
        S::navigation(&self.caller)
    }
}

impl Frame {
    pub(super) fn releases(&self) -> &Releases {
        &self.server.releases
    }

    /// A `sluice` command for this server, quoted for a shell.
    pub(super) fn command(&self, words: &[&str], flags: FormFields) -> String {
        let flags = flags.and("--server", [&self.releases().settings().public_url]);
        let flags = flags.pairs().iter().flat_map(|(name, value)| [name.as_str(), value]);
        let words: Vec<_> = words.iter().copied().chain(flags).map(quoted).collect();
        format!("sluice {}", words.join(" "))
    }

    /// The `kubectl` command for a Pod of a target, without the Pod's name.
    pub(super) fn describe_pod(&self, target: &TargetView) -> String {
        let caches = self.releases().fleet().caches();
        let context = caches.get(&target.cluster).map_or(&target.cluster, |cache| &cache.context);
        kubectl(context, &target.namespace, ["describe", "pod"])
    }
}

pub(super) fn render(screen: &impl Template) -> Result<Response, Problem> {
    let html = screen.render().map_err(|error| {
        Problem::new(ErrorCode::Internal, format!("The page can't be drawn: {error}."))
    })?;
    Ok(([(CACHE_CONTROL, "no-store")], Html(html)).into_response())
}
