//! Renders summaries and views as text. Nothing here does I/O.
//!
//! Other people wrote much of that text, in annotations, labels and messages. It gets out only through
//! a table's cell, [`paint::Paint::text`], [`lines`] or `printable`, which blank what could control
//! a terminal or fake a line.

pub(crate) mod batch_release;
pub(crate) mod checks;
pub(crate) mod diagnosis;
pub(crate) mod fold;
pub(crate) mod step_check;
pub(crate) mod grid;
pub(crate) mod line;
pub(crate) mod lint;
pub(crate) mod scripts;
pub(crate) mod list;
pub(crate) mod mark;
pub(crate) mod objects;
pub(crate) mod paint;
pub(crate) mod freezes;
pub(crate) mod rehearsal;
pub(crate) mod releases;
pub(crate) mod rollout;
pub(crate) mod steps;
pub(crate) mod table;
pub(crate) mod tree;

use jiff::Timestamp;
use server::http::printable;
use view::warning::Warning;

/// Printable lines, each with its line break.
pub(crate) fn lines(lines: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    lines.into_iter().map(|line| printable(line.as_ref()) + "\n").collect()
}

/// A warning's text, in which only its command starts a new line.
pub(crate) fn warning(warning: &Warning, now: Timestamp) -> String {
    let mut warning = warning.clone();
    for text in [&mut warning.reason, &mut warning.message].into_iter().chain(&mut warning.command)
    {
        *text = printable(text);
    }
    warning.text(now)
}

/// `1 Pod`, `2 Pods`.
pub(crate) fn counted(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// The order of turns in a group.
pub(crate) fn turns(group: &str, members: &[String]) -> String {
    format!("group {group} updates one member at a time: {}", members.join(", then "))
}
