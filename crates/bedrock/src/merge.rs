//! Kubernetes's strategic merge patch, for a `PodSpec`.
//!
//! The result is that of `kubectl patch`, with two additions. A volume or resource claim keeps only the
//! source that the patch names, as under `kubectl apply`. And the first container stays first unless the
//! patch names it, because its image is what Sluice and kubectl show for the Pod. Where kubectl would
//! silently lose a part of the patch, that is a mistake here.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::mistakes::Mistakes;
use super::suggest::suggest;

pub(crate) const DIRECTIVE: &str = "$patch";
pub(crate) const RETAIN_KEYS: &str = "$retainKeys";
/// The fields of a `PodSpec` that list containers.
pub(crate) const CONTAINER_LISTS: [&str; 2] = ["containers", "initContainers"];

/// What a map is, as far as that decides how its lists merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MergePlace {
    Pod,
    Container,
    /// A volume or resource claim: a name, and one of several sources.
    OneSource,
    Other,
}

/// A list whose entries merge. A patch replaces any other list.
#[derive(Debug, Clone, Copy)]
pub(crate) struct KeyedList {
    /// The field that identifies an entry.
    pub(crate) key: &'static str,
    pub(crate) entries: MergePlace,
    /// No other entry passes the first, unless the patch names both.
    keeps_first: bool,
}

impl MergePlace {
    pub(crate) fn list(self, field: &str) -> Option<KeyedList> {
        let (key, entries) = match (self, field) {
            (Self::Pod, "containers" | "initContainers") => ("name", Self::Container),
            (Self::Pod, "volumes" | "resourceClaims") => ("name", Self::OneSource),
            (Self::Pod, "ephemeralContainers" | "imagePullSecrets" | "schedulingGates")
            | (Self::Container, "env") => ("name", Self::Other),
            (Self::Pod, "hostAliases") => ("ip", Self::Other),
            (Self::Pod, "topologySpreadConstraints") => ("topologyKey", Self::Other),
            (Self::Container, "ports") => ("containerPort", Self::Other),
            (Self::Container, "volumeMounts") => ("mountPath", Self::Other),
            (Self::Container, "volumeDevices") => ("devicePath", Self::Other),
            _ => return None,
        };
        Some(KeyedList { key, entries, keeps_first: field == "containers" })
    }
}

/// Merges `patch`, which is at `path` in the file, into `pod`.
pub(crate) fn merge(pod: &mut Value, patch: &Value, path: &str, out: &mut Mistakes) {
    merge_value(MergePlace::Pod, pod, patch, path, out);
}

fn merge_value(
    place: MergePlace,
    value: &mut Value,
    patch: &Value,
    path: &str,
    out: &mut Mistakes,
) {
    match patch {
        Value::Object(patch) => {
            let mut map = match value.take() {
                Value::Object(map) if !patch.contains_key(DIRECTIVE) => map,
                _ => Map::new(),
            };
            merge_map(place, &mut map, patch, path, out);
            *value = map.into();
        }
        Value::Array(entries) => {
            let fresh = entries.iter().map(|entry| {
                let mut fresh = Value::Null;
                merge_value(MergePlace::Other, &mut fresh, entry, path, out);
                fresh
            });
            *value = fresh.collect();
        }
        scalar => value.clone_from(scalar),
    }
}

fn merge_map(
    place: MergePlace,
    map: &mut Map<String, Value>,
    patch: &Map<String, Value>,
    path: &str,
    out: &mut Mistakes,
) {
    if let Some(Value::Array(retained)) = patch.get(RETAIN_KEYS) {
        map.retain(|key, _| retained.iter().any(|it| it == key));
    } else if place == MergePlace::OneSource
        && patch.iter().any(|(key, value)| key != "name" && !value.is_null())
    {
        map.retain(|key, _| patch.contains_key(key));
    }
    for (field, change) in patch {
        if field == DIRECTIVE || field == RETAIN_KEYS {
            continue;
        }
        if change.is_null() {
            map.remove(field);
            continue;
        }
        let path = format!("{path}.{field}");
        let value = map.entry(field).or_insert(Value::Null);
        match (place.list(field), change) {
            (Some(list), Value::Array(changes)) => {
                let old = if let Value::Array(old) = value.take() { old } else { Vec::new() };
                *value = list.merge(old, changes, &path, out).into();
            }
            _ => merge_value(MergePlace::Other, value, change, &path, out),
        }
    }
}

