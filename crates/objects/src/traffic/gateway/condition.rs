//! One condition of a match, and what is certain about two of them.

use std::rc::Rc;

use serde_json::Value;

use super::grpc;
use super::pattern::Pattern;
use crate::traffic::text;

pub(super) const EXACT: &str = "Exact";
pub(super) const PREFIX: &str = "PathPrefix";
pub(super) const PATTERN: &str = "RegularExpression";

/// A condition on the path, the method, a header or a query parameter.
#[derive(Clone, Debug)]
pub(super) struct Condition<'a> {
    /// The field of the match that holds it.
    pub(super) field: &'a str,
    /// Of the header or query parameter.
    pub(super) name: &'a str,
    pub(super) kind: &'a str,
    pub(super) value: &'a str,
    pub(super) written: &'a Value,
    pattern: Option<Rc<Pattern<'a>>>,
}

impl<'a> Condition<'a> {
    pub(super) fn read(field: &'a str, written: &'a Value) -> Self {
        let kind = written["type"].as_str().unwrap_or(if field == "path" { PREFIX } else { EXACT });
        Self::of_kind(field, kind, written)
    }

    pub(super) fn of_kind(field: &'a str, kind: &'a str, written: &'a Value) -> Self {
        let value = text(written.get("value").unwrap_or(written));
        let pattern = (kind == PATTERN).then(|| Rc::new(Pattern::new(value, field == "path")));
        Self { field, name: text(&written["name"]), kind, value, written, pattern }
    }

    /// Whether both look at the same part of a request.
    pub(super) fn has_subject_of(&self, other: &Self) -> bool {
        self.field == other.field
            && match self.field {
                "headers" => self.name.eq_ignore_ascii_case(other.name),
                _ => self.name == other.name,
            }
    }

    /// Whether it is certain that a request that meets this one meets `other`.
    pub(super) fn implies(&self, other: &Self) -> bool {
        self.has_subject_of(other)
            && match (&self.pattern, &other.pattern) {
                (Some(pattern), None) if other.kind == PREFIX => pattern.starts.iter().all(|it| {
                    let rest = below(&it.text, other.value);
                    other.value == "/" || rest.is_some_and(|rest| it.is_whole || !rest.is_empty())
                }),
                (None, None) if other.kind == PREFIX => below(self.value, other.value).is_some(),
                (None, Some(pattern)) if self.kind == EXACT => {
                    pattern.accepts(self.value) == Some(true)
                }
                _ => (self.kind, self.value) == (other.kind, other.value),
            }
    }

    /// Whether it is certain that no request meets both.
    pub(super) fn excludes(&self, other: &Self) -> bool {
        self.has_subject_of(other)
            && match (&self.pattern, &other.pattern) {
                (Some(one), Some(other)) => !one.starts.iter().any(|one| {
                    other.starts.iter().any(|it| it.allows(&one.text) && one.allows(&it.text))
                }),
                (Some(pattern), None) if other.kind == PREFIX => {
                    let prefix = other.value.trim_end_matches('/');
                    let folder = format!("{prefix}/");
                    !pattern.starts.iter().any(|it| it.text == prefix || it.allows(&folder))
                }
                (Some(pattern), None) => pattern.accepts(other.value) == Some(false),
                (None, Some(_)) => other.excludes(self),
                // To Traefik, the method `Get` also fits a call of `GetAll`.
                (None, None) if self.field == grpc::METHOD => {
                    !self.value.starts_with(other.value) && !other.value.starts_with(self.value)
                }
                (None, None) => !self.implies(other) && !other.implies(self),
            }
    }
}

/// The rest of a path that has this prefix. A prefix consists of whole segments.
pub(super) fn below<'a>(path: &'a str, prefix: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(prefix.trim_end_matches('/'))?;
    (rest.is_empty() || rest.starts_with('/')).then_some(rest)
}
