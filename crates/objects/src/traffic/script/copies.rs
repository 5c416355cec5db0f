//! Copies of an object's record. If a tool removed the annotation and left the routes, they would else pass for
//! the user's own.
//!
//! The owner's status gets a copy just after the write, and no replace or sync touches it. A generated canary
//! Service is deleted at the end, so a route left to it would fail: it gets its own before the write.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::likeness::mentions;
use super::record::{self, Record, Records, id};
use crate::traffic::{Part, Router};

impl Router<'_> {
    /// Our records in the objects, for the status.
    pub fn script_changes(&self) -> BTreeMap<String, String> {
        let entry = |part| {
            let record = ours(self, part, self.get(part)?)?;
            Some((status_key(self, part), json!(record).to_string()))
        };
        Part::references(self.targets).filter_map(entry).collect()
    }
}

/// Copies our records from the `wanted` objects to the canary Service.
pub(in crate::traffic) fn keep_in_service(
    router: &Router<'_>,
    wanted: &mut [(Part, Option<Value>)],
) {
    let entry = |(part, object): &(Part, Option<Value>)| {
        ours(router, *part, object.as_ref()?).map(|it| (router.title(*part), it))
    };
    let new: Records = wanted.iter().filter_map(entry).collect();
    if !new.is_empty()
        && let Some((_, Some(service))) = wanted.iter_mut().find(|it| it.0 == Part::CanaryService)
    {
        let mut copies = record::all(service);
        copies.extend(new);
        if record::fits(&copies) {
            record::store(service, &copies);
        }
    }
}

/// A copy of our record, if `live` still has any of its changes.
pub(super) fn find(router: &Router<'_>, part: Part, live: &Value) -> Option<Record> {
    let copy = in_service(router, part, live).or_else(|| in_status(router, part))?;
    (copy.undo(live) != *live).then_some(copy)
}

fn in_service(router: &Router<'_>, part: Part, live: &Value) -> Option<Record> {
    let record = record::all(router.ours(Part::CanaryService)?).remove(&router.title(part))?;
    mentions(live, &router.targets.canary_service()?).then_some(record)
}

fn in_status(router: &Router<'_>, part: Part) -> Option<Record> {
    let copies = &router.owner.recorded(&router.targets.service)?.script_changes;
    serde_json::from_str(copies.get(&status_key(router, part))?).ok().filter(Record::is_valid)
}

fn status_key(router: &Router<'_>, part: Part) -> String {
    format!("{} for {}", router.title(part), router.targets.service)
}

fn ours(router: &Router<'_>, part: Part, object: &Value) -> Option<Record> {
    let Part::Scripted(_) = part else { return None };
    record::all(object).remove(&id(router))
}
