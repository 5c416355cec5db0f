//! `sluice adopt`: puts an existing StatefulSet under a StatefulsetRollout.

use engine::quantity::Percent;
use objects::Kind;
use verbs::change::adopt::{AdoptOptions, adopt};
use verbs::name::{NamedKind, RolloutName};

use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit};
use crate::out::{Out, PlainFormat};
use crate::stderr::print_error;

/// Create a StatefulsetRollout for an existing StatefulSet, without a restart
#[derive(clap::Args, Debug)]
pub(crate) struct AdoptArgs {
    /// The StatefulSet, as NAME or statefulset/NAME
    #[arg(value_name = "NAME", value_parser = statefulset)]
    name: RolloutName,

    /// The percentage of Pods that the next change may reach
    #[arg(long, value_name = "NUMBER", default_value = "100", value_parser = view::wait::percent)]
    percent: Percent,

    /// Print the manifest without creating it
    #[arg(long)]
    dry_run: bool,

    /// Output format; JSON and YAML print the manifest
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    connection: ConnectionArgs,
}

fn statefulset(text: &str) -> Result<RolloutName, String> {
    let name = verbs::name::object(text)?;
    match name.kind {
        None | Some(NamedKind::Workload(Kind::StatefulSet)) => Ok(name),
        Some(_) => {
            Err("only a StatefulSet can be adopted; create a Rollout for other workloads"
                .to_owned())
        }
    }
}

/// Runs the command.
pub(crate) async fn run(flags: &AdoptArgs, out: &mut Out) -> CommandResult {
    let options = AdoptOptions { percent: flags.percent, dry_run: flags.dry_run };
    let done = adopt(&flags.connection.open().await?, &flags.name.name, options).await?;
    out.document(flags.output.into(), &done.manifest, |_| {
        if flags.dry_run {
            resources::to_yaml(&done.manifest)
        } else {
            format!("{}\n", done.message)
        }
    })?;
    for note in &done.notes {
        print_error(&format!("note: {note}"));
    }
    Ok(Exit::Done)
}
