//! `docs/reference/flags.md`: the flags of the operator and the release server.

use clap::Command;

use super::argument::{Argument, lists};
use super::code_list;

/// The commands that this page covers.
pub(super) const COMMANDS: [&str; 2] = ["operator", "server"];

const INTRODUCTION: &str = "\
# Flags of the operator and the server

Each flag is followed by its environment variable, and takes precedence over it. Durations and booleans use Go syntax: \
`500ms`, `1h30m`, `--leader-elect=false`. An address is `:8080` (all interfaces), \
`127.0.0.1:8080`, or `0` for off. [Commands](commands.md) has the rest of the command line.";

/// The page's paragraphs.
pub(super) fn page(sluice: &Command) -> Vec<String> {
    let mut page = vec![INTRODUCTION.to_owned()];
    for name in COMMANDS {
        let command = sluice.find_subcommand(name).unwrap();
        page.push(format!("## sluice {name}"));
        page.extend(lists(&Argument::all(command)));
        let hidden = command.get_arguments().filter(|flag| flag.is_hide_set());
        let hidden = code_list(hidden.map(|flag| format!("--{}", flag.get_long().unwrap())));
        if !hidden.is_empty() {
            page.push(format!("Accepted and ignored, for compatibility: {hidden}."));
        }
    }
    page
}
