//! Checks a response against the OpenAPI document. Unlike JSON Schema, it refuses unlisted fields.

use serde_json::Value;

use super::Reply;

pub(super) fn check(document: &Value, method: &str, url: &str, reply: &Reply) {
    let path: Vec<&str> = url.split('?').next().unwrap().split('/').collect();
    let fits = |template: &str| {
        template.split('/').count() == path.len()
            && template
                .split('/')
                .zip(&path)
                .all(|(part, given)| part.starts_with('{') || part == *given)
    };
    let found = document["paths"].as_object().unwrap().iter().find(|(template, _)| fits(template));
    let Some(operation) = found.and_then(|(_, item)| item.get(method.to_lowercase())) else {
        return assert!(!url.starts_with("/v1/") || reply.status >= 400, "{url} is undocumented");
    };
    let (responses, status) = (&operation["responses"], reply.status);
    let response =
        responses.get(status.to_string()).or(responses.get(format!("{}XX", status / 100)));
    let response = response.unwrap_or_else(|| panic!("{url}: {status} is undocumented"));
    let Some(content) = response.get("content") else { return assert_eq!(reply.body, "") };
    let media_type = reply.header("content-type").split(';').next().unwrap();
    if let Err(error) = validate(document, &content[media_type]["schema"], &reply.body) {
        panic!("{method} {url}: {error} in {reply:?}");
    }
}

pub(super) fn resolve<'a>(document: &'a Value, schema: &'a Value) -> &'a Value {
    schema["$ref"].as_str().map_or(schema, |target| document.pointer(&target[1..]).unwrap())
}

pub(super) fn validate(document: &Value, schema: &Value, value: &Value) -> Result<(), String> {
    let schema = resolve(document, schema);
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(number) if number.is_f64() => "number",
        Value::Number(_) => "integer",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    };
    for (keyword, rule) in schema.as_object().into_iter().flatten() {
        let list = || rule.as_array().unwrap().iter();
        let holds = match keyword.as_str() {
            "type" => rule == kind,
            "const" => rule == value,
            "enum" => list().any(|it| it == value),
            "oneOf" => list().any(|it| validate(document, it, value).is_ok()),
            "required" => list().all(|name| value.get(name.as_str().unwrap()).is_some()),
            "minimum" => value.as_f64() >= rule.as_f64(),
            "maximum" => value.as_f64() <= rule.as_f64(),
            "format" if rule == "date-time" => {
                value.as_str().is_some_and(|it| it.parse::<jiff::Timestamp>().is_ok())
            }
            "items" | "properties" | "additionalProperties" => true,
            "format" | "description" | "default" => true,
            other => panic!("this validator does not know {other}"),
        };
        if !holds {
            return Err(format!("{value} violates {keyword}: {rule}"));
        }
    }
    match value {
        _ if schema.is_null() || schema == false => Err("it is undocumented".to_owned()),
        _ if schema.get("type").is_none() => Ok(()),
        Value::Array(items) => {
            items.iter().try_for_each(|it| validate(document, &schema["items"], it))
        }
        Value::Object(fields) => fields.iter().try_for_each(|(name, field)| {
            let schema = schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]);
            validate(document, schema, field).map_err(|error| format!("{name}: {error}"))
        }),
        _ => Ok(()),
    }
}
