//! Which actions of a `BatchRelease` switch the workload's autoscalers first.

use engine::front::batch_release::Action;

use super::work::ActionRun;
use crate::act::autoscaler::{self, Hold};
use crate::cache::Caches;
use crate::error::Error;
use crate::observe::batch_release::Observed;

/// Holds them before the takeover, and makes sure that they are given back before the finalizer goes.
pub(super) async fn prepare(
    work: &mut ActionRun<'_>,
    caches: &Caches,
    observed: &Observed,
    action: &Action,
) -> Result<(), Error> {
    let Some(of_style) = Hold::of(observed.world.release.style) else { return Ok(()) };
    let (workload, hold) = match action {
        Action::Take { .. } => {
            (observed.workload.as_ref().map(|live| live.workload.clone()), Some(of_style))
        }
        Action::RemoveFinalizer => {
            (autoscaler::demand(caches, &observed.key).map(|it| it.workload), None)
        }
        _ => return Ok(()),
    };
    let Some(workload) = workload.filter(|_| work.may()) else { return Ok(()) };
    let result = autoscaler::set_all(&work.api_client.client, &workload, hold).await;
    let Err(Error::Refused { verb, object, code, message }) = result else { return result };
    let goes_on = match of_style {
        // A release that could not begin without the permission can end without it.
        Hold::Off => {
            code == 403 && hold.is_none() && observed.world.status.update_revision.is_empty()
        }
        // The loop warns. Only an autoscaler that is known to be held keeps the release from ending.
        Hold::NoGrowth => hold.is_some() || verb != "patch",
    };
    let message = format!("its autoscalers are held during a release: {message}");
    if goes_on { Ok(()) } else { Err(Error::Refused { verb, object, code, message }) }
}
