//! Keeps a workload's rejected revision from its Pods when Argo CD or Flux applies it again.
//!
//! This comes before the ordinary review, and amends the update that it sees. The API server may send our own
//! answer back to us, so amending twice must change nothing.

pub(super) mod intent;
mod refusal;

use cluster::observe::admission::admission_context;
use cluster::observe::rollout::{RepeatContext, overtaken_rollback, repeat_context};
use engine::admit::rejected::{Template, Update, Verdict, judge};
use engine::admit::workload::Owners;
use engine::rejection::Rejection;
use objects::json::annotation;
use objects::rollback::{leftovers, rejected};
use objects::template::{WORKLOAD_TEMPLATE, template_differs, template_fingerprint};
use objects::workload::{HoldRequest, KeepHeld, hand_back, is_blue_green, label, unmark};
use objects::{Kind, WorkloadKey, ownership};
use resources::rejection::{ANNOTATION, RETRY, Record};
use resources::rollout::names::{
    ABORTED, CONTROL_INFO, IN_PROGRESSING, RESTORED_FIELDS, ROLLOUT_ID, SKIP_STEPS, WORKLOAD_TYPE,
};
use serde_json::{Value, json};

use super::Webhook;
use super::answer::ReviewResult;

/// An update, after the rejection has had its say.
#[derive(Debug)]
pub(super) struct Amended {
    /// What the ordinary review is to take for the stored object; `None` if `new` is final.
    pub(super) old: Option<Value>,
    pub(super) new: Value,
    /// Set if the revision is held.
    pub(super) warning: Option<String>,
}

/// What the caches show around the workload.
#[derive(Debug, Default)]
struct Around {
    /// The Rollout that holds its changes.
    rollout: Option<String>,
    stable_revision: Option<String>,
    repeat: RepeatContext,
}

/// Amends the update in `request`. The error is a refusal.
pub(super) fn review(
    admission: &Webhook,
    workload: &WorkloadKey,
    request: &Value,
) -> Result<Amended, Box<ReviewResult>> {
    let (old, new) = (&request["oldObject"], &request["object"]);
    let mut around = Around::default();
    let caches = &admission.triggers.caches;
    if rejected::in_force(old).is_some() {
        let context = admission_context(caches, workload, old, new);
        let leader = match context.around {
            Owners::Known { leader, .. } => leader,
            Owners::Unknown(why) => {
                return Err(Box::new(ReviewResult::unavailable(format!(
                    "{workload} has a rejected revision, and the operator does not know yet whether to hold \
                     it ({why}): try again"
                ))));
            }
        };
        around = Around {
            rollout: leader.filter(|it| !it.idle).map(|it| it.name),
            stable_revision: context.stable_revision,
            repeat: repeat_context(caches, workload, old, new).unwrap_or_default(),
        };
    } else if rejected::read(new).is_none()
        && template_differs(old, new)
        && let Some((name, record)) =
            overtaken_rollback(caches, workload, [old, new], admission.clock.now())
    {
        let mut new = new.clone();
        new["metadata"]["annotations"][name] = record;
        return Ok(Amended { old: Some(old.clone()), new, warning: None });
    }
    amend(workload, request, &around)
}

