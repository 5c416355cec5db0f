//! Ids and hashes.

use ring::digest::{SHA256, digest};
use ring::rand::{SecureRandom, SystemRandom};

use crate::model::Moment;

/// A random id that sorts by time.
pub(crate) fn uuid_v7(time: Moment) -> String {
    derived_uuid(time, &random_hex(16))
}

/// A UUIDv7 whose random part follows from `seed`, for pure functions.
pub(crate) fn derived_uuid(time: Moment, seed: &str) -> String {
    let hash = digest(&SHA256, seed.as_bytes());
    let bytes = hash.as_ref().first_chunk().expect("SHA-256 has 32 bytes");
    uuid::Builder::from_unix_timestamp_millis(time.millis().unsigned_abs(), bytes)
        .into_uuid()
        .to_string()
}

pub(crate) fn sha256_hex(bytes: &[u8]) -> String {
    hex(digest(&SHA256, bytes).as_ref())
}

/// Twelve hex digits that identify a JSON value.
pub(crate) fn short_hash(value: &serde_json::Value) -> String {
    sha256_hex(api::canonical::canonical(value).as_bytes())[..12].to_owned()
}

pub(crate) fn random_hex(bytes: usize) -> String {
    let mut random = vec![0; bytes];
    SystemRandom::new().fill(&mut random).expect("the system has random numbers");
    hex(&random)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
