//! Copy-on-write JSON trees: a clone bumps a reference count, and a change copies only its path.
//!
//! A cluster holds many near-copies of an object: old versions, siblings, and one in each step that reads it.
//! So maps, lists and strings are reference-counted and compared by pointer first, and the store deduplicates
//! incoming objects against their siblings ([`Value::share`]). Maps are sorted by key, also when serialised.
//!
//! The API follows `serde_json::Value`, with the same text format and numbers.

mod convert;
mod index;
mod list;
mod macros;
mod map;
mod serial;
mod share;
mod text;
mod value;

#[doc(inline)]
pub use crate::__json as json;
pub use convert::{Json, tree};
pub use index::At;
pub use list::List;
pub use map::{Entry, Map};
pub use serde_json::Number;
pub use text::Text;
pub use value::Value;

#[cfg(test)]
mod tests;
