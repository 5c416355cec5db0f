//! Freezes as text.

use release::model::{FreezeState, FreezeView, LaunchPlan, ReasonCode, ReleaseView};
use server::http::printable;

use super::paint::{Paint, Tone};
use super::table::{Cell, columns, toned};
use crate::release_server::ReleaseServer;

pub(crate) fn list(paint: Paint, freezes: &[FreezeView]) -> String {
    if freezes.is_empty() {
        return "No freezes found. `sluice freezes create` sets one.\n".to_owned();
    }
    let row = |freeze: &FreezeView| {
        let cell = |text: &str| Cell::from(printable(text));
        let tone = if freeze.state == FreezeState::Active { Tone::Busy } else { Tone::Plain };
        let services = freeze.services.join(",");
        vec![
            cell(&freeze.stage),
            cell(if services.is_empty() { "all" } else { &services }),
            toned(tone, freeze.state.name()),
            cell(&freeze.start.to_string()),
            cell(&freeze.end.to_string()),
            cell(&freeze.created_by),
            cell(&freeze.id),
            cell(&freeze.reason),
        ]
    };
    let heading = ["STAGE", "SERVICES", "STATE", "START", "END", "BY", "ID", "REASON"];
    columns(paint, &heading, &Vec::from_iter(freezes.iter().map(row)))
}

/// A freeze that was just created or lifted.
pub(crate) fn changed(freeze: &FreezeView, server: &ReleaseServer) -> String {
    let next = match freeze.lifted {
        Some(_) => format!(
            "Nothing starts by itself. To see what waits for a resume:\n  {}",
            server.command(&format!("--needs-you --stage {}", freeze.stage))
        ),
        None => format!(
            "Pods that are already moving go on to their phase. To end it early:\n  {}",
            server.command_of("freezes", &format!("lift {}", freeze.id))
        ),
    };
    format!("{}\n{next}\n", printable(&freeze.to_string()))
}

/// What the freezes in force mean for a launch.
pub(crate) fn of_plan(plan: &LaunchPlan, passes: bool) -> String {
    if plan.freezes.is_empty() {
        return String::new();
    }
    let effect = match passes {
        true => "The first phase starts in spite of that, and your note is audited.",
        false => "The launch will be held: nothing moves. To pass, add --pass-freeze and --note.",
    };
    let freezes = plan.freezes.iter().map(|it| format!("! {it}"));
    super::lines(freezes.chain([format!("! {effect}")])) + "\n"
}

/// Says that a freeze keeps a release from moving, and how it goes on.
pub(crate) fn standstill(release: &ReleaseView, server: &ReleaseServer) -> Option<String> {
    let held = Vec::from_iter(release.targets.iter().filter(|it| it.reason.code.is_freeze()));
    let reason = &held.first()?.reason;
    let clusters = match held.len() {
        all if all == release.targets.len() => String::new(),
        1 => format!(" in {}", held[0].cluster),
        some => format!(" in {some} clusters"),
    };
    let resume = server.command(&format!("resume {}", release.id));
    let way_on = match reason.code {
        ReasonCode::Frozen => format!(
            "It will not start by itself. After the freeze, or now with --pass-freeze and --note: {resume}"
        ),
        _ => format!("To go on: {resume}"),
    };
    let fact = printable(&format!("nothing moves{clusters}. {}", reason.message));
    Some(format!("{fact}\n  {way_on}"))
}
