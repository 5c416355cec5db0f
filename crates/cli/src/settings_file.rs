//! Reads a YAML file of settings, and names a mistake's cause as `sluice lint` does.

use std::path::Path;

use resources::{ParseError, locate};
use serde::de::DeserializeOwned;

/// The settings, or what is wrong with the file.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> Result<T, String> {
    parse(&outbound::text::read(path).map_err(|error| error.to_string())?)
}

fn parse<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    // Straight into the type, so that `groups: 1234` is the text that the field asks for.
    serde_saphyr::from_str(text).map_err(|error| match resources::parse(text) {
        Err(cause @ (ParseError::Malformed { .. } | ParseError::Refused(_))) => cause.to_string(),
        Ok(documents) if documents.len() > 1 => {
            let (line, _) = locate::objects(text).get(1).map_or((1, 1), |second| second.find(""));
            format!("line {line}: a second document starts here; remove the \"---\" above it")
        }
        Ok(_) | Err(ParseError::NotAnObject { .. }) => {
            let line = error.location().map_or(1, |place| place.line() as usize);
            let remedy = bedrock::no_break_space(text, line).map(|it| format!(". {it}"));
            format!("{}{}", error.without_snippet(), remedy.unwrap_or_default())
        }
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    type Settings = BTreeMap<String, BTreeMap<String, String>>;

    #[test]
    fn a_mistake_is_named_by_its_cause() {
        for (text, expected) in [
            ("a: {}\na: {}\n", "line 2, column 1: duplicate mapping key: a; keep one of the two"),
            ("a: {}\n---\nb: {}\n", "line 3: a second document starts here"),
            ("a:\n  b:\u{a0}c\n", "no-break space (U+00A0) in line 2"),
            ("a:\u{a0}\n  b: c\n", "no-break space (U+00A0)"),
            ("a:\u{a0}{}\n", "no-break space (U+00A0) in line 1"),
        ] {
            let error = parse::<Settings>(text).unwrap_err();
            assert!(error.contains(expected), "{text:?}: {error}");
        }
        assert_eq!(parse::<Settings>("a: {groups: 0123}").unwrap()["a"]["groups"], "0123");
    }
}
