//! Parses YAML and JSON manifests into raw values, reporting errors with line and column.

use serde::de::IgnoredAny;
use serde_json::Value;
use thiserror::Error;

use crate::update_rules::UPDATE_LAST;

/// The keys of a label selector, in a manifest and in a `bedrock.yaml`.
const SELECTORS: [&str; 2] = [UPDATE_LAST, "update_last"];

/// The input is not valid YAML, or not a manifest.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum ParseError {
    /// Malformed, with the place; lines and columns count from 1.
    #[error("line {line}, column {column}: {message}")]
    Malformed { line: u64, column: u64, message: String },
    /// Malformed as a whole (too large, too many aliases).
    #[error("{0}")]
    Refused(String),
    /// A document that is a list or a scalar.
    #[error("document {position} is {found}, not an object with apiVersion, kind and metadata")]
    NotAnObject { position: usize, found: &'static str },
}

/// A part of a file that is valid YAML by itself.
#[derive(Debug, Clone, Copy)]
pub struct FilePart<'a> {
    pub text: &'a str,
    before: &'a str,
}

impl FilePart<'_> {
    /// Converts a line and column of this part to those of the file.
    pub fn in_file(&self, (line, column): (usize, usize)) -> (usize, usize) {
        let shared = self.before.rsplit('\n').next().filter(|_| line == 1).unwrap_or_default();
        (line + self.before.matches('\n').count(), column + shared.chars().count())
    }
}

/// Splits JSON objects that follow one another, as `jq` prints them. Any other text is one part.
pub fn parts(text: &str) -> Vec<FilePart<'_>> {
    let is_object = |at: usize| text[at..].trim_start().starts_with('{');
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    let (mut parts, mut start) = (Vec::new(), 0);
    while is_object(start)
        && matches!(values.next(), Some(Ok(_)))
        && is_object(values.byte_offset())
    {
        let end = values.byte_offset();
        parts.push(FilePart { text: &text[start..end], before: &text[..start] });
        start = end;
    }
    parts.push(FilePart { text: &text[start..], before: &text[..start] });
    parts
}

/// All objects of a file, in order: its documents, and the items of a `List` or a typed list.
///
/// Reads what `kubectl` reads: YAML 1.1 booleans, octal numbers (`defaultMode: 0644`) and `5.0` for 5
/// included, duplicate keys refused. Empty documents are skipped.
pub fn parse(yaml: &str) -> Result<Vec<Value>, ParseError> {
    let mut documents: Vec<Value> = Vec::new();
    for part in parts(yaml) {
        refuse_tagged_selector(part)?;
        let options = serde_saphyr::options! { legacy_octal_numbers: true, with_snippet: false };
        let read = serde_saphyr::from_multiple_with_options(part.text, options);
        documents.append(&mut read.map_err(|error| malformed(&error, part))?);
    }
    documents.iter_mut().for_each(crate::crds::whole_numbers);
    let mut objects = Vec::new();
    for (index, document) in documents.into_iter().enumerate() {
        let found = match &document {
            Value::Object(_) => {
                flatten(document, &mut objects);
                continue;
            }
            Value::Array(_) => "a list",
            _ => "a single value",
        };
        return Err(ParseError::NotAnObject { position: index + 1, found });
    }
    Ok(objects)
}

/// YAML reads `! follower` as `follower`, which selects the opposite, and `!follower` as nothing.
fn refuse_tagged_selector(part: FilePart<'_>) -> Result<(), ParseError> {
    let Some((key, place)) = crate::locate::tagged(part.text, &SELECTORS) else { return Ok(()) };
    let (line, column) = part.in_file(place);
    let message =
        format!("{key} starts with \"!\", which YAML drops as a tag; put quotes around it");
    Err(ParseError::Malformed { line: line as u64, column: column as u64, message })
}

fn flatten(object: Value, objects: &mut Vec<Value>) {
    let listed = object["kind"].as_str().and_then(|kind| kind.strip_suffix("List"));
    let (Some(kind), Some(items)) = (listed, object["items"].as_array()) else {
        return objects.push(object);
    };
    for mut item in items.iter().cloned() {
        // The API server omits both fields in the items of a typed list.
        if let Some(fields) = item.as_object_mut().filter(|_| !kind.is_empty()) {
            fields.entry("kind").or_insert_with(|| kind.into());
            fields.entry("apiVersion").or_insert_with(|| object["apiVersion"].clone());
        }
        flatten(item, objects);
    }
}

