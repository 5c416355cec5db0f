//! `sluice crds`: the CustomResourceDefinitions, for `kubectl apply -f -`.

use crate::exit::{CommandResult, Exit};
use crate::out::{Out, PlainFormat};

/// Print the CustomResourceDefinitions
#[derive(clap::Args, Debug)]
pub(crate) struct CrdsArgs {
    /// Output format; text is YAML
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "yaml")]
    output: PlainFormat,
}

/// Runs the command.
pub(crate) fn run(flags: &CrdsArgs, out: &mut Out) -> CommandResult {
    let crds = resources::crd_manifests(resources::crds::WEBHOOK);
    if flags.output == PlainFormat::Json {
        let document = match crds.as_slice() {
            [one] => serde_json::json!(one),
            several => serde_json::json!({"apiVersion": "v1", "kind": "List", "items": several}),
        };
        out.document(flags.output.into(), &document, |_| String::new())?;
    } else {
        let documents: Vec<String> = crds.iter().map(resources::to_yaml).collect();
        out.text(&documents.join("---\n"))?;
    }
    Ok(Exit::Done)
}
