//! Completion for `kubectl sluice`. kubectl passes the words typed so far, and reads one candidate per line
//! and a final directive.

use std::ffi::OsString;
use std::time::Duration;

use clap::{Arg, Command, CommandFactory, FromArgMatches, ValueHint};
use verbs::Session;

use super::words::{open_flag, positionals, subcommand, takes_rollout};
use crate::command::CommandLine;
use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit};
use crate::out::Out;
use crate::show::line::argument;

/// Cobra's directives: whether the shell falls back to file names.
const FILES: &str = ":0";
const NO_FILES: &str = ":4";

/// An unreachable cluster must not hang the shell.
const TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug, PartialEq)]
enum Candidates {
    Words(Vec<String>),
    Files,
    Rollouts,
    Namespaces,
}

pub(super) async fn run(mut words: Vec<OsString>, out: &mut Out) -> CommandResult {
    let last = words.pop().unwrap_or_default();
    let mut typed = last.to_str().unwrap_or_default();
    if let Some((flag, value)) = typed.split_once('=').filter(|_| typed.starts_with('-')) {
        words.push(flag.into());
        typed = value;
    }
    let mut root = CommandLine::command();
    root.build();
    let (found, directive) = match candidates(&root, &words, typed) {
        Candidates::Words(words) => (words, NO_FILES),
        Candidates::Files => (Vec::new(), FILES),
        wanted => {
            let ask = async {
                from_cluster(&connection(&root, &words)?.open().await.ok()?, &wanted, typed).await
            };
            (tokio::time::timeout(TIMEOUT, ask).await.ok().flatten().unwrap_or_default(), NO_FILES)
        }
    };
    for candidate in found.iter().filter(|it| it.starts_with(typed)) {
        out.line(candidate)?;
    }
    out.line(directive)?;
    Ok(Exit::Done)
}

fn candidates(root: &Command, words: &[OsString], typed: &str) -> Candidates {
    let (mut command, mut rest) = (root, words);
    while let Some((at, inner)) = subcommand(command, rest) {
        (command, rest) = (inner, &rest[at + 1..]);
    }
    // Before the subcommand is typed, a flag may be that of any.
    let mut owners = std::iter::once(command).chain(command.get_subcommands());
    if let Some(flag) = owners.find_map(|it| open_flag(it, rest.last()?.to_str()?)) {
        return values(flag);
    }
    if typed.starts_with('-') {
        let flags = command.get_arguments().filter(|arg| !arg.is_hide_set());
        return Candidates::Words(
            flags.filter_map(|arg| Some(format!("--{}", arg.get_long()?))).collect(),
        );
    }
    match command.get_positionals().nth(positionals(command, rest).len()) {
        Some(_) if takes_rollout(command) => Candidates::Rollouts,
        Some(arg) => values(arg),
        None => {
            let names = command.get_subcommands().flat_map(Command::get_name_and_visible_aliases);
            Candidates::Words(names.map(str::to_owned).collect())
        }
    }
}

fn values(arg: &Arg) -> Candidates {
    if arg.get_id() == "namespace" {
        Candidates::Namespaces
    } else if arg.get_value_hint() == ValueHint::AnyPath {
        Candidates::Files
    } else {
        Candidates::Words(
            arg.get_possible_values().iter().map(|it| it.get_name().to_owned()).collect(),
        )
    }
}

/// The cluster that the unfinished line names.
fn connection(root: &Command, words: &[OsString]) -> Option<ConnectionArgs> {
    let mut words = words.to_vec();
    if subcommand(root, &words).is_none() {
        words.insert(0, "list".into());
    }
    let (at, command) = subcommand(root, &words)?;
    command.get_arguments().find(|arg| arg.get_id() == "context")?;
    words[..=at].rotate_right(1);
    let matches = command.clone().ignore_errors(true).try_get_matches_from(words).ok()?;
    ConnectionArgs::from_arg_matches(&matches).ok()
}

async fn from_cluster(session: &Session, wanted: &Candidates, typed: &str) -> Option<Vec<String>> {
    if *wanted == Candidates::Namespaces {
        let namespaces = session.list("/api/v1/namespaces", "namespaces").await.ok()?;
        return namespaces
            .iter()
            .map(|it| it["metadata"]["name"].as_str().map(str::to_owned))
            .collect();
    }
    let rollouts = verbs::list::list(session, Some(&session.namespace)).await.ok()?;
    let rows = rollouts.into_iter();
    let Some((kind, _)) = typed.split_once('/') else {
        return Some(rows.map(|row| row.name).collect());
    };
    // Keep the type as it was typed, which may be a short name.
    let prefix = format!("{}/", verbs::name::object(&format!("{kind}/name")).ok()?.kind?.word());
    let names = rows.flat_map(|row| [argument(&row), row.workload]);
    Some(names.filter_map(|name| Some(format!("{kind}/{}", name.strip_prefix(&prefix)?))).collect())
}

#[cfg(test)]
mod tests {
    use fakeapi::FakeApi;

    use super::*;
    use crate::testing::OutputBuffer;

    fn split(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[tokio::test]
    async fn commands_flags_and_values_are_completed() {
        for (line, expect) in [
            ("pro", "promote\n:4\n"),
            ("-n shop list --st", "--stuck\n:4\n"),
            ("list -o n", "name\n:4\n"),
            ("list --output=w", "wide\n:4\n"),
            ("-o y", "yaml\n:4\n"),
            ("demo b", "batches\n:4\n"),
            ("lint -f ", ":0\n"),
            ("get --kubeconfig /nowhere w", ":4\n"),
        ] {
            let buffer = OutputBuffer::default();
            run(split(line), &mut Out::to(buffer.clone())).await.unwrap();
            assert_eq!(buffer.text(), expect, "{line}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn names_come_from_the_cluster_that_the_line_names() {
        let (root, words) = (CommandLine::command(), split("--context live get -n shop"));
        assert_eq!(candidates(&root, &words, ""), Candidates::Rollouts);
        let ConnectionArgs { context, namespace, .. } = connection(&root, &words).unwrap();
        assert_eq!((context.as_deref(), namespace.as_deref()), (Some("live"), Some("shop")));
        let session = FakeApi::in_steps().session();
        for (typed, expect) in [("", "web"), ("deploy/", "deploy/web"), ("sts/", "")] {
            let names = from_cluster(&session, &Candidates::Rollouts, typed).await.unwrap();
            assert_eq!(names.concat(), expect);
        }
    }
}
