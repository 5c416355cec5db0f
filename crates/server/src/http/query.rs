//! Query parameters. One table serves the parser and the OpenAPI document.

use axum::extract::FromRequestParts;
use http::request::Parts;
use release::model::{AuditOutcome, Moment, ReleaseState, Show};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use view::Activity;

use super::Server;
use super::extract::typed;
use crate::Problem;

/// The longest `wait`, in seconds.
const MAX_WAIT: u64 = 60;
/// Keeps SQL statements far below the databases' limits on parameters.
const MAX_VALUES: usize = 500;
/// The longest text, in characters. SQLite refuses to search for one of 50,000 bytes.
const MAX_TEXT: usize = 1_000;

#[derive(Clone, Copy)]
pub(super) enum Syntax {
    Text,
    /// Can be repeated.
    Names,
    /// Can be repeated, and takes one of these values.
    Choices(fn() -> Value),
    Flag,
    AtLeast(i64),
    Time,
    Seconds,
}

const PARAMETERS: &[(&str, Syntax, &str)] = &[
    ("q", Syntax::Text, "Text to search for, in any case."),
    ("service", Syntax::Names, "Only these services."),
    ("stage", Syntax::Names, "Only these stages."),
    ("cluster", Syntax::Names, "Only these clusters."),
    ("namespace", Syntax::Names, "Only these namespaces."),
    ("release", Syntax::Names, "Only these releases."),
    ("by", Syntax::Names, "Only these callers."),
    ("commit", Syntax::Names, "Only commits that start like this."),
    ("state", Syntax::Choices(|| json!(ReleaseState::ALL)), "Only these states."),
    ("show", Syntax::Choices(|| json!(Show::ALL)), "Only services in these conditions."),
    ("activity", Syntax::Choices(|| json!(Activity::ALL)), "Only rollouts that do this."),
    ("outcome", Syntax::Choices(|| json!(AuditOutcome::ALL)), "Only these outcomes."),
    ("since", Syntax::Time, "Only from this time on."),
    ("needsYou", Syntax::Flag, "Only those that need a person."),
    ("after", Syntax::AtLeast(0), "The events after this number, oldest first."),
    ("limit", Syntax::AtLeast(1), "The page size: 50 by default, and never more than 200."),
    ("pageToken", Syntax::Text, "The nextPageToken of the previous page."),
    ("wait", Syntax::Seconds, "With If-None-Match: how long to wait for a change, up to 60s."),
    ("nodes", Syntax::Flag, "Also lists the Pods on each node."),
    ("container", Syntax::Text, "Whose log to read; by default the container in trouble."),
    ("export", Syntax::Flag, "The same as Accept: application/x-ndjson, for links."),
];

/// The syntax and description of a parameter.
pub(super) fn parameter(name: &str) -> Option<(Syntax, &'static str)> {
    PARAMETERS.iter().find(|it| it.0 == name).map(|&(_, syntax, about)| (syntax, about))
}

impl Syntax {
    pub(super) fn schema(self) -> Value {
        match self {
            Self::Text => json!({"type": "string", "maxLength": MAX_TEXT}),
            Self::Names => json!({"type": "array", "items": {"type": "string"}}),
            Self::Choices(all) => {
                json!({"type": "array", "items": {"type": "string", "enum": all()}})
            }
            Self::Flag => json!({"type": "boolean"}),
            Self::AtLeast(minimum) => json!({"type": "integer", "minimum": minimum}),
            Self::Time => json!({"type": "string", "format": "date-time"}),
            Self::Seconds => json!({"type": "string", "pattern": "^[0-9]+s$"}),
        }
    }

    /// The error says what the value must be.
    fn parse(self, text: &str) -> Result<Value, String> {
        Ok(match self {
            Self::Text if text.chars().count() > MAX_TEXT => {
                return Err(format!("at most {MAX_TEXT} characters long"));
            }
            Self::Text => json!(text),
            Self::Names | Self::Choices(_) => json!([text]),
            Self::Flag => json!(text.parse::<bool>().map_err(|_| "true or false")?),
            Self::AtLeast(minimum) => {
                let number = text.parse::<i64>().ok().filter(|number| *number >= minimum);
                json!(number.ok_or_else(|| format!("a whole number from {minimum}"))?)
            }
            // The page's date field sends a day alone.
            Self::Time if text.len() == "2026-01-31".len() => {
                self.parse(&format!("{text}T00:00:00Z"))?
            }
            Self::Time => {
                json!(typed::<Moment>(json!(text)).map_err(|_| "a time like 2026-01-31T12:00:00Z")?)
            }
            Self::Seconds => {
                let seconds = text.strip_suffix('s').and_then(|it| it.parse::<u64>().ok());
                json!(seconds.ok_or("in seconds, like 30s")?.min(MAX_WAIT))
            }
        })
    }
}

/// The parameters that a route accepts, separated by spaces. Without it, all are accepted.
#[derive(Clone, Copy)]
pub(super) struct Accepted(pub(super) &'static str);

fn parse(request: &Parts) -> Result<Map<String, Value>, Problem> {
    let accepted = request.extensions.get::<Accepted>();
    let mut values = Map::new();
    let pairs = url::form_urlencoded::parse(request.uri.query().unwrap_or_default().as_bytes());
    // Forms send their empty fields too.
    for (index, (name, text)) in pairs.filter(|(_, text)| !text.is_empty()).enumerate() {
        let invalid = |what: &str| Problem::invalid(&format!("/{name}"), format!("{name} {what}."));
        if let Some(Accepted(names)) = accepted.filter(|it| !it.0.split(' ').any(|it| it == name)) {
            let remedy = format!("Use one of: {}.", names.replace(' ', ", "));
            return Err(invalid("is not a parameter of this route").with_remedy(remedy));
        }
        // Mail and chat programs add their own parameters to links to the page.
        let Some((syntax, _)) = parameter(&name) else { continue };
        let value = syntax.parse(&text).map_err(|rule| invalid(&format!("must be {rule}")))?;
        match (values.entry(&*name).or_insert(Value::Null), value) {
            (Value::Array(all), Value::Array(more)) if index < MAX_VALUES => all.extend(more),
            (slot @ Value::Null, value) => *slot = value,
            _ => return Err(invalid("is given too often")),
        }
    }
    Ok(values)
}

/// The parameters that say how to answer.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct ReadOptions {
    /// In seconds.
    pub(super) wait: u64,
    pub(super) nodes: bool,
    pub(super) export: bool,
}

impl FromRequestParts<Server> for ReadOptions {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, _: &Server) -> Result<Self, Problem> {
        typed(parse(request)?.into())
    }
}

/// The parameters that say what to list.
pub(crate) struct Filters<T>(pub(crate) T);

impl<S: Sync, T: DeserializeOwned> FromRequestParts<S> for Filters<T> {
    type Rejection = Problem;

    async fn from_request_parts(request: &mut Parts, _: &S) -> Result<Self, Problem> {
        let mut values = parse(request)?;
        values.retain(|name, _| !matches!(name.as_str(), "wait" | "nodes" | "export"));
        typed(values.into()).map(Self)
    }
}
