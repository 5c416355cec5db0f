//! The stage 'node': the chart with real containers, on the node of `tests/node` or in a given cluster.

use crate::command::{self, Output};
use crate::ignored::Group;
use crate::run::{self, Run};
use crate::{guard, skip, workspace};
use anyhow::{Context, ensure};
use std::path::Path;
use std::process::Command;

/// Runs the stage.
pub(crate) fn stage(run: &Run) -> anyhow::Result<()> {
    let node = workspace::root().join("tests/node/run.sh");
    let given = std::env::var_os("SLUICE_NODE_KUBECONFIG");
    match given {
        Some(_) => ensure!(
            std::env::var_os("SLUICE_NODE_IMPORT").is_some(),
            "SLUICE_NODE_KUBECONFIG needs SLUICE_NODE_IMPORT, such as `kind load image-archive`"
        ),
        None => require(&node)?,
    }
    run.select(Group::Node)?.iter().try_for_each(|tests| {
        run::with_directory("node", |directory| {
            let mut test = tests.binary.command();
            // They share the operator, and each needs the whole machine.
            test.args(["--nocapture", "--test-threads=1"]);
            if run.all {
                let image = directory.join("image");
                let mut build = Command::new(guard::this_program()?);
                command::run(build.args(["image", "--out"]).arg(&image), Output::Captured)?
                    .check()?;
                test.env("SLUICE_NODE_IMAGE", image);
            }
            if let Some(path) = &given {
                // The test runs in another directory.
                test.env("SLUICE_NODE_KUBECONFIG", std::path::absolute(path)?);
            } else {
                test = guard::wrap(&node, &[], test.env("SLUICE_NODE_LOGS", directory));
            }
            run.test_ignored(tests, &mut test, Output::Shown).map(drop)
        })
    })
}

/// Skips the stage if this machine cannot run the node. In CI that is an error.
fn require(node: &Path) -> anyhow::Result<()> {
    let check = Command::new(node).arg("--check").output();
    let check = check.with_context(|| node.display().to_string())?;
    let reason = String::from_utf8_lossy(&check.stderr).trim().to_owned();
    if !check.status.success() {
        return Err(skip::missing(reason));
    }
    Ok(())
}
