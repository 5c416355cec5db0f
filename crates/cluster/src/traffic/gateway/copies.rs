//! The rules that send a step's matching requests to the canary Service.

use std::collections::BTreeSet;

use api::batches::traffic::HeaderChanges;
use serde_json::{Value, json};

use super::{Sides, backends, weights};
use crate::traffic::{Share, canary_name, items, text};

/// The schema's limit for filters, for the conditions of one kind in a match, and for a modifier's lists.
const MAX_ITEMS: usize = 16;
const MAX_NAME: usize = 253;

/// A copy of each rule that leads to the stable Service, for the requests that also match the step.
pub(super) fn for_matches(
    rules: &[Value],
    sides: &Sides,
    share: &Share,
) -> Result<Vec<Value>, String> {
    let (mut with_path, narrowing): (Vec<Value>, Vec<Value>) =
        share.rules.matches.iter().map(|it| json!(it)).partition(|it| !it["path"].is_null());
    let mut names: BTreeSet<String> = rules.iter().map(|it| text(&it["name"]).to_owned()).collect();
    let mut copies = Vec::new();
    for rule in rules {
        let stable = backends(rule).iter().filter(|it| sides.serves(it));
        let canaries: Vec<Value> = stable.map(|it| to_canary(it, sides)).collect();
        if canaries.is_empty() {
            continue;
        }
        // The API server allows such a rule only one match, of a path prefix.
        let replaces_prefix = replaces_prefix(rule) || canaries.iter().any(replaces_prefix);
        if replaces_prefix && !with_path.is_empty() {
            return Err("rewrites a path prefix, which a step's own path would change; \
                 match by headers or query parameters"
                .to_owned());
        }
        // As in OpenKruise Rollouts, a match with a path stands alone, in the first copy.
        let mut matches = std::mem::take(&mut with_path);
        for own in own_matches(rule) {
            for step in &narrowing {
                matches.extend(both(&own, step)?);
            }
        }
        if rules.iter().flat_map(own_matches).any(|own| matches.contains(&own)) {
            return Err("has a rule with the same match, which would get its requests; \
                 add a condition to the step's"
                .to_owned());
        }
        for matches in matches.chunks(if replaces_prefix { 1 } else { usize::MAX }) {
            let mut copy = rule.clone();
            (copy["matches"], copy["backendRefs"]) = (json!(matches), json!(canaries));
            // Every Gateway knows a rule's filters, but not all know a backend's.
            modify_headers(&mut copy, share.rules.header_changes.as_ref())?;
            if let Some(name) = rule["name"].as_str() {
                copy["name"] = json!(unique(name, &mut names)?);
            }
            copies.push(copy);
        }
    }
    if copies.is_empty() && !share.rules.matches.is_empty() {
        return Err("has no rule that a matching request could take; change the matches".to_owned());
    }
    Ok(copies)
}

/// The canary backend beside a stable one.
pub(super) fn to_canary(stable: &Value, sides: &Sides) -> Value {
    let mut canary = stable.clone();
    (canary["name"], canary["weight"]) = (json!(sides.canary), json!(weights::of(stable)));
    canary
}

/// Adds a step's `requestHeaderModifier` to the filters of a rule or backend. Each may have only one, so the
/// user's is extended; for a header that both name, the step decides.
pub(super) fn modify_headers(
    holder: &mut Value,
    modifier: Option<&HeaderChanges>,
) -> Result<(), String> {
    const LISTS: [&str; 3] = ["set", "add", "remove"];
    let Some(modifier) = modifier.map(|it| json!(it)) else { return Ok(()) };
    let header = |it: &Value| text(it.get("name").unwrap_or(it)).to_lowercase();
    let named: BTreeSet<String> =
        LISTS.iter().flat_map(|list| items(&modifier[list])).map(header).collect();
    let mut filters = items(&holder["filters"]).to_vec();
    let at = filters.iter().position(|it| it["type"] == "RequestHeaderModifier");
    let at = at.unwrap_or_else(|| {
        filters.push(json!({"type": "RequestHeaderModifier"}));
        filters.len() - 1
    });
    let mut longest = filters.len();
    let mut merged = json!({});
    for list in LISTS {
        let own = items(&filters[at]["requestHeaderModifier"][list]).iter();
        let own = own.filter(|it| !named.contains(&header(it)));
        let all: Vec<&Value> = own.chain(items(&modifier[list])).collect();
        longest = longest.max(all.len());
        if !all.is_empty() {
            merged[list] = json!(all);
        }
    }
    if longest > MAX_ITEMS {
        return Err(format!(
            "would have more than {MAX_ITEMS} filters or changed headers; remove some"
        ));
    }
    filters[at]["requestHeaderModifier"] = merged;
    holder["filters"] = filters.into();
    Ok(())
}

fn replaces_prefix(holder: &Value) -> bool {
    let replaces = |filter: &Value| filter["urlRewrite"]["path"]["type"] == "ReplacePrefixMatch";
    items(&holder["filters"]).iter().any(replaces)
}

/// A rule's matches, with the default path.
fn own_matches(rule: &Value) -> Vec<Value> {
    let mut all = items(&rule["matches"]).to_vec();
    if all.is_empty() {
        all.push(json!({}));
    }
    for one in all.iter_mut().filter(|it| it["path"].is_null()) {
        one["path"] = json!({"type": "PathPrefix", "value": "/"});
    }
    all
}

/// The match for requests that meet both; `None` if there are no such requests.
fn both(own: &Value, step: &Value) -> Result<Option<Value>, String> {
    let mut both = own.clone();
    for list in ["headers", "queryParams"] {
        let mut all = items(&own[list]).to_vec();
        for new in items(&step[list]) {
            let name = text(&new["name"]);
            let is_same = |it: &&Value| match list {
                "headers" => text(&it["name"]).eq_ignore_ascii_case(name),
                _ => it["name"] == name,
            };
            match all.iter().find(is_same) {
                None => all.push(new.clone()),
                Some(old) if (&old["type"], &old["value"]) == (&new["type"], &new["value"]) => {}
                Some(old) if old["type"] == "Exact" && new["type"] == "Exact" => return Ok(None),
                Some(_) => {
                    return Err(format!(
                        "has a rule that matches {name} too, which a match may name only once; \
                         use another name"
                    ));
                }
            }
        }
        if all.len() > MAX_ITEMS {
            return Err(format!("would have more than {MAX_ITEMS} {list} in a match; remove some"));
        }
        if !all.is_empty() {
            both[list] = all.into();
        }
    }
    Ok(Some(both))
}

fn unique(name: &str, taken: &mut BTreeSet<String>) -> Result<String, String> {
    let mut new = canary_name(name);
    for number in 2.. {
        if taken.insert(new.clone()) {
            break;
        }
        new = format!("{}-{number}", canary_name(name));
    }
    match new.len() > MAX_NAME {
        true => Err("has a rule with too long a name to add -canary; shorten it".to_owned()),
        false => Ok(new),
    }
}
