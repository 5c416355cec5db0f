//! Takes a service, or one of its stages, off the server. Its workloads stay as they are.

use std::collections::BTreeSet;

use super::ownership::running;
use super::view::Viewer;
use crate::live::FleetCache;
use crate::model::{ReleaseEvent, RetireRequest, Retirement};
use crate::record::{ReleaseRecord, StageClusters};
use crate::{Claim, ErrorCode, Evidence, Refusal};

pub struct RetireInput<'a> {
    pub service: &'a str,
    pub request: &'a RetireRequest,
    /// What the service's newest version names.
    pub stages: StageClusters,
    /// The service's claims.
    pub claims: Vec<Claim>,
    /// The service's active releases.
    pub releases: &'a [ReleaseRecord],
    pub fleet: &'a FleetCache,
    pub viewer: Viewer<'a>,
}

/// The answer to a retirement, and what it stores.
pub struct RetireEffect {
    pub retirement: Retirement,
    /// The stages that stay.
    pub stages: StageClusters,
    /// The claims that change.
    pub claims: Vec<Claim>,
    pub event: ReleaseEvent,
}

pub fn retire(input: RetireInput<'_>) -> Result<RetireEffect, Refusal> {
    let RetireInput { service, request, stages, mut claims, releases, fleet, viewer } = input;
    let note = super::version::short_text("/note", request.note.as_deref())?;
    let goes = |stage: &String| request.stage.as_ref().is_none_or(|it| it == stage);
    let subject = match &request.stage {
        Some(stage) => format!("{service} in {stage}"),
        None => service.to_owned(),
    };

    let unfinished = releases.iter().filter(|it| goes(&it.stage) && it.outcome().is_none());
    let unfinished: Vec<_> = unfinished.map(|it| viewer.summary(it)).collect();
    if let Some(first) = unfinished.first() {
        let detail =
            format!("{service} {} is still {} in {}.", first.version, first.state, first.stage);
        return Err(Refusal::new(ErrorCode::ReleaseInTheWay, detail)
            .with_remedy("Finish it, roll it back, or cancel it.")
            .with_evidence(Evidence::InTheWay(unfinished)));
    }

    let (named, stages): (StageClusters, _) = stages.into_iter().partition(|it| goes(&it.0));
    claims.retain(|it| goes(&it.stage) && !it.retired);
    let retired: BTreeSet<_> =
        named.into_keys().chain(claims.iter().map(|it| it.stage.clone())).collect();
    if retired.is_empty() {
        return Err(Refusal::new(ErrorCode::NotFound, format!("There is no service {subject}."))
            .with_remedy("Check the name. It may be retired already."));
    }
    Ok(RetireEffect {
        retirement: Retirement {
            service: service.to_owned(),
            stages: retired.into_iter().collect(),
            kept: claims.iter().filter_map(|claim| running(claim, fleet)).collect(),
        },
        stages,
        claims: claims.into_iter().map(|claim| Claim { retired: true, ..claim }).collect(),
        event: ReleaseEvent {
            kind: "service.retired".to_owned(),
            time: viewer.now,
            service: Some(service.to_owned()),
            stage: request.stage.clone(),
            by: Some(viewer.caller.name.clone()),
            through: Some(viewer.caller.through),
            note,
            message: format!("retired {subject}"),
            ..ReleaseEvent::default()
        },
    })
}