fn amend(
    workload: &WorkloadKey,
    request: &Value,
    around: &Around,
) -> Result<Amended, Box<ReviewResult>> {
    let (kind, old, sent) = (workload.kind, &request["oldObject"], &request["object"]);
    let Some(mut record) = rejected::in_force(old) else {
        return Ok(forget(kind, old, sent, false));
    };
    let stored = rejected::is_stored(&record, old);
    // The operator takes the template out where its hold would fail. Git still has it then.
    let withdrawn = stored && template_differs(old, sent) && ownership::is_operator(request);
    let verdict = if withdrawn { Verdict::Revert } else { judge(update(&record, request, around)) };
    let (before, mut new) = match (verdict, around.rollout.as_deref()) {
        (Verdict::Forget, _) => return Ok(forget(kind, old, sent, stored)),
        (Verdict::RefuseRestart, _) => return Err(refusal::restart(workload, &record).into()),
        (Verdict::RefuseScaling, _) => return Err(refusal::scaling(workload, &record).into()),
        (Verdict::Revert, _) => {
            record.restored = template_fingerprint(&sent["spec"]["template"]);
            (None, unheld(kind, old, sent))
        }
        (_, None) => {
            return Ok(Amended { old: Some(old.clone()), new: sent.clone(), warning: None });
        }
        (Verdict::Remember, _) if was_forgotten(sent) => {
            (Some(old), with_marks_of(kind, old, sent))
        }
        (Verdict::Remember, _) => (Some(old), sent.clone()),
        (Verdict::KeepStable, _) => (Some(old), keep_stable(kind, old, sent)),
        (Verdict::Store, Some(rollout)) => (None, store(kind, old, sent, rollout, around)),
    };
    record.rejected.held = match verdict {
        Verdict::Revert => withdrawn,
        // The first review of this update may have seen a repeat or a revert.
        Verdict::Remember => {
            stored || rejected::read(sent).map_or(record.rejected.held, |it| it.rejected.held)
        }
        _ => true,
    };
    new["metadata"]["annotations"][ANNOTATION] = record.text().into();
    put_back(old, &mut new, "labels", &[WORKLOAD_TYPE]);
    let message = Rejection::from(&record.rejected).message();
    let warning = match verdict {
        Verdict::KeepStable => Some(format!("{workload} keeps its stable template: {message}")),
        _ => rejected::is_stored(&record, &new).then(|| format!("{workload}: {message}")),
    };
    Ok(Amended { old: before.cloned(), new, warning })
}

fn update(record: &Record, request: &Value, around: &Around) -> Update {
    let (old, new) = (&request["oldObject"], &request["object"]);
    let asked = &new["spec"]["template"];
    let template = match template_fingerprint(asked) {
        _ if !template_differs(old, new) => Template::Unchanged,
        hash if hash == record.restored => Template::Stable,
        hash if hash == record.template => {
            Template::Rejected { can_be_held: around.repeat.can_be_held }
        }
        // Helm's patch does not remove what the rollback has brought back.
        _ if template_fingerprint(&leftovers::without(old, asked)) == record.template => {
            Template::Rejected { can_be_held: false }
        }
        _ if is_restart(old, new) && !ownership::is_syncer(request) => Template::Restarted,
        _ => Template::New,
    };
    let is_new = |id: Option<&str>, before: Option<&str>| {
        id.is_some_and(|it| !it.is_empty()) && id != before
    };
    Update {
        template,
        by_syncer: around.rollout.is_some()
            && (around.repeat.holds_every_repeat || ownership::is_syncer(request)),
        retry: annotation(new, ANNOTATION) == Some(RETRY),
        new_id: is_new(annotation(new, ROLLOUT_ID), annotation(old, ROLLOUT_ID))
            || is_new(label(new, ROLLOUT_ID), label(old, ROLLOUT_ID)),
        held: record.rejected.held && around.rollout.is_some(),
        leaves_zero: rejected::is_stored(record, old) && leaves_zero(old, new),
    }
}

/// Of a workload or its Scale, which leaves a zero out.
fn leaves_zero(old: &Value, new: &Value) -> bool {
    [old, new].map(|it| it["spec"]["replicas"].as_u64().unwrap_or(0) > 0) == [false, true]
}

/// Whether the template changes in nothing but the time of its last restart.
fn is_restart(old: &Value, new: &Value) -> bool {
    const RESTARTED_AT: &str = "kubectl.kubernetes.io/restartedAt";
    annotation(&new["spec"]["template"], RESTARTED_AT).is_some_and(|time| {
        let mut restarted = old.clone();
        restarted["spec"]["template"]["metadata"]["annotations"][RESTARTED_AT] = time.into();
        !template_differs(&restarted, new)
    })
}

