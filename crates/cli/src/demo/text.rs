//! Text shared by the demos.

use std::collections::BTreeMap;

use verbs::detail::workload::RevisionView;

use crate::show::fold::fold;

/// A sentence on two lines at least, whether they are needed or not, so that what stands below does not jump.
pub(super) fn on_two_lines(sentence: &str, width: usize) -> String {
    let mut lines = fold(sentence, width);
    lines.resize(lines.len().max(2), String::new());
    lines.iter().map(|line| format!("{line}\n")).collect()
}

/// How many Pods of a revision are ready.
pub(super) fn ready(revision: &RevisionView) -> usize {
    revision.pods.iter().filter(|pod| pod.ready).count()
}

/// `v1: 3 ready; v2: 1 ready, 1 CrashLoopBackOff`. These are a line's only counts, so they cannot disagree.
pub(super) fn pods_by_version(revisions: &[RevisionView]) -> String {
    let words = |revision: &RevisionView| {
        let mut counts = BTreeMap::<String, usize>::new();
        for pod in &revision.pods {
            let state = if pod.ready { "ready".to_owned() } else { pod.state.to_string() };
            *counts.entry(state).or_default() += 1;
        }
        let counts = counts.iter().rev().map(|(state, count)| format!("{count} {state}"));
        format!("{}: {}", revision.version, Vec::from_iter(counts).join(", "))
    };
    let mut versions = Vec::from_iter(revisions.iter().filter(|it| !it.pods.is_empty()).map(words));
    versions.sort();
    if versions.is_empty() { "no Pods yet".to_owned() } else { versions.join("; ") }
}
