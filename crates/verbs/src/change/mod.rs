//! The verbs that write. Each one reads the rollout, decides on its patch and sends it.
//!
//! Patches that depend on what was read carry its resourceVersion. After a conflict the verb starts over, so
//! two people who approve at the same moment approve one step.

pub mod adopt;
pub(crate) mod abort;
mod approve;
mod canary;
mod checks;
mod jump;
pub mod direct;
pub mod offer;
mod pause;
mod percent;
mod rejection;
mod restart;
mod resume;
mod retry;
pub(crate) mod rollback;
mod shared_routing;
mod traffic;
pub mod undo;

use std::time::Duration;

use engine::quantity::Percent;
use serde::Serialize;
use serde_json::{Value, json};
use view::warning::{PODS_STRANDED, Warning};

use crate::find::{FoundRollout, find};
use crate::name::RolloutName;
use crate::operator::operator_silence;
use crate::patch::PatchRequest;
use crate::{Session, VerbError};

/// Attempts before a conflict is reported.
const ATTEMPTS: u32 = 5;

/// A verb with its arguments. [`undo::undo`] is separate because its result says more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RolloutVerb {
    /// Approves the waiting step, or jumps to `step` (from 1).
    Approve { step: Option<u32> },
    /// Approves the waiting step, and succeeds without a write if there is nothing to release.
    ApproveUnlessIdle,
    /// Sets the percentage of a StatefulsetRollout.
    SetPercent(Percent),
    /// Waives the checks of the current step, and approves it. `step` and `percent` say where to go then.
    SkipChecks { note: String, step: Option<u32>, percent: Option<Percent> },
    /// Stops updating Pods.
    Pause,
    /// Ends a pause.
    Resume,
    /// Goes back to the stable revision at once.
    Abort,
    /// Recreates every Pod, paced like a release.
    Restart,
    /// Clears a failure of the checks. Without one, starts a StatefulsetRollout again, under an identity made
    /// from the random `seed`. A Rollout accepts lost Nodes, or gives up its turn after a rollback.
    /// Both forget a rejected revision.
    Retry { seed: u64 },
}

/// The result of [`apply`].
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct VerbResult {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
    /// The command.
    pub action: &'static str,
    /// Whether anything had to be changed.
    pub changed: bool,
    /// The generation of the object that was written, or that needed no write.
    pub generation: i64,
    /// A sentence.
    pub message: String,
    /// Why the change may not take effect, or not on all Pods.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
}

/// The patches that a verb has decided on.
struct Edit {
    /// In order; empty if nothing has to change.
    writes: Vec<PatchRequest>,
    /// Describes the result.
    message: String,
}

impl Edit {
    /// One write.
    fn by(write: PatchRequest, message: impl Into<String>) -> Self {
        Self { writes: vec![write], message: message.into() }
    }

    /// Nothing to write.
    fn none(message: impl Into<String>) -> Self {
        Self { writes: Vec::new(), message: message.into() }
    }
}

/// Applies a verb to a rollout.
pub async fn apply(
    session: &Session,
    name: &RolloutName,
    verb: RolloutVerb,
) -> Result<VerbResult, VerbError> {
    let silence = operator_silence(session, &session.namespace).await;
    let verb = &verb;
    let run = |operator_down| retry_conflicts(move || attempt(session, name, verb, operator_down));
    let result = match verb {
        RolloutVerb::Abort => even_without_operator(silence.is_some(), run).await,
        _ => run(silence.is_some()).await,
    };
    let mut result = result?;
    result.warnings.extend(silence);
    Ok(result)
}

