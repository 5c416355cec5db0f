//! Numbers in messages, written as the page writes them.

/// `1,000`.
pub fn grouped(number: impl std::fmt::Display) -> String {
    let mut digits = number.to_string();
    for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
        digits.insert(at, ',');
    }
    digits
}
