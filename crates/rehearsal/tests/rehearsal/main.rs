//! Whole rehearsals, from manifests and from a live cluster.

mod files;
mod fixtures;
mod fleet;
mod live;
