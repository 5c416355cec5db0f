//! The list of rollouts: those that need a person, and then the rest.

use askama::Template;
use axum::response::Response;
use release::model::{RolloutList, RolloutQuery, RolloutRow};
use view::Activity;

use crate::Problem;
use crate::http::Filters;
use crate::page::fields::{FormFields, Tab};
use crate::page::frame::{Frame, render};
use crate::page::prelude::*;
use crate::page::site::Site;
use crate::page::text::Figure;

/// Names, each with whether it is chosen.
type Options<'a> = Vec<(&'a str, bool)>;

#[derive(Template)]
#[template(path = "rollouts/list.html")]
struct ListScreen<S: Site> {
    frame: Frame<S>,
    query: RolloutQuery,
    /// Without those of `urgent`.
    list: RolloutList,
    urgent: Vec<RolloutRow>,
}

pub(super) async fn show<S: Site>(
    frame: Frame<S>,
    Filters(query): Filters<RolloutQuery>,
) -> Result<Response, Problem> {
    let mut list = frame.server.rollouts().await?.list(&frame.caller, &query)?;
    let urgent = list.items.extract_if(.., |row| row.needs_you).collect();
    render(&ListScreen { frame, query, list, urgent })
}

impl<S: Site> ListScreen<S> {
    /// Whatever the filters hide, so that a search does not silence the browser's tab.
    fn needs_count(&self) -> u32 {
        self.list.counts.needs_you + self.list.counts.needs_you_hidden
    }

    /// Those that need somebody, and that the filters or the tab leave out.
    fn hidden_count(&self) -> u32 {
        let shown_elsewhere = self.query.page_token.is_some() || self.query.activity.is_empty();
        match shown_elsewhere || !self.urgent.is_empty() {
            true => self.list.counts.needs_you_hidden,
            false => self.needs_count(),
        }
    }

    fn tabs(&self) -> Vec<Tab> {
        let (url, counts) = (&self.frame.url, &self.list.counts);
        let all = url.with("needsYou", "").with("activity", "");
        let tab = |label, name, value, count| Tab {
            current: url.query.get(name) == value,
            ..all.tab(label, name, value, Some(count))
        };
        let of = |label, activity: Activity, count| tab(label, "activity", activity.name(), count);
        let unfiltered = !self.query.needs_you && self.query.activity.is_empty();
        vec![
            Tab { current: unfiltered, ..tab("All", "activity", "", counts.all) },
            tab("Needs you", "needsYou", "true", counts.needs_you),
            of("Stuck", Activity::Stuck, counts.stuck),
            of("Waiting", Activity::Approval, counts.approval),
            of("Paused", Activity::Paused, counts.paused),
            of("Moving", Activity::Moving, counts.moving),
        ]
    }

    /// The chosen tab, for the form of the other filters.
    fn tab_fields(&self) -> FormFields {
        FormFields::default()
            .and("needsYou", self.query.needs_you.then_some(true))
            .and("activity", &self.query.activity)
    }

    fn is_filtered(&self) -> bool {
        self.query != RolloutQuery { limit: self.query.limit, ..RolloutQuery::default() }
    }

    /// The filters that choose among names: label, field and options.
    fn choices(&self) -> [(&'static str, &'static str, Options<'_>); 2] {
        // A link may name one that has no rollouts; the form must still show what it filters by.
        fn options<'a>(known: &'a [String], chosen: &'a [String]) -> Options<'a> {
            let unknown = chosen.iter().filter(|name| !known.contains(name));
            known.iter().chain(unknown).map(|name| (name.as_str(), chosen.contains(name))).collect()
        }
        [
            ("Cluster", "cluster", options(&self.list.clusters, &self.query.cluster)),
            ("Namespace", "namespace", options(&self.list.namespaces, &self.query.namespace)),
        ]
    }

    fn how_to_watch_more(&self) -> &'static str {
        match S::IS_SERVER {
            true => {
                "The setting `watchNamespaces` adds namespaces, and a role's `namespaces` lets it see them."
            }
            false => {
                "Start the dashboard with `-n NAMESPACE` for another namespace, or `-A` for all."
            }
        }
    }
}
