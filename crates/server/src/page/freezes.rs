//! The list of freezes, the forms that create and lift one, and the band on other screens.

use std::collections::BTreeSet;
use std::time::Duration;

use askama::Template;
use axum::extract::Path;
use axum::response::{IntoResponse, Redirect, Response};
use http::StatusCode;
use release::Call;
use release::model::{
    AccessRole, FreezeState, FreezeView, LiftRequest, ListQuery, Listing, Moment, NewFreeze,
};

use super::fields::FormFields;
use super::frame::{Frame, render};
use super::prelude::*;
use crate::Problem;
use crate::access::Principal;

/// How long before its start a freeze gets a band.
const NOTICE: Duration = Duration::from_hours(24);
/// How long after its end a freeze stays in the list.
const HISTORY_MILLIS: i64 = 30 * 24 * 60 * 60 * 1000;
const BANDS: usize = 3;

/// The freezes that a screen warns of.
#[derive(Default)]
pub(super) struct FreezeBands {
    pub(super) shown: Vec<FreezeView>,
    pub(super) more: usize,
}

impl FreezeBands {
    pub(super) async fn matching(frame: &Frame, query: &ListQuery) -> Result<Self, Problem> {
        let mut shown = frame.releases().open_freezes(&frame.caller, query).await?;
        shown.retain(|it| it.start.since(frame.now) <= NOTICE);
        let more = shown.len().saturating_sub(BANDS);
        shown.truncate(BANDS);
        Ok(Self { shown, more })
    }

    pub(super) async fn of(frame: &Frame, service: &str, stage: &str) -> Result<Self, Problem> {
        let (service, stage) = (vec![service.to_owned()], vec![stage.to_owned()]);
        Self::matching(frame, &ListQuery { service, stage, ..ListQuery::default() }).await
    }
}

#[derive(Template)]
#[template(path = "freezes.html")]
struct FreezesScreen<'a> {
    frame: &'a Frame,
    freezes: Listing<FreezeView>,
    /// The ids of those that the caller may lift.
    liftable: BTreeSet<String>,
    is_admin: bool,
    form: &'a FormFields,
    /// Why the last press froze nothing.
    refusal: Option<Problem>,
}

#[derive(Template)]
#[template(path = "lift.html")]
struct LiftScreen {
    frame: Frame,
    freeze: FreezeView,
}

pub(super) async fn show(frame: Frame, principal: Principal) -> Result<Response, Problem> {
    list(&frame, &principal, &FormFields::default(), None).await
}

async fn list(
    frame: &Frame,
    principal: &Principal,
    form: &FormFields,
    refusal: Option<Problem>,
) -> Result<Response, Problem> {
    let query = ListQuery {
        since: Some(Moment::from_millis(frame.now.millis() - HISTORY_MILLIS)),
        limit: Some(200),
        page_token: frame.url.query.filled("pageToken"),
        ..ListQuery::default()
    };
    let mut freezes = frame.releases().freezes(&frame.caller, &query).await?;
    freezes.items.sort_by_key(|it| it.state.min(FreezeState::Ended));
    let is_admin = principal.roles.grants.iter().any(|it| it.role == AccessRole::Admin);
    let mut liftable = BTreeSet::new();
    for freeze in freezes.items.iter().filter(|it| is_admin && it.state < FreezeState::Ended) {
        if frame.releases().may_lift(&frame.caller, &freeze.id).await.is_ok() {
            liftable.insert(freeze.id.clone());
        }
    }
    render(&FreezesScreen { frame, freezes, liftable, is_admin, form, refusal })
}

pub(super) async fn create(
    frame: Frame,
    principal: Principal,
    call: Call,
    form: FormFields,
) -> Result<Response, Problem> {
    let names = |text: String| {
        text.split([',', ' ']).filter(|it| !it.is_empty()).map(str::to_owned).collect()
    };
    let request = NewFreeze {
        stage: form.get("stage").to_owned(),
        services: form.filled("services").map(names),
        reason: form.get("reason").to_owned(),
        start: form.filled("start"),
        end: form.get("end").to_owned(),
    };
    let call = form.keyed(call, &frame.url.path);
    match frame.releases().create_freeze(&call, &request).await.map_err(Problem::from) {
        Ok(_) => Ok(Redirect::to("/freezes").into_response()),
        Err(problem) if problem.errors.is_empty() => Err(problem),
        Err(refusal) => {
            let page = list(&frame, &principal, &form, Some(refusal)).await?;
            Ok((StatusCode::UNPROCESSABLE_ENTITY, page).into_response())
        }
    }
}

pub(super) async fn confirm(frame: Frame, Path(id): Path<String>) -> Result<Response, Problem> {
    let freeze = frame.releases().freeze(&frame.caller, &id).await?;
    frame.releases().may_lift(&frame.caller, &id).await?;
    render(&LiftScreen { frame, freeze })
}

pub(super) async fn lift(
    frame: Frame,
    call: Call,
    Path(id): Path<String>,
    form: FormFields,
) -> Result<Redirect, Problem> {
    let (call, request) =
        (form.keyed(call, &frame.url.path), LiftRequest { note: form.filled("note") });
    frame.releases().lift_freeze(&call, &id, &request, &|_| true).await?;
    Ok(Redirect::to("/freezes"))
}

impl FreezesScreen<'_> {
    fn may_lift(&self, freeze: &FreezeView) -> bool {
        self.liftable.contains(&freeze.id)
    }

    fn is_wrong(&self, field: &str) -> bool {
        let mut errors = self.refusal.iter().flat_map(|it| &it.errors);
        errors.any(|it| it.pointer.strip_prefix('/') == Some(field))
    }
}

impl LiftScreen {
    fn question(&self) -> String {
        format!("Lift the freeze of {}?", self.freeze.stage)
    }

    fn answer(&self) -> &'static str {
        "Lift the freeze"
    }

    fn goes_back(&self) -> bool {
        false
    }

    fn way_out(&self) -> &'static str {
        "/freezes"
    }

    fn command(&self) -> String {
        self.frame.command(&["freezes", "lift", &self.freeze.id], FormFields::default())
    }
}
