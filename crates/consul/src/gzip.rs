//! Decompresses responses. A list of instances shrinks to about a twentieth.

/// Guards against a response that expands without end.
const LIMIT: usize = 256 << 20;

/// `None` unless `body` is gzip without optional header fields, which HTTP servers do not write.
pub(crate) fn decompress(body: &[u8]) -> Option<Vec<u8>> {
    let (header, rest) = body.split_first_chunk::<10>()?;
    let (deflated, trailer) = rest.split_last_chunk::<8>()?;
    if !header.starts_with(&[0x1f, 0x8b, 8, 0]) {
        return None;
    }
    let plain = miniz_oxide::inflate::decompress_to_vec_with_limit(deflated, LIMIT).ok()?;
    trailer.ends_with(&u32::try_from(plain.len()).ok()?.to_le_bytes()).then_some(plain)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn only_a_complete_body_is_accepted(plain in "[a-z]{1,200}", cut: prop::sample::Index) {
            let mut body = vec![0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255];
            body.extend(miniz_oxide::deflate::compress_to_vec(plain.as_bytes(), 6));
            body.extend([0, 0, 0, 0, u8::try_from(plain.len()).unwrap(), 0, 0, 0]);
            prop_assert_eq!(super::decompress(&body), Some(plain.into_bytes()));
            prop_assert_eq!(super::decompress(&body[..cut.index(body.len())]), None);
        }
    }
}
