//! Creating, lifting and showing freezes.

use std::collections::BTreeSet;

use bedrock::is_dns_label;

use super::time;
use crate::decide::listed;
use crate::decide::overview::Catalog;
use crate::decide::version::short_text;
use crate::decide::view::Viewer;
use crate::limits::{FREEZE_REASON_CHARACTERS, FREEZE_SERVICES, FREEZES_PER_STAGE};
use crate::model::{FreezeLift, FreezeView, LiftRequest, NewFreeze, ReleaseEvent};
use crate::record::Freeze;
use crate::{Caller, ErrorCode, Refusal};

/// The freeze that a request describes.
pub fn create(
    id: String,
    request: &NewFreeze,
    catalog: &Catalog,
    viewer: Viewer<'_>,
) -> Result<Freeze, Refusal> {
    let (stage, services) = (&request.stage, services(request)?);
    if !is_dns_label(stage) {
        return Err(Refusal::invalid("/stage", "The stage is not a valid name.")
            .with_remedy("Name one stage, such as prod."));
    }
    // Before any name is looked up, so that a refusal tells nothing of what lies outside the role.
    may_change(viewer.caller, stage, &services)?;
    check_known(stage, &services, catalog, viewer)?;
    let reason = reason(&request.reason)?;
    let (start, end) = time::period(request, viewer.now)?;
    let others = catalog.freezes.iter().filter(|it| it.stage == *stage && !it.is_over(viewer.now));
    if others.count() >= FREEZES_PER_STAGE {
        let detail = format!("{stage} has {FREEZES_PER_STAGE} freezes that are not over.");
        return Err(Refusal::invalid("/stage", detail).with_remedy("Lift one first."));
    }
    Ok(Freeze {
        id,
        stage: stage.clone(),
        services,
        reason,
        start,
        end,
        created: viewer.now,
        created_by: viewer.caller.name.clone(),
        lifted: None,
    })
}

/// Refuses unless the caller administers all that a freeze covers.
pub fn may_change(caller: &Caller, stage: &str, services: &[String]) -> Result<(), Refusal> {
    let permissions = &caller.permissions;
    if services.is_empty() {
        return permissions.may_freeze(None, stage);
    }
    services.iter().try_for_each(|service| match permissions.may_view(service, Some(stage)) {
        true => permissions.may_freeze(Some(service), stage),
        // This refusal does not name the service.
        false => permissions.may_freeze(None, stage),
    })
}

fn services(request: &NewFreeze) -> Result<Vec<String>, Refusal> {
    let refuse =
        |detail: &str, remedy: &str| Err(Refusal::invalid("/services", detail).with_remedy(remedy));
    let all = "Leave it out to freeze the whole stage.";
    match &request.services {
        None => Ok(Vec::new()),
        Some(names) if names.is_empty() => refuse("The list of services is empty.", all),
        Some(names) if names.len() > FREEZE_SERVICES => {
            refuse(&format!("The list has more than {FREEZE_SERVICES} services."), all)
        }
        Some(names) if !names.iter().all(|name| is_dns_label(name)) => {
            refuse("A service is not a valid name.", "Write each as in bedrock.yaml.")
        }
        Some(names) => Ok(BTreeSet::from_iter(names.iter().cloned()).into_iter().collect()),
    }
}

/// A freeze with a misspelt name would protect nothing.
fn check_known(
    stage: &str,
    services: &[String],
    catalog: &Catalog,
    viewer: Viewer<'_>,
) -> Result<(), Refusal> {
    let mut stages: BTreeSet<_> = viewer.settings.stages.iter().map(|it| &it.name).collect();
    stages.extend(catalog.services.keys().flat_map(|service| {
        catalog.stages_of(service).filter(|stage| viewer.may_view(service, stage))
    }));
    stages.retain(|it| viewer.caller.permissions.may_view_stage(it));
    if !stages.iter().any(|it| *it == stage) {
        let remedy = match listed(stages) {
            known if known.is_empty() => "Check its name.".to_owned(),
            known => format!("Choose from {known}."),
        };
        return Err(
            Refusal::invalid("/stage", format!("There is no stage {stage}.")).with_remedy(remedy)
        );
    }
    match services.iter().find(|service| !catalog.stages_of(service).any(|it| it == stage)) {
        Some(service) => {
            Err(Refusal::invalid("/services", format!("There is no service {service} in {stage}."))
                .with_remedy("Check its name, or freeze the whole stage."))
        }
        None => Ok(()),
    }
}

