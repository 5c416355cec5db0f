//! The copies of the user's rules that a step's matches add.
//!
//! A copy of a rule that leads to the stable Service leads to the canary Service instead. A copy of any other
//! rule is a *shield*: it keeps that rule's requests from a copy that would outrank it.

use std::collections::BTreeSet;

use resources::rollout::traffic::{HeaderChanges, PathMatchType, StepRules};
use serde_json::{Value, json};

use super::pattern::Pattern;
use super::plan::{self, Place};
use super::record::Record;
use super::requests::Requests;
use super::{Sides, backends, filters, grpc, identity, weights};
use crate::traffic::{canary_name, text};

const MAX_NAME: usize = 253;

/// The rules to add for the step's matches, and their place.
pub(super) fn for_matches(
    rules: &[Value],
    sides: &Sides,
    step: &StepRules,
) -> Result<(Vec<Value>, Place), String> {
    let matches = match sides.is_grpc {
        true => step.matches.iter().map(grpc::of_step).collect::<Result<_, _>>()?,
        false => step_matches(rules, step),
    };
    let plan_at = |place| plan::stand_ins(rules, sides, &matches, place).map(|it| (it, place));
    // At the end, they leave the user's rules the indices that patches and metrics know them by.
    let (stand_ins, place) = plan_at(Place::Last).or_else(|_| plan_at(Place::First))?;
    if stand_ins.is_empty() && !matches.is_empty() {
        return Err(format!(
            "has no rule that a matching request could take to Service {}; change the matches",
            sides.stable
        ));
    }
    let mut names: BTreeSet<String> = rules.iter().map(|it| text(&it["name"]).to_owned()).collect();
    let mut copies = Vec::new();
    for stand_in in stand_ins {
        let rule = &rules[stand_in.rule];
        let mut copy = rule.clone();
        copy["matches"] =
            stand_in.matches.iter().map(|it| sides.to_match(it)).collect::<Result<_, _>>()?;
        if sides.is_served_by(rule) {
            lead_to_canary(&mut copy, sides, step.header_changes.as_ref())?;
        }
        let prefix = Requests::of_rule(rule)[0].path().value;
        filters::narrow_prefix(&mut copy, prefix, stand_in.matches[0].path())?;
        if let Some(name) = rule["name"].as_str() {
            copy["name"] = json!(unique(name, &mut names)?);
        }
        copies.push(copy);
    }
    Ok((copies, place))
}

/// Removes the rules that were added.
pub(super) fn remove(rules: &mut Vec<Value>, sides: &Sides, record: Option<&Record>) {
    let is_copy = |rule: &Value| {
        sides.has_canary(rule)
            && match record {
                Some(record) => !sides.are_both_in(rule) && record.added.contains(&identity(rule)),
                // OpenKruise Rollouts keeps no record.
                None => backends(rule).iter().all(|it| sides.is_canary(it)),
            }
    };
    for shield in record.iter().flat_map(|it| &it.shields) {
        // Shields stand beside the other copies. Without those, the user has replaced all rules.
        let Some(copy) = rules.iter().position(is_copy) else { break };
        let alike =
            (0..rules.len()).filter(|at| identity(&rules[*at]) == *shield && !is_copy(&rules[*at]));
        if let Some(at) = alike.min_by_key(|at| at.abs_diff(copy)) {
            rules.remove(at);
        }
    }
    rules.retain(|rule| !is_copy(rule));
}

/// The canary backend beside a stable one.
pub(super) fn to_canary(stable: &Value, sides: &Sides) -> Value {
    let mut canary = stable.clone();
    (canary["name"], canary["weight"]) = (json!(sides.canary), json!(weights::of(stable)));
    canary
}

/// The step's matches, those with a path first, in a form that all Gateways read alike.
fn step_matches(rules: &[Value], step: &StepRules) -> Vec<Value> {
    let has_paths = || rules.iter().flat_map(Requests::of_rule).any(|it| it.path().value != "/");
    let mut matches = step.matches.clone();
    matches.sort_by_key(|it| it.path.is_none());
    for path in matches.iter_mut().filter_map(|it| it.path.as_mut()) {
        match path.type_ {
            PathMatchType::PathPrefix if path.value != "/" => {
                path.value = path.value.trim_end_matches('/').to_owned();
            }
            // A Gateway that searches would also find it in the middle of another rule's path.
            PathMatchType::RegularExpression
                if Pattern::new(&path.value, true).lacks_anchor && has_paths() =>
            {
                path.value = format!("^(?:{})", path.value);
            }
            _ => {}
        }
    }
    matches.iter().map(|it| json!(it)).collect()
}

/// Replaces the stable Service. Other backends keep their part of the requests, with the headers unchanged.
fn lead_to_canary(
    rule: &mut Value,
    sides: &Sides,
    changes: Option<&HeaderChanges>,
) -> Result<(), String> {
    let used = backends(rule).iter().filter(|it| weights::of(it) > 0);
    let mut all: Vec<Value> = used
        .map(|it| if sides.is_stable(it) { to_canary(it, sides) } else { it.clone() })
        .collect();
    if all.iter().all(|it| sides.is_canary(it)) {
        // Every Gateway knows a rule's filters, but not all know a backend's.
        filters::modify_headers(rule, changes)?;
    } else {
        for canary in all.iter_mut().filter(|it| sides.is_canary(it)) {
            filters::modify_headers(canary, changes)?;
        }
    }
    rule["backendRefs"] = all.into();
    Ok(())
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
