//! `sluice plan`: what would move, in which order, under which budget, and what is waited for.
//!
//! [`statefulset_rollout`] plans a StatefulsetRollout, [`rollout`] a Rollout, and [`objects`] a `bedrock.yaml`.

mod checks;
mod daemonset;
mod group;
mod launch;
mod pace;
mod statefulset_rollout;
mod revision;
mod rollout;
mod scripts;
mod shared;

use std::borrow::Cow;
use std::path::PathBuf;

use manifests::ManifestSet;
use manifests::object::{front, workload_kind};
use objects::{Front, Kind};
use serde_json::Value;
use verbs::facts::rollout::RolloutFacts;
use verbs::find::find;
use verbs::name::RolloutName;
use verbs::{RefusalReason, Session};

use crate::bedrock_flags::BedrockFlags;
use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit, Failure};
use crate::input::{read_all, require_valid};
use crate::out::{Out, PlainFormat};
use crate::stderr::print_error;

const EXAMPLES: &str = "\
Examples:
  sluice plan -f rollout.yaml
  sluice plan -f bedrock.yaml --stage prod --cluster eu-1 -o yaml";

/// Show what a rollout would do from here, or what a launch would write, and do nothing
///
/// A Rollout needs no cluster if its workload is in the files, or with --replicas. Without --replicas, a
/// DaemonSet is compared with the cluster's, to find the Nodes that it would lose. A bedrock.yaml
/// needs neither a cluster nor a server.
#[derive(clap::Args, Debug)]
#[command(after_help = EXAMPLES)]
#[command(group(clap::ArgGroup::new("what").required(true).args(["name", "filename"])))]
pub(crate) struct PlanArgs {
    /// A rollout in the cluster, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object, conflicts_with = "BedrockFlags")]
    name: Option<RolloutName>,

    /// Manifests as they would be applied, folders of them, or a bedrock.yaml; - is standard input
    #[arg(short, long, value_name = "FILE", num_args = 1..)]
    filename: Vec<PathBuf>,

    /// Also read the subfolders of -f
    #[arg(short = 'R', long)]
    recursive: bool,

    /// Plan a Rollout's steps for this many Pods instead of the workload's replicas
    #[arg(long, value_name = "NUMBER", conflicts_with = "BedrockFlags")]
    replicas: Option<u32>,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    bedrock: BedrockFlags,

    #[command(flatten)]
    connection: ConnectionArgs,
}

/// Runs the command.
pub(crate) async fn run(flags: &PlanArgs, out: &mut Out) -> CommandResult {
    match &flags.name {
        Some(name) => of_name(flags, name, out).await,
        None => of_files(flags, out).await,
    }
}

async fn of_name(flags: &PlanArgs, name: &RolloutName, out: &mut Out) -> CommandResult {
    let session = flags.connection.open().await?;
    let found = find(&session, name).await?;
    let checks = checks::planned(&found.raw, &ManifestSet::default(), Some(&session)).await;
    let group = group::planned(&found.raw, &ManifestSet::default(), Some(&session)).await;
    match found.front {
        Front::StatefulsetRollout => {
            no_replicas(flags)?;
            let planned = statefulset_rollout::planned(&session, &found.raw, &[]).await?;
            print_statefulset_rollout(flags, &planned.with(checks, group), out)
        }
        Front::Rollout => {
            let facts = RolloutFacts::fetch(&session, found.raw.clone()).await?;
            let workload = facts.workload.as_ref().map(|workload| &workload.raw);
            let state = view::state::RolloutState::of(&facts.rollout, workload);
            let source = rollout::ReplicaSource {
                workload,
                replicas: flags.replicas,
                release: facts.release.as_ref(),
                labels: facts.workload.as_ref().map_or(&[], |it| &it.labels),
            };
            let budgets = facts.workload.as_ref().map_or(&[][..], |it| &it.budgets);
            let mut planned = rollout::planned(&found.raw, &source, Some(&state), budgets)?;
            planned.warning = verbs::caveat::unheld_release(&session, &facts).await;
            planned.add_routing(
                scripts::tried(&found.raw, &ManifestSet::default(), Some(&session)).await,
            );
            print_rollout(flags, &planned.with(checks, group), out)
        }
        Front::BatchRelease | Front::TrafficRouting => Ok(found.refuse(
            RefusalReason::Unsupported,
            "is a BatchRelease: plan the Rollout that is to replace it, or see `sluice get`",
        )?),
    }
}

/// Plans each rollout of the files. The exit code is that of the first one that fails or is blocked.
async fn of_files(flags: &PlanArgs, out: &mut Out) -> CommandResult {
    let mut set = read_all(&flags.filename, flags.recursive)?;
    let has_rollout = set.rollouts().next().is_some();
    // In a folder that has both, the flags say which is meant.
    if (!has_rollout || flags.bedrock.is_given())
        && let Some(file) = flags.bedrock.file(&set)?
    {
        return launch::run(flags, &file.name, &file.text, out);
    }
    require_valid(&set)?;
    if !has_rollout {
        let why = "nothing to plan: the files have no StatefulsetRollout, no Rollout of \
                   rollouts.kruise.io, and no bedrock.yaml";
        return Err(Failure::Failed(why.to_owned()));
    }
    if let Some(namespace) = &flags.connection.namespace {
        set = set.in_namespace(namespace);
    }
    let mut exits = Vec::new();
    for rollout in set.rollouts() {
        if !exits.is_empty() {
            out.line(if flags.output == PlainFormat::Yaml { "---" } else { "" })?;
        }
        exits.push(match of_manifest(flags, &rollout.object, &set, out).await {
            Ok(exit) => exit,
            Err(failure @ Failure::Output(_)) => return Err(failure),
            Err(failure) => {
                print_error(&format!("error: {failure}"));
                failure.exit()
            }
        });
    }
    Ok(exits.into_iter().find(|exit| *exit != Exit::Done).unwrap_or(Exit::Done))
}

