//! The copies of the user's rules that a step's matches add.
//!
//! The first rule that fits gets a request. A copy is narrower than its original and stands right before it, so it
//! takes requests from no other rule of its VirtualService. For those of others, see `merging`.

use resources::rollout::traffic::{PathMatchType, RequestMatch, ValueMatchType};
use serde_json::{Value, json};

use super::condition::Condition::{self, Exact, Prefix, Regex};
use super::delegation::narrows;
use super::{HTTP, Parent, Release, Sides, field, headers, serving};
use crate::traffic::items;

const BY_HEADER: &str = "let the step match by a header that no rule names";
const SEVERAL_ROOTS: &str = "is the delegate of several matches, which would need different rules \
                             for the step; give each its own delegate, or give the step a share";

/// Adds the copies, or says why the step's matches or header changes cannot be expressed.
pub(super) fn add(object: &mut Value, sides: &Sides, release: &Release) -> Result<(), String> {
    let (none, mut parents) =
        (Parent::default(), Vec::from_iter(release.parents.values().flatten()));
    // Only a delegate has no hosts.
    let has_unseen_parent = parents.is_empty() && items(&object["spec"]["hosts"]).is_empty();
    if parents.is_empty() {
        parents.push(&none);
    }
    let mut all = Vec::new();
    for rule in items(&object["spec"][HTTP]) {
        let first = all.len();
        for parent in parents.iter().filter(|_| sides.is_served_by(rule)) {
            let inherited = rule.get("headers").unwrap_or(&parent.headers);
            headers::check(inherited, release.header_changes.as_ref())?;
            for mut copy in narrowed(rule, parent, &parents, &release.matches)? {
                let has_path = |it: &Value| it["uri"] == copy["match"][0]["uri"];
                if has_unseen_parent && !parent.pairs(rule).iter().any(|it| has_path(it.0)) {
                    return Err(format!(
                        "is a delegate, whose paths depend on its root; name the root in \
                         customNetworkRefs, or {BY_HEADER}"
                    ));
                }
                lead_to_canary(&mut copy, sides, release);
                if !all[first..].contains(&copy) {
                    all.push(copy);
                }
            }
        }
        all.push(rule.clone());
    }
    if !all.is_empty() {
        object["spec"][HTTP] = all.into();
    }
    Ok(())
}

/// One copy for each match, because a rewrite depends on it.
fn narrowed(
    rule: &Value,
    parent: &Parent,
    parents: &[&Parent],
    steps: &[RequestMatch],
) -> Result<Vec<Value>, String> {
    let mut copies = Vec::new();
    for (own, outer) in parent.pairs(rule) {
        for step in steps {
            let Some(both) = intersection(own, outer, step)? else { continue };
            let rewrite_under = |parent: &Parent, outer: &Value| {
                let rewrite = rule.get("rewrite").unwrap_or(&parent.rewrite);
                adapted(rewrite, own.get("uri").unwrap_or(&outer["uri"]), &both["uri"])
            };
            let (mut copy, rewrite) = (rule.clone(), rewrite_under(parent, outer)?);
            copy["match"] = json!([both]);
            // Istio joins the copy with every match of a root that it narrows, not only with `outer`.
            for &other in parents {
                for (_, outer) in other.pairs(&copy) {
                    let had_it = other.pairs(rule).contains(&(own, outer));
                    if !had_it || rewrite_under(other, outer)? != rewrite {
                        return Err(SEVERAL_ROOTS.to_owned());
                    }
                }
            }
            if let Some(rewrite) = rewrite {
                copy["rewrite"] = rewrite;
            }
            copies.push(copy);
        }
    }
    Ok(copies)
}

/// The `rewrite` of a copy that matches the path `new` instead of `old`; `None` if it needs no change.
fn adapted(rewrite: &Value, old: &Value, new: &Value) -> Result<Option<Value>, String> {
    let old = Condition::read(old).unwrap_or(Prefix("/"));
    let new = Condition::read(new).filter(|new| *new != old);
    let Some((target, new)) = rewrite["uri"].as_str().filter(|it| !it.is_empty()).zip(new) else {
        return Ok(None);
    };
    let mut adapted = rewrite.clone();
    adapted["uri"] = json!(rewritten(target, old, new)?);
    Ok(Some(adapted))
}

