//! `Sluice-Signature: t=SECONDS,v1=HEX`, where `HEX` is the HMAC-SHA256 of `SECONDS.BODY`.

use ring::hmac;

/// The header's name.
pub const HEADER: &str = "sluice-signature";

/// Limits how long a captured request can be replayed.
const TOLERANCE_SECONDS: u64 = 300;

/// Why a signature is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SignatureError {
    /// The header cannot be parsed.
    #[error("Sluice-Signature must have the form t=SECONDS,v1=HEX")]
    Malformed,
    /// The secret, time or body differs from what was signed.
    #[error("the signature does not match; check that both sides have the same secret")]
    Mismatch,
    /// The signature is genuine, but too old or from the future.
    #[error("the signature's time is off by more than 5 minutes; check both clocks")]
    Expired,
}

/// The header's value for `body`, sent at the Unix time `seconds`.
pub fn sign(secret: &str, seconds: i64, body: &[u8]) -> String {
    let tag = hmac::sign(&key(secret), &message(seconds, body));
    let hex: String = tag.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
    format!("t={seconds},v1={hex}")
}

/// Checks the header's value at the Unix time `now`. The comparison takes constant time.
///
/// # Errors
/// The request must be rejected.
pub fn verify(secret: &str, header: &str, body: &[u8], now: i64) -> Result<(), SignatureError> {
    let field = |name: &str| header.split(',').find_map(|part| part.trim().strip_prefix(name));
    let seconds = field("t=").and_then(|it| it.parse().ok()).ok_or(SignatureError::Malformed)?;
    let tag = field("v1=").and_then(from_hex).ok_or(SignatureError::Malformed)?;
    hmac::verify(&key(secret), &message(seconds, body), &tag)
        .map_err(|_| SignatureError::Mismatch)?;
    if now.abs_diff(seconds) > TOLERANCE_SECONDS {
        return Err(SignatureError::Expired);
    }
    Ok(())
}

fn key(secret: &str) -> hmac::Key {
    hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes())
}

fn message(seconds: i64, body: &[u8]) -> Vec<u8> {
    [format!("{seconds}.").as_bytes(), body].concat()
}

fn from_hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    let byte = |pair: &[u8]| u8::try_from(digit(pair.first()?)? * 16 + digit(pair.get(1)?)?).ok();
    text.as_bytes().chunks(2).map(byte).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::SignatureError::*;
    use super::*;

    #[test]
    fn a_signature_covers_secret_time_and_body() {
        // Computed with Python's `hmac`.
        let header = "t=1000,v1=c32de42341dece79a1511c9e7f74a2734112edcfcf48943c976faf07047065db";
        assert_eq!(sign("key", 1000, b"{}"), header);
        assert_eq!(verify("key", header, b"{}", 1300), Ok(()));
        assert_eq!(verify("key", header, b"{}", 1301), Err(Expired));
        assert_eq!(verify("key", header, b"{}", 699), Err(Expired));
        assert_eq!(verify("other", header, b"{}", 1000), Err(Mismatch));
        assert_eq!(verify("key", header, b"[]", 1000), Err(Mismatch));
        assert_eq!(verify("key", &header.replace("t=1000", "t=1001"), b"{}", 1000), Err(Mismatch));
        assert_eq!(verify("key", "t=1000", b"{}", 1000), Err(Malformed));
    }

    proptest! {
        #[test]
        fn only_a_real_signature_passes(
            body: Vec<u8>,
            now: i64,
            made_up in "(t=-?[0-9]{0,20},)?(v1=[0-9a-f]{0,66})?.{0,2}",
        ) {
            prop_assert_eq!(verify("key", &sign("key", now, &body), &body, now), Ok(()));
            let result = verify("key", &made_up, &body, now);
            prop_assert!(matches!(result, Err(Malformed | Mismatch)));
        }
    }
}
