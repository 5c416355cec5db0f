//! Whether a `LabelSelector` of a spec selects an object, and the labels it asks for.

use crate::json::{Map, Value};

/// A `metav1.LabelSelector`. An absent one selects nothing, an empty one everything.
#[derive(Clone, Copy, Debug)]
pub struct Selector<'a> {
    is_given: bool,
    equal: Option<&'a Map>,
    expressions: &'a [Value],
}

impl<'a> Selector<'a> {
    /// Reads it once for many objects.
    pub fn of(selector: &'a Value) -> Self {
        Self {
            is_given: selector.is_object(),
            equal: selector["matchLabels"].as_object(),
            expressions: selector["matchExpressions"].as_array().map_or(&[], Vec::as_slice),
        }
    }

    /// Whether it selects an object with these labels.
    #[inline]
    pub fn selects(&self, labels: &Value) -> bool {
        let mut equal = self.equal.into_iter().flatten();
        self.is_given
            && equal.all(|(key, value)| labels.get(key) == Some(value))
            && self.expressions.iter().all(|one| holds(one, labels))
    }
}

/// [`Selector::selects`], for one object.
pub fn selects(selector: &Value, labels: &Value) -> bool {
    Selector::of(selector).selects(labels)
}

fn holds(expression: &Value, labels: &Value) -> bool {
    let value = expression["key"].as_str().and_then(|key| labels.get(key));
    let listed = || {
        let values = expression["values"].as_array();
        value.is_some_and(|value| values.is_some_and(|values| values.contains(value)))
    };
    match expression["operator"].as_str() {
        Some("In") => listed(),
        Some("NotIn") => !listed(),
        Some("Exists") => value.is_some(),
        Some("DoesNotExist") => value.is_none(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::json::json;

    fn check(selector: &Value, expect: bool) {
        assert_eq!(selects(selector, &json!({"app": "web", "zone": "a"})), expect, "{selector}");
    }

    #[test]
    fn selectors_select_as_the_api_says() {
        check(&Value::Null, false);
        check(&json!({}), true);
        check(&json!({"matchLabels": {"app": "web"}}), true);
        check(&json!({"matchLabels": {"app": "db"}}), false);
        check(&json!({"matchLabels": {"none": "x"}}), false);
        let one = |operator: &str, values: &[&str], key: &str| json!({"matchExpressions": [{"key": key, "operator": operator, "values": values}]});
        check(&one("In", &["a", "b"], "zone"), true);
        check(&one("In", &["b"], "zone"), false);
        check(&one("NotIn", &["b"], "zone"), true);
        check(&one("NotIn", &["b"], "none"), true);
        check(&one("Exists", &[], "zone"), true);
        check(&one("DoesNotExist", &[], "zone"), false);
    }
}
