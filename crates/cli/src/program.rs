//! The name under which the binary was started.

use std::path::Path;

/// What the user typed to start the program, for help texts and printed commands.
pub(crate) fn program() -> &'static str {
    if is_named("kubectl-sluice") { "kubectl sluice" } else { "sluice" }
}

pub(crate) fn is_named(name: &str) -> bool {
    let path = std::env::args_os().next().unwrap_or_default();
    Path::new(&path).file_stem().is_some_and(|stem| stem == name)
}