fn malformed(error: &serde_saphyr::Error, part: FilePart<'_>) -> ParseError {
    let whole = error.to_string();
    let Some(place) = error.location() else { return ParseError::Refused(whole) };
    // The library repeats the place at the end of its message.
    let message = match whole.rfind(" at line ") {
        Some(end) if whole[end..].contains("column") => whole[..end].to_owned(),
        _ => whole,
    };
    let (line, column) = (place.line() as usize, place.column() as usize);
    let source = part.text.lines().nth(line.saturating_sub(1)).unwrap_or_default();
    let mut nearby = part.text.lines().take(line).skip(line.saturating_sub(2));
    // The library's advice is meant for programmers, not for the manifest's author.
    let message = match message.split_once(", set DuplicateKeyPolicy") {
        Some((said, _)) => format!("{said}; keep one of the two"),
        None if message.starts_with("budget breached") => {
            format!("is too deep, too large or has too many aliases ({message})")
        }
        None if source.contains("{{") => {
            format!("{message}; if this is a Helm template, render it first with `helm template`")
        }
        None if nearby.any(|line| line.contains('\u{a0}')) => {
            format!("{message}; replace the no-break space (U+00A0) in this line or the one above")
        }
        None => message,
    };
    let (line, column) = part.in_file((line, column));
    ParseError::Malformed { line: line as u64, column: column as u64, message }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn check(yaml: &str, expect: &[Value]) {
        assert_eq!(parse(yaml).unwrap(), expect, "{yaml}");
    }

    fn refuse(yaml: &str, expect: &str) {
        let error = parse(yaml).unwrap_err().to_string();
        assert!(error.starts_with(expect), "{yaml:?} says {error:?}");
    }

    #[test]
    fn documents_and_lists_become_single_objects() {
        check("a: 1\n---\n---\nb: 2\n", &[json!({"a": 1}), json!({"b": 2})]);
        check("kind: List\nitems:\n- {a: 1}\n- {b: 2}\n", &[json!({"a": 1}), json!({"b": 2})]);
        check(r#"{"a": [1, "1", null, 1.5]}"#, &[json!({"a": [1, "1", null, 1.5]})]);
        check("", &[]);
    }

    #[test]
    fn scalars_are_read_as_kubectl_reads_them() {
        check(
            "mode: 0644\nflag: yes\ntext: \"0644\"",
            &[json!({"mode": 420, "flag": true, "text": "0644"})],
        );
    }

    #[test]
    fn a_malformed_manifest_is_told_with_its_place() {
        refuse("a: 1\nb: [1, 2\n", "line ");
        refuse("a:\n  b: 1\n c: 2\n", "line 3, column ");
        refuse("a: 1\na: 2\n", "line 2, column 1: duplicate mapping key: a; keep one of the two");
        refuse("a: 1\n\tb: 2\n", "line 1, column 4: while scanning a plain scalar, found a tab");
    }

    #[test]
    fn a_selector_that_starts_with_a_tag_is_refused() {
        for key in SELECTORS {
            for value in ["! follower", "!follower", "!example.com/follower"] {
                let expect = format!("line 2, column 3: {key} starts with \"!\"");
                refuse(&format!("a:\n  {key}: {value}\n  b: 1\n"), &expect);
            }
            check(&format!("{key}: '!a'\nb: ! c"), &[json!({key: "!a", "b": "c"})]);
            check(&format!("{key}: !!str a"), &[json!({key: "a"})]);
        }
    }

    #[test]
    fn a_list_or_a_scalar_is_no_manifest() {
        refuse("- a\n- b\n", "document 1 is a list");
        refuse("a: 1\n---\nhello\n", "document 2 is a single value");
    }

    #[test]
    fn items_of_a_typed_list_get_its_kind() {
        check(
            "{apiVersion: apps/v1, kind: DeploymentList, items: [{spec: {replicas: 5.0}}]}",
            &[json!({"apiVersion": "apps/v1", "kind": "Deployment", "spec": {"replicas": 5}})],
        );
        check("kind: AccessList", &[json!({"kind": "AccessList"})]);
    }

    #[test]
    fn an_error_in_a_later_json_object_has_its_place_in_the_file() {
        refuse("{}\n{} {\"a\": 1, \"a\": 2}", "line 2, column 13: duplicate");
    }

    #[test]
    fn an_unrendered_template_is_recognized() {
        let error = parse("name: {{ .Release.Name }}\n").unwrap_err().to_string();
        assert!(error.contains("helm template"), "{error}");
    }

    #[test]
    fn a_no_break_space_is_named() {
        let error = parse("a:\u{a0}1\nb: 2\n").unwrap_err().to_string();
        assert!(error.contains("U+00A0"), "{error}");
    }

    proptest::proptest! {
        #[test]
        fn json_objects_may_follow_one_another(
            texts in proptest::collection::vec("[a-zé{}\"\n ]{0,6}", 1..4),
            gap in "[ \n]{0,2}",
        ) {
            let objects: Vec<Value> = texts.iter().map(|text| json!({"a": text})).collect();
            check(&objects.iter().map(Value::to_string).collect::<Vec<_>>().join(&gap), &objects);
        }

        #[test]
        fn no_text_makes_it_panic(text in "[ a-z:\\-\\[\\]{}&*!#|>'\"%@`\n\t0-9]{0,80}") {
            let _ = parse(&text);
        }
    }
}
