//! A flag or positional argument, as the reference pages show it.

use clap::{Arg, ArgAction, Command};

use super::code_list;

#[derive(Clone, PartialEq, Eq)]
pub(super) struct Argument {
    /// `--namespace`, or `NAME` for a positional argument.
    pub(super) name: String,
    /// The heading under which `--help` shows it, if it has its own.
    pub(super) group: Option<String>,
    /// Its syntax, environment variable, meaning and default, in Markdown.
    line: String,
}

impl Argument {
    /// What `--help` lists for a command, positional arguments first.
    pub(super) fn all(command: &Command) -> Vec<Self> {
        let flags = command.get_arguments().filter(|arg| !arg.is_positional());
        let all = command.get_positionals().chain(flags);
        all.filter(|arg| !arg.is_hide_set() && !matches!(arg.get_action(), ArgAction::Help))
            .map(Self::new)
            .collect()
    }

    fn new(arg: &Arg) -> Self {
        let takes_value = arg.get_action().takes_values();
        let value = arg.get_value_names().map(|names| names.join(" ")).unwrap_or_default();
        let name = arg.get_long().map_or_else(|| value.clone(), |long| format!("--{long}"));
        let short = arg.get_short().map(|short| format!("-{short}, ")).unwrap_or_default();
        let syntax = if arg.is_positional() || !takes_value {
            format!("{short}{name}")
        } else if arg.is_require_equals_set() {
            format!("{short}{name}[={value}]")
        } else {
            format!("{short}{name} {value}")
        };
        let variable = arg.get_env().map(|name| name.display().to_string());
        let names = code_list([syntax].into_iter().chain(variable));
        let help = arg.get_help().unwrap_or_else(|| panic!("{name} has no help text"));
        let mut line = format!("{names}: {help}");
        let choices = arg.get_possible_values();
        if !choices.is_empty() {
            line += &format!(" ({})", code_list(choices.iter().map(|it| it.get_name())));
        }
        let default = arg.get_default_values().first().filter(|it| takes_value && !it.is_empty());
        if let Some(default) = default {
            line += &format!(". Default: `{}`", default.display());
        }
        Self { name, group: arg.get_help_heading().map(str::to_owned), line }
    }
}

/// The arguments as Markdown lists, each group after its heading.
pub(super) fn lists(arguments: &[Argument]) -> Vec<String> {
    let mut arguments = arguments.to_vec();
    arguments.sort_by(|a, b| a.group.cmp(&b.group));
    let mut paragraphs = Vec::new();
    for group in arguments.chunk_by(|a, b| a.group == b.group) {
        paragraphs.extend(group[0].group.iter().map(|heading| format!("### {heading}")));
        let items: Vec<String> = group.iter().map(|it| format!("- {}.", it.line)).collect();
        paragraphs.push(items.join("\n"));
    }
    paragraphs
}