fn reason(text: &str) -> Result<String, Refusal> {
    let text = text.trim();
    let detail = if text.is_empty() {
        "The reason is empty.".to_owned()
    } else if text.chars().count() > FREEZE_REASON_CHARACTERS {
        format!("The reason has more than {FREEZE_REASON_CHARACTERS} characters.")
    } else if text.contains(char::is_control) {
        "The reason has a line break or a control character.".to_owned()
    } else {
        return Ok(text.to_owned());
    };
    Err(Refusal::invalid("/reason", detail)
        .with_remedy("Say in one short line why nothing may be released."))
}

/// Ends a freeze now, or calls off one that has not begun.
pub fn lift(freeze: &Freeze, request: &LiftRequest, viewer: Viewer<'_>) -> Result<Freeze, Refusal> {
    let note = short_text("/note", request.note.as_deref())?;
    let detail = match &freeze.lifted {
        Some(FreezeLift { by, at, .. }) => format!("{by} lifted the freeze at {at}."),
        None if freeze.is_over(viewer.now) => format!("The freeze ended at {}.", freeze.end),
        None => {
            let lift = FreezeLift { by: viewer.caller.name.clone(), at: viewer.now, note };
            return Ok(Freeze { lifted: Some(lift), ..freeze.clone() });
        }
    };
    Err(Refusal::new(ErrorCode::FreezeOver, detail)
        .with_remedy("Resume the releases that it held."))
}

/// The events of a freeze that was just created or lifted. Each service has its own, because an
/// event is shown to whoever may view its service.
pub fn events(freeze: &Freeze, viewer: Viewer<'_>) -> Vec<ReleaseEvent> {
    let event = |service: Option<&String>| {
        let scope = scope(&freeze.stage, service);
        let Freeze { reason, start, end, .. } = freeze;
        let (kind, message) = match freeze.lifted {
            Some(_) => ("freeze.lifted", format!("lifted the freeze \"{reason}\" of {scope}")),
            None => ("freeze.created", format!("froze {scope} from {start} until {end}")),
        };
        ReleaseEvent {
            kind: kind.to_owned(),
            time: viewer.now,
            freeze: Some(freeze.id.clone()),
            service: service.cloned(),
            stage: Some(freeze.stage.clone()),
            by: Some(viewer.caller.name.clone()),
            through: Some(viewer.caller.through),
            note: freeze.lifted.as_ref().map_or(Some(reason.clone()), |it| it.note.clone()),
            message,
            ..ReleaseEvent::default()
        }
    };
    match freeze.services.as_slice() {
        [] => vec![event(None)],
        services => services.iter().map(Some).map(event).collect(),
    }
}

fn scope(stage: &str, service: Option<&String>) -> String {
    service.map_or(stage.to_owned(), |service| format!("{service} in {stage}"))
}

/// A freeze as far as it concerns the viewer; `None` if not at all.
pub fn view(freeze: &Freeze, viewer: Viewer<'_>) -> Option<FreezeView> {
    let Freeze { id, stage, mut services, reason, start, end, created, created_by, lifted } =
        freeze.clone();
    let is_whole = services.is_empty();
    services.retain(|service| viewer.may_view(service, &stage));
    let concerns = match is_whole {
        true => viewer.caller.permissions.may_view_stage(&stage),
        false => !services.is_empty(),
    };
    let state = freeze.state(viewer.now);
    concerns.then_some(FreezeView {
        id,
        stage,
        services,
        reason,
        start,
        end,
        state,
        created,
        created_by,
        lifted,
    })
}
