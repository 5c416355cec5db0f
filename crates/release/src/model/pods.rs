//! The Pods of a target.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::grid::{Colour, GridCell};

use super::Moment;

/// The Pods of a target, compact enough for thousands.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodGrid {
    /// The workload. A Pod's name adds `-` and its ordinal or suffix.
    pub name: String,
    /// The ordinal of index 0.
    pub first: u32,
    pub counts: PodCounts,
    /// A letter for each Pod: `o` old, `n` new, `m` moving, `b` broken, `l` leaked.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub pods: String,
    /// More about the moving, broken and leaked Pods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub details: Vec<PodDetail>,
    /// The name suffixes of a Deployment's Pods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub suffixes: Vec<String>,
    /// The indexes on each node, if asked for.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub nodes: BTreeMap<String, Vec<u32>>,
}

impl PodGrid {
    /// Adds the next Pod.
    pub fn push(&mut self, GridCell { colour, node, message, since }: GridCell) {
        let index = u32::try_from(self.pods.len()).unwrap_or(u32::MAX);
        let (letter, count) = match colour {
            Colour::Old => ('o', &mut self.counts.old),
            Colour::New => ('n', &mut self.counts.new),
            Colour::Moving => ('m', &mut self.counts.moving),
            Colour::Broken => ('b', &mut self.counts.broken),
            Colour::Leaked => ('l', &mut self.counts.leaked),
        };
        *count += 1;
        self.pods.push(letter);
        if let Some(node) = &node {
            self.nodes.entry(node.clone()).or_default().push(index);
        }
        let since = since.map(Moment::from);
        self.details.extend(message.map(|message| PodDetail { index, node, since, message }));
    }
}

/// How many Pods have each letter.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodCounts {
    pub old: u32,
    pub new: u32,
    pub moving: u32,
    pub broken: u32,
    pub leaked: u32,
}

/// A Pod that is moving, broken or leaked.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodDetail {
    /// Its position in `pods`.
    pub index: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Moment>,
    pub message: String,
}
