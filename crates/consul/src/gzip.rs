//! Decompresses responses. A list of instances shrinks to about a twentieth.

use std::io::Read;

use flate2::bufread::MultiGzDecoder;

/// Guards against a response that expands without end.
pub(crate) const LIMIT: usize = 256 << 20;

/// `None` unless `body` is complete gzip with the right checksum, of at most `limit` bytes once decompressed.
pub(crate) fn decompress(body: &[u8], limit: usize) -> Option<Vec<u8>> {
    let mut plain = Vec::new();
    let one_more = u64::try_from(limit).ok()?.saturating_add(1);
    MultiGzDecoder::new(body).take(one_more).read_to_end(&mut plain).ok()?;
    (plain.len() <= limit).then_some(plain)
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::bufread::GzEncoder;
    use proptest::prelude::*;

    use super::*;

    fn compress(plain: &[u8]) -> Vec<u8> {
        let mut body = Vec::new();
        GzEncoder::new(plain, Compression::default()).read_to_end(&mut body).expect("in memory");
        body
    }

    proptest! {
        #[test]
        fn only_a_complete_body_is_accepted(plain in "[a-z]{1,200}", cut: prop::sample::Index) {
            let body = compress(plain.as_bytes());
            prop_assert_eq!(decompress(&body, LIMIT), Some(plain.into_bytes()));
            prop_assert_eq!(decompress(&body[..cut.index(body.len())], LIMIT), None);
        }
    }

    #[test]
    fn a_wrong_checksum_is_rejected() {
        let mut body = compress(b"[]");
        // The last eight bytes are the checksum and the length.
        let checksum = body.len() - 8;
        body[checksum] ^= 1;
        assert_eq!(decompress(&body, LIMIT), None);
    }

    #[test]
    fn a_body_that_expands_beyond_the_limit_is_rejected() {
        let body = compress(&[b' '; 1000]);
        assert_eq!(decompress(&body, 1000), Some(vec![b' '; 1000]));
        assert_eq!(decompress(&body, 999), None);
    }
}