/// The match for the requests that fit all three; `None` if it is certain that there are none.
pub(super) fn intersection(
    own: &Value,
    outer: &Value,
    step: &RequestMatch,
) -> Result<Option<Value>, String> {
    let mut both = own.clone();
    // A delegate's match has to repeat these.
    for key in ["ignoreUriCase", "sourceNamespace"] {
        if let Some(value) = outer.get(key) {
            *field(&mut both, key) = value.clone();
        }
    }
    let mut clash = None;
    for (path, wanted) in conditions(step) {
        let is_uri = path == ["uri"];
        let ignores_case = is_uri && both["ignoreUriCase"] == true;
        let read = |all| Condition::read(path.iter().fold(all, |it: &Value, key| &it[key]));
        let is_any = |it: Condition<'_>| is_uri && it.simplified() == Prefix("/");
        let narrower = match read(own).or(read(outer)) {
            None => wanted,
            Some(had) if is_any(wanted) || had.implies(wanted, ignores_case) => had,
            Some(had) if is_any(had) || wanted.implies(had, ignores_case) => wanted,
            Some(had) if had.excludes(wanted, ignores_case) => return Ok(None),
            Some(had) => {
                clash = Some(format!(
                    "would need both {} and {} for {} in one match; {BY_HEADER}",
                    had.value(),
                    wanted.value(),
                    path.join(".")
                ));
                continue;
            }
        };
        *path.iter().fold(&mut both, |it, key| field(it, key)) = narrower.written();
    }
    match clash {
        Some(why) => Err(why),
        None if narrows(&both, outer) => Ok(Some(both)),
        None => Err(format!(
            "is a delegate, and Istio cannot join the step's match with that of its root; {BY_HEADER}"
        )),
    }
}

/// Each with its place in a match.
fn conditions(step: &RequestMatch) -> Vec<(Vec<String>, Condition<'_>)> {
    let mut all = Vec::from_iter(step.path.iter().map(|path| {
        let condition = match path.type_ {
            PathMatchType::Exact => Exact(&path.value),
            PathMatchType::PathPrefix => Prefix(&path.value),
            PathMatchType::RegularExpression => Regex(&path.value),
        };
        (vec!["uri".to_owned()], condition)
    }));
    let headers = step.headers.iter().map(|it| ("headers", it.name.to_ascii_lowercase(), it));
    let queries = step.query_params.iter().map(|it| ("queryParams", it.name.clone(), it));
    for (map, name, wanted) in headers.chain(queries) {
        let condition = match wanted.type_ {
            ValueMatchType::Exact => Exact(&wanted.value),
            ValueMatchType::RegularExpression => Regex(&wanted.value),
        };
        all.push((vec![map.to_owned(), name], condition));
    }
    all
}

/// `rewrite.uri` replaces what was matched. This is the one that yields the same paths from a narrower match.
fn rewritten(target: &str, old: Condition<'_>, new: Condition<'_>) -> Result<String, String> {
    match (old, new) {
        (Prefix(old), Prefix(new) | Exact(new)) => {
            Ok(format!("{target}{}", new.get(old.len()..).unwrap_or_default()))
        }
        (Exact(_) | Regex(_), Exact(_) | Regex(_)) => Ok(target.to_owned()),
        _ => Err(format!(
            "rewrites the path {}, which a match for {} would rewrite differently; {BY_HEADER}",
            old.value(),
            new.value()
        )),
    }
}

/// Other destinations keep their part of the requests, with the headers unchanged.
fn lead_to_canary(copy: &mut Value, sides: &Sides, release: &Release) {
    let mut all = Vec::from_iter(serving(copy).cloned());
    for to in all.iter_mut().filter(|it| sides.is_stable(it)) {
        *to = sides.to_canary(to);
        headers::change(to, release.header_changes.as_ref());
    }
    copy["name"] = json!(sides.name_of_copy(copy));
    copy["route"] = all.into();
}
