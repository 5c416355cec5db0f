//! A check with a `url`: its rules, and its conversion.

use std::num::IntErrorKind;

use engine::analysis::{
    Body, Expectation, ExpectedValue, Header, HeaderValue, Hook, Number, PODS, VARIABLES, When,
    variables_in,
};
use serde_json::{Value, json};

use super::fields::{Fields, NAME_RULE, has_pods, numbers};
use super::schema::{LONGEST_TEXT, METHODS};
use super::{CheckSpec, ExpectSpec, HeaderSpec};
use crate::finding::quoted;
use crate::label::is_dns_name;

const MOST_HEADERS: usize = 20;
/// For a call that runs once.
const LONGEST_CALL_SECONDS: u32 = 600;
/// They say where a request goes and where it ends, or identify a call.
const OWN_HEADERS: [&str; 6] =
    ["host", "content-length", "transfer-encoding", "connection", "upgrade", "idempotency-key"];

pub(super) fn to_engine(check: &CheckSpec, url: &str) -> Hook {
    let flagger = check.flagger_metadata.clone().map(Body::Flagger);
    let body = check.body.as_ref().map(|it| Body::Json(it.to_string())).or(flagger);
    let usual = if body.is_some() { "POST" } else { "GET" };
    let header = |it: &HeaderSpec| Header {
        name: it.name.clone(),
        value: match it.value_from.as_ref().map(|from| &from.secret_key_ref) {
            Some(from) => HeaderValue::Secret { name: from.name.clone(), key: from.key.clone() },
            None => HeaderValue::Text(it.value.clone().unwrap_or_default()),
        },
    };
    let expectation = |it: &ExpectSpec| Expectation {
        field: it.field.clone(),
        path: path(&it.field).unwrap_or_default(),
        value: match &it.equals {
            Some(value) => ExpectedValue::Equal(value.to_string()),
            None => {
                ExpectedValue::Within(it.min.and_then(Number::new), it.max.and_then(Number::new))
            }
        },
    };
    Hook {
        url: url.trim().to_owned(),
        method: check.method.as_deref().unwrap_or(usual).to_owned(),
        headers: check.headers.iter().flatten().map(header).collect(),
        body,
        expect: check.expect.as_ref().map(expectation),
        timeout_seconds: check.timeout_seconds.unwrap_or(Hook::TIMEOUT_SECONDS),
    }
}

/// The keys and indexes of `a.b[0].c`. As in kubectl, it may begin with a dot, and `\.` is a dot within a key.
fn path(field: &str) -> Option<Vec<String>> {
    let field = field.strip_prefix('$').unwrap_or(field);
    let mut chars = field.strip_prefix('.').unwrap_or(field).chars().peekable();
    let mut parts = Vec::new();
    while chars.peek().is_some() {
        let mut part = String::new();
        if chars.next_if_eq(&'[').is_some() {
            part.extend(std::iter::from_fn(|| chars.next_if(char::is_ascii_digit)));
            chars.next_if_eq(&']')?;
        } else {
            if !parts.is_empty() {
                chars.next_if_eq(&'.')?;
            }
            while let Some(c) = chars.next_if(|c| !".[]{}*".contains(*c)) {
                part.push(if c == '\\' { chars.next()? } else { c });
            }
        }
        parts.push(Some(part).filter(|it| !it.is_empty())?);
    }
    Some(parts)
}

