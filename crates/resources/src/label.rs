//! What Kubernetes accepts as the key and the value of a label.

use crate::finding::quoted;

const LONGEST_NAME: usize = 63;
const LONGEST_PREFIX: usize = 253;
const NAME: &str = "up to 63 letters and digits, with \"-\", \"_\" or \".\" between them";

pub(crate) fn key(text: &str) -> Result<&str, String> {
    let rule = match text.split_once('/') {
        Some((prefix, _)) if !is_dns_name(prefix) => {
            "the part before \"/\" is a DNS name in lower case".to_owned()
        }
        Some((_, name)) if !is_name(name) => format!("the part after \"/\" has {NAME}"),
        None if !is_name(text) => format!("a key has {NAME}"),
        _ => return Ok(text),
    };
    Err(format!("{} is no label key ({rule})", quoted(text)))
}

pub(crate) fn value(text: &str) -> Result<&str, String> {
    if text.is_empty() || is_name(text) {
        return Ok(text);
    }
    Err(format!("{} is no label value (a value has {NAME})", quoted(text)))
}

fn is_name(text: &str) -> bool {
    text.len() <= LONGEST_NAME && is_word(text, |c| c.is_ascii_alphanumeric(), "-_.")
}

pub fn is_dns_label(text: &str) -> bool {
    text.len() <= LONGEST_NAME && !text.contains('.') && is_dns_name(text)
}

pub(crate) fn is_dns_name(text: &str) -> bool {
    let is_part = |part| is_word(part, |c| c.is_ascii_lowercase() || c.is_ascii_digit(), "-");
    text.len() <= LONGEST_PREFIX && text.split('.').all(is_part)
}

/// Whether `text` begins and ends with a `letter`, and has only those and `inner` between.
fn is_word(text: &str, letter: fn(char) -> bool, inner: &str) -> bool {
    text.starts_with(letter)
        && text.ends_with(letter)
        && text.chars().all(|c| letter(c) || inner.contains(c))
}
