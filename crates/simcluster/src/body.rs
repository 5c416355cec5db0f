//! Parses request bodies, and describes values as the real server's messages do.

use serde_saphyr::options::DuplicateKeyPolicy;

use crate::json::Value;

/// Why a body can't be parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Broken {
    /// Invalid JSON.
    #[error("{0}")]
    Json(String),
    /// Invalid YAML.
    #[error("yaml: {0}")]
    Yaml(String),
    /// Invalid protobuf.
    #[error("{0}")]
    Protobuf(&'static str),
}

/// Parses JSON. Of duplicate keys, the last one counts.
pub fn json(source: &[u8]) -> Result<Value, Broken> {
    serde_json::from_slice(source).map_err(|error| match error.is_eof() {
        true => Broken::Json("unexpected end of JSON input".to_owned()),
        false => Broken::Json(error.to_string()),
    })
}

/// Parses YAML. An empty body is `null`, and of duplicate keys the last one counts.
pub fn yaml(source: &[u8]) -> Result<Value, Broken> {
    let text = std::str::from_utf8(source).map_err(|error| Broken::Yaml(error.to_string()))?;
    if text.trim().is_empty() {
        return Ok(Value::Null);
    }
    let options = serde_saphyr::options! { duplicate_keys: DuplicateKeyPolicy::PassThrough };
    serde_saphyr::from_str_with_options(text, options).map_err(|error| {
        // The other lines quote the source.
        Broken::Yaml(error.to_string().lines().next().unwrap_or_default().to_owned())
    })
}

/// What Go's decoder calls a value.
pub fn go_kind(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "bool",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

/// A value as Go prints it.
pub(crate) fn go_format(value: &Value) -> String {
    match value {
        Value::Object(map) => {
            let pairs: Vec<String> =
                map.iter().map(|(key, value)| format!("{key}:{}", go_format(value))).collect();
            format!("map[{}]", pairs.join(" "))
        }
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(go_format).collect();
            format!("[{}]", items.join(" "))
        }
        Value::String(text) => text.to_string(),
        Value::Null => "<nil>".to_owned(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::json::json;

    #[test]
    fn the_last_of_duplicate_keys_counts() {
        let last = Ok(json!({"a": {"c": 2}, "b": 1}));
        assert_eq!(json(br#"{"a": {"b": 1}, "b": 1, "a": {"c": 2}}"#), last);
        assert_eq!(yaml(b"a: {b: 1}\nb: 1\na: {c: 2}\n"), last);
    }

    #[test]
    fn broken_json_is_refused() {
        for text in ["", "{", "}", "nothing", "{\"a\":1,}", "{} {}"] {
            assert!(matches!(json(text.as_bytes()), Err(Broken::Json(_))), "{text}");
        }
    }

    #[test]
    fn broken_yaml_is_refused() {
        for text in ["a: [", "a: b: c", "a: *x"] {
            assert!(matches!(yaml(text.as_bytes()), Err(Broken::Yaml(_))), "{text}");
        }
    }
}
