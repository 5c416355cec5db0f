//! Sluice borrows the user's fields, and never keeps them.
//!
//! The API server makes whoever changes a field its owner, even if the same request sets `managedFields`.
//! The user's next server-side apply would then conflict with every hold, hand-back, pause and rollback.
//! [`returned`] computes the `managedFields` in which Sluice owns none of these. It is used
//!
//! - by the mutating webhook, which corrects a write to a workload before it is stored;
//! - by [`give_back`], in a second write, after a command or a rollback that no webhook saw;
//! - by every reconcile, if the caches show fields that are still [`borrowed`]: after a crash between the two
//!   writes, without a webhook, or from an older version of Sluice.

mod entry;
mod field_set;
mod writer;

use serde_json::Value;

use self::entry::Entry;
pub use self::entry::any_borrowed;
use self::field_set::FieldSet;
pub use self::writer::synced;
pub use self::writer::{applies_manifest, is_operator, is_syncer, last_syncer};

/// The name of the commands in `managedFields`.
pub const COMMAND_MANAGER: &str = "sluice-cli";

/// Our name in `managedFields`.
pub const FIELD_MANAGER: &str = "sluice";

/// What belongs to the user. The other annotations, labels and finalizers that we write are our own.
const USERS: [&[&str]; 3] = [
    &["f:spec"],
    &["f:metadata", "f:annotations", "f:kubectl.kubernetes.io/last-applied-configuration"],
    &["f:metadata", "f:annotations", "f:sluice.dev/paused"],
];

/// Where the selector and the Pod template are: in a workload, and in a StatefulsetRollout.
const WORKLOAD_SPECS: [&[&str]; 2] = [&["f:spec"], &["f:spec", "f:statefulset", "f:spec"]];

/// The `managedFields` of `after` with everything given back; `None` if nothing is borrowed. `before` is the
/// object before our write, or null if that is not known.
///
/// Fields of the Pod template go to the manager of the manifest, whose next apply then removes those that
/// the manifest lacks. Other fields go back to whoever owned them in `before`, even if the write removed them,
/// or else to nobody: an applier would reset a field that it never stated.
pub fn returned(before: &Value, after: &Value) -> Option<Value> {
    let mut entries = Entry::all_of(after);
    let borrowed = take_borrowed(&mut entries);
    if borrowed.is_empty() {
        return None;
    }
    let mut earlier = Entry::all_of(before);
    let mut newly_borrowed = borrowed.clone();
    newly_borrowed.subtract(&take_borrowed(&mut earlier));
    // Otherwise the write is somebody else's, and what it has taken is theirs.
    if !newly_borrowed.is_empty() {
        restore_owners(&mut entries, earlier);
    }
    // An empty list would turn the tracking off, and the next apply would conflict on every field.
    if entries.iter().all(|entry| entry.borrows() || entry.fields.is_empty()) {
        return None;
    }
    for spec in WORKLOAD_SPECS {
        let mut path = [spec, &["f:template"]].concat();
        if let Some(template) = borrowed.get(&path).map(without_restart) {
            let author = author(&entries, spec);
            transfer(&mut entries, author, &template, &mut path);
        }
    }
    let entries = entries.into_iter().filter(|entry| !entry.fields.is_empty());
    Some(entries.map(Entry::into_json).collect())
}

/// The `managedFields` of `new`, with the Pod template owned as in `old`; `None` if there are none.
pub(crate) fn with_template_of(old: &Value, new: &Value) -> Option<Value> {
    let take_template = |entry: &mut Entry| {
        let mut taken = FieldSet::default();
        for spec in WORKLOAD_SPECS {
            taken.add(&entry.fields.take(&[spec, &["f:template"]].concat()));
        }
        taken
    };
    let mut entries = Entry::all_of(new);
    for entry in &mut entries {
        take_template(entry);
    }
    for mut owner in Entry::all_of(old) {
        owner.fields = take_template(&mut owner);
        join(&mut entries, owner);
    }
    entries.retain(|entry| !entry.fields.is_empty());
    (!entries.is_empty()).then(|| entries.into_iter().map(Entry::into_json).collect())
}

