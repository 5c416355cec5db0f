//! How much a `bedrock.yaml` may hold. Each limit bounds work that would grow faster than the file.

/// Bytes in a key. The path of every value below it repeats the key.
pub const KEY_BYTES: usize = 500;
/// Stages of a service.
pub const STAGES: usize = 100;
/// Containers of a service.
pub const CONTAINERS: usize = 100;
/// Clusters in a list.
pub const CLUSTERS: usize = 1000;
/// Bytes of the Pods that all `pod_spec`s of a file are merged into.
pub const MERGED_BYTES: usize = 16 << 20;
/// Mistakes that are reported.
pub const MISTAKES: usize = 50;
