//! `docs/reference/commands.md`: every command with its arguments.

use std::collections::BTreeSet;

use clap::Command;

use super::argument::{Argument, lists};
use super::flags;

/// The page's paragraphs.
pub(super) fn page(sluice: &Command) -> Vec<String> {
    let commands = descendants(sluice);
    let shared = shared(&commands);
    let mut page = vec!["# Commands".to_owned()];
    page.extend(sluice.get_after_help().map(|text| format!("```text\n{text}\n```")));
    page.push("## Shared arguments".to_owned());
    page.extend(lists(&shared));
    page.extend(commands.into_iter().flat_map(|command| section(command, &shared)));
    page
}

/// Each command, followed by its subcommands.
fn descendants(parent: &Command) -> Vec<&Command> {
    let children = parent.get_subcommands().filter(|it| it.get_name() != "help");
    children.flat_map(|child| [vec![child], descendants(child)].concat()).collect()
}

fn is_on_flags_page(command: &Command) -> bool {
    flags::COMMANDS.contains(&command.get_name())
}

/// The arguments that several commands have. Where one name has several meanings, only the most
/// common is shared.
fn shared(commands: &[&Command]) -> Vec<Argument> {
    let listed = commands.iter().filter(|command| !is_on_flags_page(command));
    let all: Vec<Argument> = listed.flat_map(|command| Argument::all(command)).collect();
    let uses = |argument: &Argument| all.iter().filter(|it| *it == argument).count();
    let mut shared: Vec<Argument> = Vec::new();
    for argument in all.iter().filter(|it| uses(it) > 1) {
        match shared.iter_mut().find(|it| it.name == argument.name) {
            None => shared.push(argument.clone()),
            Some(other) if uses(argument) > uses(other) => *other = argument.clone(),
            Some(_) => {}
        }
    }
    shared
}

fn section(command: &Command, shared: &[Argument]) -> Vec<String> {
    let usage = command.clone().render_usage().to_string();
    let usage = usage.trim_start_matches("Usage: ").replace(" [OPTIONS]", "");
    let mut summary = format!("{}.", command.get_about().unwrap());
    for alias in command.get_visible_aliases() {
        summary += &format!(" Alias: `{alias}`.");
    }
    let (mut common, mut own) = (Vec::new(), Vec::new());
    if is_on_flags_page(command) {
        summary += &format!(" See [its flags](flags.md#sluice-{}).", command.get_name());
    } else {
        (common, own) = Argument::all(command).into_iter().partition(|it| shared.contains(it));
    }
    // The heading names the positional arguments.
    let common = common.iter().filter(|it| it.name.starts_with('-'));
    let mut seen = BTreeSet::new();
    let common: Vec<String> = common.map(reference).filter(|it| seen.insert(it.clone())).collect();
    if !common.is_empty() {
        summary += &format!(" Takes {}.", common.join(", "));
    }
    // Only the shared groups are headings, so that a link to one is unambiguous.
    let own = lists(&own).into_iter().map(|text| match text.strip_prefix("### ") {
        Some(group) => format!("**{group}**"),
        None => text,
    });
    [format!("## `{usage}`"), summary].into_iter().chain(own).collect()
}

/// A shared flag's name, or a link to its group.
fn reference(flag: &Argument) -> String {
    match flag.group.as_deref().map(str::to_lowercase) {
        Some(group) => {
            let anchor = group.replace(' ', "-").replace('.', "");
            match group.starts_with("for ") {
                true => format!("[flags {group}](#{anchor})"),
                false => format!("[{group} flags](#{anchor})"),
            }
        }
        None => format!("`{}`", flag.name),
    }
}