/// Leaves no record but the one that a rollback brings. If the rejected template was `stored`, its hold makes way
/// for that of a release.
fn forget(kind: Kind, old: &Value, sent: &Value, stored: bool) -> Amended {
    let (mut before, mut new) = (old.clone(), sent.clone());
    if stored {
        (before, new) = (hand_back::lifted(kind, old), unheld(kind, old, sent));
        // No Pod runs it, so the same template is a change too.
        before["spec"]["template"] = json!({});
    }
    let changes = template_differs(old, sent);
    let brought = rejected::read(sent).filter(|it| {
        changes
            && rejected::is_stored(it, old)
            && rejected::read(old).as_ref() != Some(it)
            && !it.rejected.held
    });
    if let Some(record) = brought {
        // The API server and other webhooks may have added defaults.
        let restored = template_fingerprint(&sent["spec"]["template"]);
        new["metadata"]["annotations"][ANNOTATION] = Record { restored, ..record }.text().into();
    } else if changes || annotation(sent, ANNOTATION) != Some(RETRY) {
        unmark(&mut new, "annotations", ANNOTATION);
    }
    Amended { old: Some(before), new, warning: None }
}

/// The kind's plain hold, whatever the style: the others start surge Pods, or make the stable ones unavailable.
fn store(kind: Kind, old: &Value, sent: &Value, rollout: &str, around: &Around) -> Value {
    let mut new = kind.without_stale_marks(old, sent);
    let by = HoldRequest {
        stable_revision: around.stable_revision.as_deref(),
        user_paused: kind.is_paused_by_user(old, sent),
        ..HoldRequest::before(rollout)
    };
    let hold = kind.hold(&new, &by);
    json_patch::merge(&mut new, &hold);
    new
}

/// `sent` without the hold of [`store`], and with the strategy that it asks for.
fn unheld(kind: Kind, old: &Value, sent: &Value) -> Value {
    let mut new = sent.clone();
    if annotation(sent, IN_PROGRESSING).is_some() && !is_blue_green(sent) {
        json_patch::merge(&mut new, &kind.keep_held(old, sent, KeepHeld::default()));
    }
    let mut new = hand_back::lifted(kind, &new);
    put_back(old, &mut new, "labels", &[WORKLOAD_TYPE]);
    new
}

/// `sent` without its template, and with all that a rollback needs to finish.
fn keep_stable(kind: Kind, old: &Value, sent: &Value) -> Value {
    let mut new = rejected::with_stable_template(old, sent, WORKLOAD_TEMPLATE);
    // A new id would release the stable revision.
    for map in ["annotations", "labels"] {
        unmark(&mut new, map, ROLLOUT_ID);
        put_back(old, &mut new, map, &[ROLLOUT_ID]);
    }
    with_marks_of(kind, old, &new)
}

/// Whether this is our own answer to what looked like a new template, before a later webhook completed it.
fn was_forgotten(sent: &Value) -> bool {
    annotation(sent, ANNOTATION).is_none() && annotation(sent, IN_PROGRESSING).is_some()
}

/// `sent` with the marks of `old`, and no hold of its own.
fn with_marks_of(kind: Kind, old: &Value, sent: &Value) -> Value {
    let mut new = kind.without_stale_marks(old, sent);
    let marks = [IN_PROGRESSING, CONTROL_INFO, ABORTED, SKIP_STEPS, RESTORED_FIELDS];
    put_back(old, &mut new, "annotations", &marks);
    put_back(old, &mut new, "annotations", &kind.extra_annotations());
    put_back(old, &mut new, "labels", &kind.extra_labels());
    new
}

/// Copies those of `old`'s labels or annotations that `new` lacks.
fn put_back(old: &Value, new: &mut Value, map: &str, names: &[&str]) {
    for name in names {
        let value = &old["metadata"][map][name];
        if !value.is_null() && new["metadata"][map][name].is_null() {
            new["metadata"][map][name] = value.clone();
        }
    }
}

#[cfg(test)]
mod tests;