/// An entry of a merged list, with its index in the list before.
type Placed = (Option<usize>, Value);

impl KeyedList {
    fn merge(
        self,
        mut old: Vec<Value>,
        changes: &[Value],
        path: &str,
        out: &mut Mistakes,
    ) -> Vec<Value> {
        if changes.iter().any(|it| it[DIRECTIVE] == "replace") {
            old.clear();
        }
        let mut indexes = BTreeMap::<String, Vec<usize>>::new();
        for (index, entry) in old.iter().enumerate() {
            indexes.entry(self.name(entry)).or_default().push(index);
        }
        let known: Vec<&str> = indexes.keys().map(String::as_str).collect();
        let mut old: Vec<Option<Value>> = old.into_iter().map(Some).collect();
        let mut named: Vec<Placed> = Vec::new();
        for (index, change) in changes.iter().enumerate() {
            let (path, name) = (format!("{path}[{index}]"), self.name(change));
            let matches = indexes.get(&name).map_or(&[][..], Vec::as_slice);
            match (change[DIRECTIVE].as_str(), matches) {
                (Some("replace"), _) if change.get(self.key).is_none() => {}
                (Some("replace"), _) => out.add(
                    format!("{path}.{DIRECTIVE}"),
                    "\"$patch: replace\" replaces the whole list, not one entry",
                    "Make it an entry of its own, or delete this entry's other fields with null.",
                ),
                (Some(_), []) if out.is_full() => {}
                (Some(_), []) => {
                    let message = format!("there is no entry {name:?} to delete");
                    out.add(format!("{path}.{}", self.key), message, suggest(&name, &known));
                }
                (Some(_), _) => matches.iter().for_each(|&index| old[index] = None),
                (None, []) => {
                    if self.entries == MergePlace::Container && change["image"].is_null() {
                        imageless(&name, &known, &path, out);
                    }
                    let mut entry = Value::Null;
                    merge_value(self.entries, &mut entry, change, &path, out);
                    named.push((None, entry));
                }
                (None, &[index]) if old[index].is_some() => {
                    let mut entry = old[index].take().unwrap_or_default();
                    merge_value(self.entries, &mut entry, change, &path, out);
                    named.push((Some(index), entry));
                }
                (None, _) => out.add(
                    path,
                    format!("entries merge by {}, and several have {name:?}", self.key),
                    "Name it once, or add the entry \"$patch: replace\" and write the whole list.",
                ),
            }
        }
        if let Some(first) = old.first_mut().filter(|_| self.keeps_first).and_then(Option::take) {
            named.insert(0, (Some(0), first));
        }
        interleave(named, old)
    }

    /// An entry's key, as text.
    fn name(self, entry: &Value) -> String {
        let key = &entry[self.key];
        key.as_str().map_or_else(|| key.to_string(), str::to_owned)
    }
}

fn imageless(name: &str, known: &[&str], path: &str, out: &mut Mistakes) {
    if out.is_full() {
        return;
    }
    let remedy = match known {
        [] => "Give it an \"image\".".to_owned(),
        _ => format!("{} To add a container, give it an \"image\".", suggest(name, known)),
    };
    out.add(format!("{path}.name"), format!("unknown container {name:?}"), remedy);
}

/// The patch's entries keep the patch's order. Each of the others goes before the first of them that it
/// preceded, so a new entry comes as early as the patch allows.
fn interleave(named: Vec<Placed>, others: Vec<Option<Value>>) -> Vec<Value> {
    let mut others =
        others.into_iter().enumerate().filter_map(|(index, it)| Some((index, it?))).peekable();
    let mut merged = Vec::new();
    for (was_at, entry) in named {
        while let Some((_, other)) = others.next_if(|(index, _)| Some(*index) < was_at) {
            merged.push(other);
        }
        merged.push(entry);
    }
    merged.extend(others.map(|(_, other)| other));
    merged
}
