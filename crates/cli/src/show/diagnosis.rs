//! Renders a rollout's cause and the ways out.

use server::http::printable;
use verbs::diagnosis::Diagnosis;

use super::paint::{Paint, Tone};
use super::table::{Cell, toned};

/// The header lines `Cause` and `Note`.
pub(super) fn findings(diagnosis: &Diagnosis) -> impl Iterator<Item = (&'static str, Cell)> {
    let cause = diagnosis.cause.iter().map(|cause| ("Cause", toned(Tone::Bad, cause)));
    cause.chain(diagnosis.notes.iter().map(|note| ("Note", note.to_string().into())))
}

/// The section `Next`. Commands are never folded, so that they can be pasted.
pub(crate) fn next(diagnosis: &Diagnosis, paint: Paint) -> String {
    if diagnosis.next.is_empty() {
        return String::new();
    }
    let mut text = format!("\n{}\n", paint.text(Tone::Strong, "Next:"));
    for step in &diagnosis.next {
        text.push_str(&format!(
            "  To {}:\n    {}\n",
            printable(&step.why),
            paint.text(Tone::Strong, &step.command)
        ));
    }
    text
}
