//! `sluice plan`: what would move, in which order, under which budget, and what is waited for.
//!
//! [`percent`] plans a StatefulsetRollout, [`steps`] a Rollout.

mod pace;
mod percent;
mod steps;

use std::path::{Path, PathBuf};

use cluster::Front;
use serde_json::Value;
use verbs::RefusalReason;
use verbs::facts::steps::StepsFacts;
use verbs::find::find;
use verbs::name::RolloutName;

use crate::connection::Connection;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};

/// Show what a rollout would do from here, and do nothing
///
/// A Rollout needs no cluster if its workload is in the same file, or with --replicas.
#[derive(clap::Args, Debug)]
#[command(group(clap::ArgGroup::new("what").required(true).args(["name", "filename"])))]
pub(crate) struct PlanArgs {
    /// A rollout in the cluster, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    name: Option<RolloutName>,

    /// A manifest as it would be applied; - is standard input
    #[arg(short, long, value_name = "FILE")]
    filename: Option<PathBuf>,

    /// Plan a Rollout's steps for this many Pods instead of the workload's replicas
    #[arg(long, value_name = "NUMBER")]
    replicas: Option<u32>,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    connection: Connection,
}

/// Runs the command.
pub(crate) async fn run(flags: &PlanArgs, out: &mut Out) -> CommandResult {
    match (&flags.name, &flags.filename) {
        (Some(name), _) => of_name(flags, name, out).await,
        (None, Some(path)) => of_file(flags, path, out).await,
        (None, None) => Err(Failure::Usage("give a NAME or -f FILE".to_owned())),
    }
}

async fn of_name(flags: &PlanArgs, name: &RolloutName, out: &mut Out) -> CommandResult {
    let session = flags.connection.open().await?;
    let found = find(&session, name).await?;
    match found.front {
        Front::StatefulsetRollout => {
            no_replicas(flags)?;
            // Everything is read once here for the sake of clear failures.
            let facts = verbs::facts::PercentFacts::around(&session, found.raw).await?;
            print_percent(flags, &percent::planned(&session, &facts.raw).await?, out)
        }
        Front::Rollout => {
            let facts = StepsFacts::around(&session, found.raw.clone()).await?;
            let workload = facts.workload.as_ref().map(|workload| &workload.raw);
            let state = verbs::state::RolloutState::of(&facts.rollout, workload);
            let source = steps::ReplicaSource {
                workload,
                replicas: flags.replicas,
                release: facts.release.as_ref(),
            };
            let budgets = facts.workload.as_ref().map_or(&[][..], |it| &it.budgets);
            let planned = steps::planned(&found.raw, &source, Some(&state), budgets)?;
            print_steps(flags, &planned, out)
        }
        Front::BatchRelease => Ok(found.refuse(
            RefusalReason::Unsupported,
            "is a BatchRelease: plan the Rollout that is to replace it, or see `sluice get`",
        )?),
    }
}

async fn of_file(flags: &PlanArgs, path: &Path, out: &mut Out) -> CommandResult {
    let file = path.display();
    let objects = api::parse(&super::lint::read(path)?)
        .map_err(|error| Failure::Failed(format!("{file}: {error}")))?;
    let front = |object: &Value| super::lint::kind::front(object);
    let is_planned =
        |one: &&Value| matches!(front(one), Some(Front::StatefulsetRollout | Front::Rollout));
    let rollouts: Vec<&Value> = objects.iter().filter(is_planned).collect();
    let [rollout] = rollouts.as_slice() else {
        let name = |one: &&Value| one["metadata"]["name"].as_str().unwrap_or("?").to_owned();
        let names: Vec<String> = rollouts.iter().map(name).collect();
        return Err(Failure::Failed(format!(
            "{file}: plan needs exactly one StatefulsetRollout or Rollout; the file has {}",
            if names.is_empty() { "none".to_owned() } else { names.join(", ") }
        )));
    };
    let rollout: &Value = rollout;
    if front(rollout) == Some(Front::StatefulsetRollout) {
        no_replicas(flags)?;
        percent::check(&file.to_string(), rollout)?;
        let mut session = flags.connection.open().await?;
        own_namespace(flags, rollout, &file.to_string(), &mut session.namespace)?;
        let object = percent::as_stored(&session, rollout.clone()).await?;
        return print_percent(flags, &percent::planned(&session, &object).await?, out);
    }
    let stored = steps::check(&file.to_string(), rollout)?;
    let inside = super::lint::cross::workload_of(&stored, &objects).cloned();
    let workload = match inside {
        Some(workload) => Some(workload),
        None if flags.replicas.is_some() => None,
        None => {
            let mut session = flags.connection.open().await.map_err(|failure| {
                Failure::Failed(format!(
                    "{file}: the workload is not in the file, and no cluster has it: give --replicas \
                     NUMBER ({failure})"
                ))
            })?;
            own_namespace(flags, rollout, &file.to_string(), &mut session.namespace)?;
            steps::in_cluster(&session, &stored).await?
        }
    };
    let source = steps::ReplicaSource {
        workload: workload.as_ref(),
        replicas: flags.replicas,
        release: None,
    };
    let budgets = workload.as_ref().map(|it| super::lint::cross::budgets_of(it, &objects));
    let budgets = budgets.unwrap_or_default();
    print_steps(flags, &steps::planned(&stored, &source, None, &budgets)?, out)
}

/// The namespace of a manifest; a flag must not say another.
fn own_namespace(
    flags: &PlanArgs,
    manifest: &Value,
    file: &str,
    namespace: &mut String,
) -> Result<(), Failure> {
    let Some(own) = manifest["metadata"]["namespace"].as_str() else { return Ok(()) };
    if flags.connection.namespace.as_deref().is_some_and(|asked| asked != own) {
        return Err(Failure::Usage(format!(
            "{file}: the rollout is in namespace {own}, and -n names another"
        )));
    }
    own.clone_into(namespace);
    Ok(())
}

fn no_replicas(flags: &PlanArgs) -> Result<(), Failure> {
    if flags.replicas.is_none() {
        return Ok(());
    }
    let why = "--replicas is for a Rollout: a StatefulsetRollout has its replicas in its spec";
    Err(Failure::Usage(why.to_owned()))
}

fn print_percent(flags: &PlanArgs, planned: &percent::PercentPlan, out: &mut Out) -> CommandResult {
    let room = out.room();
    let text = |paint| percent::render(planned, paint, room);
    out.document(flags.output.into(), planned, text)?;
    Ok(if planned.is_blocked() { Exit::Blocked } else { Exit::Done })
}

fn print_steps(flags: &PlanArgs, planned: &steps::StepsPlan, out: &mut Out) -> CommandResult {
    let room = out.room();
    out.document(flags.output.into(), planned, |paint| steps::render(planned, paint, room))?;
    Ok(Exit::Done)
}
