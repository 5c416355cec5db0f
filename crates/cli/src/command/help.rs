//! `sluice --help`, with the commands grouped by task. clap itself has only one list.

use clap::Command;
use clap::builder::StyledStr;

/// The main path comes first.
const GROUPS: [(&str, &[&str]); 7] = [
    ("Start here, without a cluster", &["demo", "lint", "plan", "rehearse"]),
    ("Follow a rollout", &["list", "get", "status", "dashboard", "describe", "history", "check"]),
    ("Steer a rollout", &["approve", "abort", "undo", "pause", "resume", "retry", "restart"]),
    ("Set up a cluster", &["install", "crds", "operator", "adopt"]),
    ("Release to many clusters (optional)", &["launch", "releases", "register", "freezes"]),
    ("Run the release server (optional)", &["server", "database"]),
    ("Other", &["cluster", "completion", "version"]),
];

/// The root command with its grouped help.
pub(crate) fn grouped(root: Command) -> Command {
    let (header, literal) = (root.get_styles().get_header(), root.get_styles().get_literal());
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (title, names) in GROUPS {
        template += &format!("\n{header}{title}:{header:#}\n");
        for command in names.iter().filter_map(|name| root.find_subcommand(name)) {
            let (name, about) = (command.get_name(), command.get_about().unwrap_or_default());
            template += &format!("  {literal}{name:<10}{literal:#}  {about}");
            template.extend(command.get_visible_aliases().map(|it| format!(" [alias: {it}]")));
            template.push('\n');
        }
    }
    template += &format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    root.help_template(StyledStr::from(template))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::command::CommandLine;

    #[test]
    fn every_command_is_in_one_group_and_fits_a_line() {
        let mut root = grouped(CommandLine::command());
        let mut all = Vec::from_iter(root.get_subcommands().map(Command::get_name));
        let mut listed = GROUPS.map(|(_, names)| names).concat();
        all.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, all);
        for line in root.render_help().to_string().lines() {
            assert!(line.chars().count() < 100, "{line}");
        }
    }
}
