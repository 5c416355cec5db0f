//! Errors and warnings, which stay out of a command's output.

use std::io::{self, Write};

use server::http::printable;

/// Prints lines on standard error, without escapes that a server's message may have. Ignores a closed pipe.
pub(crate) fn print_error(text: &str) {
    let lines = Vec::from_iter(text.split('\n').map(printable));
    let _ = writeln!(io::stderr(), "{}", lines.join("\n"));
}
