//! Label values made from names and from text that users write.

/// Kubernetes' limit on the length of a label value.
const MAX_LEN: usize = 63;

/// Turns any text into a valid label value. A valid value is returned unchanged. Any other keeps a readable
/// prefix and ends in a hash of the whole text, so different texts stay different.
pub fn value(text: &str) -> String {
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    let punctuation = |c: char| !c.is_ascii_alphanumeric();
    if text.len() <= MAX_LEN && text.chars().all(allowed) && text.trim_matches(punctuation) == text
    {
        return text.to_owned();
    }
    let hash = hash(text);
    let words: Vec<&str> = text.split(|c| !allowed(c)).filter(|word| !word.is_empty()).collect();
    let mut prefix = words.join("-");
    prefix.truncate(MAX_LEN - hash.len() - 1);
    match prefix.trim_matches(punctuation) {
        "" => hash,
        prefix => format!("{prefix}-{hash}"),
    }
}

/// 64-bit FNV-1a as 16 hexadecimal digits. Its results are stored in clusters, so it must never change.
pub fn hash(text: &str) -> String {
    let hash = text.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    format!("{hash:016x}")
}

/// Whether Pods with this revision label run `revision`. A CloneSet's revisions go by the end of the label.
pub fn is_of_revision(label: &str, revision: &str) -> bool {
    let rest = label.strip_suffix(revision).filter(|_| !revision.is_empty());
    rest.is_some_and(|rest| rest.is_empty() || rest.ends_with('-'))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_invalid_value_keeps_a_readable_prefix() {
        assert_eq!(value("release 2026/12 (hotfix)"), "release-2026-12-hotfix-7a930ffdb7000a83");
        assert_eq!(value("版本"), hash("版本"));
        let long = "a".repeat(63);
        assert_ne!(value(&format!("{long}1")), value(&format!("{long}2")));
    }

    proptest! {
        #[test]
        fn a_valid_value_is_unchanged(text in "([A-Za-z0-9]([-_.A-Za-z0-9]{0,61}[A-Za-z0-9])?)?") {
            prop_assert_eq!(value(&text), text);
        }

        #[test]
        fn any_text_becomes_valid(text in "[-_. /aZ9é]{1,90}") {
            let label = value(&text);
            let alphanumeric = |c: char| c.is_ascii_alphanumeric();
            prop_assert!(label.len() <= 63 && !label.contains([' ', '/', 'é']));
            prop_assert!(label.starts_with(alphanumeric) && label.ends_with(alphanumeric));
        }
    }
}
