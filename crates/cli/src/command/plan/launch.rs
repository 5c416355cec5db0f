//! The objects that a launch of a `bedrock.yaml` would write to one cluster. Needs no server or cluster.

use serde_json::{Value, json};

use super::PlanArgs;
use crate::bedrock_flags::Cluster;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::show;
use crate::stderr::print_error;

/// Prints the objects of the file `name`.
pub(super) fn run(flags: &PlanArgs, name: &str, text: &str, out: &mut Out) -> CommandResult {
    if flags.replicas.is_some() {
        let why = "--replicas is for a Rollout: a bedrock.yaml has its replicas in its stages";
        return Err(Failure::Usage(why.to_owned()));
    }
    let cluster = Cluster { namespace: flags.connection.namespace.as_deref(), live_policy: None };
    let launch = flags.bedrock.render(name, text, cluster)?;
    launch.assumed.iter().for_each(|what| print_error(&format!("note: {what}")));
    let objects: Vec<&Value> = launch.services.iter().flat_map(|(it, _)| it.all()).collect();
    if flags.output == PlainFormat::Yaml {
        let documents: Vec<String> = objects.iter().map(resources::to_yaml).collect();
        out.text(&documents.join("---\n"))?;
    } else {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        let text =
            |paint| show::objects::summary(paint, &launch.stage, &launch.cluster, &launch.services);
        out.document(flags.output.into(), &list, text)?;
    }
    Ok(Exit::Done)
}
