//! Rewrites two habits of kubectl users into what clap parses: flags before the command, and `TYPE NAME`.
//!
//! clap's global flags don't fit, because `--kubeconfig` and `--namespace` mean other things to `cluster`
//! and `operator`.

use std::any::TypeId;
use std::ffi::OsString;

use clap::{Arg, Command};
use verbs::name::RolloutName;

/// The words with the command first, and `TYPE NAME` as `TYPE/NAME`.
pub(super) fn normalize(root: &Command, mut words: Vec<OsString>) -> Vec<OsString> {
    let Some((at, command)) = subcommand(root, &words) else { return words };
    if words[..at].iter().any(|word| word == "-V" || word == "--version") {
        return words;
    }
    words[..=at].rotate_right(1);
    if takes_rollout(command)
        && let [_, kind, name] = positionals(command, &words)[..]
    {
        let prefix = format!("{}/", words[kind].display());
        if verbs::name::object(&format!("{prefix}name")).is_ok() {
            words[kind] = format!("{prefix}{}", words.remove(name).display()).into();
        }
    }
    words
}

/// The subcommand and its index: the first word that is no flag of that subcommand, nor the value of one.
pub(super) fn subcommand<'a>(
    root: &'a Command,
    words: &[OsString],
) -> Option<(usize, &'a Command)> {
    words.iter().enumerate().find_map(|(at, word)| {
        let command = root.find_subcommand(word)?;
        // In `-n demo get web`, demo is a namespace although the command `demo` has no -n.
        let is_value = words[..at].last().is_some_and(|before| {
            root.get_subcommands().any(|it| open_flag(it, &before.to_string_lossy()).is_some())
        });
        let first = positionals(command, words).first() == Some(&at);
        (first && !is_value).then_some((at, command))
    })
}

/// Whether the command's argument names a rollout.
pub(super) fn takes_rollout(command: &Command) -> bool {
    command
        .get_positionals()
        .any(|arg| arg.get_value_parser().type_id() == TypeId::of::<RolloutName>())
}

/// The indexes of the words that are neither flags nor their values.
pub(super) fn positionals(command: &Command, words: &[OsString]) -> Vec<usize> {
    let mut found = Vec::new();
    let mut words = words.iter().map(|word| word.to_string_lossy()).enumerate();
    while let Some((index, word)) = words.next() {
        if open_flag(command, &word).is_some() {
            words.next();
        } else if !word.starts_with('-') {
            found.push(index);
        }
    }
    found
}

/// The flag that this word ends with, if the next word is its value.
pub(super) fn open_flag<'a>(command: &'a Command, word: &str) -> Option<&'a Arg> {
    let flags = || {
        command
            .get_arguments()
            .filter(|arg| arg.get_action().takes_values() && !arg.is_require_equals_set())
    };
    if let Some(long) = word.strip_prefix("--") {
        return flags().find(|arg| arg.get_long() == Some(long));
    }
    let mut letters = word.strip_prefix('-')?.chars();
    let flag = letters.find_map(|letter| flags().find(|arg| arg.get_short() == Some(letter)))?;
    letters.next().is_none().then_some(flag)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::command::CommandLine;

    fn check(line: &str, expect: &str) {
        let split = |line: &str| line.split(' ').map(OsString::from).collect::<Vec<_>>();
        assert_eq!(normalize(&CommandLine::command(), split(line)), split(expect));
    }

    #[test]
    fn flags_may_precede_the_command() {
        check("--kubeconfig a -A list -w", "list --kubeconfig a -A -w");
        check("--context=a -nshop rollback web", "rollback --context=a -nshop web");
        check("-Ao wide list", "list -Ao wide");
    }

    #[test]
    fn a_value_is_never_taken_for_the_command() {
        check("-n demo --context cluster get web", "get -n demo --context cluster web");
        check("-n abort status web", "status -n abort web");
    }

    #[test]
    fn a_type_may_be_a_word_of_its_own() {
        check("get deploy web", "get deploy/web");
        check("-n shop approve ro --step 2 web", "approve -n shop ro/web --step 2");
    }

    #[test]
    fn everything_else_is_left_to_clap() {
        for line in [
            "get deploy",
            "abort web db",
            "abort ro web db",
            "help get",
            "gte abort",
            "-V list",
            "-n",
        ] {
            check(line, line);
        }
    }
}
