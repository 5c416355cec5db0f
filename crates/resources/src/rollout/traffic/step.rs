//! Reads the rules of one step, and refuses those that no proxy accepts.

use super::rules::{HeaderChanges, PathMatchType, RequestMatch, StepRules};
use super::shape::Shape;
use crate::finding::Finding;
use crate::rollout::spec::StepFields;

/// The rules of the step at `path`; `None` if they cannot be read.
pub(crate) fn read(step: &StepFields, path: &str, out: &mut Vec<Finding>) -> Option<StepRules> {
    static MATCH: Shape<RequestMatch> = Shape::new();
    static CHANGES: Shape<HeaderChanges> = Shape::new();
    let before = out.len();
    let mut rules = StepRules::default();
    for (index, found) in step.matches.iter().flatten().enumerate() {
        let path = format!("{path}.matches[{index}]");
        if let Some(found) = MATCH.read(found, &path, out) {
            conditions(&found, &path, out);
            rules.matches.push(found);
        }
    }
    let path = format!("{path}.requestHeaderModifier");
    let changes = step.request_header_modifier.as_ref().and_then(|it| CHANGES.read(it, &path, out));
    if let Some(changes) = changes.filter(|it| *it != HeaderChanges::default()) {
        for (key, headers) in [("set", &changes.set), ("add", &changes.add)] {
            let pairs = headers.iter().map(|it| (it.name.as_str(), it.value.as_str()));
            named(pairs, &format!("{path}.{key}"), out);
        }
        named(changes.remove.iter().map(|it| (it.as_str(), "")), &format!("{path}.remove"), out);
        rules.header_changes = Some(changes);
    }
    (out.len() == before).then_some(rules)
}

fn conditions(found: &RequestMatch, path: &str, out: &mut Vec<Finding>) {
    if *found == RequestMatch::default() {
        let words = "has no condition, so every request would fit; add one, or use a share of 100%";
        out.push(Finding::error(path, words));
    }
    for (key, all) in [("headers", &found.headers), ("queryParams", &found.query_params)] {
        let pairs = all.iter().map(|it| (it.name.as_str(), it.value.as_str()));
        named(pairs, &format!("{path}.{key}"), out);
    }
    let Some(wanted) = &found.path else { return };
    let is_pattern = wanted.type_ == PathMatchType::RegularExpression;
    let is_path = wanted.value.starts_with('/') && !wanted.value.contains([' ', '#', '?']);
    if wanted.value.contains(char::is_control) || !(is_pattern || is_path) {
        let words = format!("{:?} is not a path such as \"/api\"", wanted.value);
        out.push(Finding::error(format!("{path}.path.value"), words));
    }
}

/// Checks a list of names with their values.
fn named<'a>(pairs: impl Iterator<Item = (&'a str, &'a str)>, list: &str, out: &mut Vec<Finding>) {
    let is_token = |c: char| c.is_ascii_alphanumeric() || "!#$%&'*+-.^_`|~".contains(c);
    let mut seen = Vec::new();
    for (index, (name, value)) in pairs.enumerate() {
        let words = if name.is_empty() || !name.chars().all(is_token) {
            format!("{name:?} is not a valid name; use letters, digits and \"-\"")
        } else if seen.contains(&name) {
            format!("names {name:?} again; a list may have each name once")
        } else if value.contains(char::is_control) {
            "has a line break or another control character in its value".to_owned()
        } else {
            seen.push(name);
            continue;
        };
        out.push(Finding::error(format!("{list}[{index}]"), words));
    }
}
