//! What routing scripts change.

use objects::traffic::script::{Effect, FieldChange};
use serde_json::Value;

use super::paint::{Paint, Tone};

/// A paragraph for each object.
pub(crate) fn effects(all: &[Effect], paint: Paint) -> String {
    let mut lines = Vec::new();
    for of_object in
        all.chunk_by(|a, b| a.object == b.object && (b.step.is_none() || a.step < b.step))
    {
        let Effect { object, script, .. } = &of_object[0];
        lines.push(format!("{script} changes {object}; its share is unverified"));
        for Effect { step, changes, .. } in of_object {
            let step = step.map_or("the final switch".to_owned(), |it| format!("step {it}"));
            lines.push(format!("  {step}{}", if changes.is_empty() { ": nothing" } else { "" }));
            lines.extend(changes.iter().map(change));
        }
    }
    lines.iter().map(|it| paint.text(Tone::Plain, it) + "\n").collect()
}

fn change(FieldChange { path, before, after }: &FieldChange) -> String {
    match (before, after) {
        (Value::Null, _) => format!("    + {path}: {after}"),
        (_, Value::Null) => format!("    - {path}: {before}"),
        _ => format!("    ~ {path}: {before} → {after}"),
    }
}