fn join(entries: &mut Vec<Entry>, owner: Entry) {
    match entries.iter_mut().find(|entry| entry.is_same(&owner)) {
        Some(entry) => entry.fields.add(&owner.fields),
        None => entries.push(owner),
    }
}

/// Whether the object's manifest is applied server-side.
pub(crate) fn is_applied(object: &Value) -> bool {
    let entries = Entry::all_of(object);
    let mut authors = WORKLOAD_SPECS.iter().filter_map(|spec| author(&entries, spec));
    authors.any(|author| entries[author].applies())
}

fn take_borrowed(entries: &mut [Entry]) -> FieldSet {
    let mut borrowed = FieldSet::default();
    for entry in entries.iter_mut().filter(|entry| entry.borrows()) {
        borrowed.add(&take_users(&mut entry.fields));
    }
    borrowed
}

fn take_users(fields: &mut FieldSet) -> FieldSet {
    let mut taken = FieldSet::default();
    for path in USERS {
        taken.add(&fields.take(path));
    }
    taken
}

/// Gives each earlier manager what it has lost outside the Pod template, unless another has it by now.
///
/// The loss is taken from the manager's own entry, because the paths of a Kruise workload's strategy differ
/// between API versions.
fn restore_owners(entries: &mut Vec<Entry>, earlier: Vec<Entry>) {
    let mut owned = FieldSet::default();
    for entry in entries.iter() {
        owned.add(&entry.fields);
    }
    for mut lender in earlier.into_iter().filter(|entry| !entry.borrows()) {
        lender.fields = take_users(&mut lender.fields);
        lender.fields.subtract(&owned);
        for spec in WORKLOAD_SPECS {
            lender.fields.take(&[spec, &["f:template"]].concat());
        }
        join(entries, lender);
    }
}

/// The manager of the manifest, by its index. It owns the selector, which every manifest states and no other
/// writer changes.
fn author(entries: &[Entry], spec: &[&str]) -> Option<usize> {
    let selector = [spec, &["f:selector"]].concat();
    likeliest_owner(entries, |entry| entry.fields.get(&selector).is_some())
}

fn likeliest_owner(entries: &[Entry], owns: impl Fn(&Entry) -> bool) -> Option<usize> {
    let owners = entries.iter().enumerate().filter(|(_, entry)| entry.may_inherit() && owns(entry));
    owners.max_by_key(|(_, entry)| entry.rank()).map(|(index, _)| index)
}

/// Gives `fields`, which lie below `path`, to `new_owner`. What lies in another manager's list item, such as an
/// injected container, goes to that manager.
fn transfer<'a>(
    entries: &mut [Entry],
    new_owner: Option<usize>,
    fields: &'a FieldSet,
    path: &mut Vec<&'a str>,
) {
    for (step, below) in &fields.below {
        path.push(step);
        let owns = |entry: &Entry| entry.fields.contains(path);
        let is_foreign =
            step.starts_with("k:") && !new_owner.is_some_and(|new_owner| owns(&entries[new_owner]));
        let new_owner =
            if is_foreign { likeliest_owner(entries, owns).or(new_owner) } else { new_owner };
        if let Some(new_owner) = new_owner.filter(|_| below.member) {
            entries[new_owner].fields.insert(path);
        }
        transfer(entries, new_owner, below, path);
        path.pop();
    }
}

/// The annotation of a restart is in no manifest. An applier that owned it, or the maps that were made for it,
/// would remove it and so restart the Pods again.
fn without_restart(template: &FieldSet) -> FieldSet {
    const RESTART: [&str; 3] =
        ["f:metadata", "f:annotations", "f:kubectl.kubernetes.io/restartedAt"];
    let mut template = template.clone();
    if !template.take(&RESTART).is_empty() {
        for parent in [&RESTART[..2], &RESTART[..1]] {
            if template.get(parent).is_some_and(|map| map.below.is_empty()) {
                template.take(parent);
            }
        }
    }
    template
}

#[cfg(test)]
mod tests;
