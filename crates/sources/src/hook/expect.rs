//! The test of a field in a hook's answer.

use engine::analysis::{Answer, Expectation, ExpectedValue, Variables};
use serde_json::Value;

use super::Reply;
use super::request::in_json;

/// How many characters of a value or a field's name a message has.
const LONGEST_QUOTE: usize = 80;

/// An answer that lacks the field says nothing of the version, and so is no breach. If it `is_secret`, no value of
/// it is quoted.
pub(super) fn judge(
    expect: &Expectation,
    variables: &Variables<'_>,
    body: &[u8],
    is_secret: bool,
) -> Result<Reply, Answer> {
    let field = short(&expect.field);
    let unusable = |what: String| Answer::Unreachable(format!("the answer {what}"));
    let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let answer: Value =
        serde_json::from_slice(body).map_err(|_| unusable("is no JSON".to_owned()))?;
    let found = expect.path.iter().try_fold(&answer, |value, key| match value {
        Value::Array(items) => items.get(key.parse::<usize>().ok()?),
        _ => value.get(key),
    });
    let found = found.filter(|it| !it.is_null());
    let found = found.ok_or_else(|| unusable(format!("has no field {field} with a value")))?;
    let (is_good, wanted) = match &expect.value {
        ExpectedValue::Equal(text) => {
            let wanted: Value = serde_json::from_str(&in_json(variables, text)).unwrap_or_default();
            let is_equal = found.as_f64().map_or(*found == wanted, |it| {
                match (found.is_f64(), wanted.is_f64()) {
                    // Large whole numbers are not exact as fractions.
                    (false, false) => *found == wanted,
                    _ => wanted.as_f64() == Some(it),
                }
            });
            (is_equal, short(&wanted.to_string()))
        }
        ExpectedValue::Within(min, max) => {
            let number = found.as_f64().or_else(|| found.as_str()?.trim().parse().ok());
            let number = number.filter(|it| it.is_finite());
            let number = number.ok_or_else(|| unusable(format!("has no number in {field}")))?;
            let is_within =
                min.is_none_or(|it| number >= it.get()) && max.is_none_or(|it| number <= it.get());
            let bounds = [
                min.map(|it| format!("at least {}", it.get())),
                max.map(|it| format!("at most {}", it.get())),
            ];
            (is_within, Vec::from_iter(bounds.into_iter().flatten()).join(" and "))
        }
    };
    let why = match found {
        _ if is_good => format!("{field} is {wanted}"),
        _ if is_secret => format!("{field} is not {wanted}"),
        Value::Array(_) | Value::Object(_) => format!("{field} is not {wanted}"),
        _ => format!("{field} is {}, but must be {wanted}", short(&found.to_string())),
    };
    Ok(Reply { is_breach: !is_good, why })
}

fn short(text: &str) -> String {
    let mut chars = text.chars().map(|c| if c.is_control() { ' ' } else { c });
    let short = String::from_iter(chars.by_ref().take(LONGEST_QUOTE));
    if chars.next().is_some() { short + "…" } else { short }
}
