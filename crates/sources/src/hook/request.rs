//! A hook's request. No variable can end the part of the URL, the header or the JSON string that it stands in.

use std::collections::BTreeMap;

use engine::analysis::{Answer, Body, Check, HeaderValue, Hook, Variables, When};
use http::Request;
use http::header::CONTENT_TYPE;
use serde_json::{Value, json};
use url::Url;

use crate::question::Question;

/// The URL to call.
pub fn url(variables: &Variables<'_>, hook: &Hook) -> String {
    variables.replace(&hook.url, None, |value| {
        percent_encoded(value, |byte| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte))
    })
}

/// All that can have variables.
pub(crate) fn texts(hook: &Hook) -> impl Iterator<Item = &str> {
    let headers = hook.headers.iter().filter_map(|header| match &header.value {
        HeaderValue::Text(text) => Some(text),
        HeaderValue::Secret { .. } => None,
    });
    let body = match &hook.body {
        Some(Body::Json(text)) => vec![text],
        Some(Body::Flagger(metadata)) => metadata.values().collect(),
        None => Vec::new(),
    };
    headers.chain(body).chain([&hook.url]).map(String::as_str)
}

pub(super) fn parsed_url(variables: &Variables<'_>, hook: &Hook) -> Result<Url, Answer> {
    let text = url(variables, hook);
    // No encoding keeps these two from being read as steps in the path.
    let dots = |url: &str| url.split(['/', '?', '#']).filter(|it| [".", ".."].contains(it)).count();
    if dots(&text) > dots(&hook.url) {
        return Err(Answer::BadQuery("a variable in the url's path is only dots".to_owned()));
    }
    let is_plain = |url: &Url| {
        matches!(url.scheme(), "http" | "https")
            && url.username().is_empty()
            && url.password().is_none()
    };
    let invalid = "the url must be http(s)://HOST[:PORT][/PATH], without a user";
    Url::parse(&text).ok().filter(is_plain).ok_or_else(|| Answer::BadQuery(invalid.to_owned()))
}

pub(super) fn build(
    url: &Url,
    question: Question<'_>,
    check: &Check,
    hook: &Hook,
) -> Result<Request<String>, Answer> {
    let variables = question.variables;
    let mut request = Request::builder()
        .method(hook.method.as_str())
        .uri(url.as_str())
        .header("idempotency-key", format!("{}-{}", question.key, check.name));
    for header in &hook.headers {
        request = request.header(&header.name, header_value(question, &header.value)?);
    }
    let is_typed = request.headers_ref().is_some_and(|it| it.contains_key(CONTENT_TYPE));
    if hook.body.is_some() && !is_typed {
        request = request.header(CONTENT_TYPE, "application/json");
    }
    let body = match &hook.body {
        Some(Body::Json(text)) => in_json(variables, text),
        Some(Body::Flagger(metadata)) => flagger(variables, check.when, metadata).to_string(),
        None => String::new(),
    };
    request.body(body).map_err(|error| Answer::BadQuery(format!("the request is invalid: {error}")))
}

/// JSON with its variables replaced. A `$` can only stand within a string.
pub(super) fn in_json(variables: &Variables<'_>, text: &str) -> String {
    variables.replace(text, None, |value| {
        let quoted = json!(value).to_string();
        quoted[1..quoted.len() - 1].to_owned()
    })
}

fn header_value(question: Question<'_>, value: &HeaderValue) -> Result<http::HeaderValue, Answer> {
    match value {
        HeaderValue::Text(text) => {
            let escape =
                |value: &str| percent_encoded(value, |it| it.is_ascii_graphic() && it != b'%');
            let value = question.variables.replace(text, None, escape).parse();
            value.map_err(|_| Answer::BadQuery("a header has a control character".to_owned()))
        }
        HeaderValue::Secret { name, key } => {
            let unread = Err(format!("Secret {name} was not read"));
            let text = question.secrets.get(&(name.clone(), key.clone())).unwrap_or(&unread);
            let text = text.as_ref().map_err(|why| Answer::NotConfigured(why.clone()))?;
            // A value from a file ends with a line break.
            let mut value: http::HeaderValue = text.trim().parse().map_err(|_| {
                Answer::NotConfigured(format!("{key} in Secret {name} is not one line of text"))
            })?;
            value.set_sensitive(true);
            Ok(value)
        }
    }
}

fn flagger(variables: &Variables<'_>, when: When, metadata: &BTreeMap<String, String>) -> Value {
    let phase = match when {
        When::BeforeRelease => "Waiting",
        When::BeforeTraffic | When::DuringStep => "Progressing",
        When::AfterRelease => "WaitingPromotion",
    };
    let replaced =
        metadata.iter().map(|(key, it)| (key, variables.replace(it, None, str::to_owned)));
    json!({
        "name": variables.name,
        "namespace": variables.namespace,
        "phase": phase,
        "checksum": variables.revision,
        "metadata": BTreeMap::from_iter(replaced),
    })
}

fn percent_encoded(text: &str, is_plain: fn(u8) -> bool) -> String {
    let write =
        |byte| if is_plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") };
    text.bytes().map(write).collect()
}
