//! Audits refused requests. Entries can't be deleted, so no caller may fill the disk with them.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use cluster::chain;
use release::limits::{REFUSAL_CHARACTERS, REFUSALS_PER_MINUTE};
use release::model::{AuditEntry, AuditOutcome, Moment};
use release::{ErrorCode, Refusal};

use super::Releases;

/// Whose allowance a refusal counts against.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Refused {
    Caller(String),
    /// Callers without a role, and requests that a foreign page may have caused.
    Stranger,
}

/// The start of the current minute, and the refusals since.
#[derive(Default)]
pub(super) struct RefusalCounts(Mutex<(Moment, BTreeMap<Refused, u32>)>);

impl RefusalCounts {
    /// Counts a refusal, and returns its number in this minute.
    fn count(&self, who: Refused, now: Moment) -> u32 {
        let (start, counts) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if now < *start || now.since(*start) >= Duration::from_secs(60) {
            (*start, *counts) = (now, BTreeMap::new());
        }
        let count = counts.entry(who).or_default();
        *count = count.saturating_add(1);
        *count
    }
}

impl Releases {
    /// Records a refused or failed request. If that fails too, the log has it.
    ///
    /// # Errors
    /// The caller has used up its allowance, and gets this answer instead. Only what is refused
    /// anyway comes here, so the limit never stops a request.
    pub(crate) async fn audit_refusal(
        &self,
        who: Refused,
        mut entry: AuditEntry,
        code: ErrorCode,
        message: String,
    ) -> Result<(), Refusal> {
        let failed = code.status() >= 500;
        entry.outcome = if failed { AuditOutcome::Failed } else { AuditOutcome::Refused };
        entry.message = Some(message);
        shorten(&mut entry);
        let number = self.0.refusals.count(who, self.now());
        let is_over = number > REFUSALS_PER_MINUTE;
        if is_over && !failed {
            if number == REFUSALS_PER_MINUTE + 1 {
                tracing::warn!(?entry, "too many refusals; the rest of this minute's go unaudited");
            }
            let cause = entry.message.unwrap_or_default();
            let detail = format!("Too many requests were refused in this minute. {cause}");
            return Err(Refusal::new(ErrorCode::TooManyRequests, detail)
                .with_remedy("Correct the request. One that is allowed still goes through."));
        }
        if is_over || code == ErrorCode::StoreUnavailable {
            tracing::error!(?entry, "cannot write to the audit trail");
            return Ok(());
        }
        let write = async {
            let mut tx = self.database().begin().await?;
            tx.audit(&entry).await?;
            tx.commit().await
        };
        if let Err(error) = write.await {
            tracing::error!(?entry, error = chain(&error), "cannot write to the audit trail");
        }
        Ok(())
    }
}

/// The texts of a refused request have passed no check.
fn shorten(entry: &mut AuditEntry) {
    let AuditEntry {
        service,
        stage,
        cluster,
        release,
        namespace,
        rollout,
        after,
        note,
        message,
        ..
    } = entry;
    let texts = [service, stage, cluster, release, namespace, rollout, after, note, message];
    for text in texts.into_iter().flatten() {
        if let Some((end, _)) = text.char_indices().nth(REFUSAL_CHARACTERS) {
            text.replace_range(end.., "…");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_are_counted_for_each_caller_and_minute() {
        let counts = RefusalCounts::default();
        let count = |(name, millis): (&str, i64)| {
            counts.count(Refused::Caller(name.to_owned()), Moment::from_millis(millis))
        };
        let refusals = [("a", 100_000), ("a", 159_999), ("b", 159_999), ("a", 160_000), ("a", 0)];
        assert_eq!(refusals.map(count), [1, 2, 1, 1, 1]);
    }
}
