//! How the binary was started: as `sluice`, as kubectl's plug-in, or as that plug-in's completion.

mod complete;
mod words;

use std::ffi::OsString;

use clap::{CommandFactory, FromArgMatches};

use crate::command::{CommandLine, help};
use crate::exit::CommandResult;
use crate::out::Out;
use crate::program::{is_named, program};

/// What the process was started for.
pub(crate) enum Invocation {
    Command(Box<CommandLine>),
    /// kubectl asks for completions of the last of these words.
    Complete(Vec<OsString>),
}

impl Invocation {
    /// Parses the arguments of the process. Exits on wrong usage, `--help` and `--version`.
    pub(crate) fn parse() -> Self {
        let words = std::env::args_os().skip(1).collect();
        if is_named("kubectl_complete-sluice") {
            return Self::Complete(words);
        }
        let root = help::grouped(CommandLine::command()).bin_name(program()).no_binary_name(true);
        let words = words::normalize(&root, words);
        let line = CommandLine::from_arg_matches(&root.get_matches_from(words));
        Self::Command(Box::new(line.unwrap_or_else(|error| error.exit())))
    }

    pub(crate) async fn run(self, out: &mut Out) -> CommandResult {
        match self {
            Self::Command(line) => line.run(out).await,
            Self::Complete(words) => complete::run(words, out).await,
        }
    }
}
