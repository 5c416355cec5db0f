//! The commands. Each has a file with its clap arguments and a `run` function, a variant of [`Command`],
//! a line in [`CommandLine::run`], and a place in a group of [`help`].

mod abort;
mod adopt;
mod approve;
mod build;
mod change;
mod check;
mod cluster;
mod completion;
mod crds;
mod dashboard;
mod database;
mod demo;
mod describe;
mod freezes;
mod get;
pub(crate) mod help;
mod history;
mod install;
mod launch;
mod lint;
mod list;
mod operator;
mod pause;
mod plan;
mod register;
mod rehearse;
mod releases;
mod restart;
mod resume;
mod retry;
mod server;
mod status;
mod undo;
mod version;

use clap::{Parser, Subcommand};

use crate::exit::{CommandResult, TABLE};
use crate::out::Out;

/// How a rollout is named, as `sluice --help` shows it.
const NAMES: &str = "\
A rollout is named by NAME, or by TYPE/NAME or TYPE NAME if that is ambiguous:
  rollout/NAME (ro)                        by steps
  statefulsetrollout/NAME (ssr)            by percent
  deployment/NAME, statefulset/NAME, daemonset/NAME (deploy, sts, ds)
                                           the rollout that manages this workload
  batchrelease/NAME (br)                   the Rollout that owns it, or itself";

/// Releases a new version of a workload a measured number of Pods at a time
#[derive(Debug, Parser)]
#[command(name = "sluice", version, after_help = format!("{NAMES}\n\n{TABLE}"), max_term_width = 100)]
#[command(subcommand_required = true, arg_required_else_help = true)]
pub(crate) struct CommandLine {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Get(get::GetArgs),
    List(list::ListArgs),
    Status(status::StatusArgs),
    Describe(describe::DescribeArgs),
    Dashboard(dashboard::DashboardArgs),
    #[command(visible_alias = "promote")]
    Approve(approve::ApproveArgs),
    Pause(pause::PauseArgs),
    Resume(resume::ResumeArgs),
    #[command(visible_alias = "rollback")]
    Undo(undo::UndoArgs),
    Abort(abort::AbortArgs),
    Restart(restart::RestartArgs),
    Retry(retry::RetryArgs),
    History(history::HistoryArgs),
    Plan(plan::PlanArgs),
    Rehearse(Box<rehearse::RehearseArgs>),
    Lint(lint::LintArgs),
    Check(Box<check::CheckArgs>),
    Adopt(adopt::AdoptArgs),
    Register(Box<register::RegisterArgs>),
    Launch(Box<launch::LaunchArgs>),
    Releases(Box<releases::ReleasesArgs>),
    Freezes(Box<freezes::FreezesArgs>),
    Crds(crds::CrdsArgs),
    Install(install::InstallArgs),
    // It has many times the flags of the others.
    Operator(Box<operator::OperatorArgs>),
    #[command(visible_alias = "api")]
    Server(Box<server::ServerArgs>),
    Database(database::DatabaseArgs),
    Cluster(cluster::ClusterArgs),
    Demo(demo::DemoArgs),
    Completion(completion::CompletionArgs),
    Version(version::VersionArgs),
}

impl CommandLine {
    /// Runs the command to its end.
    pub(crate) async fn run(self, out: &mut Out) -> CommandResult {
        match self.command {
            Command::Get(flags) => get::run(&flags, out).await,
            Command::List(flags) => list::run(&flags, out).await,
            Command::Status(flags) => status::run(&flags, out).await,
            Command::Describe(flags) => describe::run(&flags, out).await,
            Command::Dashboard(flags) => dashboard::run(&flags, out).await,
            Command::Approve(flags) => approve::run(&flags, out).await,
            Command::Pause(flags) => pause::run(&flags, out).await,
            Command::Resume(flags) => resume::run(&flags, out).await,
            Command::Undo(flags) => undo::run(&flags, out).await,
            Command::Abort(flags) => abort::run(&flags, out).await,
            Command::Restart(flags) => restart::run(&flags, out).await,
            Command::Retry(flags) => retry::run(&flags, out).await,
            Command::History(flags) => history::run(&flags, out).await,
            Command::Plan(flags) => plan::run(&flags, out).await,
            Command::Rehearse(flags) => rehearse::run(&flags, out).await,
            Command::Lint(flags) => lint::run(&flags, out),
            Command::Check(flags) => check::run(&flags, out).await,
            Command::Adopt(flags) => adopt::run(&flags, out).await,
            Command::Register(flags) => register::run(&flags, out).await,
            Command::Launch(flags) => launch::run(&flags, out).await,
            Command::Releases(flags) => releases::run(&flags, out).await,
            Command::Freezes(flags) => freezes::run(&flags, out).await,
            Command::Crds(flags) => crds::run(&flags, out),
            Command::Install(flags) => install::run(&flags, out).await,
            Command::Operator(flags) => operator::run(*flags).await,
            Command::Server(flags) => server::run(&flags, out).await,
            Command::Database(flags) => database::run(&flags, out).await,
            Command::Cluster(flags) => cluster::run(&flags, out).await,
            Command::Demo(flags) => demo::run(&flags, out).await,
            Command::Completion(flags) => completion::run(&flags, out),
            Command::Version(flags) => version::run(&flags, out),
        }
    }
}

