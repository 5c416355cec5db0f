//! Makes a recorded change in an object that others have edited since, in either direction.

use serde_json::{Map, Value};

use super::likeness::{Item, mentions, pair};
use crate::traffic::items;

/// Changes `onto` as `from` was changed into `to`. Null stands for a missing field.
///
/// Where both have changed, the edit in `onto` stays, unless it names the Service `gone`.
pub(super) fn merge(from: &Value, to: &Value, onto: &Value, gone: Option<&str>) -> Value {
    let are = |is: fn(&Value) -> bool| [from, to].into_iter().all(|it| is(it) || it.is_null());
    match onto {
        _ if from == to => onto.clone(),
        Value::Object(fields) if from.is_object() && to.is_object() => {
            objects(from, to, fields, gone)
        }
        _ if onto == from || onto == to => to.clone(),
        Value::Object(fields) if are(Value::is_object) => {
            let merged = objects(from, to, fields, gone);
            // The rest of what a script has created are defaults, which may be invalid alone.
            let is_created = merged != *onto || from.as_object().is_some_and(Map::is_empty);
            if to.is_null() && is_created { Value::Null } else { merged }
        }
        Value::Array(list) if are(Value::is_array) => {
            let merged = lists(items(from), items(to), list, gone);
            if to.is_null() && merged.is_empty() { Value::Null } else { merged.into() }
        }
        _ if gone.is_some_and(|name| mentions(onto, name)) => to.clone(),
        _ => onto.clone(),
    }
}

fn objects(from: &Value, to: &Value, onto: &Map<String, Value>, gone: Option<&str>) -> Value {
    let mut merged = onto.clone();
    let removed =
        from.as_object().into_iter().flat_map(Map::keys).filter(|key| to.get(key).is_none());
    for key in removed.chain(to.as_object().into_iter().flat_map(Map::keys)) {
        let present = onto.get(key).unwrap_or(&Value::Null);
        let is_gone = gone.is_some_and(|name| mentions(&key.as_str().into(), name));
        match if is_gone { to[key].clone() } else { merge(&from[key], &to[key], present, gone) } {
            same if same == *present => {}
            Value::Null => drop(merged.remove(key)),
            changed => drop(merged.insert(key.clone(), changed)),
        }
    }
    merged.into()
}

fn lists(from: &[Value], to: &[Value], onto: &[Value], gone: Option<&str>) -> Vec<Value> {
    let [old, new, edited] = [from, to, onto].map(Item::all);
    let becomes = pair(&new, &old, &|index, item| new[index].likeness(item));
    let origins = pair(&old, &edited, &|index, item| match becomes[index] {
        // An apply may have undone the change already.
        Some(target) => {
            let forms = [&old[index], &new[target]].into_iter().filter(|it| it.may_be(item));
            forms.filter_map(|it| it.likeness(item)).max()
        }
        None => old[index].likeness(item).filter(|_| old[index].is_surely(item)),
    });
    // Each item, with its index in `to`.
    let mut merged: Vec<(Option<usize>, Value)> = Vec::new();
    let mut missing: Vec<usize> =
        (0..to.len()).filter(|it| !becomes.contains(&Some(*it))).collect();
    for (item, origin) in edited.iter().zip(&origins) {
        if let Some(index) = *origin {
            let changed =
                |target| (Some(target), merge(&from[index], &to[target], item.value, gone));
            merged.extend(becomes[index].map(changed));
        } else if let Some(at) = missing.iter().position(|it| new[*it].is_surely(item)) {
            merged.push((Some(missing.remove(at)), item.value.clone()));
        } else {
            // A rule that was copied in mid-release has the script's weights too.
            let is_copy = gone.is_some_and(|name| mentions(item.value, name));
            let models = old.iter().zip(&becomes).filter(|(it, _)| {
                is_copy && it.may_be(item) && gone.is_some_and(|name| mentions(it.value, name))
            });
            let model =
                models.filter_map(|(it, target)| Some((it.likeness(item)?, it.value, *target)));
            let own = match model.max_by_key(|it| it.0) {
                Some((_, model, Some(target))) => merge(model, &to[target], item.value, gone),
                _ => item.value.clone(),
            };
            merged.extend(without(&own, gone).map(|it| (None, it)));
        }
    }
    let alters = becomes.iter().zip(from).any(|(target, it)| target.is_none_or(|at| to[at] != *it));
    if alters && merged.iter().map(|it| &it.1).eq(onto) {
        // No trace of `from` is left, so somebody has replaced the list.
        return onto.to_vec();
    }
    if origins.iter().flatten().is_sorted() {
        reorder(&mut merged);
    }
    for target in missing {
        let earlier = merged.iter().rposition(|it| it.0.is_some_and(|at| at < target));
        merged.insert(earlier.map_or(0, |at| at + 1), (Some(target), to[target].clone()));
    }
    merged.into_iter().map(|it| it.1).collect()
}

/// Sorts the items that have an index, and leaves the others in their places.
fn reorder(list: &mut [(Option<usize>, Value)]) {
    let mut sorted: Vec<_> = list.iter().filter(|it| it.0.is_some()).cloned().collect();
    sorted.sort_unstable_by_key(|it| it.0);
    for (place, item) in list.iter_mut().filter(|it| it.0.is_some()).zip(sorted) {
        *place = item;
    }
}

/// Drops the innermost list items that name the Service. `None` if nothing of use is left.
fn without(value: &Value, gone: Option<&str>) -> Option<Value> {
    match value {
        _ if gone.is_none_or(|name| !mentions(value, name)) => Some(value.clone()),
        Value::Array(all) => {
            let rest: Vec<_> = all.iter().filter_map(|it| without(it, gone)).collect();
            (!rest.is_empty()).then(|| rest.into())
        }
        Value::Object(all) => {
            let others = all.iter().filter(|it| Some(it.0.as_str()) != gone);
            others.map(|(key, it)| Some((key.clone(), without(it, gone)?))).collect()
        }
        _ => None,
    }
}