impl Fields<'_> {
    pub(super) fn hook(&mut self, check: &CheckSpec, url: &str) {
        self.url(check, url);
        self.body(check);
        check.expect.iter().for_each(|expect| self.expect(expect));
        let headers = check.headers.as_deref().unwrap_or_default();
        if headers.len() > MOST_HEADERS {
            let problem =
                format!("has {} entries, at most {MOST_HEADERS} are allowed", headers.len());
            self.error("headers", &problem, "remove some");
        }
        for (index, header) in headers.iter().enumerate() {
            self.header(&format!("headers[{index}]"), header);
        }
        if let Some(method) = check.method.as_deref().filter(|it| !METHODS.contains(it)) {
            self.breaks(
                "method",
                quoted(method),
                &format!("must be one of {}", METHODS.join(", ")),
            );
        }
        let (most, because) = match check.place() {
            When::DuringStep => {
                (Hook::TIMEOUT_SECONDS, " for a call at each look; with another `when`, to 600")
            }
            _ => (LONGEST_CALL_SECONDS, ""),
        };
        if let Some(seconds) = check.timeout_seconds.filter(|it| !(1..=most).contains(it)) {
            self.breaks("timeoutSeconds", seconds, &format!("must be from 1 to {most}{because}"));
        }
    }

    fn url(&mut self, check: &CheckSpec, url: &str) {
        let others = [
            ("dividedBy", check.divided_by.is_some()),
            ("worse", check.worse.is_some()),
            ("podLabel", check.pod_label.is_some()),
            ("namespaceLabel", check.namespace_label.is_some()),
            ("followsLoad", check.follows_load.is_some()),
        ];
        let numbers = numbers(check).map(|(field, value)| (field, value.is_some()));
        for (field, _) in others.into_iter().chain(numbers).filter(|(_, is_set)| *is_set) {
            self.error(field, "cannot go with `url`, which is judged by its status", "remove it");
        }
        let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
        let (problem, action) = match rest.and_then(|rest| rest.split(['/', '?', '#']).next()) {
            _ if url.is_empty() => return,
            None => ("must begin with https:// or http://", "write the whole address"),
            Some(host) if host.is_empty() || host.starts_with(':') => ("has no host", "add one"),
            Some(host) if host.contains('@') => {
                ("holds credentials, which are never sent", "remove them")
            }
            Some(host) if has_bad_port(host) => ("has a port above 65535", "correct the port"),
            Some(_) if url.contains(char::is_whitespace) => ("has a space in it", "write %20"),
            Some(_) if has_pods(url) => ("has $pods, which only a query can use", "remove it"),
            Some(_) => return,
        };
        self.error("url", problem, action);
    }

    fn body(&mut self, check: &CheckSpec) {
        let (field, text) = match (&check.body, &check.flagger_metadata) {
            (None, None) => return,
            (Some(_), Some(_)) => {
                return self.error(
                    "body",
                    "cannot go with `flaggerMetadata`",
                    "remove one of them",
                );
            }
            (Some(body), None) => ("body", body.to_string()),
            (None, Some(metadata)) => ("flaggerMetadata", json!(metadata).to_string()),
        };
        // A shell command may have variables of its own, which are mostly in capitals.
        let is_typo = |name: &&str| {
            *name == PODS || !(VARIABLES.contains(name) || name.starts_with(char::is_uppercase))
        };
        if check.method.as_deref() == Some("GET") {
            self.error(field, "cannot go with the method GET", "remove `method`, or use POST");
        } else if text.len() > LONGEST_TEXT {
            let problem = format!("has {} bytes, at most {LONGEST_TEXT} are allowed", text.len());
            self.error(field, &problem, "shorten it");
        } else if check.body.as_ref().is_some_and(|it| it.is_string()) {
            self.warning(
                field,
                "is sent as one JSON string",
                "write its fields as YAML, without quotes",
            );
        } else if let Some(name) = variables_in(&text).find(is_typo) {
            let problem =
                format!("has {}, which Sluice does not replace", quoted(&format!("${name}")));
            self.warning(field, &problem, "make sure that it is meant for the receiver");
        } else if check.body.as_ref().is_some_and(has_null_field) {
            let problem = "has a field that is null, which `kubectl apply` and a launch drop";
            self.warning(field, problem, "leave it out, or give it a value");
        } else {
            self.foreign_variables(field, &text);
        }
    }

    fn header(&mut self, field: &str, header: &HeaderSpec) {
        let is_token = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        let (name, at_name) = (quoted(&header.name), format!("{field}.name"));
        if header.name.is_empty() || !header.name.chars().all(is_token) {
            self.error(
                &at_name,
                &format!("{name} is no header's name"),
                "use letters, digits and dashes",
            );
        } else if OWN_HEADERS.contains(&header.name.to_ascii_lowercase().as_str()) {
            self.error(
                &at_name,
                &format!("is {name}, which only Sluice sets"),
                "remove the header",
            );
        }
        match (&header.value, &header.value_from) {
            (Some(value), None) => {
                let field = format!("{field}.value");
                self.text(&field, value);
                if value.contains(char::is_control) || has_pods(value) {
                    self.error(&field, "has a line end, a control character or $pods", "remove it");
                } else if header.name.eq_ignore_ascii_case("authorization") {
                    let problem = "is visible to all who can read the RolloutCheck";
                    self.warning(&field, problem, "use `valueFrom` with a Secret");
                }
            }
            (None, Some(from)) => {
                let (field, secret) =
                    (format!("{field}.valueFrom.secretKeyRef"), &from.secret_key_ref);
                if !is_dns_name(&secret.name) {
                    self.breaks(
                        &format!("{field}.name"),
                        quoted(&secret.name),
                        &format!("must have {NAME_RULE}"),
                    );
                } else if secret.key.is_empty() || !secret.key.chars().all(is_token) {
                    self.breaks(
                        &format!("{field}.key"),
                        quoted(&secret.key),
                        "must be a key of the Secret",
                    );
                }
            }
            _ => self.error(field, "needs either `value` or `valueFrom`", "give one of them"),
        }
    }

    fn expect(&mut self, expect: &ExpectSpec) {
        if path(&expect.field).is_none() || expect.field.len() > LONGEST_TEXT {
            let rule =
                "must be a path such as result.checks[0].ok, without braces, filters or wildcards";
            self.breaks("expect.field", quoted(&expect.field), rule);
        }
        match (&expect.equals, expect.min, expect.max) {
            (None, None, None) => {
                self.error("expect", "needs `equals`, `min` or `max`", "add one that is not null");
            }
            (None, Some(min), Some(max)) if min > max => {
                self.breaks("expect.min", min, "must not be above `max`");
            }
            (None, min, max) if min.iter().chain(&max).any(|it| !it.is_finite()) => {
                self.error("expect", "has a limit that is no finite number", "correct it");
            }
            (None, ..) | (Some(_), None, None) => {}
            (Some(_), ..) => {
                self.error("expect.equals", "cannot go with `min` or `max`", "remove one of them");
            }
        }
    }
}

