//! What serves the screens of rollouts: the release server, or `sluice dashboard`.

use axum::extract::FromRequestParts;
use http::request::Parts;
use release::Caller;
use release::model::{Moment, Through};

use crate::http::{Dashboard, Server};
use crate::{Problem, Rollouts};

/// The path and the name of a page in the navigation.
pub(super) type NavigationLink = (&'static str, &'static str);

const ROLLOUTS: NavigationLink = ("/rollouts", "Rollouts");

pub(super) trait Site: Clone + Send + Sync + 'static {
    /// Whether it has the API under `/v1`, releases and an audit trail.
    const IS_SERVER: bool;

    fn caller(&self, request: &mut Parts) -> impl Future<Output = Result<Caller, Problem>> + Send;
    fn rollouts(&self) -> impl Future<Output = Result<Rollouts, Problem>> + Send;
    fn now(&self) -> Moment;
    fn has_accounts(&self) -> bool;
    fn navigation(caller: &Caller) -> Vec<NavigationLink>;
}

impl Site for Server {
    const IS_SERVER: bool = true;

    async fn caller(&self, request: &mut Parts) -> Result<Caller, Problem> {
        Caller::from_request_parts(request, self).await
    }

    async fn rollouts(&self) -> Result<Rollouts, Problem> {
        Ok(self.releases.rollouts().await?)
    }

    fn now(&self) -> Moment {
        self.releases.now()
    }

    fn has_accounts(&self) -> bool {
        self.requires_sign_in()
    }

    fn navigation(caller: &Caller) -> Vec<NavigationLink> {
        let mut links = vec![("/", "Overview")];
        links.extend(caller.permissions.may_view_rollouts(None).then_some(ROLLOUTS));
        links.extend([("/launch", "Launch"), ("/freezes", "Freezes"), ("/audit", "Audit")]);
        links
    }
}

impl Site for Dashboard {
    const IS_SERVER: bool = false;

    /// The clusters decide what the person may do.
    async fn caller(&self, _: &mut Parts) -> Result<Caller, Problem> {
        Ok(Caller::unrestricted("local", Through::Page))
    }

    async fn rollouts(&self) -> Result<Rollouts, Problem> {
        Ok(self.rollouts.clone())
    }

    fn now(&self) -> Moment {
        self.rollouts.now()
    }

    fn has_accounts(&self) -> bool {
        false
    }

    fn navigation(_: &Caller) -> Vec<NavigationLink> {
        vec![ROLLOUTS]
    }
}