async fn attempt(
    session: &Session,
    name: &RolloutName,
    verb: &RolloutVerb,
    operator_down: bool,
) -> Result<VerbResult, VerbError> {
    let found = find(session, name).await?;
    let held = view::rejected::held(&found.raw);
    match verb {
        RolloutVerb::Pause
        | RolloutVerb::Resume
        | RolloutVerb::Abort
        | RolloutVerb::Retry { .. } => {}
        RolloutVerb::Restart => rejection::refuse_restart(&found, held)?,
        _ => rejection::refuse(&found, held)?,
    }
    let mut restored_routes = false;
    let (action, mut change) = match *verb {
        RolloutVerb::Approve { step } => {
            let check = checks::current(&found)?;
            ("approve", approve::decide(&found, step.map(i64::from), check.as_ref())?)
        }
        RolloutVerb::SkipChecks { ref note, step, percent } => {
            ("approve", checks::skip(&found, note, step.map(i64::from), percent)?)
        }
        RolloutVerb::Pause => ("pause", pause::decide(&found)?),
        RolloutVerb::Resume => ("resume", resume::decide(&found)?),
        RolloutVerb::Abort => {
            let (edit, restored) = abort::decide(session, &found, operator_down).await?;
            restored_routes = restored;
            ("abort", edit)
        }
        RolloutVerb::Restart => ("restart", restart::decide(session, &found, session.now()).await?),
        RolloutVerb::Retry { seed } => {
            let workload = retry::workload(session, &found).await?;
            ("retry", retry::decide(&found, workload.as_ref(), seed)?)
        }
        RolloutVerb::ApproveUnlessIdle => ("approve", approve::unless_idle(session, &found).await?),
        RolloutVerb::SetPercent(to) => {
            ("approve", percent::decide(&found, to, checks::current(&found)?.as_ref())?)
        }
    };
    let mut written = found.raw.clone();
    for request in &change.writes {
        written = request.send(session).await?;
    }
    if *verb == RolloutVerb::Abort {
        change.message.push_str(&abort::finish(session, &found, operator_down).await);
    }
    let mut warnings = Vec::from_iter(
        found
            .stranded()
            .map(|it| Warning::new(PODS_STRANDED, it.message))
            .filter(|_| action == "approve"),
    );
    if let RolloutVerb::Approve { step: Some(step) }
    | RolloutVerb::SkipChecks { step: Some(step), .. } = *verb
    {
        warnings.extend(jump::warning(session, &found, step).await);
    }
    Ok(VerbResult {
        warnings,
        kind: found.front.kind(),
        namespace: found.namespace,
        name: found.name,
        action,
        changed: restored_routes || !change.writes.is_empty(),
        generation: written["metadata"]["generation"].as_i64().unwrap_or(0),
        message: change.message,
    })
}

/// Runs an abort, which is told whether the operator is down.
///
/// A webhook that does not answer shows that before the Lease does. It is also what a conflict then looks like: only
/// an abort of the workload's latest resourceVersion passes it by.
async fn even_without_operator<T, F>(
    mut operator_down: bool,
    abort: impl Fn(bool) -> F,
) -> Result<T, VerbError>
where
    F: Future<Output = Result<T, VerbError>>,
{
    for _ in 0..2 {
        match abort(operator_down).await {
            Err(VerbError::WebhookDown { .. }) => operator_down = true,
            other => return other,
        }
    }
    abort(true).await
}

async fn retry_conflicts<T, F>(attempt: impl Fn() -> F) -> Result<T, VerbError>
where
    F: Future<Output = Result<T, VerbError>>,
{
    for failed in 1..ATTEMPTS {
        match attempt().await {
            Err(VerbError::Conflict(_)) => {}
            other => return other,
        }
        tokio::time::sleep(Duration::from_millis(50) * failed).await;
    }
    attempt().await
}

/// A merge patch of the spec.
fn spec(found: &FoundRollout, spec: &Value, message: impl Into<String>) -> Edit {
    Edit::by(crate::patch::merge(found, json!({"spec": spec})), message)
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;
    use crate::commands::Commands;
    use crate::error::Rejection;

    #[tokio::test]
    async fn an_abort_that_is_stale_at_a_silent_webhook_is_made_anew() {
        let tries = RefCell::new(Vec::new());
        let abort = |operator_down| {
            tries.borrow_mut().push(operator_down);
            let source = Box::new(Rejection {
                verb: "patch",
                object: "deployment default/web".to_owned(),
                address: String::new(),
                code: 500,
                message: "failed calling webhook".to_owned(),
                commands: Commands::default(),
            });
            std::future::ready(match tries.borrow().len() {
                3 => Ok(()),
                _ => Err(VerbError::WebhookDown { source, abortable: None }),
            })
        };
        even_without_operator(false, abort).await.unwrap();
        assert_eq!(*tries.borrow(), [false, true, true]);
    }
}
