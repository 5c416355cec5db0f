//! The Services and routes of a Rollout.
//!
//! `service`, `gateway` and `ingress` are functions from JSON to JSON. Each way to route is one of the
//! `providers`, and [`Router`] joins them: it says which
//! writes make the objects say a `Routing`, what they say now, and what is in the way. The operator observes
//! and acts through it, and so does `sluice abort`.

mod gateway;
mod generated;
mod ingress;
mod istio;
mod lookup;
mod objects;
mod original;
mod owner;
mod preview;
mod problems;
mod providers;
mod reader;
mod related;
pub mod review;
mod router;
pub mod script;
mod service;
mod switch;
#[cfg(test)]
mod tests;

use resources::rollout::traffic::{CANARY_SUFFIX, StepRules};
use serde_json::Value;

pub use self::lookup::Lookup;
pub use self::objects::{Objects, Part};
pub use self::owner::Owner;
pub use self::reader::{Read, Reader, select};
pub use self::related::Listing;
pub use self::router::{Change, Router, Write};
pub use self::service::{PINNED, is_revision_label, with_pin_kept};

/// What a route sends to the canary Service: a `Split` with the rules of its step.
#[derive(Clone, Debug, Default, PartialEq)]
struct Share {
    /// In percent; `None` where only matches select requests.
    weight: Option<u8>,
    /// The step that the rules come from.
    step: Option<u32>,
    rules: StepRules,
}

impl Share {
    fn sends_requests(&self) -> bool {
        self.weight.unwrap_or(0) > 0 || !self.rules.matches.is_empty()
    }
}

/// The name of the Service or Ingress that Sluice creates beside the user's.
fn canary_name(name: &str) -> String {
    format!("{name}{CANARY_SUFFIX}")
}

/// The canary's part of two weights. 0 and 100 are exact.
fn rounded_percent(canary: u64, stable: u64) -> Option<u8> {
    let nearest = (100 * canary + (stable + canary) / 2).checked_div(stable + canary)?;
    u8::try_from(nearest.clamp(canary.min(1), 100 - stable.min(1))).ok()
}

/// The items of a list that may be absent.
fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// A string that may be absent.
fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn remove(object: &mut Value, key: &str) {
    if let Some(fields) = object.as_object_mut() {
        fields.remove(key);
    }
}
