//! Confirming a verb on a rollout, and carrying it out.

use askama::Template;
use axum::response::{Redirect, Response};
use release::model::{RolloutDetail, RolloutKey, RolloutOffer, RolloutRequest};
use release::{Call, ErrorCode};
use serde::Deserialize;
use view::RolloutAction;

use super::text::DetailText;
use crate::Problem;
use crate::http::{Dashboard, Segments};
use crate::page::fields::FormFields;
use crate::page::frame::{Frame, render};
use crate::page::prelude::*;
use crate::page::site::Site;
use crate::rollouts::path;

#[derive(Template)]
#[template(path = "rollouts/confirm.html")]
struct ConfirmScreen<'a, S: Site> {
    frame: Frame<S>,
    rollout: &'a RolloutDetail,
    offer: &'a RolloutOffer,
}

#[derive(Deserialize)]
pub(in crate::page) struct Pressed {
    #[serde(flatten)]
    key: RolloutKey,
    action: RolloutAction,
}

pub(super) async fn confirm<S: Site>(
    frame: Frame<S>,
    Segments(Pressed { key, action }): Segments<Pressed>,
) -> Result<Response, Problem> {
    let rollout = frame.server.rollouts().await?.detail(&frame.caller, &key).await?;
    let offer = rollout.offers.iter().find(|offer| offer.action == action);
    if let Some(refused) = offer.and_then(|offer| offer.refused.as_ref()) {
        return Err(Problem::new(refused.code, &refused.message));
    }
    // The question must be about what the pressed button stood for, not about a later step.
    let seen = frame.url.query.filled("seen");
    let offer = offer.filter(|offer| seen.is_none_or(|seen| seen == offer.seen));
    let offer = offer.ok_or_else(|| {
        Problem::new(ErrorCode::RolloutChanged, format!("The {key} has moved on from that button."))
            .with_remedy("Look at it again before you decide.")
    })?;
    render(&ConfirmScreen { frame, rollout: &rollout, offer })
}

pub(in crate::page) async fn submit(
    frame: Frame,
    call: Call,
    Segments(Pressed { key, action }): Segments<Pressed>,
    form: FormFields,
) -> Result<Redirect, Problem> {
    frame.releases().rollout_action(&call, &key, action, &request(&form)?).await?;
    Ok(back_to(&key))
}

pub(in crate::page) async fn submit_unaudited(
    frame: Frame<Dashboard>,
    Segments(Pressed { key, action }): Segments<Pressed>,
    form: FormFields,
) -> Result<Redirect, Problem> {
    frame.server.rollouts.act(&frame.caller, &key, action, &request(&form)?).await?;
    Ok(back_to(&key))
}

/// The focus returns to the box that has the buttons.
fn back_to(key: &RolloutKey) -> Redirect {
    Redirect::to(&format!("{}#now", path(key)))
}

fn request(form: &FormFields) -> Result<RolloutRequest, Problem> {
    Ok(RolloutRequest {
        seen: form.get("seen").to_owned(),
        percent: form.percentages("percent")?.pop(),
        note: form.filled("note"),
    })
}

impl<S: Site> ConfirmScreen<'_, S> {
    fn question(&self) -> String {
        format!("{}: {}?", self.rollout.row.key.name, self.answer())
    }

    fn answer(&self) -> String {
        self.rollout.action_label(self.offer)
    }

    fn way_out(&self) -> String {
        self.rollout.row.path()
    }

    fn goes_back(&self) -> bool {
        self.offer.action == RolloutAction::Rollback
    }

    fn versions(&self) -> String {
        let back = |to| format!("{} → {to}", self.rollout.row.version);
        self.offer.to_version.as_ref().map_or_else(|| self.rollout.versions(), back)
    }

    fn skips_checks(&self) -> bool {
        self.offer.action == RolloutAction::SkipChecks
    }

    /// Any other note is for the audit trail.
    fn takes_note(&self) -> bool {
        S::IS_SERVER
    }
}
