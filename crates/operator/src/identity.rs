//! The identity of this replica.

use jiff::Timestamp;

/// A unique name: the host name (in a Pod, the Pod's name), start time and process id. The host
/// name alone would survive a container restart.
pub(crate) fn identity(now: Timestamp) -> String {
    // Not from the environment: shells know HOSTNAME but do not always pass it on.
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let host = host.trim();
    let host = if host.is_empty() { "sluice" } else { host };
    format!("{host}_{:x}-{:x}", now.as_millisecond(), std::process::id())
}

/// A seed for backoff jitter that differs between replicas.
pub(crate) fn seed(identity: &str) -> u64 {
    // FNV-1a: any hash will do, but std's may change between Rust versions.
    identity.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restarted_container_gets_a_new_identity() {
        let at = |second| identity(Timestamp::from_second(second).unwrap());
        assert_ne!(at(1), at(2));
        assert_ne!(seed(&at(1)), seed(&at(2)));
    }
}