async fn of_manifest(
    flags: &PlanArgs,
    rollout: &Value,
    set: &ManifestSet,
    out: &mut Out,
) -> CommandResult {
    let name = rollout["metadata"]["name"].as_str().unwrap_or_default();
    let mut manifest = rollout.clone();
    // The API server ignores a status that was saved with the manifest.
    manifest["status"] = Value::Null;
    if front(rollout) == Some(Front::StatefulsetRollout) {
        no_replicas(flags)?;
        let session = in_namespace(flags, rollout, flags.connection.open().await?)?;
        let stored = statefulset_rollout::as_stored(&session, manifest).await?;
        let planned =
            statefulset_rollout::planned(&session, &stored, &set.budgets_of(rollout)).await?;
        let checks = checks::planned(&stored, set, Some(&session)).await;
        let group = group::planned(&stored, set, Some(&session)).await;
        return print_statefulset_rollout(flags, &planned.with(checks, group), out);
    }
    let mut stored = resources::rollout::to_stored(&manifest)
        .map_err(|error| Failure::Failed(format!("rollout {name}: {error}")))?;
    let mut set = Cow::Borrowed(set);
    let mut cluster = None;
    let mut warning = None;
    let workload = match set.workload_of(&stored) {
        Some(workload) => {
            let mut workload = workload.object.clone();
            if workload_kind(&workload).is_some_and(Kind::is_on_nodes)
                && flags.replicas.is_none()
                && let Ok(session) = flags.connection.open().await
            {
                let session = cluster.insert(in_namespace(flags, rollout, session)?);
                warning = daemonset::compare(session, &stored, &mut workload).await;
            }
            Some(workload)
        }
        None if flags.replicas.is_some() => None,
        None => {
            let misnamed = set.misnamed_workload(&stored).map(|it| format!("rollout {name}: {it}"));
            let session = flags.connection.open().await.map_err(|failure| {
                Failure::Failed(misnamed.clone().unwrap_or_else(|| {
                    format!(
                        "rollout {name}: its workload is not in the files, and no cluster has it: \
                         give --replicas NUMBER ({failure})"
                    )
                }))
            })?;
            let session = in_namespace(flags, rollout, session)?;
            set = Cow::Owned(set.into_owned().in_namespace(&session.namespace));
            stored["metadata"]["namespace"] = session.namespace.as_str().into();
            rollout::in_cluster(cluster.insert(session), &stored, misnamed).await?
        }
    };
    let budgets = workload.as_ref().map(|it| set.budgets_of(it)).unwrap_or_default();
    let source = rollout::ReplicaSource {
        workload: workload.as_ref(),
        replicas: flags.replicas,
        release: None,
        labels: &[],
    };
    let mut planned = rollout::planned(&stored, &source, None, &budgets)?;
    planned.warning = warning;
    planned.add_routing(scripts::tried(&stored, &set, cluster.as_ref()).await);
    let group = group::planned(&stored, &set, cluster.as_ref()).await;
    let checks = checks::planned(&stored, &set, cluster.as_ref()).await;
    print_rollout(flags, &planned.with(checks, group), out)
}

/// The session in the namespace of a manifest. `-n` must not name another.
fn in_namespace(
    flags: &PlanArgs,
    manifest: &Value,
    mut session: Session,
) -> Result<Session, Failure> {
    if let Some(own) = manifest["metadata"]["namespace"].as_str() {
        if flags.connection.namespace.as_deref().is_some_and(|asked| asked != own) {
            let name = manifest["metadata"]["name"].as_str().unwrap_or_default();
            return Err(Failure::Usage(format!(
                "rollout {name} is in namespace {own}, and -n names another"
            )));
        }
        own.clone_into(&mut session.namespace);
    }
    Ok(session)
}

fn no_replicas(flags: &PlanArgs) -> Result<(), Failure> {
    if flags.replicas.is_none() {
        return Ok(());
    }
    let why = "--replicas is for a Rollout: a StatefulsetRollout has its replicas in its spec";
    Err(Failure::Usage(why.to_owned()))
}

fn print_statefulset_rollout(
    flags: &PlanArgs,
    planned: &statefulset_rollout::StatefulsetRolloutPlan,
    out: &mut Out,
) -> CommandResult {
    let room = out.room();
    let text = |paint| statefulset_rollout::render(planned, paint, room);
    out.document(flags.output.into(), planned, text)?;
    Ok(if planned.is_blocked() { Exit::Blocked } else { Exit::Done })
}

fn print_rollout(flags: &PlanArgs, planned: &rollout::RolloutPlan, out: &mut Out) -> CommandResult {
    let room = out.room();
    out.document(flags.output.into(), planned, |paint| rollout::render(planned, paint, room))?;
    Ok(if planned.blocked.is_some() { Exit::Blocked } else { Exit::Done })
}
