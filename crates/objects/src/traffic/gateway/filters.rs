//! The filters of the rules and backends that Sluice adds.

use std::collections::BTreeSet;

use resources::rollout::traffic::HeaderChanges;
use serde_json::{Value, json};

use super::condition::{Condition, EXACT, PATTERN, below};
use super::{MAX_ITEMS, backends};
use crate::traffic::{items, text};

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

/// Whether a rewrite or redirect of the rule depends on the prefix that it matches.
pub(super) fn replaces_prefix(rule: &Value) -> bool {
    !prefix_replacements(rule).is_empty()
}

/// Makes a rule that matched `prefix`, and now matches the narrower `path`, yield the same paths as before.
pub(super) fn narrow_prefix(
    rule: &mut Value,
    prefix: &str,
    path: &Condition<'_>,
) -> Result<(), String> {
    for pointer in prefix_replacements(rule) {
        let rest = below(path.value, prefix).filter(|_| path.kind != PATTERN).ok_or_else(|| {
            format!(
                "replaces the path prefix {prefix}, which a match by regular expression cannot do; \
                 let the step match by a path prefix, headers or query parameters"
            )
        })?;
        let Some(replacement) = rule.pointer_mut(&pointer) else { continue };
        let new = match (text(&replacement["replacePrefixMatch"]), rest) {
            ("", "") => "/".to_owned(),
            (old, "") => old.to_owned(),
            (old, rest) => format!("{}{rest}", old.trim_end_matches('/')),
        };
        if path.kind == EXACT {
            *replacement = json!({"type": "ReplaceFullPath", "replaceFullPath": new});
        } else if path.value != prefix {
            replacement["replacePrefixMatch"] = json!(new);
        }
    }
    Ok(())
}

/// As JSON pointers into the rule.
fn prefix_replacements(rule: &Value) -> Vec<String> {
    let backends = backends(rule).iter().enumerate();
    let holders = backends.map(|(at, it)| (format!("/backendRefs/{at}"), it));
    let mut found = Vec::new();
    for (pointer, holder) in holders.chain([(String::new(), rule)]) {
        for (at, filter) in items(&holder["filters"]).iter().enumerate() {
            let kinds = ["urlRewrite", "requestRedirect"].into_iter();
            let kinds = kinds.filter(|kind| filter[*kind]["path"]["type"] == "ReplacePrefixMatch");
            found.extend(kinds.map(|kind| format!("{pointer}/filters/{at}/{kind}/path")));
        }
    }
    found
}
