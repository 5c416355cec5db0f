//! Which actions of a blue-green `BatchRelease` switch the workload's autoscalers first.

use engine::front::Style;
use engine::front::batch_release::Action;

use super::work::ActionRun;
use crate::autoscaler;
use crate::error::Error;
use crate::key::Key;
use crate::kind::Kind;
use crate::observe::batch_release::Observed;
use crate::subject::WorkloadKey;

/// Disables them before the takeover, and enables them before the hand-back. They are enabled again before the
/// finalizer goes, because a workload that is gone or aborted is not handed back.
pub(super) async fn prepare(
    work: &mut ActionRun<'_>,
    observed: &Observed,
    action: &Action,
) -> Result<(), Error> {
    let enabled = match action {
        Action::Take { .. } => false,
        Action::HandBack { restore: Some(_) } | Action::RemoveFinalizer => true,
        _ => return Ok(()),
    };
    let Some(workload) = workload(observed).filter(|_| work.may()) else { return Ok(()) };
    let never_taken = observed.world.status.update_revision.is_empty();
    match autoscaler::set_enabled(&work.api_client.client, &workload, enabled).await {
        // A release that could not begin without the permission can end without it.
        Err(Error::Refused { code: 403, .. }) if enabled && never_taken => Ok(()),
        Err(Error::Refused { verb, object, code, message }) => {
            let message =
                format!("blue-green disables its autoscalers during a release: {message}");
            Err(Error::Refused { verb, object, code, message })
        }
        other => other,
    }
}

/// The workload of a blue-green release, whether or not it exists.
fn workload(observed: &Observed) -> Option<WorkloadKey> {
    let named = observed.release.spec.workload_ref.as_ref()?;
    let kind = Kind::of(named.group(), &named.kind)?;
    let key = Key::new(&*observed.key.namespace, named.name.as_str());
    (observed.world.release.style == Style::BlueGreen).then(|| WorkloadKey::new(kind, key))
}
