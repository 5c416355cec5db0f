//! Traces a field of a merged `PodSpec` back to the part of the file that sets it.

use serde_json::Value;

use crate::merge::{DIRECTIVE, MergePlace};
use crate::pod::entries;

/// A part of the file that goes into a `PodSpec`.
#[derive(Clone)]
pub(crate) struct Layer<'a> {
    pub(crate) path: String,
    pub(crate) fields: &'a Value,
    /// It is a `pod_spec`. The service's own keys are spelt in snake case.
    pub(crate) is_patch: bool,
}

/// The index of the last layer that has most of a path of `pod`, and the path in the file.
pub(crate) fn trace(layers: &[Layer<'_>], pod: &Value, path: &str) -> Option<(usize, String)> {
    let places = layers.iter().map(|it| it.locate(pod, path)).enumerate();
    // Of equals, `max_by_key` takes the last.
    let (index, (_, path)) = places.max_by_key(|(_, (depth, _))| *depth)?;
    Some((index, path))
}

impl Layer<'_> {
    /// Follows a path of the merged `pod` as far as this layer has it. Returns the number of steps, and
    /// the path in the file.
    fn locate(&self, pod: &Value, path: &str) -> (usize, String) {
        let (mut merged, mut own, mut place) = (pod, self.fields, MergePlace::Pod);
        let (mut depth, mut found) = (0, self.path.clone());
        for step in path.split('.') {
            let (field, index) = match step.strip_suffix(']').and_then(|it| it.split_once('[')) {
                Some((field, index)) => (field, index.parse::<usize>().ok()),
                None => (step, None),
            };
            let Some(value) = own.get(field) else { break };
            let list = place.list(field);
            let is_snake =
                !self.is_patch && matches!(place, MergePlace::Pod | MergePlace::Container);
            found =
                format!("{found}.{}", if is_snake { snake_case(field) } else { field.to_owned() });
            (merged, own, place, depth) = (&merged[field], value, MergePlace::Other, depth + 1);
            let Some(index) = index else { continue };
            merged = &merged[index];
            let entry = entries(own).find(|(at, it)| match list {
                Some(list) => it[list.key] == merged[list.key] && it.get(DIRECTIVE).is_none(),
                None => *at == index,
            });
            let Some((index, entry)) = entry else { break };
            found = format!("{found}[{index}]");
            (own, place, depth) =
                (entry, list.map_or(MergePlace::Other, |it| it.entries), depth + 1);
        }
        (depth, found)
    }
}

fn snake_case(field: &str) -> String {
    let letters = field.chars().flat_map(|it| {
        it.is_ascii_uppercase().then_some('_').into_iter().chain([it.to_ascii_lowercase()])
    });
    letters.collect()
}