#[cfg(test)]
mod tests {

    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_command_line_is_sound() {
        CommandLine::command().debug_assert();
    }

    #[test]
    fn the_help_text_is_as_it_was_read_last() {
        let mut command = help::grouped(CommandLine::command()).term_width(100);
        command.build();
        let mut text = command.render_long_help().to_string();
        let names: Vec<String> =
            command.get_subcommands().map(|one| one.get_name().to_owned()).collect();
        // The operator's help is compared as `docs/reference/flags.md`.
        for name in names.iter().filter(|name| *name != "operator") {
            let one = command.find_subcommand_mut(name).unwrap();
            let help = one.clone().term_width(100).render_help();
            text.push_str(&format!("\n---- sluice {name}\n{help}"));
        }
        insta::assert_snapshot!(text);
    }

    #[test]
    fn api_is_an_alias_of_server() {
        let parsed = |name| {
            let line = ["sluice", name, "--cluster=a=b", "--database=x.db", "-ojson"];
            format!("{:?}", CommandLine::try_parse_from(line).unwrap())
        };
        assert!(parsed("api").contains("x.db"));
        assert_eq!(parsed("api"), parsed("server"));
    }

    #[test]
    fn every_command_but_the_operator_writes_json() {
        for command in
            CommandLine::command().get_subcommands().filter(|one| one.get_name() != "operator")
        {
            if command.get_name() == "completion" {
                continue;
            }
            let output = command.get_arguments().find(|flag| flag.get_id() == "output").unwrap();
            let values = output.get_possible_values();
            assert!(
                values.iter().any(|value| value.get_name() == "json"),
                "{}",
                command.get_name()
            );
        }
    }

    #[test]
    fn arguments_are_read_or_refused_with_code_2() {
        fn check(arguments: &str, expect: Option<i32>) {
            let line = std::iter::once("sluice").chain(arguments.split_whitespace());
            let refused = CommandLine::try_parse_from(line).err().map(|error| error.exit_code());
            assert_eq!(refused, expect, "{arguments}");
        }
        check("get tester -n default -o wide -w", None);
        check("list -A", None);
        check("dashboard -A --context a --context b --port 0", None);
        check("status tester --for=done --for=percent=25 --timeout 10m", None);
        check("undo ssr/tester --to-revision=3", None);
        check("approve rollout/web --step 3", None);
        check("abort deployment/web", None);
        check("restart ro/web -n shop", None);
        check("status rollout/web --for step=2", None);
        check("lint -f a.yaml b.yaml", None);
        check("plan -f a.yaml --replicas 10", None);
        check("install --namespace-only shop --image registry.example.org/sluice:1 -o json", None);
        check("cluster --nodes 5 --start-up 10s --kruise --listen 127.0.0.1:6443", None);
        check("demo --once", None);
        check("demo batches --once -o yaml", None);
        check("--help", Some(0));
        check("--version", Some(0));
        check("", Some(2));
        check("promote tester --percent 50%", None);
        check("approve tester --percent 101", Some(2));
        check("approve tester --percent 5 --step 1", Some(2));
        check("rollback tester", None);
        check("launder tester", Some(2));
        check("get", Some(2));
        check("get Bad_Name", Some(2));
        check("get pod/web", Some(2));
        check("approve web --step 0", Some(2));
        check("get tester -o xml", Some(2));
        check("status tester --for=ready", Some(2));
        check("status tester --timeout=5", Some(2));
        check("status tester --keep-waiting --blocked-after=1s", Some(2));
        check("plan", Some(2));
        check("plan tester -f a.yaml", Some(2));
        check("plan tester --stage prod", Some(2));
        check("plan -f a.yaml --replicas 3 --stage prod", Some(2));
        check("rehearse web -f bedrock.yaml --stage prod --fail 2% --lose-node any@1m30s", None);
        check("rehearse -f a.yaml --scale 40@10m --min-available all -o markdown", None);
        check("rehearse", Some(2));
        check("rehearse web --replicas 3", Some(2));
        check("rehearse web --fail 101%", Some(2));
        check("rehearse web --lose-pod web-1", Some(2));
        check("rehearse web --scale many@1m", Some(2));
        check("rehearse web --runs 0", Some(2));
        check("lint", Some(2));
        check("check web -f a.yaml --prometheus-url http://a --save b -n shop", None);
        check("check -f a.yaml --pods b.json --answer a=a.json b=b.json --answer c=c.json", None);
        check("check -f a.yaml", Some(2));
        check("check --pods b.json", Some(2));
        check("check web --answer a=a.json", Some(2));
        check("check -f a.yaml --pods b.json --answer a.json", Some(2));
        check("check -f a.yaml --pods b.json --save c", Some(2));
        check("cluster --listen 0.0.0.0:6443", Some(2));
        check("cluster --nodes 0", Some(2));
        check("demo parrot", Some(2));
    }
}
