//! An in-process Kubernetes API server and its controllers.
//!
//! Three layers: pure functions on JSON (selectors, patches, apply, schema, validation); a synchronous,
//! clock-free store with its watch log, and behaviours as pure steps over a view of it; and a thin axum layer
//! that serves both `kubectl` and `kube::Client::new(router, ns)`.
//!
//! It knows nothing of Sluice, and grows only when a scenario of the product needs it to.
//! `tests/differential` compares it with a real cluster.

pub mod apply;
pub mod authorization;
pub mod behaviour;
pub mod body;
pub mod builtin;
pub mod causes;
pub mod cluster;
pub mod conform;
pub mod crd;
pub mod driver;
pub mod error;
pub mod eviction;
pub mod fault;
pub mod gateway;
mod hash;
pub mod http;
pub mod json;
pub mod kind;
pub mod meta;
pub mod names;
pub mod object;
pub mod openapi;
pub mod options;
pub mod patch;
pub mod protobuf;
pub mod route;
pub mod selector;
pub mod server;
pub mod store;
pub mod table;
pub mod types;
