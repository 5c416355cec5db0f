//! The requests that fit a match, or several at once, and the rank that Gateways give a match.

use std::sync::LazyLock;

use serde_json::{Value, json};

use super::condition::{Condition, EXACT, PATTERN, PREFIX};
use super::{MAX_ITEMS, grpc};
use crate::traffic::items;

const LISTS: [&str; 2] = ["headers", "queryParams"];

static ANY_PATH: LazyLock<Value> = LazyLock::new(|| json!({"type": PREFIX, "value": "/"}));

/// The requests that meet all these conditions. At least one is on the path.
#[derive(Clone, Debug)]
pub(super) struct Requests<'a>(Vec<Condition<'a>>);

/// How a Gateway chooses among the matches that fit a request.
#[derive(Clone, Copy, Debug)]
pub(super) enum Precedence {
    /// Gateway API's. It leaves the place of a path's pattern open; here it is above the prefixes.
    Specified,
    /// Traefik adds up points, so that several small conditions can outweigh a greater one.
    Summed,
    /// For a GRPCRoute, Traefik prefers the match that is longer when written out.
    Longest,
}

impl<'a> Requests<'a> {
    pub(super) fn of_match(written: &'a Value) -> Self {
        let mut all = Vec::new();
        for (field, value) in written.as_object().into_iter().flatten() {
            if field == "method" && value.is_object() {
                all.extend(grpc::conditions(value));
                continue;
            }
            let list = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
            all.extend(list.iter().map(|it| Condition::read(field, it)));
        }
        if written.get("path").is_none() {
            all.push(Condition::read("path", &ANY_PATH));
        }
        Self(all)
    }

    /// One for each of the rule's matches.
    pub(super) fn of_rule(rule: &'a Value) -> Vec<Self> {
        match items(&rule["matches"]) {
            [] => vec![Self::of_match(&Value::Null)],
            all => all.iter().map(Self::of_match).collect(),
        }
    }

    /// The requests that are among both; `None` if it is certain that there are none.
    pub(super) fn and(&self, other: &Self) -> Option<Self> {
        if self.0.iter().any(|own| other.0.iter().any(|it| own.excludes(it))) {
            return None;
        }
        let mut all = self.0.clone();
        for new in &other.0 {
            if !all.iter().any(|it| it.implies(new)) {
                all.retain(|it| !new.implies(it));
                all.push(new.clone());
            }
        }
        Some(Self(all))
    }

    pub(super) fn are_among(&self, other: &Self) -> bool {
        other.0.iter().all(|wanted| self.0.iter().any(|it| it.implies(wanted)))
    }

    pub(super) fn path(&self) -> &Condition<'a> {
        self.on("path").next().expect("every match has a path")
    }

    /// Of two matches that fit a request, the one with the greater rank gets it.
    pub(super) fn rank(&self, precedence: Precedence, rules_after: usize) -> [usize; 6] {
        let [method, headers, queries] =
            ["method", "headers", "queryParams"].map(|field| self.on(field).count());
        let path = self.path();
        let (kind, points) = match (path.kind, path.value) {
            (EXACT, _) => (2, 100_000),
            (PREFIX, "/") => (0, 1),
            (kind, value) => (usize::from(kind == PATTERN), 10_000 + 100 * value.len()),
        };
        match precedence {
            Precedence::Specified => {
                // A match has either the fields of HTTP or those of gRPC.
                let [service, call] = grpc::lengths(self).map(Option::unwrap_or_default);
                [kind, path.value.len() + service, method + call, headers, queries, rules_after]
            }
            Precedence::Longest => [grpc::written_length(self), 0, 0, 0, 0, 0],
            Precedence::Summed => {
                [points + 1000 * method + 100 * headers + 10 * queries + rules_after, 0, 0, 0, 0, 0]
            }
        }
    }

    /// The match that selects these requests, or why there is none.
    pub(super) fn to_match(&self) -> Result<Value, String> {
        let mut written = json!({});
        for (at, one) in self.0.iter().enumerate() {
            if let Some(other) = self.0[..at].iter().find(|it| it.has_subject_of(one)) {
                return Err(clash(other, one));
            }
            written[one.field] = match LISTS.contains(&one.field) {
                true => self.on(one.field).map(|it| it.written.clone()).collect(),
                false => one.written.clone(),
            };
        }
        match LISTS.into_iter().find(|list| self.on(list).count() > MAX_ITEMS) {
            Some(list) => {
                Err(format!("would have more than {MAX_ITEMS} {list} in a match; remove some"))
            }
            None => Ok(written),
        }
    }

    pub(super) fn on(&self, field: &str) -> impl Iterator<Item = &Condition<'a>> {
        self.0.iter().filter(move |it| it.field == field)
    }
}

fn clash(one: &Condition<'_>, other: &Condition<'_>) -> String {
    match one.field {
        "path" => format!(
            "would need a match for both the paths {} and {}, and a match has only one; \
             let the step match by headers or query parameters",
            one.value, other.value
        ),
        grpc::SERVICE | grpc::METHOD => format!(
            "would need a match for both the {}s {} and {}, and a match has only one; let the step \
             match only by headers",
            one.field, one.value, other.value
        ),
        _ => format!(
            "has a rule that matches {} too, which a match may name only once; use another name",
            other.name
        ),
    }
}
