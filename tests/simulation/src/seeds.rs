//! Which seeds a test runs.

use std::ops::Range;

/// The seeds in `$SEEDS`, as `17` or `0..100`, or else the usual ones.
pub fn seeds(usual: Range<u64>) -> Range<u64> {
    let Ok(text) = std::env::var("SEEDS") else { return usual };
    let number = |text: &str| text.parse::<u64>().expect("SEEDS is like 17 or 0..100");
    match text.split_once("..") {
        Some((from, to)) => number(from)..number(to),
        None => number(&text)..number(&text) + 1,
    }
}
