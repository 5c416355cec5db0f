//! An object that a message quotes: `Invalid value: "{…}"`.

use std::sync::LazyLock;

use regex::{Captures, Regex};
use serde_json::Value;

/// A quoted text that begins as an object does.
static QUOTED: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#""\{(?:[^"\\]|\\.)*\}""#).expect("a constant"));

/// The message with each quoted object parsed and passed through `normal`. The order of its fields is not
/// compared: the real server's is that of Go's structs.
pub(crate) fn form(message: &str, normal: impl Fn(&mut Value)) -> String {
    let replace = |found: &Captures<'_>| {
        let text = serde_json::from_str::<String>(&found[0]).unwrap_or_default();
        let Ok(mut object) = serde_json::from_str(&text) else { return found[0].to_owned() };
        normal(&mut object);
        object.to_string()
    };
    QUOTED.replace_all(message, replace).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_object_is_compared_by_its_normal_content() {
        let read = |object: &str| {
            let message = format!("x: Invalid value: {}: no", Value::from(object));
            form(&message, |object| object["at"] = Value::Null)
        };
        assert_eq!(read(r#"{"a":1,"at":1}"#), read(r#"{"at":2,"a":1}"#));
        assert_ne!(read(r#"{"a":1,"at":1}"#), read(r#"{"a":2,"at":1}"#));
    }
}