fn has_null_field(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.values().any(|it| it.is_null() || has_null_field(it)),
        Value::Array(items) => items.iter().any(has_null_field),
        _ => false,
    }
}

fn has_bad_port(host: &str) -> bool {
    let port = host.rsplit_once(':').map(|(_, port)| port.parse::<u16>());
    matches!(port, Some(Err(error)) if *error.kind() == IntErrorKind::PosOverflow)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_path_has_keys_and_indexes() {
        for (field, expect) in [
            ("ok", Some("ok")),
            ("$.a.b[10][0].c", Some("a|b|10|0|c")),
            (r".labels.app\.kubernetes\.io/name", Some("labels|app.kubernetes.io/name")),
            ("[0].a", Some("0|a")),
            ("$", Some("")),
            ("a..b", None),
            ("a.", None),
            ("a[*]", None),
            ("a[0]b", None),
            ("a[]", None),
            ("{$.a}", None),
            ("a\\", None),
        ] {
            assert_eq!(path(field).map(|it| it.join("|")).as_deref(), expect, "{field}");
        }
    }

    proptest! {
        #[test]
        fn any_keys_can_be_written(keys in proptest::collection::vec(r#"[a0$.\[\]{}*"\\\n é]{1,6}"#, 1..4)) {
            let escaped = |key: &String| String::from_iter(key.chars().flat_map(|c| ['\\', c]));
            let field = Vec::from_iter(keys.iter().map(escaped)).join(".");
            prop_assert_eq!(path(&field), Some(keys));
        }

        #[test]
        fn no_text_gives_an_empty_key(field in r#"[a0$.\[\]{}*\\é]{0,10}"#) {
            prop_assert!(path(&field).unwrap_or_default().iter().all(|key| !key.is_empty()));
        }
    }
}
