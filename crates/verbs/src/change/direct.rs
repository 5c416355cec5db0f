//! An abort without the operator, for a caller that has more to put into the workload's update.

use objects::ownership::COMMAND_MANAGER;
use serde_json::Value;
use view::kind;
use view::workload::is_marked;

use super::{abort, rejection};
use crate::facts::rollout::RolloutFacts;
use crate::find::FoundRollout;
use crate::{Session, VerbError, patch};

/// The abort of a Rollout's release. Nothing is changed until [`Self::around`].
pub struct DirectAbort {
    /// The workload as `abort` would store it: handed back, with the stable template.
    pub workload: Value,
    session: Session,
    found: FoundRollout,
    facts: RolloutFacts,
}

impl DirectAbort {
    /// `None` if the workload is not held, or its stable revision is unknown.
    pub async fn plan(session: &Session, found: FoundRollout) -> Result<Option<Self>, VerbError> {
        let facts = RolloutFacts::fetch(session, found.raw.clone()).await?;
        let held = facts.workload.as_ref().filter(|it| is_marked(&it.raw));
        let Some((held, stable)) = held.zip(facts.stable()) else { return Ok(None) };
        let rejects = rejection::of_rollout(&facts);
        let (path, request) = (
            kind::path_of(held.kind, &held.raw),
            patch::abort(held, &stable.template, rejects.as_ref())?,
        );
        let workload = session.dry_run().merge(&path, request.body(), &held.title()).await?;
        // Whoever the caller is, it only borrows the fields of Services and routes.
        let mut session = session.clone();
        session.field_manager = COMMAND_MANAGER;
        Ok(Some(Self { workload, session, found, facts }))
    }

    /// Does what `abort` does before and after `update`, which must store a workload based on [`Self::workload`].
    pub async fn around<T, E: From<VerbError>>(
        &self,
        update: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        abort::prepare(&self.session, &self.found, &self.facts, true).await?;
        let written = update.await?;
        abort::finish(&self.session, &self.found, true).await;
        Ok(written)
    }
}
