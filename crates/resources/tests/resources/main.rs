//! The custom resources: their manifests, schemas, validation and documentation.

mod checks;
mod docs;
mod manifests;
mod rollout;
mod traffic_routing;
