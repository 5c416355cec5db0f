//! Versions: objects are stored in one and served in any that the kind has.

use crate::behaviour::kruise::conversion;
use crate::json::{Map, Value, json};
use crate::kind::Kind;
use crate::object::Object;

/// A stored object in the version of `kind`.
pub fn served(kind: &Kind, stored: &Object) -> Object {
    let in_it = kind.custom.is_some() && stored["apiVersion"] == kind.api_version();
    if in_it || (kind.custom.is_none() && kind.is_stored()) {
        return stored.clone();
    }
    let mut out = (**stored).clone();
    if kind.custom.is_none() {
        rename(&mut out, EVENT_FIELDS, false);
    }
    Object::new(conversion::convert(out, &kind.api_version()))
}

/// An object of `kind`'s version as it is stored.
pub fn stored(kind: &Kind, mut object: Value) -> Value {
    if kind.is_stored() {
        return object;
    }
    match &kind.custom {
        Some(custom) => {
            let version = format!("{}/{}", kind.group, custom.storage_version);
            object = conversion::convert(object, &version);
        }
        None => {
            rename(&mut object, EVENT_FIELDS, true);
            object["apiVersion"] = json!("v1");
        }
    }
    object
}

/// Fields of an Event: core/v1 name, events.k8s.io/v1 name.
const EVENT_FIELDS: &[(&str, &str)] = &[
    ("involvedObject", "regarding"),
    ("message", "note"),
    ("reportingComponent", "reportingController"),
    ("source", "deprecatedSource"),
    ("firstTimestamp", "deprecatedFirstTimestamp"),
    ("lastTimestamp", "deprecatedLastTimestamp"),
    ("count", "deprecatedCount"),
];

fn rename(object: &mut Value, fields: &[(&str, &str)], to_core: bool) {
    let Some(map) = object.as_object_mut() else { return };
    let old = std::mem::take(map);
    let mut new = Map::new();
    for (key, value) in old {
        let found = fields.iter().find(|(core, other)| key == *if to_core { other } else { core });
        let name = match found {
            Some((core, other)) => (*if to_core { core } else { other }).into(),
            None => key,
        };
        new.insert(name, value);
    }
    *map = new;
}
