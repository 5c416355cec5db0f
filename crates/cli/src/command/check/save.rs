//! `--save`: the files that replay a live look offline.

use std::fs;
use std::path::Path;

use engine::analysis::Answer;
use engine::shell::quoted;

use super::files::{PodsFile, ValidCheck};
use super::live::Asker;
use crate::exit::Failure;

/// Writes the files, and returns a note with the command that replays them.
pub(super) async fn write(
    directory: &Path,
    check: &ValidCheck,
    asker: &Asker<'_>,
    answers: Vec<Answer>,
) -> Result<String, Failure> {
    let Asker { spec, step, at, .. } = *asker;
    let first_look = spec.look_at_or_after(step.started_at);
    let pods = PodsFile::until(step, at.max(first_look));
    let pods = serde_json::to_string_pretty(&pods).expect("times and names are JSON");
    let mut files = vec![
        ("-f ".to_owned(), "check.yaml".to_owned(), api::to_yaml(&check.manifest)),
        ("--pods ".to_owned(), "pods.json".to_owned(), pods + "\n"),
    ];
    for (check, answer) in spec.checks.iter().zip(answers) {
        let Some(query) = check.query() else { continue };
        let answer = match answer {
            // A replay takes every look, and would judge the earlier ones by what is left of their windows.
            Answer::Series { .. } if spec.window(step.started_at, at).0 > first_look => {
                asker.range(&query.text(), spec.history(step.started_at).0).await.unwrap_or(answer)
            }
            Answer::NotAsked => Answer::Series { series: Vec::new(), warnings: Vec::new() },
            _ => answer,
        };
        let (name, body) = (&check.name, prometheus::render(&answer).unwrap_or_default());
        files.push((format!("--answer {name}="), format!("answers/{name}.json"), body + "\n"));
    }

    let refused = |path: &Path, error| {
        Failure::Usage(format!("--save: cannot write {}: {error}", path.display()))
    };
    fs::create_dir_all(directory.join("answers")).map_err(|error| refused(directory, error))?;
    let mut command = format!("{} check", crate::invocation::program());
    for (flag, name, text) in files {
        let path = directory.join(name);
        fs::write(&path, text).map_err(|error| refused(&path, error))?;
        command += &format!(" {flag}{}", quoted(&path.display().to_string()));
    }
    Ok(format!("Saved. To replay: {command}"))
}
