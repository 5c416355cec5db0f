//! Renders the views of the `verbs` crate as text. Nothing here does I/O.

pub(crate) mod batch;
pub(crate) mod diagnosis;
pub(crate) mod fold;
pub(crate) mod grid;
pub(crate) mod line;
pub(crate) mod list;
pub(crate) mod mark;
pub(crate) mod paint;
pub(crate) mod releases;
pub(crate) mod rollout;
pub(crate) mod row;
pub(crate) mod steps;
pub(crate) mod table;
pub(crate) mod tree;

/// `1 Pod`, `2 Pods`.
pub(crate) fn counted(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}
