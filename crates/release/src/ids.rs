//! Ids and hashes.

use ring::digest::{SHA256, digest};

use crate::model::Moment;

/// A UUIDv7 whose random part follows from `seed`.
pub fn derived_uuid(time: Moment, seed: &str) -> String {
    let hash = digest(&SHA256, seed.as_bytes());
    let bytes = hash.as_ref().first_chunk().expect("SHA-256 has 32 bytes");
    uuid::Builder::from_unix_timestamp_millis(time.millis().unsigned_abs(), bytes)
        .into_uuid()
        .to_string()
}

pub fn sha256_hex(bytes: &[u8]) -> String {
    hex(digest(&SHA256, bytes).as_ref())
}

/// Twelve hex digits that identify a JSON value.
pub(crate) fn short_hash(value: &serde_json::Value) -> String {
    sha256_hex(resources::canonical::canonical(value).as_bytes())[..12].to_owned()
}

pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
