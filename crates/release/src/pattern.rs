//! Names and prefixes, as roles and stages list them.

/// Compares a name with a pattern, which is a name or a prefix followed by `*`.
pub fn matches(pattern: &str, name: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == name, |prefix| name.starts_with(prefix))
}

/// Refuses an empty pattern, and a `*` anywhere but at the end.
pub fn check_pattern(pattern: &str) -> Result<(), String> {
    if pattern.is_empty() || pattern.strip_suffix('*').unwrap_or(pattern).contains('*') {
        return Err(format!("{pattern:?} must be a name, or a prefix followed by one *"));
    }
    Ok(())
}
